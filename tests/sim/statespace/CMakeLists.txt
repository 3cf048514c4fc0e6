slotlab_test(sim_behaviour_test
  SOURCES inert_test.cc
  LINKS slotlab_sim
  LABELS sanitize)
