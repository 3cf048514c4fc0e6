# Compares explanations with brute force and checks the guarantees of shrinking.
slotlab_test(sim_explain_test
  SOURCES
    explain_test.cc
    shrink_test.cc
    ../search/graph_space.cc
  LINKS slotlab_textbook slotlab_scenario
  LABELS sanitize)
# Few random scenarios have a short counterexample, so most generated cases are discarded.
set_tests_properties(sim_explain_test PROPERTIES
  ENVIRONMENT "RC_PARAMS=max_discard_ratio=200")
