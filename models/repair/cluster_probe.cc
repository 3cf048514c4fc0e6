// Queries each node and checks the type of every reply.
#include "models/repair/cluster_probe.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "models/backend/live/connection.h"
#include "models/node/persistence/nodes_text.h"
#include "models/protocol/dialect.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"

namespace slotlab::repair {
namespace {

using backend::Connection;
using backend::ConnectionError;
using protocol::Reply;
using protocol::Slot;
using Args = std::vector<std::string>;

constexpr std::int64_t kTimeoutMs = 5000;
constexpr std::uint64_t kMaxKeyNames = 10000;  // key names read per slot and node
constexpr std::size_t kMaxErrorBytes = 240;
constexpr std::int64_t kMaxKeyCount = std::int64_t{1} << 40;  // so that sums cannot overflow

// Returns the value of the INFO field `name`, or an empty string.
std::string find_info_field(const std::string& info, const std::string& name) {
  for (std::string_view line : split(info, '\n')) {
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.starts_with(name + ":")) return std::string(line.substr(name.size() + 1));
  }
  return {};
}

// Appends the scalar elements of a reply in depth-first order.
void flatten_reply(const Reply& reply, std::vector<std::string>& values) {
  if (reply.type == Reply::Type::array) {
    for (const Reply& item : reply.items) flatten_reply(item, values);
  } else {
    values.push_back(reply.type == Reply::Type::integer ? std::to_string(reply.number)
                                                        : reply.text);
  }
}

// ERRORS: throws ConnectionError unless the reply has this type.
void require_type(const Reply& reply, Reply::Type type, const std::string& command) {
  if (reply.type == type) return;
  throw ConnectionError(command + ": " + (reply.is_error() ? reply.text : "unexpected reply"));
}

Reply query(Connection& connection, const Args& args, Reply::Type type) {
  Reply reply = connection.call(args);
  require_type(reply, type, join_with_spaces(args));
  return reply;
}

// Key counts by database, from the reply to INFO keyspace: "db0:keys=5,expires=0".
std::map<std::uint32_t, std::int64_t> parse_keyspace(const Reply& reply) {
  require_type(reply, Reply::Type::bulk, "INFO keyspace");
  const ConnectionError malformed("INFO keyspace: unexpected reply");
  if (!reply.text.starts_with("# Keyspace")) throw malformed;
  std::map<std::uint32_t, std::int64_t> keys;
  for (const std::string_view line : split_whitespace(reply.text)) {
    if (!line.starts_with("db")) continue;
    const auto colon = line.find(":keys=");
    if (colon == line.npos) throw malformed;
    const auto database = read_digits<std::uint32_t>(line.substr(2, colon - 2));
    const auto count = read_digits<std::int64_t>(split(line.substr(colon + 6), ',').front());
    if (!database || !count || *count < 0 || *count > kMaxKeyCount) throw malformed;
    keys[*database] = *count;
  }
  return keys;
}

struct KeyCounts {
  std::vector<std::int64_t> by_slot;
  std::int64_t uncounted = 0;  // INFO keyspace minus the sum of by_slot
  bool operator==(const KeyCounts&) const = default;
};

// `replies`: COUNTKEYSINSLOT for each slot, then INFO keyspace.
KeyCounts parse_counts(const std::vector<Reply>& replies, std::uint32_t database) {
  const std::string command = "CLUSTER COUNTKEYSINSLOT";
  KeyCounts counts;
  counts.uncounted = parse_keyspace(replies.back())[database];
  for (std::size_t slot = 0; slot < protocol::kSlots; ++slot) {
    require_type(replies[slot], Reply::Type::integer, command);
    const std::int64_t count = replies[slot].number;
    if (count < 0 || count > kMaxKeyCount) throw ConnectionError(command + ": count out of range");
    counts.by_slot.push_back(count);
    counts.uncounted -= count;
  }
  return counts;
}

// Counts the keys of the selected database. Redis 8.6.2 and 8.8.0 reply 0 for a slot that the node
// neither owns nor imports (`hides_keys`), so such keys show only in the total. Under client writes
// the total is comparable only if it is read in the same transaction.
KeyCounts count_keys(Connection& connection, std::uint32_t database, bool hides_keys) {
  std::vector<Args> commands;
  for (std::size_t slot = 0; slot < protocol::kSlots; ++slot) {
    commands.push_back({"CLUSTER", "COUNTKEYSINSLOT", std::to_string(slot)});
  }
  commands.push_back({"INFO", "keyspace"});
  KeyCounts counts = parse_counts(connection.call_all(commands), database);
  const auto count_again = [&] { return parse_counts(connection.call_all(commands), database); };
  // Concurrent writes can mask hidden keys in one pass, so confirm the counts with a second.
  if (counts.uncounted == 0 && (!hides_keys || count_again() == counts)) return counts;
  Reply transaction = connection.call({"MULTI"});
  if (!transaction.is_error()) {
    connection.call_all(commands);
    transaction = connection.call({"EXEC"});
    if (transaction.items.size() == commands.size()) {
      return parse_counts(transaction.items, database);
    }
  }
  if (count_again() == counts) return counts;
  if (hides_keys) {
    throw ConnectionError("key counts are changing and MULTI/EXEC failed: " + transaction.text);
  }
  counts.uncounted = 0;  // every slot was counted, and writes explain the difference
  return counts;
}

class ClusterProbe {
 public:
  ClusterProbe(const Credentials& credentials, const sim::Budget& budget)
      : credentials_(credentials), budget_(budget) {}

  Evidence run(const std::string& address, ProbeScope scope) {
    out_.live = true;
    if (const auto error = attempt([&] { read_view(address, ""); })) {
      const bool needs_auth = error->find("NOAUTH") != std::string::npos;
      throw InputError(fmt::format("cannot query {}: {}; {}", address, *error,
                                   needs_auth ? "set REDISCLI_AUTH, or use --askpass"
                                              : "check the options or try another node"));
    }
    read_other_views();
    for_each_node(&ClusterProbe::read_status);
    if (scope == ProbeScope::topology_and_data) {
      for_each_node(&ClusterProbe::read_key_counts);
      for_each_node(&ClusterProbe::read_key_names);
      for_each_node(&ClusterProbe::read_jobs);
    }
    for (Node& node : nodes_) out_.dumps.push_back(std::move(node.view));
    out_.dialect_guessed = out_.versions.empty();
    if (out_.dialect.empty()) out_.dialect = kDefaultDialect;
    return std::move(out_);
  }

 private:
  struct Node {
    std::unique_ptr<Connection> connection;
    node::NodeLine self;
    scenario::NodesDump view;
    std::string dialect = {};
  };

  // Returns the error that ended `queries`, if any, safe for printing.
  template <class Queries>
  std::optional<std::string> attempt(const Queries& queries) const {
    if (!nodes_.empty() && budget_.exhausted()) return "interrupted";
    try {
      queries();
      return std::nullopt;
    } catch (const ConnectionError& error) {
      return printable(std::string_view(error.what()).substr(0, kMaxErrorBytes));
    } catch (const InputError& error) {
      return "CLUSTER NODES: " + printable(error.message().substr(0, kMaxErrorBytes));
    }
  }

  void for_each_node(void (ClusterProbe::*read)(Node&)) {
    for (Node& node : nodes_) {
      if (out_.failures.contains(node.self.id)) continue;
      const auto error = attempt([&] { (this->*read)(node); });
      if (error) out_.failures[node.self.id] = *error;
    }
  }

  void read_other_views() {
    while (!pending_.empty()) {
      // Nodes with a broken link go last: by then another view may have flagged them.
      const auto next = std::ranges::max_element(pending_, {}, &node::NodeLine::connected);
      const node::NodeLine line = *next;
      pending_.erase(next);
      if (flagged_.contains(line.id) && !credentials_.password.empty()) {
        out_.failures[line.id] = "not queried: the password is not sent to a failing node";
        continue;
      }
      if (listed_.size() > scenario::kMaxNodes) {
        throw InputError(
            fmt::format("the cluster lists more than {} nodes, the maximum", scenario::kMaxNodes));
      }
      const auto error =
          attempt([&] { read_view(fmt::format("{}:{}", line.ip, line.port), line.id); });
      if (error) out_.failures[line.id] = *error;
    }
  }

  void authenticate(Connection& connection) const {
    if (credentials_.password.empty()) return;
    Args args = {"AUTH", credentials_.password};
    if (!credentials_.user.empty()) args.insert(args.begin() + 1, credentials_.user);
    Reply reply = connection.call(args);
    // "unknown command" errors quote the arguments.
    reply.text = reply.text.substr(0, reply.text.find_first_of("'`\""));
    require_type(reply, Reply::Type::status, "AUTH");
  }

  // `expected_id` is empty for the first node.
  void read_view(const std::string& address, const std::string& expected_id) {
    const auto colon = address.rfind(':');
    const auto port = read_number<std::uint16_t>(std::string_view(address).substr(colon + 1));
    if (colon == std::string::npos || !port) throw ConnectionError("expected HOST:PORT");
    std::string host = address.substr(0, colon);
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    auto connection = std::make_unique<Connection>(host, *port, kTimeoutMs, credentials_.tls);
    authenticate(*connection);
    std::string text = query(*connection, {"CLUSTER", "NODES"}, Reply::Type::bulk).text;
    const std::vector<node::NodeLine> lines = node::parse_nodes_text(text, address).nodes;
    const auto self = std::ranges::find_if(lines, &node::NodeLine::myself);
    if (self == lines.end()) throw ConnectionError("CLUSTER NODES: no line is flagged myself");
    if (!expected_id.empty() && self->id != expected_id) {
      throw ConnectionError(fmt::format("another node ({}) replies at this address", self->id));
    }
    // A node that has never met another does not know its own address.
    const auto own = text.find(self->id + " :");
    if (self->ip.empty() && own != text.npos) text.insert(own + self->id.size() + 1, host);
    listed_.insert(self->id);
    for (const node::NodeLine& line : lines) {
      if (line.fail || line.pfail) flagged_.insert(line.id);
      if (line.ip.empty() || line.port == 0 || line.handshake || line.no_addr) continue;
      if (listed_.insert(line.id).second) pending_.push_back(line);
    }
    nodes_.push_back({std::move(connection), *self, {address, std::move(text)}});
  }

  void read_status(Node& node) {
    const std::string state = query(*node.connection, {"CLUSTER", "INFO"}, Reply::Type::bulk).text;
    const auto epoch = read_number<std::uint32_t>(find_info_field(state, "cluster_current_epoch"));
    const std::string health = find_info_field(state, "cluster_state");
    if (health == "fail") out_.cluster_down.insert(node.self.id);
    if (!epoch || (health != "ok" && health != "fail")) {
      throw ConnectionError("CLUSTER INFO: unexpected reply");
    }
    node.view.text += fmt::format("\nvars currentEpoch {} lastVoteEpoch 0\n", *epoch);

    const std::string info = query(*node.connection, {"INFO"}, Reply::Type::bulk).text;
    const std::set<std::string> versions = parse_versions(info);
    if (versions.size() != 1) throw ConnectionError("INFO: no server version in the reply");
    out_.versions.insert(*versions.begin());
    node.dialect = find_nearest_dialect(*versions.begin());
    if (out_.dialect.empty() && !node.self.replica) out_.dialect = node.dialect;
    if (find_info_field(info, "master_link_status") == "down")
      out_.disconnected_replicas.insert(node.self.id);
    const auto used = read_digits<std::uint64_t>(find_info_field(info, "used_memory"));
    const auto limit = read_digits<std::uint64_t>(find_info_field(info, "maxmemory"));
    const bool evicts = find_info_field(info, "maxmemory_policy") != "noeviction";
    if (used && limit) out_.memory[node.self.id] = {*used, evicts ? *limit : 0};
    if (find_info_field(info, "loading") == "1")
      throw ConnectionError("it is loading its data set");
  }

  void read_key_counts(Node& node) {
    if (node.self.replica) return;
    Connection& connection = *node.connection;
    const bool hides_keys =
        protocol::find_dialect(node.dialect)->has(protocol::Rule::unowned_keys_hidden);
    NodeKeys keys{.complete = true};
    for (const auto& [database, total] : parse_keyspace(connection.call({"INFO", "keyspace"}))) {
      if (database != 0) {
        out_.other_databases.insert(node.self.id);
        query(connection, {"SELECT", std::to_string(database)}, Reply::Type::status);
      }
      const KeyCounts counts = count_keys(connection, database, hides_keys);
      if (counts.uncounted != 0) out_.uncounted[node.self.id] += counts.uncounted;
      for (Slot slot = 0; slot < protocol::kSlots; ++slot) {
        const auto count = static_cast<std::uint64_t>(counts.by_slot[slot]);
        if (count > 0) keys.slots[slot].count += count;
      }
    }
    for (const auto& slot_keys : keys.slots) {
      const Slot slot = slot_keys.first;
      ++holders_[slot];
      const bool owns = std::ranges::any_of(node.self.slots, [&](const protocol::SlotRange& range) {
        return range.first <= slot && slot <= range.last;
      });
      if (!owns) out_.suspect_slots.push_back({slot, slot});
    }
    out_.keys[node.self.id] = std::move(keys);
  }

  // Names are needed only to find keys that exist on two masters.
  void read_key_names(Node& node) {
    if (node.self.replica || out_.other_databases.contains(node.self.id)) return;
    for (auto& [slot, slot_keys] : out_.keys.at(node.self.id).slots) {
      if (holders_[slot] < 2 || slot_keys.count > kMaxKeyNames) continue;
      Reply names = query(
          *node.connection,
          {"CLUSTER", "GETKEYSINSLOT", std::to_string(slot), std::to_string(slot_keys.count + 1)},
          Reply::Type::array);
      for (Reply& name : names.items) slot_keys.names.push_back(std::move(name.text));
    }
  }

  void read_jobs(Node& node) {
    const Args command = make_job_query(node.dialect);
    if (command.empty() || node.self.replica) return;
    const Reply reply = query(*node.connection, command, Reply::Type::array);
    std::vector<std::string> values;
    flatten_reply(reply, values);
    const std::vector<MigrationJob> jobs = parse_jobs(values);
    out_.jobs.insert(out_.jobs.end(), jobs.begin(), jobs.end());
    if (jobs.size() != reply.items.size()) {
      throw ConnectionError(join_with_spaces(command) + ": unexpected reply");
    }
  }

  const Credentials& credentials_;
  const sim::Budget& budget_;
  std::vector<Node> nodes_;                 // those that returned their view
  std::vector<node::NodeLine> pending_;     // listed, not queried yet
  std::set<std::string> listed_, flagged_;  // node ids
  std::map<Slot, int> holders_;             // number of masters with keys in the slot
  Evidence out_;
};

}  // namespace

Evidence probe_cluster(const std::string& address, const Credentials& credentials, ProbeScope scope,
                       const sim::Budget& budget) {
  Evidence evidence = ClusterProbe(credentials, budget).run(address, scope);
  if (!credentials.password.empty()) {
    evidence.migrate_auth = credentials.user.empty() ? Args{"AUTH", "<password>"}
                                                     : Args{"AUTH2", "<user>", "<password>"};
  }
  return evidence;
}

}  // namespace slotlab::repair
