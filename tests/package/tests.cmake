# What is installed, and the source itself, work for other projects.
# The low cost starts the longest test after those with real processes, which would leave it little processor time.
set(options LABELS package NEEDS build/all COST 35)
fl_test(package_serves_others ${options} SLOW LOCKS ports_of_examples COMMAND sh tests/package/run.sh ${PROJECT_BINARY_DIR})
fl_test(programs_go_on_running ${options} SLOW COMMAND sh tests/package/abi.sh ${PROJECT_BINARY_DIR} ${FL_ABI})
foreach(tool gcc clang valgrind)
    fl_test(checkers_accept_the_library/${tool} ${options} SLOW WAITS LOCKS ports_of_checkers
            COMMAND sh tests/package/checkers.sh ${PROJECT_BINARY_DIR} ${tool})
endforeach()
# These two compile the library three more times.
fl_test(source_is_part_of_others LABELS package DEFERRED COMMAND sh tests/package/part.sh)
fl_test(library_builds_alone LABELS package DEFERRED LOCKS ports_of_examples COMMAND sh tests/package/library_only.sh ${PROJECT_VERSION})
fl_test(core_is_two_files LABELS package COMMAND sh tests/package/amalgamation.sh)
fl_test(machine_starts_without_majority LABELS package COMMAND sh tests/package/unit.sh)
