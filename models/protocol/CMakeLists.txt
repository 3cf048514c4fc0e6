# Protocol types and messages, shared by nodes, operators and clients.
slotlab_library(slotlab_protocol
  SOURCES
    command.cc
    dialect.cc
    directory.cc
    key_slot.cc
    packet.cc
    replication.cc
    resp.cc
    rules.cc
    slot_map.cc
    slot_migration.cc
    slots.cc
  LINKS slotlab_sim fmt::fmt)
