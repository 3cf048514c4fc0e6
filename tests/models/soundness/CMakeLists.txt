# Soundness tests that span layers: scenarios, drivers and the state graph.
slotlab_test(soundness_test
  SOURCES approximations_test.cc drivers_test.cc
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

slotlab_test(generated_cases_test
  SOURCES cluster_case.cc search_agreement_test.cc slot_ownership_test.cc
  LINKS slotlab_check
  LABELS slow)
set_tests_properties(generated_cases_test PROPERTIES ENVIRONMENT "RC_PARAMS=seed=1 max_success=40")
add_test(NAME generated_cases_huge_test COMMAND generated_cases_test)
set_tests_properties(generated_cases_huge_test PROPERTIES
  ENVIRONMENT "RC_PARAMS=max_success=2000" LABELS "slow;huge;nightly" TIMEOUT 3600)
