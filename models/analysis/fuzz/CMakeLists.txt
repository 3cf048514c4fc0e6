slotlab_library(slotlab_fuzz COLD
  SOURCES
    failure_signature.cc
    fuzz.cc
    scenario_fuzzer.cc
    scenario_generator.cc
    seed_loop.cc
    seed_search.cc
    shrink.cc
  LINKS slotlab_crash_points)

slotlab_library(slotlab_server_fuzz COLD
  SOURCES
    server/actor_group.cc
    server/campaign.cc
    server/end_state.cc
    server/generator.cc
    server/migration_plan.cc
    server/property_checks.cc
    server/random_faults.cc
    server/reduction.cc
    server/run.cc
    server/run_context.cc
    server/script_runner.cc
    server/server_checks.cc
    server/baseline.cc
    server/scope.cc
  LINKS slotlab_backend slotlab_check)
