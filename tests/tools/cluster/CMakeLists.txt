slotlab_test(backend_test
  SOURCES
    cluster_test.cc
    control_syntax_test.cc
    resp_test.cc
    simulated_cluster_test.cc
    snapshot_test.cc
  LINKS slotlab_backend
  LABELS sanitize)

if(SLOTLAB_SIMULATES_PROCESSES)
  target_compile_definitions(backend_test PRIVATE SLOTLAB_SIMULATES_PROCESSES)
  # tests/live also runs this on the other servers, and runs the soak tests nightly.
  slotlab_test(process_cluster_test SOURCES process_cluster_test.cc LINKS slotlab_backend
    LABELS sanitize)
  target_compile_definitions(process_cluster_test PRIVATE
    SLOTLAB_TEST_GUEST="${PROJECT_BINARY_DIR}/tests/sim/process/test_guest")
  add_dependencies(process_cluster_test test_guests)
  set_tests_properties(process_cluster_test PROPERTIES ENVIRONMENT "GTEST_FILTER=-Soak.*")
endif()
