# End-to-end tests that run the program as a subprocess.
slotlab_pytest(assumptions_test LABELS sanitize)
slotlab_pytest(check_server_test)
slotlab_pytest(check_test LABELS sanitize)
slotlab_pytest(checkpoint_test)
slotlab_pytest(conform_test LABELS sanitize)
slotlab_pytest(crash_points_test LABELS sanitize)
slotlab_pytest(delays_test)
slotlab_pytest(diagnose_test)
slotlab_pytest(diagnose_evidence_test LABELS sanitize)
slotlab_pytest(diagnose_field_test LABELS sanitize)
slotlab_pytest(docs_test)
slotlab_pytest(endurance_test LABELS slow)
slotlab_pytest(explain_test)
slotlab_pytest(failover_test)
slotlab_pytest(fuzz_test LABELS sanitize)
slotlab_pytest(guarded_migration_test LABELS slow huge nightly)
slotlab_pytest(help_test)
slotlab_pytest(list_test LABELS sanitize)
slotlab_pytest(program_test LABELS sanitize)
slotlab_pytest(proposed_fixes_test LABELS slow huge nightly)
slotlab_pytest(redirections_test LABELS slow)
slotlab_pytest(repair_test LABELS sanitize)
slotlab_pytest(route_test)
slotlab_pytest(serve_test LABELS sanitize)
slotlab_pytest(severity_test)
slotlab_pytest(show_test LABELS sanitize)
slotlab_pytest(step_test LABELS sanitize)
slotlab_pytest(tool_test LABELS sanitize)
slotlab_pytest(version_rules_test)
slotlab_pytest(versions_test)
# ./dev clients installs the client libraries.
slotlab_pytest(client_pages_test LABELS slow clients)
set_tests_properties(client_pages_test PROPERTIES
  ENVIRONMENT NODE_PATH=${PROJECT_SOURCE_DIR}/build/clients/node_modules)
if(SLOTLAB_MPI)
  slotlab_pytest(mpi_test LABELS mpi)
endif()

# Checks every scenario except scenarios/large, which takes hours.
# Runs with all nodes; bystander_reduction_test covers pruning.
add_test(NAME scenarios_test COMMAND slotlab check --all-nodes ${PROJECT_SOURCE_DIR}/scenarios)
# Regression scenarios for the checker: overlapping fault windows and expensive transitions.
add_test(NAME hard_scenarios_test COMMAND slotlab check ${PROJECT_SOURCE_DIR}/tests/data/hard)
set_tests_properties(hard_scenarios_test PROPERTIES LABELS sanitize)

slotlab_test(cli_units_test SOURCES options_test.cc playground_test.cc LINKS slotlab_cli)

# Compares this build's output with that of the release build, which must exist.
if(NOT CMAKE_BUILD_TYPE STREQUAL Release)
  slotlab_pytest(same_bytes_test LABELS slow sanitize)
endif()

if(SLOTLAB_SIMULATES_PROCESSES)
  slotlab_pytest(fuzz_server_test LABELS slow)
  slotlab_pytest(serve_commands_test LABELS sanitize)
  slotlab_pytest(serve_server_test LABELS slow sanitize)
endif()
