# Soundness tests that span layers: scenarios, drivers and the state graph.
slotlab_test(soundness_test
  SOURCES approximations_test.cc drivers_test.cc fault_schedules_test.cc
  LINKS slotlab_scenario)
slotlab_test(state_counts_test
  SOURCES state_counts_test.cc
  LINKS slotlab_scenario)
slotlab_test(inert_messages_slow_test
  SOURCES inert_messages_test.cc
  LINKS slotlab_scenario
  LABELS "slow;huge")
set_tests_properties(inert_messages_slow_test PROPERTIES
  ENVIRONMENT "RC_PARAMS=max_discard_ratio=200")
