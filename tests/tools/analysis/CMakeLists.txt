slotlab_test(analysis_test
  SOURCES concretize_test.cc expectations_test.cc reordering_test.cc run_verdicts_test.cc
          timeline_test.cc
  LINKS slotlab_explain)
slotlab_test(api_test SOURCES api_test.cc LINKS slotlab::slotlab LABELS sanitize)
slotlab_test(bystander_reduction_test SOURCES bystander_reduction_test.cc LINKS slotlab_check)
set_tests_properties(bystander_reduction_test PROPERTIES
  ENVIRONMENT "RC_PARAMS=max_discard_ratio=100 max_success=40")
slotlab_test(server_fuzz_test SOURCES server_fuzz_test.cc LINKS slotlab_server_fuzz
  LABELS sanitize)
