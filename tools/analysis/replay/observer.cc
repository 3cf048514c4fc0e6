#include "tools/analysis/replay/observer.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "models/protocol/node_names.h"
#include "models/protocol/server_text.h"
#include "sim/base/assert.h"
#include "sim/base/text.h"

namespace slotlab::replay {
namespace {

constexpr std::size_t kNodeIdLength = 40;
constexpr std::size_t kMaxObservedKeys = 3;

// Returns a value of a map that is encoded as a flat array, or nil.
Reply find_map_value(const Reply& map, std::string_view name) {
  for (std::size_t i = 0; i + 1 < map.items.size(); i += 2) {
    if (map.items[i].text == name) return map.items[i + 1];
  }
  return Reply::nil();
}

void describe_slots_reply(const Reply& reply, const Inspection& inspection, Fields& fields) {
  for (const Reply& entry : reply.items) {
    if (entry.items.size() < 3) continue;
    std::vector<std::string> nodes;
    // An entry is: first slot, last slot, master, replicas. A replay (`histories` is set) omits the
    // replicas: whether one is listed depends on its offset, which replayed packets do not report.
    const std::size_t end = inspection.histories != nullptr ? 3 : entry.items.size();
    for (std::size_t i = 2; i < end; ++i) {
      const std::vector<Reply>& node = entry.items[i].items;
      if (node.size() < 3) continue;
      nodes.push_back(fmt::format("{} at {}:{}", inspection.name_of(node[2].text), node[0].text,
                                  node[1].number));
    }
    if (!nodes.empty()) std::sort(nodes.begin() + 1, nodes.end());
    fields[fmt::format("CLUSTER SLOTS: nodes of {}-{}", entry.items[0].number,
                       entry.items[1].number)] = fmt::format("{}", fmt::join(nodes, ", "));
  }
}

void describe_shards_reply(const Reply& reply, const Inspection& inspection, Fields& fields) {
  for (const Reply& shard : reply.items) {
    std::map<std::string, std::string> members;
    for (const Reply& node : find_map_value(shard, "nodes").items) {
      const std::string name = inspection.name_of(find_map_value(node, "id").text);
      if (name.size() == kNodeIdLength) continue;  // a handshake has a random ID
      std::string health = find_map_value(node, "health").text;
      // A replica counts as loading while its reported offset is 0, which is arbitrary in a replay.
      if (inspection.histories != nullptr && health == "loading") health = "online";
      members[name] =
          fmt::format("{}, {}, {}:{}", find_map_value(node, "role").text, health,
                      find_map_value(node, "endpoint").text, find_map_value(node, "port").number);
    }
    std::string slots, names;
    const Reply bounds = find_map_value(shard, "slots");
    for (std::size_t i = 0; i + 1 < bounds.items.size(); i += 2) {
      slots += fmt::format(" {}-{}", bounds.items[i].number, bounds.items[i + 1].number);
    }
    for (const auto& member : members) names += " " + member.first;
    for (const auto& [name, text] : members) {
      fields["CLUSTER SHARDS: entry of " + name] = text;
      fields["CLUSTER SHARDS: shard of " + name] =
          fmt::format("nodes{} with {}slots{}", names, slots.empty() ? "no " : "", slots);
    }
  }
}

void describe_failover_flags(const std::vector<protocol::NodeLine>& nodes, const NodeNamer& name_of,
                             Fields& fields) {
  for (const protocol::NodeLine& line : nodes) {
    if (line.no_failover) fields["nofailover flag of " + name_of(line.id)] = "set";
  }
}

void describe_nodes_reply(const Reply& reply, const Inspection& inspection, Fields& fields) try {
  describe_failover_flags(protocol::parse_nodes_text(reply.text, "CLUSTER NODES").nodes,
                          inspection.name_of, fields);
} catch (const InputError& error) {
  fields["CLUSTER NODES: syntax"] = error.what();
}

// Returns the non-empty fields of an INFO reply that have one of the names.
Fields select_info_fields(const Reply& info, const std::vector<std::string_view>& names) {
  Fields fields;
  for (const std::string_view name : names) {
    std::string value = protocol::find_info_field(info.text, name);
    if (!value.empty()) fields.emplace(name, std::move(value));
  }
  return fields;
}

void describe_replication(const Reply& info, const Inspection& inspection, Fields& fields) {
  std::vector<std::string_view> names = {"role", "master_port", "master_link_status",
                                         "connected_slaves"};
  if (inspection.histories != nullptr) {
    names.insert(names.end(), {"master_repl_offset", "slave_repl_offset", "second_repl_offset",
                               "master_replid", "master_replid2"});
  }
  for (auto [name, value] : select_info_fields(info, names)) {
    if (name.starts_with("master_replid") && value != std::string(kNodeIdLength, '0')) {
      const std::size_t next = inspection.histories->size() + 1;
      value = fmt::format("history {}", inspection.histories->emplace(value, next).first->second);
    }
    fields["INFO replication: " + name] = value;
  }
}

// Describes atomic migrations, without their names, which are random, and their timestamps.
void describe_jobs(const Reply& reply, Fields& fields) {
  for (std::size_t i = 0; i < reply.items.size(); ++i) {
    for (const char* name : {"operation", "state", "slots", "slot_ranges", "retries"}) {
      const Reply value = find_map_value(reply.items[i], name);
      if (value.type == Reply::Type::nil) continue;
      fields[fmt::format("atomic migration {}: {}", i + 1, name)] = protocol::to_text(value);
    }
  }
}

// Returns a key that does not exist, in the slot of `key`.
std::string make_absent_key(const std::string& key) {
  const std::size_t open = key.find('{'), close = key.find('}', open);
  return (close == key.npos ? "{" + key + "}" : key.substr(open, close - open + 1)) + "absent";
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

void add_key_reads(const Inspection& inspection, Pipeline& pipeline, Fields& fields) {
  std::set<Args> reads;
  std::set<std::string> absent_keys;
  for (const std::string& key : inspection.keys) {
    reads.insert({"PTTL", key});
    const std::string absent = make_absent_key(key);
    if (absent_keys.insert(absent).second)
      reads.insert({{"PTTL", absent}, {"EXISTS", key, absent}});
  }
  const auto add_reads = [&](const std::string& prefix, bool is_asking) {
    for (const Args& read : reads) {
      if (is_asking) pipeline.add({"ASKING"});
      const std::string field = "read " + prefix + (is_asking ? "ASKING; " : "");
      pipeline.add(read, [&fields, read, field](const Reply& reply) {
        fields[field + join_with_spaces(read)] = format_read_reply(read, reply);
      });
    }
  };
  for (const bool is_asking : {false, true}) add_reads("", is_asking);
  pipeline.add({"READONLY"});
  for (const bool is_asking : {false, true}) add_reads("READONLY; ", is_asking);
  pipeline.add({"READWRITE"});
}

}  // namespace

void ObservationLog::update(std::size_t event, const std::string& node, const std::string& group,
                            Fields fields) {
  Fields& latest = latest_[{node, group}];
  for (const auto& [field, value] : fields) {
    const auto known = latest.find(field);
    if (known == latest.end() || known->second != value) add({event, node, field, value});
  }
  for (const auto& entry : latest) {
    if (!fields.contains(entry.first)) add({event, node, entry.first, "none"});
  }
  latest = std::move(fields);
}

Fields describe_nodes_conf(const std::string& text, const std::string& prefix,
                           const NodeNamer& name_of) {
  protocol::NodesText table;
  try {
    table = protocol::parse_nodes_text(text, "nodes.conf");
  } catch (const InputError& error) {
    return {{prefix + "syntax", error.what()}};
  }
  Fields fields = describe_node_table(table.nodes, name_of);
  fields["current epoch"] = std::to_string(table.current_epoch.value_or(0));
  fields["last vote epoch"] = std::to_string(table.last_vote_epoch.value_or(0));
  describe_failover_flags(table.nodes, name_of, fields);
  for (const protocol::NodeLine& line : table.nodes) {
    std::vector<std::string> shard;  // its ID may be random
    for (const protocol::NodeLine& other : table.nodes) {
      if (other.shard_id == line.shard_id) shard.push_back(name_of(other.id));
    }
    std::ranges::sort(shard);
    if (!line.shard_id.empty()) fields["shard of " + name_of(line.id)] = join_with_spaces(shard);
  }
  Fields prefixed;
  for (auto& [field, value] : fields) prefixed[prefix + field] = std::move(value);
  return prefixed;
}

Fields inspect_server(const Inspection& inspection) {
  Fields fields;
  Pipeline pipeline;
  pipeline.add({"CLUSTER", "SLOTS"},
               [&](const Reply& reply) { describe_slots_reply(reply, inspection, fields); });
  pipeline.add({"CLUSTER", "SHARDS"},
               [&](const Reply& reply) { describe_shards_reply(reply, inspection, fields); });
  if (inspection.histories == nullptr) {  // a replay sets nofailover itself, to delay elections
    pipeline.add({"CLUSTER", "NODES"},
                 [&](const Reply& reply) { describe_nodes_reply(reply, inspection, fields); });
  }
  pipeline.add({"CLUSTER", "INFO"}, [&](const Reply& reply) {
    for (const auto& [name, value] :
         select_info_fields(reply, {"cluster_slots_assigned", "cluster_slots_ok",
                                    "cluster_slots_pfail", "cluster_slots_fail",
                                    "cluster_known_nodes", "cluster_size", "cluster_my_epoch"})) {
      fields["CLUSTER INFO: " + name] = value;
    }
  });
  pipeline.add({"INFO", "replication"},
               [&](const Reply& reply) { describe_replication(reply, inspection, fields); });
  for (const Args& command :
       {Args{"CLUSTER", "GETSLOTMIGRATIONS"}, Args{"CLUSTER", "MIGRATION", "STATUS", "ALL"}}) {
    pipeline.add(command, [&](const Reply& reply) { describe_jobs(reply, fields); });
  }
  for (const std::string& id : inspection.peer_ids) {
    pipeline.add({"CLUSTER", "COUNT-FAILURE-REPORTS", id}, [&](const Reply& reply) {
      if (reply.is_error()) return;
      fields["failure reports about " + inspection.name_of(id)] = std::to_string(reply.number);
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
    for (const node::Keys& slot : model_.state(each).keys) {
      for (const auto& entry : slot) {
        if (keys_.size() < kMaxObservedKeys) keys_.insert(entry.first);
      }
    }
  }
  std::vector<std::string> keys;
  const auto& expires = model_.state(node).expires;
  for (const std::string& key : keys_) {
    if (!expires.contains(key) || !expires.at(key).expired) keys.push_back(key);
  }
  return keys;
}

void ReplayObserver::observe(std::size_t event, ActorId node) {
  SIM_ASSERT(model_.is_alive(node) && !is_blocked(model_.state(node)));
  Inspection inspection{.query = std::bind_front(&ServerGroup::query_all, &servers_, node),
                        .name_of = std::bind_front(&ServerGroup::name_of, &servers_),
                        .keys = select_keys(node),
                        .histories = &histories_};
  for (const auto& entry : model_.state(node).config.nodes) {
    const std::string& id = model_.settings().directory[entry.first].id;
    inspection.peer_ids.push_back(servers_.to_server_ids(id));
  }
  log_.update(event, model_.name(node), "replies", inspect_server(inspection));
  read_files(event, node);
}

void ReplayObserver::read_files(std::size_t event, ActorId node) {
  const NodeNamer name_of = std::bind_front(&ServerGroup::name_of, &servers_);
  for (const bool is_synced : {false, true}) {
    const std::string text = servers_.read_nodes_conf(node, is_synced);
    if (std::exchange(nodes_confs_[{node, is_synced}], text) == text) continue;
    const std::string prefix = is_synced ? "nodes.conf after a power loss: " : "nodes.conf: ";
    log_.update(event, model_.name(node), prefix, describe_nodes_conf(text, prefix, name_of));
  }
}

void ReplayObserver::read_logs(std::size_t event) {
  for (const ActorId node : model_.nodes()) {
    const std::string& log = servers_.log(node);
    const std::size_t known = std::exchange(output_sizes_[node], log.size());
    if (known >= log.size()) continue;
    std::string text = protocol::replace_ids(servers_.to_model_ids(log.substr(known)),
                                             model_.settings().directory.identities);
    output_.push_back({event, model_.name(node), "log", std::move(text)});
  }
}

}  // namespace slotlab::replay
