# The proofs, and the check of the core against the model: see docs/library/proof.md.

# The simulator with a tap on the core, for proof/trace/check.mjs. The linker redirects the functions that tap.c names.
file(STRINGS proof/trace/tap.c tapped_names REGEX "^(TAP|TAP_VOID|WRAP)\\(")
list(TRANSFORM tapped_names REPLACE "^[A-Z_]+\\(([a-z_ *]+, )?(fl_[a-z_]+).*" "LINKER:--wrap=\\2")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS proof/trace/tap.c)
add_executable(tapped EXCLUDE_FROM_ALL proof/trace/tap.c)
target_link_libraries(tapped PRIVATE fl_test_settings ${fl_everything})
target_link_options(tapped PRIVATE ${test_linker} ${tapped_names} LINKER:--as-needed)

fl_build_fixture(tapped 800 tapped fairlead CI)

set(options CI LABELS proof)
fl_test(proof/model ${options} COUNTS COMMAND proof/prove.mjs)
fl_test(proof/guards ${options} COUNTS COMMAND proof/prove.mjs --guards)
fl_test(proof/unsafe ${options} COUNTS COMMAND proof/unsafe.mjs)
fl_test(proof/model_test ${options} COMMAND ${node_test} tests/proof/model_test.mjs)
if(is_long)
    fl_test("proof/c --long" ${options} COUNTS COST 100 COMMAND proof/c/prove --long)
    fl_test(proof/cvc5 ${options} COUNTS COMMAND proof/prove.mjs --solver cvc5)
else()
    fl_test(proof/c ${options} COUNTS COMMAND proof/c/prove)
endif()

list(APPEND options NEEDS build/tapped)
fl_test(proof/trace ${options} COUNTS COMMAND proof/trace/check.mjs)
fl_test(proof/trace_test ${options} COMMAND ${node_test} tests/proof/trace_test.mjs)
if(is_long)
    fl_test("proof/trace mutants" ${options} COUNTS COMMAND proof/trace/check-mutants)
    fl_test("proof/trace seeds" ${options} COUNTS COMMAND proof/trace/check.mjs --first ${commit_seed} --seeds 2000)
endif()
