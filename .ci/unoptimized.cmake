# For the fuzzers of .ci/run. They run for 6 s each, and optimizing them takes nearly as long as all those runs together.
add_compile_options(-O0)
