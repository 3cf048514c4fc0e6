slotlab_library(slotlab_repair COLD
  SOURCES
    candidates.cc
    cluster_binding.cc
    cluster_probe.cc
    diagnosis.cc
    evidence.cc
    hazards.cc
    health.cc
    migration_jobs.cc
    pasted_output.cc
    preconditions.cc
    routing.cc
    slot_scenario.cc
    snapshot.cc
    slot_status.cc
    verification.cc
  LINKS slotlab_backend slotlab_check)
