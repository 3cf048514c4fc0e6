# Laws that hold across floors: scenarios, drivers and the graph.
slotlab_test(laws_test
  SOURCES drivers_law_test.cc fault_schedules_test.cc
  LINKS slotlab_scenario)
slotlab_test(state_counts_test
  SOURCES state_counts_test.cc
  LINKS slotlab_scenario)
slotlab_test(inert_law_slow_test
  SOURCES inert_law_test.cc
  LINKS slotlab_scenario
  LABELS "slow;huge")  # about ten minutes
set_tests_properties(inert_law_slow_test PROPERTIES
  ENVIRONMENT "RC_PARAMS=max_discard_ratio=200")
