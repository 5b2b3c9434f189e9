# fl_test() and the fixtures. This file reads JOBS, FL_TEST_LONG and FL_TEST_LIMIT from the environment: see `./test --help`.
enable_testing()

set(jobs "$ENV{JOBS}")
if(NOT jobs)
    include(ProcessorCount)
    ProcessorCount(jobs)
endif()
string(COMPARE EQUAL "$ENV{FL_TEST_LONG}" 1 is_long)
set(limit_s "$ENV{FL_TEST_LIMIT}")
if(NOT limit_s AND is_long)
    set(limit_s 3600)
elseif(NOT limit_s)
    set(limit_s 1200)
endif()

# Tests that compute run with a low priority, one more than there are processors. Tests that mostly wait run beside them with the
# normal priority, so their time-outs do not expire because a compiler has the processor. Both limits hold for any `ctest -j`.
math(EXPR computing_max "${jobs} + 1")
set(waiting_max 4)
set(CTEST_RESOURCE_SPEC_FILE ${PROJECT_BINARY_DIR}/test-resources.json)
file(CONFIGURE OUTPUT ${CTEST_RESOURCE_SPEC_FILE} CONTENT [[{"version": {"major": 1, "minor": 0}, "local": [{
    "computing": [{"id": "0", "slots": @computing_max@}], "waiting": [{"id": "0", "slots": @waiting_max@}]}]}]] @ONLY)

# `./test all` runs several build directories in one CTest. So the names of tests and fixtures include the variant; locks do not.
set(variant plain)
set(test_environment FL_BUILD=${PROJECT_BINARY_DIR})
set(test_launcher "")
if(FL_FUZZ)
    set(variant fuzz)
elseif(FL_SANITIZE MATCHES thread)
    set(variant tsan)
    list(APPEND test_environment TSAN_OPTIONS=halt_on_error=1:second_deadlock_stack=1)
    # With much address-space randomization, the thread sanitizer of Debian 12 cannot place its shadow memory.
    execute_process(COMMAND setarch -R true RESULT_VARIABLE status ERROR_QUIET)
    if(status EQUAL 0)
        set(test_launcher setarch -R)
    endif()
elseif(FL_SANITIZE)
    set(variant asan)
    set(asan_options detect_leaks=1:detect_stack_use_after_return=1)
    if(NOT is_long) # The default quarantine of 256 MiB costs each test up to 65,000 page faults.
        string(APPEND asan_options :quarantine_size_mb=32)
    endif()
    list(APPEND test_environment ASAN_OPTIONS=${asan_options} UBSAN_OPTIONS=print_stacktrace=1)
endif()
# With a sanitizer, tests are one size smaller than without: brief instead of usual, and usual instead of long.
set(variant_suffix "")
set(is_brief FALSE)
if(FL_SANITIZE)
    set(variant_suffix " (${variant})")
    if(NOT is_long)
        set(is_brief TRUE)
        list(APPEND test_environment FL_TEST_BRIEF=1)
    endif()
    set(is_long FALSE)
    list(PREPEND test_launcher env -u FL_TEST_LONG)
endif()

set(node_test node --test --test-reporter=tap)
set(failing_outputs
    "(^|\n)FAILED: the command ended with status"
    "(^|\n)([0-9]+ passed, [1-9][0-9]* failed|0 passed, 0 failed(, 0 skipped)?\n)"
    "(^|\n)ok 1 - [^\n]*_test\\.mjs\n") # Node.js reports a file without tests as one test that has passed.

# fl_test(NAME [options] COMMAND words...)
#
#   SLOW           `./test` leaves it out; `./test all` and `ctest` run it
#   CI             only `ctest -C ci` runs it, because it needs more tools or other build directories
#   DEFERRED       like SLOW, but CI leaves it to the release check
#   WAITS          it mostly waits, for example for elections, and must get a processor at once when it wakes
#   ALONE          it waits, but starts dozens of processes: no other waiting test runs beside it
#   COUNTS         it must print "N passed, 0 failed"
#   PRINTS regex   it must print this
#   BARE           it runs without tests/run-test
#   NEEDS ...      the fixtures that run first
#   LOCKS ...      tests that share a lock take turns
#   COST n         tests with a higher cost start first; 50
#   PART name      its part of .ci/run, if that is not the value of the variable `part`; tools/testing/parts.py lists them
#   LABELS ..., ENVIRONMENT NAME=VALUE..., DIRECTORY path
function(fl_test name)
    cmake_parse_arguments(PARSE_ARGV 1 arg "SLOW;CI;DEFERRED;WAITS;ALONE;COUNTS;BARE" "PRINTS;COST;DIRECTORY;PART"
                          "NEEDS;LOCKS;LABELS;ENVIRONMENT;COMMAND")
    if(arg_UNPARSED_ARGUMENTS)
        message(FATAL_ERROR "fl_test(${name}) has no option ${arg_UNPARSED_ARGUMENTS}")
    endif()
    if(part STREQUAL deferred AND NOT arg_PART)
        set(arg_DEFERRED TRUE)
    endif()
    set(launcher ${test_launcher})
    if(NOT arg_BARE)
        list(APPEND launcher ${PROJECT_SOURCE_DIR}/tests/run-test ${limit_s})
    endif()
    if(arg_ALONE)
        set(resources waiting:${waiting_max})
        set(arg_COST 90)
    elseif(arg_WAITS)
        set(resources waiting:1)
    else()
        set(resources computing:1)
        list(PREPEND launcher nice -n 10)
    endif()
    set(configurations "")
    if(arg_CI)
        set(configurations CONFIGURATIONS ci)
        list(APPEND arg_LABELS ci)
    endif()
    if(arg_SLOW OR arg_DEFERRED)
        list(APPEND arg_LABELS slow)
    endif()
    if(arg_DEFERRED)
        list(APPEND arg_LABELS deferred)
        set(arg_PART "")
    elseif(variant MATCHES "tsan|fuzz")
        set(arg_PART ${variant})
    elseif(NOT arg_PART)
        set(arg_PART ${part})
    endif()
    list(TRANSFORM arg_PART PREPEND part-)
    if(NOT arg_COST)
        set(arg_COST 50)
    endif()
    if(NOT arg_DIRECTORY)
        set(arg_DIRECTORY ${PROJECT_SOURCE_DIR})
    endif()
    if(arg_COUNTS)
        set(arg_PRINTS "(^|\n)[0-9]+ passed, 0 failed")
    endif()
    list(TRANSFORM arg_NEEDS REPLACE "^build/.*" "\\0${variant_suffix}")
    string(APPEND name "${variant_suffix}")
    math(EXPR timeout_s "${limit_s} + 20") # CTest kills at once, so tests/run-test gets its turn first.
    add_test(NAME ${name} COMMAND ${launcher} ${arg_COMMAND} ${configurations} WORKING_DIRECTORY ${arg_DIRECTORY})
    set_tests_properties(${name} PROPERTIES LABELS "${variant};${arg_PART};${arg_LABELS}" COST ${arg_COST}
        TIMEOUT ${timeout_s} RESOURCE_GROUPS ${resources} RESOURCE_LOCK "${arg_LOCKS}" FIXTURES_REQUIRED "${arg_NEEDS}"
        ENVIRONMENT "${test_environment};${arg_ENVIRONMENT}" SKIP_RETURN_CODE 77
        PASS_REGULAR_EXPRESSION "${arg_PRINTS}" FAIL_REGULAR_EXPRESSION "${failing_outputs}")
endfunction()

# fl_skipped_test(NAME REASON [options]) stands for a test that cannot be built here.
function(fl_skipped_test name reason)
    fl_test(${name} BARE ${ARGN} COMMAND sh -c "echo 'skipped: ${reason}' && exit 77")
endfunction()

# fl_fixture(NAME [options] COMMAND words...) prepares the tests that name it in NEEDS.
function(fl_fixture name)
    math(EXPR limit_s "3 * ${limit_s}") # A build is long, and gets only the processor time that the tests beside it leave.
    fl_test(${name} ${ARGN})
    string(REGEX REPLACE "^build/.*" "\\0${variant_suffix}" fixture ${name})
    set_tests_properties(${name}${variant_suffix} PROPERTIES FIXTURES_SETUP ${fixture} LABELS fixture)
endfunction()

# fl_build_fixture(NAME COST TARGETS... [CI]) defines build/NAME. Builds take turns, and those with a sanitizer come last.
# The very last are the address sanitizer's unit tests. They keep all processors busy; fuzzers and tests with threads do not.
function(fl_build_fixture name cost)
    if(variant STREQUAL asan)
        math(EXPR cost "${cost} - 500")
    elseif(FL_SANITIZE)
        math(EXPR cost "${cost} - 400")
    endif()
    fl_fixture(build/${name} BARE COST ${cost} LOCKS compiler
               COMMAND ${CMAKE_COMMAND} --build ${PROJECT_BINARY_DIR} --parallel ${jobs} --target ${ARGN})
endfunction()

# fl_npm_fixture(FOLDER) defines npm/FOLDER. If the installation fails, the tests that need the modules are skipped.
function(fl_npm_fixture folder)
    fl_fixture(npm/${folder} WAITS COST 1000 LOCKS ${folder} COMMAND sh -c "tools/npm-install ${folder} || exit 77")
endfunction()
