# Only the keyspace, Lua and libmd's hashes, which need no library of the target but C's: see ../alike.sh.
cmake_minimum_required(VERSION 3.25)
project(alike LANGUAGES C)
cmake_path(SET root NORMALIZE ${PROJECT_SOURCE_DIR}/../../..)

if(FL_SOURCES)
    include(${root}/tools/sources.cmake)
    fl_source(lua)
    fl_source(lua_cjson)
    if(lacking_sources)
        message(FATAL_ERROR "${lacking_sources}")
    endif()
endif()
include(${root}/tools/lua.cmake)

# LIBMD is the directory of libmd's source. Its config.h may be empty, because all variants are little-endian.
file(CONFIGURE OUTPUT libmd/config.h CONTENT "")
add_library(md STATIC ${LIBMD}/src/sha1.c ${LIBMD}/src/sha2.c)
target_include_directories(md PUBLIC ${LIBMD}/include PRIVATE ${PROJECT_BINARY_DIR}/libmd)

configure_file(/usr/include/xxhash.h include/xxhash.h COPYONLY)
file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${root}/src/keyspace/*.c ${root}/src/base/*.c ${root}/src/resp/*.c)
list(FILTER sources EXCLUDE REGEX "/base/json\\.c$")
add_executable(apply apply.c ${root}/src/server/table/table.c ${sources} ${lua_objects})
target_include_directories(apply PRIVATE ${root}/include ${root}/src ${PROJECT_BINARY_DIR}/include)
target_compile_definitions(apply PRIVATE _GNU_SOURCE)
target_compile_options(apply PRIVATE -std=c11 -ffp-contract=off)
target_link_libraries(apply PRIVATE fl_lua md)
# The command table also names the server's own commands, which no entry runs.
target_link_options(apply PRIVATE -no-pie LINKER:--unresolved-symbols=ignore-in-object-files)
