slotlab_library(slotlab_repair COLD
  SOURCES
    evidence/address.cc
    evidence/cluster_probe.cc
    evidence/evidence.cc
    evidence/info_text.cc
    evidence/migration_jobs.cc
    evidence/node_queries.cc
    evidence/transport.cc
    findings/checks.cc
    findings/completeness.cc
    findings/diagnosis.cc
    findings/failures.cc
    findings/membership.cc
    findings/replication.cc
    findings/reported_state.cc
    findings/slot_checks.cc
    findings/slot_status.cc
    findings/topology.cc
    pasted/array_replies.cc
    pasted/check_output.cc
    pasted/command_replies.cc
    pasted/known_messages.cc
    pasted/node_lines.cc
    pasted/parse_evidence.cc
    pasted/pasted_text.cc
    routing.cc
  LINKS slotlab_backend slotlab_check)
