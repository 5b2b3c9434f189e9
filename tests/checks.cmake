# The checks of `make check`, and what else only CI runs. They read the directory `build` of the source.
fl_build_fixture(everything 700 all unit-tests CI)

# These read what was built. The others have the label `lint`, and CI runs them before it builds anything.
set(after_build compilers configuration globals keyspace-symbols site symbols terms)
file(GLOB checks RELATIVE ${PROJECT_SOURCE_DIR}/tools/check LIST_DIRECTORIES FALSE CONFIGURE_DEPENDS tools/check/*)
list(REMOVE_ITEM checks all linters source.py ${after_build})
foreach(check ${after_build})
    fl_test(check/${check} CI LABELS check COST 100 NEEDS build/everything ENVIRONMENT FL_BUILT_BY_TESTS=1 COMMAND tools/check/${check})
endforeach()
foreach(check ${checks})
    fl_test(check/${check} CI PART lint LABELS check lint COMMAND tools/check/${check})
endforeach()
fl_test(check/linters CI PART lint LABELS check lint COST 100 COMMAND tools/check/linters)

fl_test("two mutants" CI COUNTS COST 40 NEEDS build/everything LOCKS compiler
        COMMAND tools/mutants --in-place commit-older-term-by-counting forwarded-twice)
