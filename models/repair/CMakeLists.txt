slotlab_library(slotlab_repair COLD
  SOURCES
    candidates.cc
    cluster_probe.cc
    diagnosis.cc
    hazards.cc
    health.cc
    migration_jobs.cc
    pasted_output.cc
    plan.cc
    slot_status.cc
    verification.cc
  LINKS slotlab_backend slotlab_check)
