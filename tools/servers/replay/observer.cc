// Each describe_*() function turns a reply into Fields, a map from a field to a text, such as
// "CLUSTER LINKS: link to B" -> "open". It omits whatever can differ between two equal binaries.
#include "tools/servers/replay/observer.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>

#include "models/protocol/key_slot.h"
#include "models/protocol/node_names.h"
#include "models/protocol/server_text.h"
#include "sim/base/text.h"
#include "tools/cluster/cluster.h"

namespace slotlab::replay {
namespace {

using cluster::find_map_value;

constexpr std::size_t kNodeIdLength = 40;
constexpr std::size_t kMaxObservedKeys = 3;

// Returns "name value, name value" for a map that is encoded as a flat array.
std::string format_map(const Reply& map, const std::set<std::string>& omitted = {}) {
  std::vector<std::string> pairs;
  for (std::size_t i = 0; i + 1 < map.items.size(); i += 2) {
    const Reply &name = map.items[i], &value = map.items[i + 1];
    if (omitted.contains(name.text)) continue;
    const bool is_number = value.type == Reply::Type::integer;
    pairs.push_back(name.text + " " + (is_number ? std::to_string(value.number) : value.text));
  }
  return fmt::format("{}", fmt::join(pairs, ", "));
}

void describe_slots_reply(const Reply& reply, const Inspection& inspection, Fields& fields) {
  // An entry is [first slot, last slot, master, replicas...]; a node is [IP, port, ID, metadata].
  for (const Reply& entry : reply.items) {
    if (entry.items.size() < 3) continue;
    std::vector<std::string> nodes;
    // A server hides replicas that report offset 0, which is arbitrary in a replay, so omit all.
    const std::size_t end = inspection.is_replay ? 3 : entry.items.size();
    for (std::size_t i = 2; i < end; ++i) {
      const std::vector<Reply>& node = entry.items[i].items;
      if (node.size() < 3) continue;
      const std::string name = inspection.name_of(node[2].text);
      nodes.push_back(fmt::format("{} at {}:{}", name, node[0].text, node[1].number));
      if (node.size() > 3 && !node[3].items.empty()) nodes.back() += " " + format_map(node[3]);
    }
    if (!nodes.empty()) std::sort(nodes.begin() + 1, nodes.end());  // the master stays first
    const std::string slots = fmt::format("{}-{}", entry.items[0].number, entry.items[1].number);
    fields[{FieldKind::cluster_slots, "CLUSTER SLOTS: nodes of", slots}] =
        fmt::format("{}", fmt::join(nodes, ", "));
  }
}

void describe_shards_reply(const Reply& reply, const Inspection& inspection, Fields& fields) {
  for (const Reply& shard : reply.items) {
    std::map<std::string, std::string> members;
    for (const Reply& node : find_map_value(shard, "nodes").items) {
      const std::string name = inspection.name_of(find_map_value(node, "id").text);
      if (name.size() == kNodeIdLength) continue;  // a handshake has an ID, but no name
      members[name] = format_map(node, {"id", "replication-offset"});
      // A replica counts as loading while its reported offset is 0, which is arbitrary in a replay.
      if (inspection.is_replay) replace_all(members[name], "loading", "online");
    }
    std::string slots, names;
    const Reply bounds = find_map_value(shard, "slots");
    for (std::size_t i = 0; i + 1 < bounds.items.size(); i += 2) {
      slots += fmt::format(" {}-{}", bounds.items[i].number, bounds.items[i + 1].number);
    }
    for (const auto& member : members) names += " " + member.first;
    for (const auto& [name, text] : members) {
      fields[{FieldKind::cluster_shards, "CLUSTER SHARDS: entry of", name}] = text;
      fields[{FieldKind::cluster_shards, "CLUSTER SHARDS: shard of", name}] =
          fmt::format("nodes{} with {}slots{}", names, slots.empty() ? "no " : "", slots);
    }
  }
}

// Like describe_node_table(), but with the columns and flags that the model lacks.
Fields describe_node_lines(const std::string& text, const protocol::NodesText& table,
                           const NodeNamer& name_of) {
  Fields fields = describe_node_table(table.nodes, name_of);
  const std::vector<std::string_view> lines = split(text, '\n');
  for (const protocol::NodeLine& node : table.nodes) {
    if (node.handshake) continue;
    std::string address(protocol::split_node_line(lines.at(node.line - 1)).address);
    if (!node.shard_id.empty()) replace_all(address, node.shard_id, "ID");  // it may be random
    fields[{FieldKind::address, "address of", name_of(node.id)}] = address;
    if (node.no_failover)
      fields[{FieldKind::nofailover, "nofailover flag of", name_of(node.id)}] = "set";
  }
  return fields;
}

void describe_nodes_reply(const Reply& reply, const Inspection& inspection, Fields& fields) try {
  const protocol::NodesText table = protocol::parse_nodes_text(reply.text, "CLUSTER NODES");
  fields.merge(describe_node_lines(reply.text, table, inspection.name_of));
} catch (const InputError& error) {
  fields[other_field("cluster", "CLUSTER NODES: syntax")] = error.what();
}

// Whether a field of CLUSTER INFO counts the packets of one type, and their number is not known to
// depend on random gossip. So the counter of a new type is compared.
bool is_stable_counter(std::string_view name) {
  const std::string prefix = "cluster_stats_messages_";
  const auto counts = [&](const char* type) { return name.starts_with(prefix + type); };
  return name.starts_with(prefix) &&
         std::ranges::none_of(std::array{"sent", "received", "ping_", "pong_", "fail_", "update_"},
                              counts);
}

void describe_cluster_info(const Reply& reply, const Inspection& inspection, Fields& fields) {
  for (const std::string_view line : split_whitespace(reply.text)) {
    const std::vector<std::string_view> parts = split(line, ':');
    // A replay sends packets of its own, so all its counters are arbitrary.
    const bool is_stable = !inspection.is_replay && is_stable_counter(parts[0]);
    if (parts[0].starts_with("cluster_stats_") && !is_stable) continue;
    fields[{FieldKind::cluster_info, fmt::format("CLUSTER INFO: {}", parts[0])}] = parts.back();
  }
}

void describe_links(const Reply& reply, const Inspection& inspection, Fields& fields) {
  for (const Reply& link : reply.items) {
    const std::string peer = inspection.name_of(find_map_value(link, "node").text);
    if (peer.size() == kNodeIdLength) continue;  // a handshake has an ID, but no name
    fields[{FieldKind::cluster_links,
            "CLUSTER LINKS: link " + find_map_value(link, "direction").text, peer}] = "open";
  }
}

void describe_replication(const Reply& info, const Inspection& inspection, Fields& fields) {
  std::vector<std::string> names = {"role", "master_host", "master_port", "master_link_status",
                                    "connected_slaves"};
  if (inspection.is_replay) {
    names.insert(names.end(), {"master_repl_offset", "slave_repl_offset", "second_repl_offset",
                               "master_replid", "master_replid2"});
  }
  for (const std::string& name : names) {
    std::string value = protocol::find_info_field(info.text, name);
    if (value.empty()) continue;
    if (name.starts_with("master_replid") && value != std::string(kNodeIdLength, '0')) {
      auto& numbers = *inspection.replication_id_numbers;
      numbers.try_emplace(value, numbers.size() + 1);
      value = fmt::format("history {}", numbers.at(value));
    }
    fields[{FieldKind::info_replication, "INFO replication: " + name}] = value;
  }
}

// Describes atomic migrations, without their names, which are random, and their timestamps.
void describe_jobs(const Reply& reply, const Inspection&, Fields& fields) {
  for (std::size_t i = 0; i < reply.items.size(); ++i) {
    for (const char* name : {"operation", "state", "slots", "slot_ranges", "retries"}) {
      const Reply value = find_map_value(reply.items[i], name);
      if (value.type == Reply::Type::nil) continue;
      Field field{FieldKind::atomic_migration, fmt::format("atomic migration {}: {}", i + 1, name)};
      field.label = fmt::format("atomic migration {}", name);
      fields[field] = protocol::to_text(value);
    }
  }
}

// Returns a key that does not exist, in the slot of `key`.
std::string make_absent_key(const std::string& key) {
  const protocol::Slot slot = protocol::key_slot(key);
  std::string tag(protocol::hash_tag(key));  // the whole key, if it has no tag
  const bool is_valid_tag = !tag.empty() && tag.find('}') == tag.npos;
  if (!is_valid_tag) tag = protocol::find_hash_tag({slot, slot});
  return "{" + tag + "}absent";
}

// Rounds a TTL to a multiple of 100 s, because the latency of a command changes it by milliseconds.
std::string format_read_reply(const Args& command, const Reply& reply) {
  if (command[0] != "PTTL" || reply.is_error() || reply.number < 0) return protocol::to_text(reply);
  return fmt::format("about {} s", (reply.number + 50'000) / 100'000 * 100);
}

// The commands of one pipeline, each with the function that takes its reply.
struct Pipeline {
  std::vector<Args> commands;
  std::vector<std::function<void(const Reply&)>> readers;

  void add(Args command, std::function<void(const Reply&)> reader = {}) {
    commands.push_back(std::move(command));
    readers.push_back(std::move(reader));
  }
};

// Observes redirections: reads each key, a missing key of its slot, and both in one command.
void add_key_reads(const Inspection& inspection, Pipeline& pipeline, Fields& fields) {
  std::set<Args> reads;
  std::set<std::string> absent_keys;
  for (const std::string& key : inspection.keys) {
    reads.insert({"PTTL", key});
    const std::string absent = make_absent_key(key);
    if (absent_keys.insert(absent).second)
      reads.insert({{"PTTL", absent}, {"EXISTS", key, absent}});
  }
  // Each read follows RESET, so that its field names all the commands that can affect it.
  const auto add_read = [&](const Args& modes, const Args& read) {
    pipeline.add({"RESET"});
    std::string query;
    for (const std::string& mode : modes) {
      pipeline.add({mode});
      query += mode + "; ";
    }
    query += join_with_spaces(read);
    Field field{FieldKind::key_read, "read", query};
    field.label = read[0];  // "ASKING; PTTL foo" counts as "PTTL"
    field.query = query;
    pipeline.add(read, [&fields, read, field](const Reply& reply) {
      fields[field] = format_read_reply(read, reply);
    });
  };
  for (const Args& modes : {Args{}, {"ASKING"}, {"READONLY"}, Args{"READONLY", "ASKING"}}) {
    for (const Args& read : reads) add_read(modes, read);
  }
  for (const Args& read : reads) {  // the second command must undo the first
    add_read({"READONLY", "READWRITE"}, read);
    add_read({"ASKING", "PING"}, read);
  }
}

// Returns the field for the copy of `field` in nodes.conf.
Field make_saved_field(const Field& field, bool is_synced) {
  Field saved;
  saved.kind = is_synced ? FieldKind::synced_nodes_conf : FieldKind::nodes_conf;
  saved.name = (is_synced ? "nodes.conf after a power loss: " : "nodes.conf: ") + field.name;
  saved.label = (is_synced ? "nodes.conf after power loss: " : "nodes.conf: ") + field.label;
  saved.saved_name = field.name;
  return saved;
}

}  // namespace

void ObservationLog::update(std::size_t event, const std::string& node, const std::string& group,
                            Fields fields) {
  Fields& latest = latest_[{node, group}];
  for (const auto& [field, value] : fields) {
    const std::string* known = find_or_null(latest, field);
    if (known == nullptr || *known != value) add({event, node, field, value});
  }
  for (const auto& entry : latest) {
    if (!fields.contains(entry.first)) add({event, node, entry.first, "none"});
  }
  latest = std::move(fields);
}

Fields describe_nodes_conf(const std::string& text, bool is_synced, const NodeNamer& name_of) {
  protocol::NodesText table;
  try {
    table = protocol::parse_nodes_text(text, "nodes.conf");
  } catch (const InputError& error) {
    return {{make_saved_field({FieldKind::other, "syntax"}, is_synced), error.what()}};
  }
  Fields fields = describe_node_lines(text, table, name_of);
  fields[kCurrentEpochField] = std::to_string(table.current_epoch.value_or(0));
  fields[{FieldKind::other, "last vote epoch"}] = std::to_string(table.last_vote_epoch.value_or(0));
  for (const protocol::NodeLine& line : table.nodes) {
    std::vector<std::string> shard;  // its ID may be random
    for (const protocol::NodeLine& other : table.nodes) {
      if (other.shard_id == line.shard_id) shard.push_back(name_of(other.id));
    }
    std::ranges::sort(shard);
    if (!line.shard_id.empty())
      fields[{FieldKind::other, "shard of", name_of(line.id)}] = join_with_spaces(shard);
  }
  Fields prefixed;
  for (auto& [field, value] : fields) prefixed[make_saved_field(field, is_synced)] = value;
  return prefixed;
}

Fields inspect_server(const Inspection& inspection) {
  Fields fields;
  Pipeline pipeline;
  const auto add = [&](const Args& command, auto describe) {
    pipeline.add(command,
                 [&, describe](const Reply& reply) { describe(reply, inspection, fields); });
  };
  add({"CLUSTER", "SLOTS"}, describe_slots_reply);
  add({"CLUSTER", "SHARDS"}, describe_shards_reply);
  if (!inspection.is_replay) {  // a replay itself sets flags, opens links and syncs
    add({"CLUSTER", "NODES"}, describe_nodes_reply);
    add({"CLUSTER", "LINKS"}, describe_links);
    pipeline.add({"INFO", "stats"}, [&](const Reply& reply) {
      for (const std::string name : {"sync_full", "sync_partial_ok"}) {
        const std::string count = protocol::find_info_field(reply.text, name);
        if (!count.empty()) fields[{FieldKind::info_stats, "INFO stats: " + name}] = count;
      }
    });
  }
  add({"CLUSTER", "INFO"}, describe_cluster_info);
  add({"INFO", "replication"}, describe_replication);
  add({"CLUSTER", "GETSLOTMIGRATIONS"}, describe_jobs);  // Valkey; an error reply adds no field
  add({"CLUSTER", "MIGRATION", "STATUS", "ALL"}, describe_jobs);  // Redis
  for (const std::string& id : inspection.peer_ids) {
    pipeline.add({"CLUSTER", "COUNT-FAILURE-REPORTS", id}, [&](const Reply& reply) {
      if (reply.is_error()) return;
      fields[{FieldKind::failure_reports, "failure reports about", inspection.name_of(id)}] =
          std::to_string(reply.number);
    });
  }
  add_key_reads(inspection, pipeline, fields);
  const std::vector<Reply> replies = inspection.query(pipeline.commands);
  for (std::size_t i = 0; i < replies.size(); ++i) {
    if (pipeline.readers[i]) pipeline.readers[i](replies[i]);
  }
  return fields;
}

// Returns the first few keys that any node has had, except those that have expired on `node`,
// because reading such a key would delete it.
std::vector<std::string> ReplayObserver::select_keys(ActorId node) {
  for (const ActorId each : model_.nodes()) {
    for (const node::Keys& slot : model_.state(each).keys.by_slot()) {
      for (const auto& entry : slot) {
        if (keys_.size() < kMaxObservedKeys) keys_.insert(entry.first);
      }
    }
  }
  const auto& expires = model_.state(node).expires;
  return filter_to_vector(keys_, [&](auto& key) { return !find_or_default(expires, key).expired; });
}

Fields ReplayObserver::inspect(ActorId node) {
  Inspection inspection{.query = std::bind_front(&ServerGroup::query_all, &servers_, node),
                        .name_of = std::bind_front(&ServerGroup::name_of, &servers_),
                        .keys = select_keys(node),
                        .is_replay = true,
                        .replication_id_numbers = &replication_id_numbers_};
  for (const auto& [id, record] : model_.state(node).config.nodes) {
    inspection.peer_ids.push_back(servers_.id_of(id));
  }
  return inspect_server(inspection);
}

void ReplayObserver::record_event(std::size_t event, const std::set<ActorId>& nodes) {
  for (const ActorId node : nodes) {
    if (!model_.is_alive(node) || is_blocked(model_.state(node))) continue;
    observations_.update(event, model_.name(node), "replies", inspect(node));
    record_nodes_conf(event, node);
  }
  record_outputs(event);
}

void ReplayObserver::record_nodes_conf(std::size_t event, ActorId node) {
  const NodeNamer name_of = std::bind_front(&ServerGroup::name_of, &servers_);
  for (const bool is_synced : {false, true}) {
    const std::string text = servers_.read_nodes_conf(node, is_synced);
    if (std::exchange(nodes_confs_[{node, is_synced}], text) == text) continue;
    observations_.update(event, model_.name(node), is_synced ? "synced file" : "file",
                         describe_nodes_conf(text, is_synced, name_of));
  }
}

void ReplayObserver::record_outputs(std::size_t event) {
  const auto add_output = [&](const Divergence& output) {
    observations_.add({event, model_.name(output.node), output.field, /*value=*/output.server,
                       /*default_output=*/output.model});
  };
  std::ranges::for_each(servers_.take_divergences(), add_output);
  for (const auto& [link, packets] : bus_.take_dropped()) {
    add_output({.node = link.first,
                .field = {FieldKind::packet, "packets sent to", model_.name(link.second)},
                .model = "none",
                .server = fmt::format("{}", fmt::join(packets, "; "))});
  }
  for (Intervention& each : servers_.take_interventions()) {
    each.event = event;
    interventions_.push_back(std::move(each));
  }
  read_server_output(event);
}

void ReplayObserver::finish(ReplayResult& result) {
  record_outputs(result.event);  // of an event that did not complete
  result.observations = observations_.take();
  result.logs = std::move(server_output_);
  result.interventions = std::move(interventions_);
}

void ReplayObserver::read_server_output(std::size_t event) {
  for (const ActorId node : model_.nodes()) {
    cluster::LogReader& log = logs_.try_emplace(node, servers_.open_log(node)).first->second;
    if (log.unread().empty()) continue;
    std::string text = protocol::replace_ids(servers_.to_model_ids(log.take_all()),
                                             model_.settings().directory.identities);
    server_output_.push_back(
        {event, model_.name(node), {FieldKind::other, "log"}, std::move(text)});
  }
}

}  // namespace slotlab::replay
