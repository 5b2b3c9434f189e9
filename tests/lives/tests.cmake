# Runs of the simulator. They pass, and a seed gives the same run with every compiler and sanitizer.
set(run LABELS sim NEEDS build/program COMMAND $<TARGET_FILE:fairlead> sim fuzz --quiet --seeds)
if(variant STREQUAL asan)
    set(options SLOW PART asan ENVIRONMENT ASAN_OPTIONS=${asan_options}:detect_stack_use_after_return=0) # As in tests/unit/tests.cmake.
    fl_test("seeds 1..150" ${options} ${run} 1..150)
    fl_test("seeds 151..200 --lasting" ${options} ${run} 151..200 --lasting)
endif()
if(FL_SANITIZE)
    # This test also needs the fixture of the plain build directory, which `./test` runs in the same CTest.
    fl_test(lives/same CI PART asan COUNTS LABELS sim NEEDS build/program
            COMMAND sh tests/lives/same.sh build/fairlead $<TARGET_FILE:fairlead>)
    set_property(TEST lives/same${variant_suffix} APPEND PROPERTY FIXTURES_REQUIRED build/program)
    if(FL_FUZZ) # Another compiler may evaluate arguments in another order.
        set_property(TEST lives/same${variant_suffix} APPEND PROPERTY ENVIRONMENT FL_TEST_CORES=24)
    endif()
    return()
endif()
if(is_long AND TARGET fairlead_sim)
    fl_test(lives/compilers SLOW COST 40 COUNTS LABELS sim NEEDS build/all COMMAND sh tests/lives/run.sh)
endif()

fl_test("seeds 1..300" ${run} 1..300)
foreach(offset 0 500)
    math(EXPR first "${commit_seed} + ${offset}")
    math(EXPR last "${first} + 499")
    fl_test("seeds ${first}..${last}" CI ${run} ${first}..${last})
endforeach()
fl_test("seeds ${first}..${last} --lasting" CI ${run} ${first}..${last} --lasting)
