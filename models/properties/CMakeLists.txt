# Safety, liveness and reachability properties over node, operator and client state.
slotlab_library(slotlab_properties
  SOURCES
    clients.cc
    damage.cc
    goal.cc
    keys.cc
    ownership.cc
    cluster_summary.cc
    registry.cc
    reachability.cc
    failover.cc
    snapshot.cc
  LINKS slotlab_node slotlab_operator slotlab_client slotlab_protocol slotlab_sim fmt::fmt)
