# End-to-end tests that run the program as a subprocess.
slotlab_pytest(accept_test SPLIT LABELS sanitize)
slotlab_pytest(answer_test SPLIT)
slotlab_pytest(assumptions_test SPLIT LABELS sanitize)
slotlab_pytest(check_test SPLIT LABELS sanitize)
slotlab_pytest(compare_test SPLIT LABELS sanitize)
slotlab_pytest(claims_test SPLIT)
slotlab_pytest(claims_proofs_test FILE claims_test.py LABELS huge
  ARGS -k generated_proofs --scenarios=300)
slotlab_pytest(claims_wider_test FILE claims_test.py LABELS huge
  ARGS -k generated_failures --scenarios=200)
slotlab_pytest(client_probes_test SPLIT)
slotlab_pytest(consistency_test LABELS long)
slotlab_pytest(consistency_sample_test FILE consistency_test.py LABELS huge
  ARGS -k generated --scenarios=200)
slotlab_pytest(contradiction_test SPLIT ARGS -k "not on_a_binary" --scenarios=6)
slotlab_pytest(contradiction_generated_test FILE contradiction_test.py LABELS long
  ARGS -k generated_proofs_hold_in_timed_runs)
slotlab_pytest(contradiction_sample_test FILE contradiction_test.py LABELS huge
  ARGS -k in_timed_runs --scenarios=500)
slotlab_pytest(cluster_size_test SPLIT ARGS -k "not generated")
slotlab_pytest(cluster_size_generated_test FILE cluster_size_test.py LABELS long
  ARGS -k generated)
slotlab_pytest(cluster_size_sample_test FILE cluster_size_test.py LABELS huge
  ARGS -k generated --scenarios=40)
slotlab_pytest(command_faults_test SPLIT LABELS sanitize)
slotlab_pytest(crash_points_test SPLIT LABELS sanitize)
slotlab_pytest(crash_table_test SPLIT LABELS sanitize ARGS -k "not whole_table")
slotlab_pytest(crash_table_whole_test FILE crash_table_test.py LABELS huge ARGS -k whole_table)
slotlab_pytest(default_dialect_test SPLIT)
slotlab_pytest(delays_test SPLIT ARGS -k "not several_stacks")
slotlab_pytest(delays_stacks_test FILE delays_test.py LABELS long ARGS -k several_stacks)
slotlab_pytest(docs_test SPLIT ARGS -k "not on_server and not other_commands and not README")
slotlab_pytest(docs_commands_test FILE docs_test.py LABELS long
  ARGS -k "(other_commands or README) and not on_server")
slotlab_pytest(failover_test SPLIT)
slotlab_pytest(fault_groups_test SPLIT)
slotlab_pytest(first_use_test SPLIT)
slotlab_pytest(frequency_test SPLIT ARGS -k "not on_a_binary")
slotlab_pytest(fuzz_test SPLIT LABELS sanitize)
slotlab_pytest(guarded_migration_test LABELS huge)
slotlab_pytest(handover_test SPLIT)
slotlab_pytest(headline_test SPLIT)
slotlab_pytest(help_test SPLIT)
slotlab_pytest(hostile_input_test LABELS sanitize)
slotlab_pytest(initial_orders_test)
slotlab_pytest(interrupt_test ARGS -k "not binary")
slotlab_pytest(learn_test SPLIT LABELS sanitize)
slotlab_pytest(limits_test SPLIT ARGS -k "not on_a_binary")
slotlab_pytest(list_test LABELS sanitize)
slotlab_pytest(output_files_test)
slotlab_pytest(open_inputs_test ARGS -k "not on_a_binary")
slotlab_pytest(operations_test SPLIT ARGS -k "not on_a_binary")
slotlab_pytest(own_cluster_test SPLIT LABELS sanitize)
slotlab_pytest(program_test LABELS sanitize)
slotlab_pytest(reactions_test SPLIT LABELS sanitize)
slotlab_pytest(recovery_test SPLIT LABELS sanitize)
slotlab_pytest(questions_test LABELS long ARGS -k "rare_failure or bystander")
slotlab_pytest(questions_sample_test FILE questions_test.py LABELS huge
  ARGS -k "not rare_failure" --scenarios=40)
slotlab_pytest(reasons_test SPLIT)
slotlab_pytest(reasons_sample_test FILE reasons_test.py LABELS huge
  ARGS -k "generated or random" --scenarios=200)
slotlab_pytest(redirections_test LABELS long)
slotlab_pytest(recall_test LABELS huge)
slotlab_pytest(reduction_test SPLIT LABELS sanitize)
slotlab_pytest(report_test SPLIT)
slotlab_pytest(report_traces_test FILE report_test.py LABELS huge
  ARGS -k generated --scenarios=200)
slotlab_pytest(route_test)
slotlab_pytest(scenarios_test LABELS long ARGS -k "not every_dialect and not is_proved")
slotlab_pytest(two_streams_proof_test FILE scenarios_test.py LABELS huge ARGS -k is_proved)
slotlab_pytest(every_dialect_test FILE scenarios_test.py LABELS huge ARGS -k every_dialect)
slotlab_pytest(serve_test LABELS sanitize)
slotlab_pytest(severity_test SPLIT)
slotlab_pytest(show_scenarios_test LABELS long)
slotlab_pytest(show_test SPLIT LABELS sanitize)
slotlab_pytest(slot_states_test)
slotlab_pytest(step_test LABELS sanitize)
slotlab_pytest(suggestions_test LABELS sanitize)
slotlab_pytest(thread_count_test LABELS huge)
slotlab_pytest(tool_test LABELS sanitize)
slotlab_pytest(unchecked_input_test)
slotlab_pytest(version_rules_test LABELS huge)
slotlab_pytest(versions_test)
# ./dev nightly clients installs the client libraries.
slotlab_pytest(client_pages_test LABELS clients)
set_tests_properties(client_pages_test PROPERTIES
  ENVIRONMENT NODE_PATH=${PROJECT_SOURCE_DIR}/build/clients/node_modules)
if(SLOTLAB_MPI)
  slotlab_pytest(mpi_test LABELS mpi)
endif()

# Regression scenarios for the checker: overlapping fault windows and expensive transitions.
slotlab_test(hard_scenarios_test sanitize slotlab check ${PROJECT_SOURCE_DIR}/tests/data/hard)

# Compares this build's output with that of the release build, which must exist.
if(NOT CMAKE_BUILD_TYPE STREQUAL Release)
  slotlab_pytest(same_bytes_test LABELS sanitize)
endif()

if(SLOTLAB_SIMULATES_PROCESSES)
  slotlab_pytest(compare_transcripts_test LABELS sanitize)
  slotlab_pytest(interrupt_server_test FILE interrupt_test.py ARGS -k binary)
  slotlab_pytest(serve_commands_test LABELS sanitize)
  slotlab_pytest(serve_server_test SPLIT LABELS sanitize)
  # `check --server` on the server on PATH, in virtual time.
  foreach(name agreement all_clear check_server end_state random_runs renaming script)
    slotlab_pytest(${name}_test LABELS live)
  endforeach()
  slotlab_pytest(contradiction_server_test FILE contradiction_test.py LABELS live
    ARGS -k on_a_binary)
  slotlab_pytest(contradiction_server_sample_test FILE contradiction_test.py LABELS huge
    ARGS -k on_a_binary --scenarios=40)
  slotlab_pytest(frequency_server_test FILE frequency_test.py LABELS live ARGS -k on_a_binary)
  slotlab_pytest(limits_server_test FILE limits_test.py LABELS live ARGS -k on_a_binary)
  slotlab_pytest(open_inputs_server_test FILE open_inputs_test.py LABELS live
    ARGS -k on_a_binary)
  slotlab_pytest(operations_server_test FILE operations_test.py LABELS live
    ARGS -k on_a_binary)
  slotlab_pytest(one_answer_test LABELS live ARGS -k "not generated")
  slotlab_pytest(one_answer_sample_test FILE one_answer_test.py LABELS huge ARGS -k generated)
endif()
