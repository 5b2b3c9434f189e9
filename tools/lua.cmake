# Lua 5.1 and its JSON library, for scripts. Their objects, `lua_objects`, become part of the keyspace (tools/lua), and the target
# fl_lua has their headers. They come from lua_source and lua_cjson_source if those are set, or else from the system's archives.
set(lua_tools ${CMAKE_CURRENT_LIST_DIR})
set(lua_directory ${PROJECT_BINARY_DIR}/lua)

function(fl_edit file pattern replacement)
    file(READ ${file} before)
    string(REGEX REPLACE "${pattern}" "${replacement}" after "${before}")
    if(after STREQUAL before)
        message(FATAL_ERROR "${file} has no `${pattern}`. Delete ${PROJECT_BINARY_DIR}/sources, and run cmake again.")
    endif()
    file(WRITE ${file} "${after}")
endfunction()

# Makes work/lua.a from a copy of the sources. Its results must be those of Debian 12's archives for x86-64, which
# tests/platforms/alike.sh checks.
function(fl_compile_lua work)
    file(REMOVE_RECURSE ${work})
    file(GLOB files ${lua_source}/src/l*.[ch] ${lua_cjson_source}/lua_cjson.c ${lua_cjson_source}/strbuf.[ch]
         ${lua_cjson_source}/fpconv.[ch])
    list(FILTER files EXCLUDE REGEX "/(lua|luac|linit|ldblib|liolib|loadlib|loslib)\\.c$")
    file(COPY ${files} DESTINATION ${work} NO_SOURCE_PERMISSIONS)

    # CVE-2014-5461: a function with `...` needs stack for a copy of its parameters.
    fl_edit(${work}/ldo.c "(p->maxstacksize)(.;\n *func =)" "\\1 + p->numparams\\2")
    file(READ ${lua_tools}/lua_alike.h alike)
    file(APPEND ${work}/luaconf.h "${alike}")
    # These conversions and this NaN do not pass through the macros of luaconf.h.
    set(number "(luaL_checknumber.L, [a-z1]+.)")
    fl_edit(${work}/lstrlib.c "[(]int[)]${number}" "fl__alike_int32(\\1)")
    fl_edit(${work}/lstrlib.c "[(]LUA_INTFRM_T[)]${number}" "fl__alike_int64(\\1)")
    fl_edit(${work}/lstrlib.c "[(]unsigned LUA_INTFRM_T[)]${number}" "fl__alike_uint64(\\1)")
    fl_edit(${work}/lua_cjson.c "max = k;" "max = fl__alike_int32(k);")
    fl_edit(${work}/lmathlib.c "(lua_pushnumber.L, )sqrt.${number}." "double x = \\2; \\1fl__alike_result(sqrt(x), x, x)")
    # gcc for x86-64 evaluates the last argument first. That decides which of two wrong arguments an error names.
    fl_edit(${work}/lmathlib.c "(lua_pushnumber[^;]*, )(luaL_check[a-z]+.L, 2.)" "double last = \\2; \\1last")

    # Of the user's flags, only those stay that choose the target and its headers.
    string(REGEX MATCHALL " (--sysroot|--?target|--gcc-toolchain|-isystem|-idirafter)[= ]*(\"[^\"]*\"|[^ ]+)" kept " ${CMAKE_C_FLAGS}")
    list(JOIN kept "" CMAKE_C_FLAGS)
    set(CMAKE_TRY_COMPILE_CONFIGURATION Lua) # A configuration without flags.
    set(CMAKE_TRY_COMPILE_TARGET_TYPE STATIC_LIBRARY)
    file(GLOB sources ${work}/*.c)
    # Without built-in functions and LTO, each call that tools/lua redirects stays a call. The hardening is Debian's.
    try_compile(is_compiled SOURCES ${sources} NO_CACHE C_STANDARD 99 C_EXTENSIONS ON
        CMAKE_FLAGS -DINCLUDE_DIRECTORIES=${work} -DCMAKE_POSITION_INDEPENDENT_CODE=ON
        COMPILE_DEFINITIONS -O2 -w -fno-builtin -fno-lto -fno-sanitize=all -fno-fast-math -ffp-contract=off -fsigned-char -fwrapv
                            -fstack-protector-strong -Wp,-U_FORTIFY_SOURCE,-D_FORTIFY_SOURCE=2 -DLUA_USE_POSIX
        COPY_FILE ${work}/lua.a OUTPUT_VARIABLE output)
    if(NOT is_compiled)
        message(FATAL_ERROR "${output}\nLua does not compile with ${CMAKE_C_COMPILER}; its messages are above. It needs gcc or clang.")
    endif()
endfunction()

set(lua_inputs ${lua_tools}/lua ${lua_tools}/imports ${lua_tools}/lua.cmake ${lua_tools}/lua_alike.h)
if(lua_source)
    set(lua_headers ${PROJECT_BINARY_DIR}/sources/lua-edited)
    set(lua_archives ${lua_headers}/lua.a ${lua_headers}/lua.a)
    set(lua_origin "${CMAKE_C_COMPILER} ${CMAKE_C_COMPILER_VERSION}")
else()
    set(lua_headers ${FL_LUA_INCLUDE})
    set(lua_archives ${FL_LUA_LIBRARY} ${FL_LUA_CJSON})
    set(lua_origin "")
    list(APPEND lua_inputs ${lua_archives})
endif()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${lua_inputs})
# A package's files keep the time at which they were built, so only their contents show an upgrade.
foreach(input ${lua_inputs})
    file(SHA256 ${input} sum)
    string(SHA256 lua_origin "${lua_origin} ${sum}")
endforeach()

if(NOT EXISTS ${lua_directory}/made-from-${lua_origin})
    set(way_on "With -DFL_FROM_SOURCE=ON, the build compiles a Lua of its own instead of ${FL_LUA_LIBRARY}.")
    if(lua_source)
        message(STATUS "Compiling Lua and lua-cjson")
        fl_compile_lua(${lua_headers})
        set(way_on "Choose another compiler, with CC and a new build directory, or say in tools/imports why the import is harmless.")
    endif()
    execute_process(COMMAND sh ${lua_tools}/lua ${lua_archives} ${lua_directory} ${CMAKE_AR} ${CMAKE_NM} ${CMAKE_OBJCOPY}
                    RESULT_VARIABLE failed ERROR_VARIABLE output)
    if(failed)
        string(REGEX REPLACE "([^\n]+)" "  \\1" output "${output}")
        message(FATAL_ERROR "This Lua cannot be used, because every node must run a script alike:\n${output}${way_on}")
    endif()
    if(lua_source) # The checks and tests that run the compiler themselves look here.
        file(COPY ${lua_headers}/ DESTINATION ${lua_directory} FILES_MATCHING REGEX "/(lua|luaconf|lualib|lauxlib)\\.h$")
    endif()
    file(TOUCH ${lua_directory}/made-from-${lua_origin})
endif()
file(GLOB lua_objects ${lua_directory}/*.o)
set_source_files_properties(${lua_objects} PROPERTIES EXTERNAL_OBJECT TRUE)
add_library(fl_lua INTERFACE)
target_include_directories(fl_lua SYSTEM INTERFACE ${lua_directory} ${lua_headers})
target_link_libraries(fl_lua INTERFACE m)
