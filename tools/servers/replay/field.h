// Identifies a value that is compared between a server and the model, or between two servers.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>

namespace slotlab::replay {

// Causes come before their usual effects: another role, for example, also changes nodes.conf.
enum class FieldKind : std::uint8_t {
  crash,  // whether the server or its child process has crashed or hangs
  exit_status,
  reply,
  unmodelled_packet,  // which a replay delivers in the same event
  role,
  master,
  slots,
  config_epoch,
  current_epoch,
  open_slot,
  address,
  port,
  handshake,
  failure_flag,
  nofailover,
  failure_reports,
  cluster_state,
  atomic_migration,
  keys,
  packet,
  wait,  // whether a wait for a condition times out
  info_replication,
  info_stats,
  cluster_links,
  nodes_conf,
  synced_nodes_conf,  // what a power loss would leave of nodes.conf
  key_read,           // the reply to a read that is sent only to inspect the node
  cluster_info,
  cluster_slots,
  cluster_shards,
  other,
  impossible_event,  // whether the event can be executed at all
};

struct Field {
  Field() = default;
  // A node, slot or key belongs in `instance`, not in `text`: {FieldKind::role, "role of", "B"}.
  Field(FieldKind field_kind, const std::string& text,
        const std::optional<std::string>& instance = {})
      : kind(field_kind), name(instance ? text + " " + *instance : text), label(text) {}

  FieldKind kind = FieldKind::other;
  std::string name;        // unique within a node: "key foo", "nodes.conf: role of B"
  std::string label;       // the same for all nodes, slots and keys: "key", "nodes.conf: role of"
  std::string saved_name;  // in nodes.conf, the name of the field that is saved: "role of B"
  std::string query;       // of a key_read: "ASKING; PTTL foo"
  std::optional<std::string> subject;  // of the kind `other`: one word for a label that has several

  bool operator==(const Field& other) const { return name == other.name; }
  auto operator<=>(const Field& other) const { return name <=> other.name; }
  auto members() { return std::tie(kind, name, label, saved_name, query, subject); }  // for MPI
};

inline Field other_field(const std::string& subject, const std::string& label,
                         const std::optional<std::string>& instance = {}) {
  Field field(FieldKind::other, label, instance);
  field.subject = subject;
  return field;
}
inline Field reply_field(const std::string& to) { return {FieldKind::reply, "reply to " + to}; }
inline const Field kCurrentEpochField{FieldKind::current_epoch, "current epoch"};
inline const Field kClusterStateField{FieldKind::cluster_state, "cluster state"};

// The value of a field that only the other side of a comparison has.
inline constexpr const char* kAbsentField = "none";

}  // namespace slotlab::replay
