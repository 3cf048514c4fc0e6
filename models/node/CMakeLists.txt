# The cluster node model. Sources are grouped by layer, lowest first.
slotlab_library(slotlab_node
  SOURCES
    # Slot ownership, replication and persistence
    heartbeat.cc
    replication.cc
    replication_history.cc
    blocked_clients.cc
    replica_validity.cc
    propagation.cc
    replies.cc
    ownership/epochs.cc
    ownership/setslot.cc
    ownership/slot_table.cc
    ownership/update_slots.cc
    persistence/nodes_text.cc
    persistence/nodes_text_read.cc
    persistence/persistence.cc
    # Keyspace and data commands
    serving/channels.cc
    serving/config_commands.cc
    serving/dump.cc
    serving/key_commands.cc
    serving/keyspace.cc
    serving/migrate.cc
    serving/routing.cc
    serving/server_commands.cc
    serving/session_commands.cc
    serving/string_commands.cc
    serving/unmodelled_commands.cc
    # Failure detection and failover
    failover/cluster_state.cc
    failover/detection.cc
    failover/election.cc
    failover/manual.cc
    failover/membership.cc
    failover/replica_migration.cc
    failover/steps.cc
    # Packet processing and command dispatch
    receive.cc
    heartbeat_timers.cc
    commands/client_pause.cc
    commands/command_table.cc
    commands/dispatch.cc
    commands/epoch_commands.cc
    commands/info_commands.cc
    commands/node_commands.cc
    commands/replicated_setslot.cc
    commands/wait.cc
    commands/slot_commands.cc
    commands/table_commands.cc
    # Atomic slot migration
    migration/admission.cc
    migration/by_source.cc
    migration/by_target.cc
    migration/exchange.cc
    migration/jobs.cc
    migration/reconcile.cc
    migration/debug_commands.cc
    # The node actor
    before_sleep.cc
    event_identity.cc
    local_view.cc
    initial.cc
    node.cc
    modules.cc
  LINKS slotlab_protocol slotlab_sim fmt::fmt)
