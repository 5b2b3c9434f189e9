# The benchmarks that need the core's library; bench/*.sh build them by name. Not part of `all`.
pkg_check_modules(canonical_raft QUIET IMPORTED_TARGET raft)
if(canonical_raft_FOUND)
    foreach(program core repair)
        add_executable(bench_${program} bench_${program}.c group.c group_fairlead.c group_canonical.c)
        target_compile_definitions(bench_${program} PRIVATE _GNU_SOURCE)
        target_link_libraries(bench_${program} PRIVATE fl_core PkgConfig::canonical_raft)
    endforeach()
endif()

# Counted work against real work: work.sh.
find_path(FL_CALLGRIND_INCLUDE valgrind/callgrind.h DOC "Where valgrind's headers are, for make bench-work")
if(FL_CALLGRIND_INCLUDE AND TARGET fl_server)
    add_executable(bench_work bench_work.c)
    target_link_libraries(bench_work PRIVATE fl_test_settings ${fl_everything} PkgConfig::xxhash m)
    target_link_options(bench_work PRIVATE LINKER:-z,now,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=free)
endif()
