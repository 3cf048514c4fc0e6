slotlab_test(backend_test
  SOURCES
    cluster_test.cc
    control_syntax_test.cc
    resp_test.cc
    simulated_cluster_test.cc
    snapshot_test.cc
  LINKS slotlab_backend
  LABELS sanitize)
