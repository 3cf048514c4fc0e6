#include "tools/servers/replay/comparison.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>

#include "models/node/persistence/nodes_format.h"
#include "models/protocol/server_text.h"
#include "sim/base/assert.h"
#include "sim/base/text.h"
#include "tools/servers/replay/bus_packet.h"

namespace slotlab::replay {
namespace {

// The replies to these commands contain times, byte counts or random choices.
const std::set<std::string> kVolatileCommands = {"CLIENT",
                                                 "CLUSTER GETSLOTMIGRATIONS",
                                                 "CLUSTER LINKS",
                                                 "CLUSTER MIGRATION STATUS",
                                                 "CLUSTER REPLICAS",
                                                 "CLUSTER SHARDS",
                                                 "CLUSTER SLAVES",
                                                 "COMMAND",
                                                 "CONFIG GET",
                                                 "DUMP",
                                                 "HELLO",
                                                 "INFO",
                                                 "PTTL",
                                                 "RANDOMKEY",
                                                 "ROLE",
                                                 "SCAN",
                                                 "TIME",
                                                 "TTL"};

constexpr const char* kClusterInfoFields[] = {
    "cluster_state",       "cluster_slots_assigned", "cluster_slots_pfail",   "cluster_slots_fail",
    "cluster_known_nodes", "cluster_size",           "cluster_current_epoch", "cluster_my_epoch"};

// Returns what DEBUG DIGEST-VALUE replies for a string. That command is the only way to read a key
// regardless of who owns its slot.
// SOURCE: Redis 7.0.15, xorObjectDigest, mixDigest and xorDigest in src/debug.c.
std::string compute_value_digest(const std::string& value, bool has_expiry) {
  using Digest = std::array<unsigned char, SHA_DIGEST_LENGTH>;
  const auto hash = [](const auto& bytes) {
    Digest result{};
    SHA1(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), result.data());
    return result;
  };
  Digest digest{};
  const auto add = [&](const std::string& bytes) {
    std::ranges::transform(digest, hash(bytes), digest.begin(), std::bit_xor<unsigned char>());
  };
  const std::string string_type(4, '\0');  // OBJ_STRING (0) as a 32-bit integer
  for (const std::string& part : {string_type, value}) {
    add(part);
    digest = hash(digest);
  }
  if (has_expiry) add("!!expire!!");
  return fmt::format("{:02x}", fmt::join(digest, ""));
}

// Returns the first field that differs.
std::optional<Divergence> compare_fields(ActorId node, Fields model, Fields server) {
  for (const auto& [field, value] : server) model.emplace(field, kAbsentField);
  for (const auto& [field, value] : model) {
    const std::string& other = server.emplace(field, kAbsentField).first->second;
    if (value != other) return Divergence{node, field, value, other};
  }
  return std::nullopt;
}

}  // namespace

std::string format_command_name(const Args& command) {
  SIM_ASSERT(!command.empty());
  std::string name = to_upper(command.front());
  for (std::size_t i = 1; i < command.size(); ++i) {
    if (name != "CLUSTER" && name != "CONFIG" && name != "CLUSTER MIGRATION") break;
    name += " " + to_upper(command[i]);
  }
  return name;
}

Fields describe_node_table(const std::vector<protocol::NodeLine>& lines, const NodeNamer& name_of) {
  Fields fields;
  for (const protocol::NodeLine& line : lines) {
    if (line.handshake) {
      // A node in handshake has a random ID. The model omits it if its address is already known.
      const bool is_new = std::ranges::count(lines, line.port, &protocol::NodeLine::port) == 1;
      if (is_new)
        fields[{FieldKind::handshake, "handshake with port", std::to_string(line.port)}] =
            "in progress";
      continue;
    }
    const std::string name = name_of(line.id);
    fields[{FieldKind::config_epoch, "config epoch of", name}] = std::to_string(line.epoch);
    fields[{FieldKind::role, "role of", name}] = line.replica ? "replica" : "master";
    if (!line.master_id.empty())
      fields[{FieldKind::master, "master of", name}] = name_of(line.master_id);
    if (!line.no_addr) fields[{FieldKind::port, "port of", name}] = std::to_string(line.port);
    if (line.pfail || line.fail)
      fields[{FieldKind::failure_flag, "failure flag of", name}] = line.fail ? "FAIL" : "PFAIL";
    if (!line.slots.empty())
      fields[{FieldKind::slots, "slots of", name}] = format_slot_ranges(line.slots);
    const auto add_open_slot = [&](const protocol::OpenSlot& open, const char* state) {
      fields[{FieldKind::open_slot, "state of slot", std::to_string(open.slot)}] =
          state + name_of(open.id);
    };
    for (const protocol::OpenSlot& open : line.migrating) add_open_slot(open, "migrating to ");
    for (const protocol::OpenSlot& open : line.importing) add_open_slot(open, "importing from ");
  }
  return fields;
}

Comparator::Comparator(const ModelExecutor& model, ServerGroup& servers)
    : model_(model), servers_(servers) {
  for (const ActorId node : model.nodes()) register_keys(model.state(node));
}

Fields Comparator::read_node_table(ActorId node, const std::string& text) const {
  std::vector<protocol::NodeLine> lines;
  try {
    lines = protocol::parse_nodes_text(text, "CLUSTER NODES").nodes;
  } catch (const InputError& error) {
    throw Divergence{node, other_field("node", "node table"), "well-formed", error.what()};
  }
  return describe_node_table(lines, std::bind_front(&ServerGroup::name_of, &servers_));
}

Fields Comparator::read_view(ActorId node) {
  const std::vector<Reply> replies =
      servers_.query_all(node, {{"CLUSTER", "NODES"}, {"CLUSTER", "INFO"}});
  Fields view = read_node_table(node, replies[0].text);
  view[kCurrentEpochField] = protocol::find_info_field(replies[1].text, "cluster_current_epoch");
  view[kClusterStateField] = protocol::find_info_field(replies[1].text, "cluster_state");
  return view;
}

Fields Comparator::read_state(ActorId node, const node::NodeState& state) {
  register_keys(state);  // so that read_keys() can show values for digests
  Fields fields = read_view(node);
  fields.merge(read_keys(node));
  return fields;
}

std::optional<Divergence> Comparator::compare_view(ActorId node, const node::NodeState& state,
                                                   bool with_cluster_state) {
  Fields model = read_node_table(node, node::format_nodes(state.config, model_.settings(node)));
  model[kCurrentEpochField] = std::to_string(state.config.current_epoch);
  Fields server = read_view(node);
  const std::string cluster_state = server.extract(kClusterStateField).mapped();
  if (auto found = compare_fields(node, std::move(model), std::move(server))) return found;
  const std::string expected = state.memory.state_ok ? "ok" : "fail";
  if (!with_cluster_state || cluster_state == expected) return std::nullopt;
  return Divergence{node, kClusterStateField, expected, cluster_state};
}

// Returns a field for each key of `state`. Also remembers the digest of each value, with and
// without an expiry, so that compare_keys() can show a server's digest as a value.
Fields Comparator::register_keys(const node::NodeState& state) {
  Fields fields;
  for (const node::Keys& slot : state.keys.by_slot()) {
    for (const auto& [key, value] : slot) {
      const std::string plain = fmt::format("\"{}\"", value);
      const std::string expiring = plain + " with an expiry";
      keys_.insert(key);
      values_[compute_value_digest(value, /*has_expiry=*/false)] = plain;
      values_[compute_value_digest(value, /*has_expiry=*/true)] = expiring;
      fields[{FieldKind::keys, "key", key}] = state.expires.contains(key) ? expiring : plain;
    }
  }
  return fields;
}

std::optional<Divergence> Comparator::compare_keys(ActorId node, const node::NodeState& state) {
  Fields model = register_keys(state);  // before read_keys(), which needs the digests
  return compare_fields(node, std::move(model), read_keys(node));
}

Fields Comparator::read_keys(ActorId node) {
  for (const Reply& key : servers_.execute(node, {"KEYS", "*"}).items) keys_.insert(key.text);
  if (keys_.empty()) return {};
  Args command = {"DEBUG", "DIGEST-VALUE"};
  append_range(command, keys_);
  std::vector<Reply> digests = servers_.execute(node, command).items;
  digests.resize(keys_.size());
  Fields server;
  std::size_t position = 0;
  for (const std::string& key : keys_) {
    const std::string& digest = digests[position++].text;
    if (digest == std::string(2 * SHA_DIGEST_LENGTH, '0')) continue;  // no such key
    server[{FieldKind::keys, "key", key}] =
        find_or_default(values_, digest, "a value with digest " + digest);
  }
  return server;
}

// Returns a text that is equal for equivalent replies.
std::string Comparator::format_comparable(const Args& command, Reply reply) {
  const std::string name = format_command_name(command);
  if (reply.is_error()) {
    // Whether MIGRATE fails in connecting, writing or reading depends on its cached socket.
    if (reply.text.starts_with("IOERR")) reply.text = "IOERR";
  } else if (kVolatileCommands.contains(name)) {
    uncompared_replies_.insert(name);
    return reply.type == Reply::Type::nil ? "(nil)" : "a value";
  } else if (name == "CLUSTER INFO") {
    Args fields;
    for (const std::string field : kClusterInfoFields) {
      fields.push_back(field + ":" + protocol::find_info_field(reply.text, field));
    }
    return join_with_spaces(fields);
  } else if (name == "CLUSTER SLOTS") {
    for (Reply& entry : reply.items) {     // Its list of replicas depends on their offsets.
      entry.items.resize(3);               // keeps the first slot, last slot and master
      entry.items.back().items.resize(3);  // keeps the master's IP, port and ID
    }
    std::ranges::sort(reply.items, {}, [](const Reply& entry) { return entry.items[0].number; });
  } else if (name == "CLUSTER GETKEYSINSLOT" &&
             command.back() == std::to_string(reply.items.size())) {
    return command.back() + " keys";  // the limit was reached, so the subset is arbitrary
  } else if (name == "CLUSTER GETKEYSINSLOT" || name == "KEYS") {
    std::ranges::sort(reply.items, {}, &Reply::text);
  }
  return servers_.to_model_ids(protocol::to_text(reply));
}

std::optional<Divergence> Comparator::compare_replies(ActorId node, const Args& command,
                                                      const Reply& model, const Reply& server) {
  const std::string name = format_command_name(command);
  if (model.type == Reply::Type::bulk && server.type == Reply::Type::bulk) {
    // The reply is the job's ID, which a server chooses at random. From now on the two are equal.
    if (name == "CLUSTER MIGRATION IMPORT") servers_.bind_id(model.text, server.text);
    if (name == "CLUSTER NODES") {
      return compare_fields(node, read_node_table(node, model.text),
                            read_node_table(node, server.text));
    }
  }
  return compare_fields(node, {{reply_field(name), format_comparable(command, model)}},
                        {{reply_field(name), format_comparable(command, server)}});
}

}  // namespace slotlab::replay
