"""The modules of tools/test and tools/release-check: ctest.py runs the tests, result.py counts them, report.py prints,
and parts.py names the parts of .ci/run. sources.py reads a test's code, inputs.py says which files a pass depends on,
and record.py remembers the passes."""
