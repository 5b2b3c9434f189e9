# The Python package of the build directory, with Debian's interpreter, pytest and msgpack. The files test_current_*.py run with
# conda-forge's interpreter, which has the current pydantic and FastAPI. They are SLOW, since `./test` installs only Debian's packages.
file(GLOB current_python CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/build/conda/python3.14/bin/python)
function(fl_python_test name file) # [options of fl_test()] [COMMAND more arguments of pytest]
    set(python /usr/bin/python3)
    if(file MATCHES "^test_current_")
        set(python "${current_python}")
        list(PREPEND ARGN SLOW)
    endif()
    if(NOT TARGET fairlead_python)
        fl_skipped_test(${name} "python3-dev is not installed" LABELS python)
    elseif(NOT python)
        fl_skipped_test(${name} "Python 3.14 is not installed: run tools/install-conda-tools" SLOW LABELS python)
    else()
        fl_test(${name} COMMAND ${python} -m pytest -q -p no:cacheprovider tests/python/${file}
                LABELS python NEEDS build/all ENVIRONMENT PYTHONPATH=${PROJECT_BINARY_DIR}/python COUNTS ${ARGN})
    endif()
endfunction()

file(GLOB python_tests RELATIVE ${PROJECT_SOURCE_DIR}/tests/python CONFIGURE_DEPENDS tests/python/test_*.py)
foreach(file ${python_tests})
    string(REGEX REPLACE "^test_(.*)\\.py$" "python/\\1" name ${file})
    set(options WAITS)
    if(name MATCHES "/(classes|current_types|determinism|discovery|fingerprint|generated|memory|proofs|rehearsal|state|types|values)$")
        set(options "")
    elseif(name MATCHES /install) # It compiles, and runs the next two tests with another Python.
        set(options DEFERRED COST 40 LOCKS python/calls python/process) # After the process tests, which would starve it.
    elseif(name MATCHES "/(calls|coordination|process)$")
        list(APPEND options LOCKS ${name})
    endif()
    fl_python_test(${name} ${file} ${options})
endforeach()
