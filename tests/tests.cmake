# Builds the tests, and registers them with CTest. `all` builds no test: CTest does that first, in the fixtures named build/*.
# The files are included, and are no subdirectories, so all paths begin at the root of the source.
include(tests/register.cmake)

# What a test may include: public headers, and private ones by their paths from src or tests.
add_library(fl_test_settings INTERFACE)
target_compile_definitions(fl_test_settings INTERFACE _GNU_SOURCE
    FL_SOURCE_DIR="${PROJECT_SOURCE_DIR}" FL_BUILD_DIR="${PROJECT_BINARY_DIR}")
target_include_directories(fl_test_settings INTERFACE include src tests)

# A hundred and more programs are linked, each with everything: lld takes half the time for that.
include(CheckLinkerFlag)
set(test_linker "")
if(NOT FL_LTO AND NOT FL_COVERAGE)
    set(lld -fuse-ld=lld -Wl,--threads=1) # The build keeps all processors busy already.
    check_linker_flag(C "${lld}" FL_HAS_LLD_THREADS)
    if(FL_HAS_LLD_THREADS)
        set(test_linker ${lld})
    endif()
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

if(FL_FUZZ)
    check_linker_flag(C -fsanitize=address FL_HAS_CLANG_RUNTIME)
    if(NOT FL_HAS_CLANG_RUNTIME)
        unset(FL_HAS_CLANG_RUNTIME CACHE)
        fl_skipped_test(fuzzers "libclang-rt-dev is not installed")
        return()
    endif()
    include(tests/fuzz/tests.cmake)
else()
    include(tests/unit/tests.cmake)
endif()
if(TARGET fairlead AND NOT FL_FUZZ)
    include(tests/process/tests.cmake)
endif()
if(TARGET fairlead AND TARGET fairlead_static)
    fl_build_fixture(all 950 all)
    foreach(folder web python package platforms tools proof)
        include(tests/${folder}/tests.cmake)
    endforeach()
    include(tests/examples.cmake)
    include(tests/checks.cmake)
endif()
if(TARGET fairlead)
    include(tests/lives/tests.cmake)
endif()
