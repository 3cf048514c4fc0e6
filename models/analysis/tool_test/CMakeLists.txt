slotlab_library(slotlab_tool_test COLD
  SOURCES
    campaign.cc
    causes.cc
    command_log.cc
    fault_plan.cc
    gossip_search.cc
    invariant_monitor.cc
    placeholders.cc
    run_checks.cc
    scenario_export.cc
    supervisor.cc
    test_runner.cc
    topology.cc
    traffic.cc
  LINKS slotlab_backend slotlab_check)
