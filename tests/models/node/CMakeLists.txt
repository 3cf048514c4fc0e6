# Unit tests for the node model. Most of them use the fixture in test_node.h.
add_library(slotlab_test_node STATIC test_node.cc)
target_link_libraries(slotlab_test_node PUBLIC slotlab_settings slotlab_node)
slotlab_test(node_ownership_test
  SOURCES
    epochs_test.cc
    setslot_test.cc
    slot_table_test.cc
    update_slots_test.cc
  LINKS slotlab_test_node slotlab_node
  LABELS sanitize)
slotlab_test(node_receive_test
  SOURCES
    identity_test.cc
    persistence_test.cc
    receive_test.cc
  LINKS slotlab_test_node slotlab_node
  LABELS sanitize)
slotlab_test(node_actor_test
  SOURCES
    heartbeat_test.cc
    node_test.cc
    replication_test.cc
  LINKS slotlab_test_node slotlab_node
  LABELS sanitize)
slotlab_test(node_failover_test
  SOURCES
    election_ranks_test.cc
    failover_edge_cases_test.cc
    failover_cluster_test.cc
    failover_detection_test.cc
    failover_election_test.cc
    failover_manual_test.cc
    failover_steps_test.cc
    recent_rules_test.cc
    migration_commands_test.cc
    migration_test.cc
    ownership_effects_test.cc
    timers_test.cc
    valkey_migration_test.cc
  LINKS slotlab_test_node slotlab_node
  LABELS sanitize)
slotlab_test(node_commands_test
  SOURCES
    commands_info_test.cc
    commands_nodes_test.cc
    commands_slots_test.cc
    nodes_text_test.cc
    client_commands_test.cc
  LINKS slotlab_test_node slotlab_node
  LABELS sanitize)
slotlab_test(node_routing_table_test
  SOURCES routing_table_test.cc
  LINKS slotlab_node
  LABELS sanitize)
