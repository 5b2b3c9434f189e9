# The tests of the web page. NAME_test.mjs and parity.mjs need only Node.js, and the others a browser.
fl_npm_fixture(tests/web)

function(fl_browser_test name)
    string(REGEX MATCH "^[^ ]+" script ${name})
    if(NOT is_long) # New nodes fill their log files with zeros.
        list(APPEND ARGN ENVIRONMENT FAIRLEAD_SEGMENT_SIZE=4MiB)
    endif()
    fl_test(web/${name} ${ARGN} COUNTS LABELS web LOCKS web/${script} NEEDS build/program npm/tests/web
            COMMAND sh tests/web/run.sh tests/web/${script}.mjs $<TARGET_FILE:fairlead>)
endfunction()

foreach(name practice scenarios own_logs)
    fl_browser_test(${name} SLOW COST 45) # They start when most tests with real processes have ended.
endforeach()
foreach(name playground stories)
    fl_browser_test(${name} DEFERRED COST 45)
endforeach()
fl_browser_test(looks DEFERRED COST 45 ENVIRONMENT FL_TEST_LONG=1)
if(NOT is_long)
    fl_browser_test("scenarios in full" DEFERRED COST 45 ENVIRONMENT FL_TEST_LONG=1)
endif()
fl_browser_test(site DEFERRED COST 45)
fl_browser_test(live SLOW WAITS)
fl_browser_test(first_visit WAITS)

fl_test(web/parity COUNTS LABELS web NEEDS build/program COMMAND node tests/web/parity.mjs)
file(GLOB scripts CONFIGURE_DEPENDS tests/web/*_test.mjs)
foreach(script ${scripts})
    cmake_path(GET script STEM name)
    fl_test(web/${name} LABELS web NEEDS build/program COMMAND ${node_test} ${script})
endforeach()
