# Each tests/unit/FOLDER/NAME_test.c is a program and a test, with the labels `unit` and FOLDER. The targets unit-FOLDER and
# unit-tests build them. The lists below name tests without _test.

# These take more than five seconds of CPU time, or wait for a minute. `./test` leaves them out.
set(slow_tests callbacks cli_tls explore node_sick_member node_snapshot playground queue_example scarcity script sim_cores
    sim_disaster sim_feed sim_groups sim_isolation sim_lasting_nodes sim_lease sim_machine sim_member_list sim_replica sim_rollbacks
    sim_archive sim_releases sim_rules sim_servers sim_snapshot snapshot_write tls_handshakes tls_peers tls_streams)
# These start early, as the slow ones do, so that no processor is idle at the end.
set(long_tests cli_cluster live node node_change node_hold node_level node_resume node_retention node_snapshot_repair results web)
# These mostly wait, for elections and time-outs.
set(waiting_tests callbacks cli_accept cli_cluster cli_peer_join cli_tls coordination daemon direct io_names io_turn io_uv live names
    hung_disk process_ends releases replica replica_threads results tls_daemon tls_watch web web_https)
# These have threads, and run with the thread sanitizer too.
set(threaded_tests callbacks cli_accept cli_cluster cli_leader cli_log_writer cli_notify cli_progress cli_survey coordination daemon direct explore_threads
    http hung_disk io_threads io_turn io_uv names process replica replica_threads results tls_watch web)
# These run a second time, with applications that promise never to block.
set(never_blocking_tests coordination daemon hung_disk replica)
# Simulated runs take nearly twice as long with detect_stack_use_after_return: these, and sim_*. The other tests check the same
# code with it.
set(simulating_tests core_repair node node_change node_clocks node_compare node_floor node_hold node_level node_repair node_restart node_resume
    node_on_disk node_quarantine node_reclaim node_retention node_sick_member node_slow node_snapshot node_snapshot_repair node_space
    pipelined_reads playground playground_memory scarcity)
# These are slow with the address sanitizer, so CI runs them only without it. Other tests and the fuzzers run their modules with it.
set(asan_deferred_tests cli_tls function_restore group_disk group_link group_members groups scan script snapshot_write tls_handshakes
    tls_peers wal_damage wal_end wal_reuse wal_space work)
# This one searches for minutes, and checks only the simulator. `make seeds` also reports idle rules.
set(deferred_tests sim_rules)
# These start the program.
set(program_tests cli_accept cli_cluster cli_peer_join cli_tls different_states)
set(sqlite_tests queue_example sqlite_example)

pkg_check_modules(cmocka QUIET IMPORTED_TARGET cmocka)
file(GLOB support_sources CONFIGURE_DEPENDS tests/support/*.c)
file(GLOB test_sources CONFIGURE_DEPENDS tests/unit/*/*_test.c)
foreach(name IN LISTS slow_tests long_tests waiting_tests threaded_tests simulating_tests asan_deferred_tests deferred_tests
        program_tests sqlite_tests)
    if(NOT test_sources MATCHES "/${name}_test\\.c")
        message(FATAL_ERROR "tests/unit/tests.cmake names ${name}, but there is no ${name}_test.c")
    endif()
endforeach()

if(FL_LIBRARY_ONLY)
    list(FILTER test_sources INCLUDE REGEX "/unit/(core|io|log|host)/[^/]*$")
    list(FILTER test_sources EXCLUDE REGEX "/(fiber|process)_test\\.c$")
    # Their support is that which includes nothing of the program.
    foreach(source ${support_sources})
        string(REGEX REPLACE "c$" "[ch]" module ${source})
        file(GLOB module ${module})
        foreach(file ${module})
            file(STRINGS ${file} foreign REGEX "^#include .(cjson|cli|client|keyspace|openssl|playground|server|sim/nodes)/")
            if(foreign)
                list(REMOVE_ITEM support_sources ${source})
            endif()
        endforeach()
    endforeach()
elseif(variant STREQUAL tsan)
    list(JOIN threaded_tests | pattern)
    list(FILTER test_sources INCLUDE REGEX "/(${pattern})_test\\.c$")
elseif(FL_SANITIZE) # The search goes through the same lines a million times. explore_threads_test runs them with the sanitizers.
    list(FILTER test_sources EXCLUDE REGEX "/explore_test\\.c$")
    # A forked child may inherit a held lock of the sanitizer's allocator.
    list(FILTER test_sources EXCLUDE REGEX "/tls_daemon_test\\.c$")
endif()

add_custom_target(unit-tests)
if(cmocka_FOUND)
    add_library(fl_test_support STATIC EXCLUDE_FROM_ALL ${support_sources})
    target_link_libraries(fl_test_support PUBLIC fl_test_settings PkgConfig::cmocka PkgConfig::libuv PkgConfig::xxhash)
endif()

include(tests/unit/layers.cmake)

function(fl_unit_program test source folder group)
    set(layers base io ${layers_of_${folder}} ${layers_of_${test}})
    set(libraries fl_test_support)
    foreach(library ${fl_floors}) # FL_LIBRARY_ONLY builds only some of them.
        string(REGEX REPLACE "^fl_" "" layer ${library})
        if(layer IN_LIST layers)
            string(APPEND libraries ,${library})
        endif()
    endforeach()
    add_executable(${test} EXCLUDE_FROM_ALL ${source})
    target_link_libraries(${test} PRIVATE fl_test_settings "$<LINK_GROUP:RESCAN,${libraries}>" PkgConfig::cmocka PkgConfig::xxhash m)
    set_target_properties(${test} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
    target_link_options(${test} PRIVATE ${test_linker})
    # What is tested is optimized, as the preset says; the tests themselves are compiled in half the time.
    target_compile_options(${test} PRIVATE -O0)
    if(variant STREQUAL asan) # The same checks, as calls, are less code to compile.
        target_compile_options(${test} PRIVATE $<$<C_COMPILER_ID:GNU>:--param=asan-instrumentation-with-call-threshold=0>)
    endif()
    if(NOT TARGET unit-${group})
        add_custom_target(unit-${group})
        add_dependencies(unit-tests unit-${group})
        fl_build_fixture(unit-${group} 900 unit-${group})
    endif()
    add_dependencies(unit-${group} ${test})
endfunction()

foreach(source ${test_sources})
    string(REGEX MATCH "([^/]+)/([^/]+)_test\\.c$" ignored ${source})
    set(folder ${CMAKE_MATCH_1})
    set(name ${CMAKE_MATCH_2})
    # The lock keeps a test's fixed ports from the same test in another build directory.
    set(options LABELS unit ${folder} LOCKS ${name}_test)
    if(name IN_LIST slow_tests)
        list(APPEND options SLOW COST 30)
    elseif(name IN_LIST long_tests)
        list(APPEND options COST 20)
    else()
        list(APPEND options COST 1)
    endif()
    if(FL_LIBRARY_ONLY) # These tests start no nodes, and also run on systems without GNU coreutils.
        list(APPEND options BARE)
    endif()
    if(name IN_LIST waiting_tests)
        list(APPEND options WAITS)
    endif()
    if(name IN_LIST program_tests)
        list(APPEND options NEEDS build/program)
    endif()
    if(variant STREQUAL asan AND folder MATCHES "^(admin|base|core|groups|host|io|log|replica|resp|tls)$")
        list(APPEND options PART asan)
    endif()
    set(group ${folder}) # The tests of a group are built together.
    # CI runs the slow simulations only without a sanitizer. tests/lives gives the address sanitizer 200 seeds instead.
    if(variant STREQUAL asan AND (name IN_LIST simulating_tests OR name MATCHES "^sim_"))
        list(APPEND options DEFERRED ENVIRONMENT ASAN_OPTIONS=${asan_options}:detect_stack_use_after_return=0)
        set(group deferred)
    elseif(variant STREQUAL asan AND name IN_LIST asan_deferred_tests)
        list(APPEND options DEFERRED)
        set(group deferred)
    elseif(name IN_LIST deferred_tests)
        list(APPEND options DEFERRED)
    endif()

    if(NOT cmocka_FOUND)
        fl_skipped_test(${name}_test "libcmocka-dev is not installed" ${options})
    elseif(name IN_LIST sqlite_tests AND NOT sqlite3_FOUND)
        fl_skipped_test(${name}_test "libsqlite3-dev is not installed" ${options})
    else()
        fl_unit_program(${name}_test ${source} ${folder} ${group})
        if(name IN_LIST sqlite_tests)
            target_link_libraries(${name}_test PRIVATE PkgConfig::sqlite3)
        endif()
        fl_test(${name}_test ${options} NEEDS build/unit-${group}
                COMMAND ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:${name}_test>)
        if(name IN_LIST never_blocking_tests)
            fl_test(${name}_never_blocks_test ${options} ENVIRONMENT FL_TEST_NEVER_BLOCKS=1 NEEDS build/unit-${group}
                    COMMAND ${CMAKE_CROSSCOMPILING_EMULATOR} $<TARGET_FILE:${name}_test>)
        endif()
    endif()
endforeach()

if(TARGET reclaim_test AND FL_SANITIZE)
    target_compile_definitions(reclaim_test PRIVATE FL_TEST_SANITIZED)
endif()

if(TARGET scarcity_test)
    # scarcity_test has its own malloc for these floors: their objects are copied with the names exchanged.
    set(scarce "")
    foreach(floor log host base resp admin groups keyspace server)
        set(archive ${PROJECT_BINARY_DIR}/libfl_${floor}_scarce.a)
        add_custom_command(OUTPUT ${archive} DEPENDS fl_${floor} VERBATIM
            COMMAND ${CMAKE_OBJCOPY} --redefine-sym malloc=fl__scarce_malloc --redefine-sym calloc=fl__scarce_calloc
                    --redefine-sym realloc=fl__scarce_realloc $<TARGET_FILE:fl_${floor}> ${archive})
        list(APPEND scarce ${archive})
    endforeach()
    add_custom_target(scarce_floors DEPENDS ${scarce})
    add_dependencies(scarcity_test scarce_floors)
    list(JOIN scarce "," scarce_joined)
    set_property(TARGET scarcity_test PROPERTY LINK_LIBRARIES fl_test_settings
        "$<LINK_GROUP:RESCAN,fl_test_support,fl_core,fl_scenario,fl_io,fl_client,fl_replica,fl_sim,${scarce_joined}>"
        PkgConfig::cmocka PkgConfig::xxhash PkgConfig::cjson PkgConfig::libmd PkgConfig::microhttpd m)
endif()
