# The programs of examples/ do what their comments say.
function(fl_example_test name)
    fl_test(${name} LABELS examples NEEDS build/all COST 10 DIRECTORY ${PROJECT_BINARY_DIR}/examples ${ARGN})
endfunction()

# Runs two commands on a new directory, which they call $0. The second must find the data of the first.
function(fl_restart_test name first second output)
    fl_example_test(${name} LOCKS ports_of_examples PRINTS "${output}" COMMAND sh -c "rm -rf $0 && ${first} && ${second}" ${name}-data)
endfunction()

fl_restart_test(words_are_kept "./words $0 one" "./words $0 two" "^one\none\ntwo\n$")
fl_restart_test(text_is_kept "echo one | ./own_loop $0" "echo two | ./own_loop $0" "^one\none\ntwo\n$")
fl_restart_test(threads_count "./threads $0" "./threads $0" "all counted to 400\n.*all counted to 800\n$")
fl_restart_test(counter_counts "./counter $0" "./counter $0" "counts 300.*counts 300.*counts 300.*counts 600.*counts 600.*counts 600")
fl_restart_test(one_node_becomes_three "./grow $0" "./grow $0" "counted to 3.*counted to 6")

fl_example_test(figure_7_is_repaired COMMAND ./figure7)
fl_example_test(counter_lives PRINTS "20 runs" COMMAND ./counter_sim 1 20)
fl_example_test(replica_counter_is_simulated PRINTS "no run has failed" COMMAND ./replica_counter_sim 20)
fl_example_test(leases_hold PRINTS "20 runs" COMMAND ./lease_sim 1 20)
fl_example_test(money_stays PRINTS "20 runs" COMMAND ./bank_sim 1 20)

set(scripts ${PROJECT_SOURCE_DIR}/tests/tools)
fl_example_test(examples_have_no_warnings SLOW COMMAND sh ${scripts}/examples.sh)
fl_example_test(foreign_directories_are_refused LOCKS ports_of_examples
                COMMAND node ${scripts}/foreign_directory.mjs $<TARGET_FILE:fairlead> $<TARGET_FILE:example_words>)
fl_example_test(figure_7_is_repaired_on_real_nodes WAITS COUNTS COMMAND bash ${scripts}/figure7.sh $<TARGET_FILE:fairlead>)
fl_example_test(shards_are_kept COMMAND node ${scripts}/shards.mjs $<TARGET_FILE:example_shards> $<TARGET_FILE:fairlead>)
foreach(kind counter kv)
    fl_example_test(replica_${kind}_runs WAITS
                    COMMAND node ${scripts}/replica_examples.mjs ${kind} $<TARGET_FILE:example_replica_${kind}> $<TARGET_FILE:fairlead>)
endforeach()
fl_example_test(replica_kv_runs_with_a_witness WAITS
                COMMAND node ${scripts}/replica_examples.mjs witness $<TARGET_FILE:example_replica_kv> $<TARGET_FILE:fairlead>)
fl_example_test(each_scheduled_job_finishes_once SLOW WAITS
                COMMAND node ${scripts}/replica_scheduler.mjs $<TARGET_FILE:example_replica_scheduler>)
if(TARGET example_queue)
    fl_example_test(jobs_are_kept COMMAND node ${scripts}/queue.mjs $<TARGET_FILE:example_queue>)
else()
    fl_skipped_test(jobs_are_kept "libsqlite3-dev is not installed" LABELS examples)
endif()

# The data of earlier releases names its ports. tests/package/api.sh opens some of it too.
function(fl_released_data_test kind program release)
    fl_example_test(released_${kind}_data_opens/${release} LOCKS ports_of_examples ${ARGN}
                    COMMAND node ${scripts}/released_data.mjs ${kind} ${program} ${release} $<TARGET_FILE:fairlead>)
endfunction()
foreach(release 0.6.0 0.8.0 0.9.0 0.10.0 0.11.0)
    fl_released_data_test(shards $<TARGET_FILE:example_shards> ${release})
    if(TARGET example_queue)
        fl_released_data_test(queue $<TARGET_FILE:example_queue> ${release})
    else()
        fl_skipped_test(released_queue_data_opens/${release} "libsqlite3-dev is not installed" LABELS examples)
    endif()
endforeach()
function(fl_released_python_test kind script release)
    if(TARGET fairlead_python)
        fl_released_data_test(${kind} ${PROJECT_SOURCE_DIR}/tests/python/${script} ${release} WAITS
                              ENVIRONMENT PYTHONPATH=${PROJECT_BINARY_DIR}/python)
    else()
        fl_skipped_test(released_${kind}_data_opens/${release} "python3-dev is not installed" LABELS examples)
    endif()
endfunction()
foreach(release 0.8.0 0.9.0 0.10.0 0.11.0)
    fl_released_data_test(kv $<TARGET_FILE:example_replica_kv> ${release} WAITS)
    fl_released_python_test(python released_store.py ${release})
endforeach()
foreach(release 0.9.0 0.10.0 0.11.0)
    fl_released_python_test(typed released_shop.py ${release})
endforeach()
fl_released_python_test(prices released_prices.py 0.10.0)
