# Fairlead's one build description. `make` in front of it does the everyday things; CMakePresets.json names the variants.
#
# One static library per floor (see ARCHITECTURE.md): a floor is a folder of src/, and its sources are the *.c in it and
# below it. tests/tests.cmake builds the tests, and registers them with CTest.
#
# It may be part of another project (add_subdirectory, FetchContent): that one builds only the libraries that it links, and
# installs only the shared ones among them. It needs libuv and xxHash, and OpenSSL for fairlead::tls. FL_LIBRARY_ONLY leaves out
# the server and the program, and does not look for what they need.
cmake_minimum_required(VERSION 3.25)
# CMake's own default adds NDEBUG; here no check ever goes away.
set(CMAKE_C_FLAGS_RELWITHDEBINFO "-O2 -g" CACHE STRING "Flags of a RelWithDebInfo build")
file(STRINGS include/fairlead/raft.h fl_version REGEX "^#define FL_VERSION_(MAJOR|MINOR|PATCH) ")
list(TRANSFORM fl_version REPLACE ".* " "")
list(JOIN fl_version . fl_version)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS include/fairlead/raft.h)
project(fairlead VERSION ${fl_version} DESCRIPTION "Consensus you can see, embed and trust" LANGUAGES C)
set(FL_DATE 2027-01-08) # Of this version, for the manual's pages.
set(FL_ABI 1) # The soname's number: rises when programs that are linked already can no longer run (docs/design/node.md#binary-compatibility).

include(GNUInstallDirs)

# ------------------------------------------------------------------------------------------------------------- options

option(FL_LIBRARY_ONLY "Build only libfairlead, libfairlead-sim, and libfairlead-tls where OpenSSL is there" OFF)
option(FL_TLS "With FL_LIBRARY_ONLY: look for OpenSSL" ON)
set(FL_SANITIZE "" CACHE STRING "Sanitizers to build with, such as address,undefined or thread")
option(FL_FUZZ "Build the libFuzzer targets of tests/fuzz (clang only)" OFF)
option(FL_COVERAGE "Count which lines run" OFF)
option(FL_LINE_TABLES "Debug information for line numbers only: the same code, built in three quarters of the time" OFF)
option(FL_CHECK_INVARIANTS "Check all invariants of the core at each step, slowly" OFF)
option(FL_LIBEDIT "Line editing in `fairlead cli`, where libedit is there; without it the prompt reads plain lines" ON)
option(FL_LTO "Optimize all files when linking, as packages do, and not only the hot path: slow to build" OFF)
set(FL_PGO "" CACHE STRING "Profile-guided optimization with gcc: generate or use; tools/train sets it")
option(FL_URING "The engine on io_uring, where the kernel's headers know it" ON)
option(FL_FROM_SOURCE "Compile Lua, lua-cjson and cJSON from their source, even where the system has them" OFF)
set(FL_SOURCES "" CACHE STRING "A directory or URL with the archives of these three; empty: $FL_SOURCES, or their projects' sites")
set(FL_ONLY_FLOORS "" CACHE STRING "Folders of src/ to build, fewer while one does not compile; empty: all")
if(FL_LIBRARY_ONLY)
    set(FL_ONLY_FLOORS core io tls log host base resp admin replica groups scenario sim)
endif()

if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "" FORCE)
endif()

set(CMAKE_C_STANDARD 11)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
# Every object may end up in libfairlead.so, and is compiled once.
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
# A newer compiler's warning must not stop a user. Developers' presets check invariants; for ./build, see tools/check/compilers.
if(FL_CHECK_INVARIANTS AND PROJECT_IS_TOP_LEVEL AND NOT DEFINED CMAKE_COMPILE_WARNING_AS_ERROR)
    set(CMAKE_COMPILE_WARNING_AS_ERROR ON)
endif()
if(NOT PROJECT_IS_TOP_LEVEL)
    set_property(DIRECTORY PROPERTY EXCLUDE_FROM_ALL ON)
endif()

add_compile_options(
    -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wold-style-definition -Wvla -Wpointer-arith
    -Wcast-qual -Wwrite-strings -Wundef -Wformat=2 -Wredundant-decls -Wnested-externs -Wimplicit-fallthrough
    -Wdouble-promotion -Wdate-time
    -fno-semantic-interposition -fno-common -ffp-contract=off -ffile-prefix-map=${PROJECT_SOURCE_DIR}/=)
# Files above 2 GiB on 32-bit systems. The public headers have no off_t, so programs need not define this.
add_compile_definitions(_FILE_OFFSET_BITS=64)

if(FL_LTO) # Objects in libraries can also be linked without it.
    add_compile_options(-flto=auto -ffat-lto-objects)
    add_link_options(-flto=auto)
endif()
if(FL_PGO AND NOT (FL_PGO MATCHES "^(generate|use)$" AND CMAKE_C_COMPILER_ID STREQUAL GNU))
    message(FATAL_ERROR "FL_PGO is generate or use, and needs gcc; with another compiler, use -DFL_PGO= -DFL_LTO=ON")
elseif(FL_PGO STREQUAL generate)
    add_compile_options(-fprofile-generate -fno-fat-lto-objects) # This build is not installed.
    add_link_options(-fprofile-generate)
elseif(FL_PGO STREQUAL use) # What the training did not reach is optimized as usual; threads count without locks.
    add_compile_options(-fprofile-use -fprofile-partial-training -fprofile-correction -Wno-missing-profile)
endif()
if(FL_PGO) # A seventh fewer instructions for each write.
    add_compile_options(-O3)
endif()
if(FL_SANITIZE)
    add_compile_options(-fsanitize=${FL_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
    add_link_options(-fsanitize=${FL_SANITIZE})
endif()
# These builds make no shared library. At a fixed address, the sanitizers' large tables of pointers need no relocation.
if(FL_SANITIZE AND PROJECT_IS_TOP_LEVEL)
    set(CMAKE_POSITION_INDEPENDENT_CODE OFF)
    add_compile_options(-fno-pie -pipe)
    add_link_options(-no-pie)
endif()
if(FL_LINE_TABLES)
    add_compile_options(-g1 -pipe)
endif()
if(FL_CHECK_INVARIANTS)
    add_compile_definitions(FL_CHECK_INVARIANTS)
endif()
if(FL_COVERAGE)
    add_compile_options(--coverage)
    add_link_options(--coverage)
endif()
if(FL_FUZZ)
    if(NOT CMAKE_C_COMPILER_ID MATCHES Clang)
        message(FATAL_ERROR "FL_FUZZ needs clang: cmake --preset fuzz")
    endif()
    add_compile_options(-fsanitize=fuzzer-no-link)
endif()

# -------------------------------------------------------------------------------------------------------- dependencies

include(tools/dependencies.cmake)

# -------------------------------------------------------------------------------------------------------------- floors

# fl_floor(NAME [FREESTANDING] [LINK libraries...] [OBJECTS files...]): the sources of src/NAME, and objects from elsewhere, as
# the static library fl_NAME. A folder without sources gives none, and so does one that needs a library or a floor that is not
# there.
set(fl_floors "")
function(fl_floor name)
    cmake_parse_arguments(PARSE_ARGV 1 arg "FREESTANDING" "" "LINK;OBJECTS")
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS src/${name}/*.c)
    # main.c is a program's, module.c the WebAssembly module's.
    list(REMOVE_ITEM sources ${PROJECT_SOURCE_DIR}/src/${name}/main.c ${PROJECT_SOURCE_DIR}/src/${name}/module.c)
    if(NOT sources OR (FL_ONLY_FLOORS AND NOT name IN_LIST FL_ONLY_FLOORS))
        return()
    endif()
    foreach(library ${arg_LINK})
        if(NOT TARGET ${library})
            return()
        endif()
    endforeach()
    add_library(fl_${name} STATIC ${sources} ${arg_OBJECTS})
    target_include_directories(fl_${name} PUBLIC include PRIVATE src)
    if(arg_FREESTANDING)
        target_compile_options(fl_${name} PRIVATE -ffreestanding)
    else()
        target_compile_definitions(fl_${name} PRIVATE _GNU_SOURCE)
    endif()
    target_link_libraries(fl_${name} PUBLIC ${arg_LINK})
    list(APPEND fl_floors fl_${name})
    set(fl_floors ${fl_floors} PARENT_SCOPE)
endfunction()

fl_floor(core FREESTANDING)
fl_floor(scenario FREESTANDING)
fl_floor(logcheck FREESTANDING)
fl_floor(playground FREESTANDING)
fl_floor(io LINK PkgConfig::libuv PkgConfig::xxhash)
if(TARGET fl_io AND FL_URING)
    target_compile_definitions(fl_io PRIVATE FL_URING)
endif()
fl_floor(tls LINK PkgConfig::openssl)
fl_floor(log LINK PkgConfig::xxhash)
fl_floor(host LINK PkgConfig::xxhash)
fl_floor(base LINK PkgConfig::xxhash)
set(library_base "/(describe|faults|number|pack_format|search|utf8)[^/]*$") # The files of src/base that libfairlead has. They need no other library.
if(TARGET fl_base AND TARGET PkgConfig::cjson AND TARGET PkgConfig::libmd)
    target_link_libraries(fl_base PUBLIC PkgConfig::cjson PkgConfig::libmd)
elseif(TARGET fl_base)
    get_target_property(sources fl_base SOURCES)
    list(FILTER sources INCLUDE REGEX ${library_base})
    set_property(TARGET fl_base PROPERTY SOURCES ${sources})
endif()
fl_floor(resp)
fl_floor(admin LINK PkgConfig::xxhash)
fl_floor(replica LINK PkgConfig::libuv PkgConfig::xxhash)
fl_floor(groups LINK PkgConfig::xxhash)
fl_floor(keyspace LINK PkgConfig::xxhash PkgConfig::cjson PkgConfig::libmd fl_lua OBJECTS ${lua_objects})
fl_floor(server LINK PkgConfig::cjson PkgConfig::xxhash)
fl_floor(client LINK PkgConfig::cjson)
fl_floor(web LINK PkgConfig::microhttpd PkgConfig::cjson PkgConfig::openssl)
fl_floor(sim LINK PkgConfig::xxhash)
set(sim_has_server TRUE)
if(TARGET fl_sim AND NOT (TARGET fl_keyspace AND TARGET fl_server)) # Then the simulator runs only cores and state machines.
    set(sim_has_server FALSE)
    get_target_property(sources fl_sim SOURCES)
    list(FILTER sources EXCLUDE REGEX "/src/sim/(workloads/[^/]*|common/contents\\.c|service/sentinel\\.c|machines/pauses\\.c)$")
    set_property(TARGET fl_sim PROPERTY SOURCES ${sources} src/sim/workloads/machine.c)
    target_compile_definitions(fl_sim PRIVATE FL_SIM_WITHOUT_SERVER)
endif()
fl_floor(cli LINK PkgConfig::cjson PkgConfig::openssl PkgConfig::zstd fl_unistring)
if(TARGET fl_cli AND FL_LIBEDIT AND libedit_FOUND)
    target_compile_definitions(fl_cli PRIVATE FL_HAVE_LIBEDIT)
    target_link_libraries(fl_cli PUBLIC PkgConfig::libedit)
endif()

if(TARGET fl_web)
    list(APPEND fl_floors fl_page) # See below.
endif()

# The floors refer to each other in both directions (the core calls fl_panic, which src/io/panic.c defines).
list(JOIN fl_floors "," fl_rescan)
set(fl_everything "$<LINK_GROUP:RESCAN,${fl_rescan}>")
find_package(Threads REQUIRED)
link_libraries(Threads::Threads)

# ------------------------------------------------------------------------------------------------------------- program

if(TARGET fl_cli)
    target_compile_definitions(fl_cli PRIVATE FL_DATE="${FL_DATE}")
endif()
if(TARGET fl_cli AND TARGET fl_web AND EXISTS ${PROJECT_SOURCE_DIR}/src/cli/main.c)
    add_executable(fairlead src/cli/main.c)
    target_compile_definitions(fairlead PRIVATE _GNU_SOURCE)
    target_include_directories(fairlead PRIVATE src)
    target_link_libraries(fairlead PRIVATE ${fl_everything})
    install(TARGETS fairlead)
    install(DIRECTORY contrib/ DESTINATION ${CMAKE_INSTALL_DATADIR}/fairlead)
endif()

# The files that each command passes through are compiled a second time for the program, and optimized together when it is
# linked. The linker takes these objects, and leaves their twins in the libraries. So the libraries hold only machine code, and
# the unit tests link as fast as without this. A profile by `perf` shows which files belong here.
string(TOUPPER "CMAKE_C_FLAGS_${CMAKE_BUILD_TYPE}" build_flags)
if(TARGET fairlead AND PROJECT_IS_TOP_LEVEL AND CMAKE_C_COMPILER_ID STREQUAL GNU AND "${${build_flags}}" MATCHES "-O[23]"
   AND NOT (FL_LTO OR FL_PGO OR FL_SANITIZE OR FL_COVERAGE))
    set(hot_sources
        base/number core/raft resp/reply resp/resp
        log/batch log/bytes log/cache log/capacity log/compose log/entry log/fingerprints log/histogram log/layout log/record log/slab
        log/wal log/wall_clock
        host/common/gathering host/common/measured_choice host/common/request_queue host/common/thread_check host/driver host/peer_events host/snapshot_turn
        host/lifecycle host/look host/members/change host/net/channel
        host/node/clock host/node/clock_sync host/node/configuration host/node/core_status host/node/events host/node/internal_entries
        host/node/leaving host/node/level host/node/node host/node/peer_state host/node/reads host/node/roster host/node/snapshot_files
        host/placement/apply_window host/placement/back_pressure host/replication/admission
        host/replication/apply host/replication/crashes host/replication/fatal host/replication/forward host/replication/lazy_sync
        host/replication/receiver host/replication/sender host/replication/tickets host/integrity/compare_states host/snapshot/early_markers
        host/snapshot/load host/integrity/quarantine host/integrity/quarantine_record host/snapshot/reclaim_space host/snapshot/missed_marker
        host/integrity/unreadable_snapshot host/snapshot/marker_request host/snapshot/log_retention host/snapshot/schedule
        keyspace/acl/acl keyspace/apply/apply keyspace/apply/prefetch keyspace/apply/run keyspace/apply/serve_blocked
        keyspace/commands/string keyspace/entry/command keyspace/entry/payload keyspace/library/libraries keyspace/store/database
        keyspace/store/deadline keyspace/store/forecast keyspace/store/keymap keyspace/store/once_tokens keyspace/store/rights
        keyspace/store/script_cache keyspace/store/store keyspace/store/type keyspace/store/work
        server/admin/drain server/blocking/piggyback server/commands/once server/connection/client server/connection/disconnect
        server/connection/login server/connection/multi server/connection/output server/connection/pending server/discovery/role
        server/monitor/stats server/replica/copy_room server/replica/dispatch server/replica/overload server/replica/pipelined_reads
        server/replica/read server/replica/script server/session/confirm server/session/input server/session/session
        server/state/availability server/state/figures server/state/server)
    list(TRANSFORM hot_sources REPLACE ".+" "src/\\0.c")
    add_library(hot_path OBJECT ${hot_sources})
    target_include_directories(hot_path PRIVATE include src)
    target_compile_definitions(hot_path PRIVATE _GNU_SOURCE)
    # The path consists of many functions of middle size, which gcc does not inline within its usual limits.
    target_compile_options(hot_path PRIVATE -flto -fPIE -fno-plt --param=max-inline-insns-auto=100
                           --param=max-inline-insns-single=200 --param=inline-unit-growth=200 --param=inline-min-speedup=5)
    set_target_properties(hot_path PROPERTIES POSITION_INDEPENDENT_CODE OFF EXPORT_COMPILE_COMMANDS OFF) # Lint each file once.
    target_link_libraries(hot_path PRIVATE PkgConfig::xxhash PkgConfig::cjson fl_lua)
    target_sources(fairlead PRIVATE $<TARGET_OBJECTS:hot_path>)
    target_link_options(fairlead PRIVATE -flto=auto --param=inline-unit-growth=200)
    # The command line mostly waits for a node or a person, so it is compiled sooner. That pays for a part of the above.
    file(GLOB_RECURSE waiting_sources src/cli/*.c)
    list(FILTER waiting_sources EXCLUDE REGEX "/src/cli/(bench|import)/")
    set_property(SOURCE ${waiting_sources} APPEND PROPERTY COMPILE_OPTIONS -O1)
endif()

# The documents lead to what is installed beside them: the changelog, examples, headers and each other. Where a link leads
# elsewhere in the source tree, its text stays.
set(documents_directory ${CMAKE_INSTALL_DATADIR}/doc/fairlead)
file(RELATIVE_PATH headers /${documents_directory} /${CMAKE_INSTALL_INCLUDEDIR}/fairlead)
file(GLOB documents RELATIVE ${PROJECT_SOURCE_DIR} CONFIGURE_DEPENDS CHANGELOG.md docs/*.md docs/*/*.md examples/*.md)
file(REMOVE_RECURSE ${PROJECT_BINARY_DIR}/documents)
foreach(document ${documents})
    file(READ ${document} text)
    string(REGEX REPLACE "^docs/" "" installed ${document})
    foreach(path document installed) # The way up from its folder, to the root and to the installed documents.
        string(REGEX REPLACE "[^/]+/" "../" up_${path} ${${path}})
        string(REGEX REPLACE "[^/]+$" "" up_${path} ${up_${path}})
    endforeach()
    string(REPLACE "](${up_document}docs/" "](${up_installed}" text "${text}")
    string(REPLACE "](${up_document}examples" "](${up_installed}examples" text "${text}")
    string(REPLACE "](${up_document}CHANGELOG.md" "](${up_installed}./CHANGELOG.md" text "${text}")
    string(REPLACE "](${up_document}include/fairlead/" "](${up_installed}${headers}/" text "${text}")
    set(source_folders "bench|contrib|proof/|python/|src|tests|tools|web/")
    if(document MATCHES "^examples/") # It has a folder python of its own.
        set(source_folders "\\.\\./(${source_folders})")
    endif()
    string(REGEX REPLACE "!?\\[([^]]*)\\]\\((\\.\\./)*(${source_folders}|(learn/)?(en|zh)/|pictures|[A-Z]+\\.md)[^)]*\\)" "\\1" text "${text}")
    file(WRITE ${PROJECT_BINARY_DIR}/documents/${installed} "${text}")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${document})
endforeach()
install(DIRECTORY ${PROJECT_BINARY_DIR}/documents/ DESTINATION ${documents_directory})
install(DIRECTORY examples DESTINATION ${documents_directory} PATTERN *.md EXCLUDE)
install(FILES NOTICE DESTINATION ${documents_directory})

# The program writes its own manual and its own completion scripts.
function(fl_printed file destination) # ARGUMENTS...: of the program, which prints the file
    set(path ${PROJECT_BINARY_DIR}/printed/${file})
    add_custom_command(OUTPUT ${path} COMMAND fairlead ${ARGN} > ${path} DEPENDS fairlead VERBATIM)
    set_property(TARGET printed APPEND PROPERTY SOURCES ${path})
    install(FILES ${path} DESTINATION ${destination})
endfunction()

if(PROJECT_IS_TOP_LEVEL AND TARGET fairlead AND (NOT CMAKE_CROSSCOMPILING OR CMAKE_CROSSCOMPILING_EMULATOR))
    file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/printed)
    add_custom_target(printed ALL)
    foreach(page fairlead.1 fairlead.conf.5 fairlead-errors.7)
        cmake_path(GET page EXTENSION LAST_ONLY number)
        string(SUBSTRING ${number} 1 1 number)
        fl_printed(${page} ${CMAKE_INSTALL_MANDIR}/man${number} manual ${page})
    endforeach()
    fl_printed(fairlead ${CMAKE_INSTALL_DATADIR}/bash-completion/completions completion bash)
    fl_printed(_fairlead ${CMAKE_INSTALL_DATADIR}/zsh/site-functions completion zsh)
    fl_printed(fairlead.fish ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d completion fish)
endif()

# ---------------------------------------------------------------------------------------------------------- playground

# core.wasm: the core, the scenario world, the log check and the playground's sessions, for the web view. It needs a clang that knows
# WebAssembly, and its linker; without them the web view has no playground.
if(NOT FL_LIBRARY_ONLY)
    find_program(FL_WASM_CLANG NAMES clang DOC "Compiler of the playground's WebAssembly module")
    find_program(FL_WASM_LD NAMES wasm-ld DOC "Its linker")
endif()
if(NOT FL_LIBRARY_ONLY AND FL_WASM_CLANG AND FL_WASM_LD)
    file(GLOB wasm_sources CONFIGURE_DEPENDS src/core/*.c src/scenario/*.c src/logcheck/*.c src/playground/*.c)
    file(GLOB wasm_headers CONFIGURE_DEPENDS include/fairlead/raft.h include/fairlead/event.h src/core/*.h src/scenario/*.h
         src/logcheck/*.h src/logcheck/*.inc src/playground/*.h)
    set(wasm_strictness "")
    if(CMAKE_COMPILE_WARNING_AS_ERROR)
        set(wasm_strictness -Werror)
    endif()
    set(FL_WASM_FILE ${PROJECT_BINARY_DIR}/web/core.wasm)
    file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/web)
    add_custom_command(OUTPUT ${FL_WASM_FILE} DEPENDS ${wasm_sources} ${wasm_headers} VERBATIM
        COMMAND ${FL_WASM_CLANG} --target=wasm32 -std=c11 -Oz -flto -ffreestanding -fno-builtin -nostdlib -mbulk-memory
                -Wall -Wextra ${wasm_strictness} -I${PROJECT_SOURCE_DIR}/include -ffile-prefix-map=${PROJECT_SOURCE_DIR}/=
                -Wl,--no-entry,--stack-first,--strip-all,--max-memory=536870912 -Wl,-z,stack-size=131072
                -o ${FL_WASM_FILE} ${wasm_sources}
        COMMENT "Linking the playground web/core.wasm")
    add_custom_target(playground-wasm ALL DEPENDS ${FL_WASM_FILE})
elseif(NOT FL_LIBRARY_ONLY)
    message(STATUS "The playground is left out: its WebAssembly module needs clang and wasm-ld (lld), one of which is missing")
endif()

# ------------------------------------------------------------------------------------------------------------- library

# fl_package(NAME EXPORTS...): installs the files by which pkg-config and find_package find one library.
set(package_directory ${CMAKE_INSTALL_LIBDIR}/cmake/fairlead)
function(fl_package name)
    # The prefix is found from where the file lies, so the installed tree may be moved.
    file(RELATIVE_PATH pc_prefix /root/${CMAKE_INSTALL_LIBDIR}/pkgconfig /root)
    string(REGEX REPLACE "/$" "" pc_prefix "${pc_prefix}")
    configure_file(tools/${name}.pc.in ${name}.pc @ONLY)
    install(FILES ${PROJECT_BINARY_DIR}/${name}.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
    foreach(export ${ARGN})
        install(EXPORT ${export} NAMESPACE fairlead:: FILE ${export}-targets.cmake DESTINATION ${package_directory})
    endforeach()
endfunction()

# libfairlead is what an embedder needs: the core, the host, its administration, groups and an engine, without the server, and
# without the engine in memory, which is for tests, and the statistics of the process, which only the server uses.
set(library_objects "$<FILTER:$<TARGET_OBJECTS:fl_base>,INCLUDE,${library_base}>")
foreach(floor core io log host resp admin replica groups)
    if(TARGET fl_${floor})
        list(APPEND library_objects "$<FILTER:$<TARGET_OBJECTS:fl_${floor}>,EXCLUDE,/(memory|process)[^/]*$>")
    endif()
endforeach()
if(TARGET fl_host AND NOT FL_SANITIZE AND NOT FL_FUZZ AND NOT FL_COVERAGE)
    add_library(fairlead_static STATIC ${library_objects})
    add_library(fairlead_shared SHARED ${library_objects})
    foreach(library fairlead_static fairlead_shared)
        set_target_properties(${library} PROPERTIES OUTPUT_NAME fairlead LINKER_LANGUAGE C)
        target_include_directories(${library} INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>)
        target_link_libraries(${library} PRIVATE PkgConfig::libuv PkgConfig::xxhash Threads::Threads)
    endforeach()
    set_target_properties(fairlead_shared PROPERTIES EXPORT_NAME fairlead)
    set_target_properties(fairlead_static PROPERTIES EXPORT_NAME fairlead-static)
    add_library(fairlead::fairlead ALIAS fairlead_shared)
    add_library(fairlead::fairlead-static ALIAS fairlead_static)
    # Exports fl_verb and hides fl__module_verb.
    target_link_options(fairlead_shared PRIVATE -Wl,--version-script=${PROJECT_SOURCE_DIR}/tools/libfairlead.map
                        -Wl,-z,defs)
    # The file is called as the soname is, so that no other soname's programs find it by an older link.
    set_target_properties(fairlead_shared PROPERTIES SOVERSION ${FL_ABI}
                          LINK_DEPENDS ${PROJECT_SOURCE_DIR}/tools/libfairlead.map)
    install(TARGETS fairlead_shared EXPORT fairlead INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
    install(TARGETS fairlead_static EXPORT fairlead-static INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
    install(FILES include/fairlead/raft.h include/fairlead/io.h include/fairlead/node.h include/fairlead/backup.h
                  include/fairlead/discovery.h include/fairlead/placement.h include/fairlead/inspect.h include/fairlead/on_disk.h
                  include/fairlead/groups.h include/fairlead/member.h include/fairlead/replica.h
            DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/fairlead)
    fl_package(fairlead fairlead fairlead-static)

    # libfairlead(3), with an example that is built like all the others.
    file(READ examples/replica_counter.c FL_EXAMPLE)
    string(REPLACE "\\" "\\e" FL_EXAMPLE "${FL_EXAMPLE}")
    string(REPLACE "-" "\\-" FL_EXAMPLE "${FL_EXAMPLE}")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS examples/replica_counter.c)
    configure_file(docs/man/libfairlead.3.in libfairlead.3 @ONLY)
    install(FILES ${PROJECT_BINARY_DIR}/libfairlead.3 DESTINATION ${CMAKE_INSTALL_MANDIR}/man3)
endif()

# libfairlead-tls is the encrypting engine, without what only the program uses: making certificates, and the client's connections.
if(TARGET fl_tls AND TARGET fairlead_static)
    set(tls_objects "$<FILTER:$<TARGET_OBJECTS:fl_tls>,EXCLUDE,/(issue|socket)[^/]*$>")
    add_library(fairlead_tls_static STATIC ${tls_objects})
    add_library(fairlead_tls_shared SHARED ${tls_objects})
    foreach(kind static shared)
        set_target_properties(fairlead_tls_${kind} PROPERTIES OUTPUT_NAME fairlead-tls LINKER_LANGUAGE C)
        target_link_libraries(fairlead_tls_${kind} PUBLIC fairlead_${kind} PRIVATE PkgConfig::openssl ${CMAKE_DL_LIBS})
    endforeach()
    set_target_properties(fairlead_tls_static PROPERTIES EXPORT_NAME tls-static)
    set_target_properties(fairlead_tls_shared PROPERTIES EXPORT_NAME tls SOVERSION ${FL_ABI}
                          LINK_DEPENDS ${PROJECT_SOURCE_DIR}/tools/libfairlead.map)
    target_link_options(fairlead_tls_shared PRIVATE -Wl,--version-script=${PROJECT_SOURCE_DIR}/tools/libfairlead.map
                        -Wl,-z,defs)
    add_library(fairlead::tls ALIAS fairlead_tls_shared)
    add_library(fairlead::tls-static ALIAS fairlead_tls_static)
    install(TARGETS fairlead_tls_shared EXPORT fairlead-tls)
    install(TARGETS fairlead_tls_static EXPORT fairlead-tls-static)
    install(FILES include/fairlead/tls.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/fairlead)
    fl_package(fairlead-tls fairlead-tls fairlead-tls-static)
endif()

# The Python package, in python/fairlead of the build directory. setup.py builds its extension module with this target too.
file(GLOB python_includes /usr/include/python3.1[1-9])
if(PROJECT_IS_TOP_LEVEL AND NOT FL_LIBRARY_ONLY)
    find_path(FL_PYTHON_INCLUDE Python.h HINTS ${python_includes} NO_DEFAULT_PATH DOC "The headers of Python 3.11 or later")
endif()
if(FL_PYTHON_INCLUDE AND TARGET fairlead_tls_static)
    file(GLOB python_sources CONFIGURE_DEPENDS python/native/*.c)
    file(GLOB python_files RELATIVE ${PROJECT_SOURCE_DIR} CONFIGURE_DEPENDS python/fairlead/*.py* python/fairlead/py.typed)
    add_library(fairlead_python MODULE ${python_sources})
    target_include_directories(fairlead_python SYSTEM PRIVATE ${FL_PYTHON_INCLUDE})
    target_link_libraries(fairlead_python PRIVATE fairlead_tls_static PkgConfig::xxhash)
    target_link_options(fairlead_python PRIVATE -Wl,--exclude-libs,ALL) # The process may have another libfairlead.
    set_target_properties(fairlead_python PROPERTIES PREFIX "" OUTPUT_NAME _native.abi3 C_VISIBILITY_PRESET hidden
                          LIBRARY_OUTPUT_DIRECTORY python/fairlead SKIP_BUILD_RPATH ON)
    file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/python/fairlead)
    foreach(file ${python_files})
        file(CREATE_LINK ${PROJECT_SOURCE_DIR}/${file} ${PROJECT_BINARY_DIR}/${file} COPY_ON_ERROR SYMBOLIC)
    endforeach()
endif()

# Another project's programs need the shared libraries after that project is installed. CMake ignores the install rules of an
# excluded directory, so these go into the top one. OPTIONAL skips a library that nothing has linked, and so was not built.
if(NOT PROJECT_IS_TOP_LEVEL AND TARGET fairlead_shared)
    foreach(library fairlead_shared fairlead_tls_shared)
        if(TARGET ${library})
            # The file is installed as it was built. A build's search path has an empty element, which means the current directory.
            set_target_properties(${library} PROPERTIES BUILD_WITH_INSTALL_RPATH ON INSTALL_RPATH $ORIGIN
                                  INSTALL_RPATH_USE_LINK_PATH ON)
            cmake_language(EVAL CODE "cmake_language(DEFER DIRECTORY [[${CMAKE_SOURCE_DIR}]] CALL install
                FILES $<TARGET_FILE:${library}> DESTINATION [[${CMAKE_INSTALL_LIBDIR}]] OPTIONAL)")
        endif()
    endforeach()
    # The programs find them relative to their own place. The linker reads the option from a file, because generators
    # disagree on how to escape a dollar sign.
    if(NOT CMAKE_SKIP_RPATH AND NOT CMAKE_SKIP_INSTALL_RPATH)
        file(RELATIVE_PATH libraries ${CMAKE_INSTALL_FULL_BINDIR} ${CMAKE_INSTALL_FULL_LIBDIR})
        file(CONFIGURE OUTPUT rpath-option CONTENT "-rpath=$ORIGIN/@libraries@\n" @ONLY)
        target_link_options(fairlead_shared INTERFACE "LINKER:@${PROJECT_BINARY_DIR}/rpath-option")
    endif()
endif()

# libfairlead-sim is for tests of embedders: the simulator and all that lives in it, the library too.
if(TARGET fl_sim AND TARGET fairlead_static)
    add_library(fairlead_sim STATIC)
    foreach(floor core io log host base resp admin replica groups scenario sim)
        target_sources(fairlead_sim PRIVATE $<TARGET_OBJECTS:fl_${floor}>)
    endforeach()
    set_target_properties(fairlead_sim PROPERTIES OUTPUT_NAME fairlead-sim LINKER_LANGUAGE C)
    target_include_directories(fairlead_sim INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>)
    target_link_libraries(fairlead_sim PRIVATE PkgConfig::xxhash Threads::Threads m)
    set(sim_requires libxxhash)
    if(sim_has_server)
        target_link_libraries(fairlead_sim PRIVATE PkgConfig::libmd)
        string(APPEND sim_requires " libmd")
        foreach(floor keyspace server)
            target_sources(fairlead_sim PRIVATE $<TARGET_OBJECTS:fl_${floor}>)
        endforeach()
        target_sources(fairlead_sim PRIVATE ${lua_objects} "$<FILTER:$<TARGET_OBJECTS:fl_client>,INCLUDE,/(answer|draft)[^/]*$>")
    endif()
    if(TARGET bundled_cjson)
        target_sources(fairlead_sim PRIVATE $<TARGET_OBJECTS:bundled_cjson>)
    elseif(TARGET PkgConfig::cjson)
        target_link_libraries(fairlead_sim PRIVATE PkgConfig::cjson)
        string(APPEND sim_requires " libcjson")
    endif()
    set_target_properties(fairlead_sim PROPERTIES EXPORT_NAME sim)
    add_library(fairlead::sim ALIAS fairlead_sim)
    install(TARGETS fairlead_sim EXPORT fairlead-sim INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
    install(FILES include/fairlead/event.h include/fairlead/sim.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/fairlead)
    fl_package(fairlead-sim fairlead-sim)
endif()

# find_package(fairlead): tools/fairlead-config.cmake lists the targets.
if(TARGET fairlead_shared)
    include(CMakePackageConfigHelpers)
    write_basic_package_version_file(${PROJECT_BINARY_DIR}/fairlead-config-version.cmake
                                     COMPATIBILITY SameMajorVersion)
    configure_file(tools/fairlead-config.cmake fairlead-config.cmake.out @ONLY)
    install(FILES ${PROJECT_BINARY_DIR}/fairlead-config.cmake.out RENAME fairlead-config.cmake DESTINATION ${package_directory})
    install(FILES ${PROJECT_BINARY_DIR}/fairlead-config-version.cmake DESTINATION ${package_directory})
endif()

# ---------------------------------------------------------------------------------------------------------------- page

# The web page is within the program: web/, the lessons of docs/learn as web/learn/, and the core for WebAssembly, where it
# can be built. Any file will do; each is found by its name and needs no entry anywhere.
if(TARGET fl_web)
    file(GLOB_RECURSE page_files CONFIGURE_DEPENDS web/* docs/learn/*)
    list(FILTER page_files EXCLUDE REGEX "/web/package[^/]*\\.json$") # For those who test it.
    list(FILTER page_files EXCLUDE REGEX "/docs/learn/(own-logs|catalogue|real-cluster)\\.md$") # Pages of the manual.
    if(TARGET playground-wasm)
        list(APPEND page_files ${PROJECT_BINARY_DIR}/web/core.wasm)
    endif()
    file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/web)
    set(compressed_files "")
    set(embedded_data "")
    set(embedded_rows "")
    foreach(path ${page_files})
        set(name ${path})
        foreach(directory ${PROJECT_SOURCE_DIR} ${PROJECT_BINARY_DIR}) # Which may lie within the first.
            cmake_path(IS_PREFIX directory ${path} is_within)
            if(is_within)
                file(RELATIVE_PATH name ${directory} ${path})
            endif()
        endforeach()
        string(REGEX REPLACE "^docs/learn/" "web/learn/" name ${name})
        string(MAKE_C_IDENTIFIER file_${name} identifier)
        set(compressed ${PROJECT_BINARY_DIR}/web/${identifier}.gz)
        add_custom_command(OUTPUT ${compressed} DEPENDS ${path} VERBATIM
            COMMAND sh -c "exec \"$0\" -9 -n -c \"$1\" >\"$2\"" ${FL_GZIP} ${path} ${compressed} COMMENT "")
        list(APPEND compressed_files ${compressed})
        string(APPEND embedded_data "FILE(${identifier}, \"${path}\")\nFILE(${identifier}_gz, \"${compressed}\")\n")
        string(APPEND embedded_rows "    {\"${name}\", ${identifier}, ${identifier}_end, ${identifier}_gz, ${identifier}_gz_end},\n")
    endforeach()
    configure_file(tools/embedded.c.in embedded.c @ONLY)
    add_library(fl_page STATIC ${PROJECT_BINARY_DIR}/embedded.c ${compressed_files})
    target_include_directories(fl_page PRIVATE include src src/web)
    set_property(SOURCE ${PROJECT_BINARY_DIR}/embedded.c PROPERTY OBJECT_DEPENDS "${page_files};${compressed_files}")
    target_compile_options(fl_page PRIVATE -fno-lto) # Its names are the assembler's.
    if(TARGET playground-wasm)
        add_dependencies(fl_page playground-wasm)
    endif()
endif()

# What follows is for who works on Fairlead itself.
if(NOT PROJECT_IS_TOP_LEVEL OR NOT EXISTS ${PROJECT_SOURCE_DIR}/tests/tests.cmake) # The Python package's archive has no tests.
    return()
endif()

# ------------------------------------------------------------------------------------------- examples, tests and benches

if(NOT FL_LIBRARY_ONLY)
    pkg_check_modules(sqlite3 QUIET IMPORTED_TARGET sqlite3)
endif()
file(GLOB example_sources CONFIGURE_DEPENDS examples/*.c)
if(NOT sqlite3_FOUND)
    list(FILTER example_sources EXCLUDE REGEX "/queue\\.c$")
endif()
if(TARGET fairlead_static AND NOT FL_LIBRARY_ONLY)
    foreach(source ${example_sources})
        cmake_path(GET source STEM example)
        add_executable(example_${example} ${source})
        target_compile_definitions(example_${example} PRIVATE _GNU_SOURCE)
        if(example MATCHES "_sim$")
            target_link_libraries(example_${example} PRIVATE fairlead_sim)
        elseif(example MATCHES "^(counter_node|replica_.*)$")
            target_link_libraries(example_${example} PRIVATE fairlead_tls_static)
        else()
            target_link_libraries(example_${example} PRIVATE fairlead_static)
        endif()
        set_target_properties(example_${example} PROPERTIES OUTPUT_NAME ${example}
                              RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/examples)
    endforeach()
    if(TARGET example_queue)
        target_link_libraries(example_queue PRIVATE PkgConfig::sqlite3)
    endif()
endif()

# tools/figures compiles this program without CMake. The target gives it the project's warnings and linters.
if(NOT FL_LIBRARY_ONLY)
    add_library(narrate OBJECT tools/narrate.c)
    target_include_directories(narrate PRIVATE include src)
endif()

include(tests/tests.cmake)

if(NOT FL_LIBRARY_ONLY AND EXISTS ${PROJECT_SOURCE_DIR}/bench/CMakeLists.txt)
    add_subdirectory(bench EXCLUDE_FROM_ALL)
endif()
