slotlab_library(slotlab_tool_test COLD
  SOURCES
    campaign.cc
    causes.cc
    end_state.cc
    invariant_monitor.cc
    scenario_export.cc
    test_runner.cc
  LINKS slotlab_backend slotlab_check)
