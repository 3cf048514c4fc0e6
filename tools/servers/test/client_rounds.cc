#include "tools/servers/test/client_rounds.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "models/protocol/key_slot.h"
#include "tools/cluster/workload/workload.h"

namespace slotlab::test {
namespace {

constexpr sim::Duration kReplyWait = sim::milliseconds(20);   // covers several redirections
constexpr sim::Duration kFinalReplyWait = sim::seconds(200);  // exceeds the client's timeouts
constexpr std::size_t kDefaultKeysPerSlot = 4;

bool has_values(const protocol::Args& args) { return args[0].ends_with("SET"); }  // SET or MSET
// Returns the number of arguments per key: 2 in "MSET k1 v1 k2 v2", and 1 in "DEL k1 k2".
std::size_t count_args_per_key(const protocol::Args& args) { return has_values(args) ? 2 : 1; }

// Returns another key of the same slot, or nullopt if the key's braces prevent that.
std::optional<std::string> derive_new_key(const std::string& key) {
  for (const std::string& candidate : {key + ":new", "{" + key + "}:new"}) {
    if (protocol::key_slot(candidate) == protocol::key_slot(key)) return candidate;
  }
  return std::nullopt;
}

}  // namespace

ClientRounds::ClientRounds(const ToolTestOptions& options, run::RunContext& context,
                           std::function<void(properties::Violation)> report)
    : context_(context),
      client_(context.loop, std::bind_front(&run::RunContext::observe_reply, &context)),
      report_(std::move(report)) {
  if (options.traffic) add_default_client();
  for (const scenario::SessionSpec& session : options.scenario.clients.sessions) {
    for (const client::ProgramItem& item : session.program) {
      for (const protocol::Args& args : item.commands) add_command(args);
    }
  }
  // Neither the scenario nor its clients set a TTL, so every key is checked for having none.
  values_.ttl_suspects = values_.list_scenario_keys();
}

// For each slot, adds writes of a few evenly spaced keys, and a DEL and a SET of one new key.
void ClientRounds::add_default_client() {
  if (values_.list_keys().empty()) {
    throw InputError("the scenario has no keys for the traffic; add 'keys' to a slot that moves");
  }
  std::map<protocol::Slot, std::vector<std::string>> slots;
  for (const cluster::KnownKey key : values_.list_keys())
    slots[key.slot].push_back(values_.keys.name(key));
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

void ClientRounds::add_command(protocol::Args command) {
  command[0] = to_upper(command[0]);
  const bool is_write = !command[0].ends_with("GET");  // neither GET nor MGET
  for (std::size_t i = 1; i < command.size(); i += count_args_per_key(command)) {
    values_.add_client_key(command[i]);
    if (!is_write) commands_.push_back({"GET", command[i]});
  }
  if (is_write) commands_.push_back(std::move(command));
}

bool ClientRounds::await_reply(sim::Duration limit) {
  return context_.loop.run(limit, [this] { return !is_pending_; });
}

void ClientRounds::run_round(std::optional<protocol::Slot> slot) {
  if (!await_reply({})) return;  // the command of an earlier round is still blocked
  for (std::size_t count = 0; count < commands_.size(); ++count) {
    const protocol::Args& args = commands_[next_command_++ % commands_.size()];
    if (slot && protocol::key_slot(args[1]) != *slot) continue;
    if (args[0] == "GET" || try_read_keys(args)) try_execute(args);
    if (is_pending_) return;
  }
}

// A write would hide a lost value or a TTL, so it is sent only right after these reads succeed.
bool ClientRounds::try_read_keys(const protocol::Args& write) {
  for (std::size_t i = 1; i < write.size(); i += count_args_per_key(write)) {
    if (!try_execute({"GET", write[i]})) return false;
    if (watches_ttls_ && !try_execute({"PTTL", write[i]})) return false;
  }
  return true;
}

// Returns false if the command fails or is blocked.
bool ClientRounds::try_execute(protocol::Args args) {
  for (std::size_t i = 2; has_values(args) && i < args.size(); i += 2) {
    args[i] += fmt::format("#{}", ++sent_values_);  // makes the value unique
  }
  is_pending_ = true;
  client_.execute(std::move(args), [this](const cluster::Exchange& each) { on_reply(each); });
  return await_reply(kReplyWait) && has_succeeded_;
}

void ClientRounds::on_reply(const cluster::Exchange& exchange) {
  is_pending_ = false;
  has_succeeded_ = exchange.succeeded();
  const protocol::Args& args = exchange.args;
  if (args[0] == "PTTL" || args[0] == "GET") {
    if (!exchange.succeeded()) return;
    const auto violation = args[0] == "GET" ? history_.check_read(args[1], *exchange.reply)
                                            : check_ttl(history_, args[1], exchange.reply);
    if (violation) report_(*violation);
    return;
  }
  if (exchange.succeeded()) ++acknowledged_writes_;
  for (std::size_t i = 1; i < args.size(); i += count_args_per_key(args)) {
    const auto value = args[0] == "DEL" ? std::nullopt : std::optional(args[i + 1]);
    cluster::record_write(values_.edit_register(args[i]), value, exchange.reply);
  }
}

void ClientRounds::finish() { await_reply(kFinalReplyWait); }

// client_.read() retries any command, which is safe for a SET of the value just read. A failure
// counts only if a GET still works: otherwise the cluster is down, and another check reports why.
void ClientRounds::report_unwritable_slots() {
  if (std::ranges::none_of(commands_, has_values)) return;
  std::set<protocol::Slot> rewritten;
  for (const cluster::KnownKey known : values_.list_keys()) {
    if (rewritten.contains(known.slot)) continue;
    const std::string key = values_.keys.name(known);
    const auto value = client_.read({"GET", key});
    if (!value || !values_.find_register(known)->possible_values().contains(value->text)) continue;
    rewritten.insert(known.slot);
    if (client_.read({"SET", key, value->text})) continue;
    const bool is_readable = client_.read({"GET", key}).has_value();
    if (is_readable)
      context_.record_violation({{.property = properties::kSlotsServed, .key = key}});
  }
}

}  // namespace slotlab::test
