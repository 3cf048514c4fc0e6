slotlab_test(sim_bounded_test
  SOURCES bounded_search_test.cc
  LINKS slotlab_sim
  LABELS sanitize)
