# A build with Debian 13's compiler and libraries. These tests have their own network namespaces, so they need no ports.
fl_fixture(debian13/build CI COST 300 COMMAND tools/debian13 build)
# This test waits for build/program too. If it started earlier, it could keep the tests with ALONE from starting first.
fl_test(debian13/libraries CI DEFERRED WAITS NEEDS debian13/build build/program COMMAND tools/debian13 libraries)
fl_test(debian13/cluster CI DEFERRED WAITS COUNTS NEEDS debian13/build build/program
        COMMAND tools/debian13 cluster $<TARGET_FILE:fairlead>)
