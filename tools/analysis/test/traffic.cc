#include "tools/analysis/test/traffic.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"

namespace slotlab::test {
namespace {

constexpr std::uint32_t kFirstTrafficConnection = 0x40000000;  // above those of the sockets
constexpr sim::Duration kReplyWait = sim::milliseconds(20);    // covers several redirections
constexpr sim::Duration kFinalReplyWait = sim::seconds(200);   // exceeds the client's timeouts
constexpr std::size_t kDefaultKeysPerSlot = 4;

// Returns the distance between two keys among the arguments.
std::size_t find_key_step(const protocol::Args& args) { return args[0].ends_with("SET") ? 2 : 1; }

// Returns another key of the same slot, or nullopt if the key's braces prevent that.
std::optional<std::string> derive_new_key(const std::string& key) {
  for (const std::string& candidate : {key + ":new", "{" + key + "}:new"}) {
    if (protocol::key_slot(candidate) == protocol::key_slot(key)) return candidate;
  }
  return std::nullopt;
}

}  // namespace

Traffic::Traffic(const ToolTestOptions& options, cluster::Cluster& cluster,
                 cluster::History& history, const RunPosition& position)
    : history_(history),
      loop_(cluster, kFirstTrafficConnection),
      client_(loop_, [&history](const cluster::Exchange& each) { history.record_reply(each); }),
      position_(position) {
  for (const scenario::NodeSpec& node : options.scenario.nodes) {
    const cluster::Endpoint& endpoint =
        cluster.endpoints()[cluster.find_fault_target(node.name.value)];
    client_.add_address(fmt::format("{}:{}", node.hostname, endpoint.port), endpoint.name);
    if (node.replica_of) continue;
    for (const scenario::KeysInSlot& keys : node.keys) {
      for (const auto& name : keys.names) keys_[name.value].value = client::kInitialValue;
    }
  }
  if (options.traffic) add_default_client();
  for (const scenario::SessionSpec& session : options.scenario.clients.sessions) {
    for (const client::ProgramItem& item : session.program) {
      for (const protocol::Args& args : item.commands) add_command(args);
    }
  }
  std::set<protocol::Slot> slots;
  for (const auto& [key, state] : keys_) slots.insert(protocol::key_slot(key));
  key_slots_.assign(slots.begin(), slots.end());
}

// Writes a few keys of each slot, from its first to its last, and creates one more.
void Traffic::add_default_client() {
  if (keys_.empty()) {
    throw InputError("the scenario has no keys for the traffic; add 'keys' to a slot that moves");
  }
  std::map<protocol::Slot, std::vector<std::string>> slots;
  for (const auto& [key, state] : keys_) slots[protocol::key_slot(key)].push_back(key);
  for (const auto& [slot, keys] : slots) {
    std::set<std::string> selected;
    for (std::size_t i = 0; i < kDefaultKeysPerSlot; ++i) {
      selected.insert(keys[i * (keys.size() - 1) / (kDefaultKeysPerSlot - 1)]);
    }
    for (const std::string& key : selected) add_command({"SET", key, "v"});
    if (const auto key = derive_new_key(keys.front())) {
      add_command({"DEL", *key});
      add_command({"SET", *key, "v"});
    }
  }
}

void Traffic::add_command(const protocol::Args& args) {
  protocol::Args command = args;
  command[0] = to_upper(command[0]);
  for (std::size_t i = 1; i < command.size(); i += find_key_step(command)) {
    keys_.try_emplace(command[i]);
    commands_.push_back({"GET", command[i]});
    if (!command[0].ends_with("GET")) commands_.push_back({"PTTL", command[i]});
  }
  if (!command[0].ends_with("GET")) commands_.push_back(std::move(command));
}

bool Traffic::await_reply(sim::Duration limit) {
  return loop_.run(limit, [this] { return !is_pending_; });
}

void Traffic::run_round(std::optional<protocol::Slot> slot) {
  if (!await_reply({})) return;
  for (std::size_t count = 0; count < commands_.size(); ++count) {
    const protocol::Args& args = commands_[next_command_++ % commands_.size()];
    if (slot && protocol::key_slot(args[1]) != *slot) continue;
    if (args[0] == "PTTL" && !watches_ttls_) continue;
    send(args);
    if (!await_reply(kReplyWait)) return;
  }
}

void Traffic::send(protocol::Args args) {
  for (std::size_t i = 2; find_key_step(args) == 2 && i < args.size(); i += 2) {
    args[i] += fmt::format("#{}", ++sent_values_);
  }
  is_pending_ = true;
  client_.execute(std::move(args), [this](const cluster::Exchange& exchange) {
    is_pending_ = false;
    if (exchange.args[0] == "PTTL") {
      if (exchange.succeeded()) check_expiry(exchange.args[1], exchange.reply);
    } else if (exchange.args[0] != "GET") {
      record_write(exchange);
    } else if (exchange.succeeded()) {
      check_read(exchange.args[1], *exchange.reply);
    }
  });
}

void Traffic::record_write(const cluster::Exchange& exchange) {
  const protocol::Args& args = exchange.args;
  if (exchange.succeeded()) ++acknowledged_writes_;
  for (std::size_t i = 1; i < args.size(); i += find_key_step(args)) {
    KeyState& key = keys_.at(args[i]);
    client::RegisterValue value;
    if (args[0] != "DEL") value = args[i + 1];
    if (exchange.succeeded()) {
      key.value = value;
    } else if (!exchange.reply) {
      key.unconfirmed.insert(value);
    }
  }
}

void Traffic::check_read(const std::string& key, const protocol::Reply& reply) {
  const KeyState& state = keys_.at(key);
  client::RegisterValue value;
  if (reply.type != protocol::Reply::Type::nil) value = reply.text;
  if (value == state.value || state.unconfirmed.contains(value)) return;
  const properties::Violation violation{
      .property = properties::kNoLostWrites,
      .kind = TestViolation::Kind::wrong_read,
      .key = key,
      .values = {value ? quote_input(*value) : "nil",
                 state.value ? quote_input(*state.value) : "nil"}};
  const properties::Rating rating =
      position_.command == 0 ? properties::classify({.predates_task = true})
                             : history_.rate_wrong_read(key, {state.value}, /*is_final=*/false);
  wrong_reads_.push_back({position_.locate(violation).rated(rating), !value});
}

// Neither the scenario nor its clients set a TTL.
void Traffic::check_expiry(const std::string& key, const std::optional<protocol::Reply>& ttl) {
  if (!ttl || ttl->number < 0) return;
  wrong_reads_.push_back({position_.locate({.property = properties::kNoKeyLoss,
                                            .kind = TestViolation::Kind::expiring_key,
                                            .key = key})});
}

// The command changes nothing, so it can be repeated like a read. If the cluster is down, another
// check reports why.
void Traffic::check_writable(const std::string& key, const std::string& value) {
  if (client_.read({"SET", key, value}) || !client_.read({"GET", key})) return;
  wrong_reads_.push_back({position_.locate({.property = properties::kSlotsServed, .key = key})});
}

std::optional<std::string> Traffic::read_all_keys(const ClusterSnapshot& members) {
  await_reply(kFinalReplyWait);
  std::optional<std::string> unserved;
  const bool rewrites =
      are_all_running(members) &&
      std::ranges::any_of(commands_, [](const auto& args) { return args[0].ends_with("SET"); });
  std::set<protocol::Slot> rewritten;
  for (const auto& [key, state] : keys_) {
    if (const auto reply = client_.read_even_if_down({"GET", key})) {
      check_read(key, *reply);
      if (reply->type == protocol::Reply::Type::nil) continue;
      check_expiry(key, client_.read_even_if_down({"PTTL", key}));
      if (rewrites && reply->text == state.value &&
          rewritten.insert(protocol::key_slot(key)).second) {
        check_writable(key, reply->text);
      }
    } else if (are_all_running(members) && !is_stored(key, members)) {
      history_.record_reply({members.nodes.front().name, {"GET", key}, protocol::Reply::nil()});
      check_read(key, protocol::Reply::nil());
    } else if (!unserved && state.value) {
      unserved = key;
    }
  }
  return unserved;
}

std::optional<std::string> Traffic::find_missing_key(const ClusterSnapshot& snapshot) const {
  for (const auto& [key, state] : keys_) {
    if (!state.value || state.unconfirmed.contains(std::nullopt)) continue;
    if (!is_stored(key, snapshot)) return key;
  }
  return std::nullopt;
}

std::vector<WrongRead> Traffic::take_wrong_reads() { return std::exchange(wrong_reads_, {}); }

}  // namespace slotlab::test
