# Laws that hold across floors: scenarios, drivers and the graph.
slotlab_test(laws_test
  SOURCES drivers_law_test.cc fault_schedules_test.cc
  LINKS slotlab_scenario)
slotlab_test(state_counts_test
  SOURCES state_counts_test.cc
  LINKS slotlab_scenario)
slotlab_test(quick_law_test
  SOURCES quick_law_test.cc
  LINKS slotlab_scenario
  LABELS "slow;huge")  # each scenario ends now, but all of them take minutes
set_tests_properties(quick_law_test PROPERTIES
  ENVIRONMENT "RC_PARAMS=max_discard_ratio=200 max_success=50")
slotlab_test(inert_law_slow_test
  SOURCES inert_law_test.cc
  LINKS slotlab_scenario
  LABELS "slow;huge")  # about ten minutes
set_tests_properties(inert_law_slow_test PROPERTIES
  ENVIRONMENT "RC_PARAMS=max_discard_ratio=200")
