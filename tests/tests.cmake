# Builds the tests, and registers them with CTest. `all` builds no test: CTest does that first, in the fixtures named build/*.
# The files are included, and are no subdirectories, so all paths begin at the root of the source.
include(tests/register.cmake)

# What a test may include: public headers, and private ones by their paths from src or tests.
add_library(fl_test_settings INTERFACE)
target_compile_definitions(fl_test_settings INTERFACE _GNU_SOURCE
    FL_SOURCE_DIR="${PROJECT_SOURCE_DIR}" FL_BUILD_DIR="${PROJECT_BINARY_DIR}")
target_include_directories(fl_test_settings INTERFACE include src tests)

# Hundreds of programs are linked, and lld takes half the time for that.
include(CheckLinkerFlag)
set(test_linker "")
if(NOT FL_LTO AND NOT FL_COVERAGE)
    set(lld -fuse-ld=lld -Wl,--threads=1) # The build keeps all processors busy already.
    check_linker_flag(C "${lld}" FL_HAS_LLD_THREADS)
    if(FL_HAS_LLD_THREADS)
        set(test_linker ${lld})
    endif()
endif()
# Debug information would be four fifths of these programs. They keep the names of their functions.
if(NOT FL_SANITIZE AND NOT CMAKE_BUILD_TYPE STREQUAL Debug)
    list(APPEND test_linker LINKER:-S)
endif()
# Tests spend little time in the command line and the web server. With a sanitizer, optimizing those takes longer than running
# them. What a fuzzer feeds stays optimized, because a fuzzer runs for a fixed time.
if(FL_SANITIZE)
    file(GLOB_RECURSE cold_sources src/cli/*.c src/web/*.c)
    if(FL_FUZZ)
        list(FILTER cold_sources EXCLUDE REGEX "/src/cli/(common|import|prompt)/")
    endif()
    # The second option makes each check of an address a call, which leaves less code to compile.
    set_property(SOURCE ${cold_sources} APPEND PROPERTY COMPILE_OPTIONS
                 -O0 $<$<C_COMPILER_ID:GNU>:--param=asan-instrumentation-with-call-threshold=0>)
    if(TARGET fairlead)
        target_link_options(fairlead PRIVATE ${test_linker})
    endif()
endif()

# Each commit gets seeds that no earlier one had.
execute_process(COMMAND git rev-parse HEAD WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE commit ERROR_QUIET)
set(commit_seed 1000)
if(commit MATCHES "^[0-9a-f].......")
    math(EXPR commit_seed 0x${CMAKE_MATCH_0})
endif()

# fl_include_tests(FILE PART): PART is the part of .ci/run for the tests of FILE, unless a test names another.
# With the address sanitizer, a test that names no part is deferred.
macro(fl_include_tests file default_part)
    set(part ${default_part})
    if(variant STREQUAL asan)
        set(part deferred)
    endif()
    include(tests/${file})
endmacro()

if(FL_FUZZ)
    check_linker_flag(C -fsanitize=address FL_HAS_CLANG_RUNTIME)
    if(NOT FL_HAS_CLANG_RUNTIME)
        unset(FL_HAS_CLANG_RUNTIME CACHE)
        fl_skipped_test(fuzzers "libclang-rt-dev is not installed")
        return()
    endif()
    fl_include_tests(fuzz/tests.cmake fuzz)
else()
    fl_include_tests(unit/tests.cmake unit)
endif()
if(TARGET fairlead AND NOT FL_FUZZ)
    fl_include_tests(process/tests.cmake cluster)
endif()
if(TARGET fairlead AND TARGET fairlead_static)
    fl_build_fixture(all 950 all)
    fl_include_tests(web/tests.cmake clients)
    fl_include_tests(python/tests.cmake clients)
    fl_include_tests(package/tests.cmake packages)
    fl_include_tests(platforms/tests.cmake packages)
    fl_include_tests(tools/tests.cmake build)
    fl_include_tests(proof/tests.cmake proof)
    fl_include_tests(examples.cmake build)
    fl_include_tests(checks.cmake build)
elseif(variant STREQUAL asan)
    fl_include_tests(python/sanitized.cmake clients)
endif()
if(TARGET fairlead)
    fl_include_tests(lives/tests.cmake seeds)
endif()
