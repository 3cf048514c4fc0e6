slotlab_test(sim_base_test
  SOURCES quantities_test.cc text_test.cc
  LINKS slotlab_sim
  LABELS sanitize)
