#include "models/backend/serve/cluster_server.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "models/scenario/build.h"
#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::serve {
namespace {

constexpr sim::Duration kCommandTimeout = sim::seconds(70);  // exceeds the usual MIGRATE timeout
constexpr std::size_t kMaxLogEntries = 10'000;
constexpr std::size_t kMaxLoggedArgs = 32;
constexpr std::size_t kMaxLoggedBytes = 256;                     // per argument and per reply
constexpr std::size_t kMaxSessionBytes = std::size_t{48} << 20;  // traces are limited to 64 MiB

std::vector<protocol::SlotRange> list_all_slots() {
  std::vector<protocol::SlotRange> slots;
  for (int slot = 0; slot < protocol::kSlots; ++slot) {
    slots.push_back({static_cast<protocol::Slot>(slot), static_cast<protocol::Slot>(slot)});
  }
  return slots;
}

std::string truncate_for_log(std::string text) {
  if (text.size() > kMaxLoggedBytes) text = text.substr(0, kMaxLoggedBytes) + "...";
  return text;
}

Args truncate_for_log(const Args& args) {
  Args out;
  for (std::size_t i = 0; i < args.size() && i < kMaxLoggedArgs; ++i) {
    out.push_back(truncate_for_log(args[i]));
  }
  if (args.size() > kMaxLoggedArgs) out.emplace_back("...");
  return out;
}

}  // namespace

scenario::Scenario prepare_for_serving(scenario::Scenario scenario) {
  std::vector<bool> referenced(protocol::kSlots, false);
  for (const protocol::SlotRange& range : scenario::named_slots(scenario)) {
    std::fill(referenced.begin() + range.first, referenced.begin() + range.last + 1, true);
  }
  std::vector<scenario::NodeSpec*> masters;
  for (scenario::NodeSpec& node : scenario.nodes) {
    if (!node.replica_of && (node.anchor || !node.slots.empty())) masters.push_back(&node);
    node.anchor = false;
  }
  if (masters.empty()) {
    throw InputError(fmt::format("{}: no master owns a slot; assign at least one", scenario.file));
  }
  for (std::size_t slot = 0; slot < referenced.size(); ++slot) {
    if (referenced[slot]) continue;
    std::size_t last = slot;
    const std::size_t master = slot * masters.size() / referenced.size();
    while (last + 1 < referenced.size() && !referenced[last + 1] &&
           (last + 1) * masters.size() / referenced.size() == master) {
      ++last;
    }
    const protocol::SlotRange range{static_cast<protocol::Slot>(slot),
                                    static_cast<protocol::Slot>(last)};
    masters[master]->slots.push_back({.value = range, .at = {}});
    slot = last;
  }
  scenario.clients = {};
  scenario.faults.clear();
  scenario.checks.clear();
  scenario.expects.clear();
  return scenario;
}

ClusterServer::ClusterServer(ClusterServerOptions options, Transport& transport)
    : options_(std::move(options)), transport_(transport) {
  start();
}

void ClusterServer::start() {
  live::ClusterOptions options{.dialect = options_.dialect,
                               .seed = options_.seed,
                               .slots = options_.slots ? *options_.slots : list_all_slots(),
                               .ports = options_.ports,
                               .settle = false};
  if (options_.on_event) {
    options.observer = [this](const sim::World&, const sim::RunStep&) {
      options_.on_event(*cluster_);
    };
  }
  cluster_ = std::make_unique<live::SimulatedCluster>(options_.scenario, options);
  if (options_.on_event) options_.on_event(*cluster_);
}

std::string ClusterServer::name(std::size_t node) const {
  return options_.scenario.nodes[node].name.value;
}

const node::Node& ClusterServer::node(std::size_t node) const {
  return live::get_node(cluster_->world(), cluster_->nodes()[node]);
}

sim::Status ClusterServer::status(std::size_t node) const { return cluster_->status(name(node)); }

bool ClusterServer::session_truncated() const { return session_bytes_ > kMaxSessionBytes; }

void ClusterServer::record_event(std::string label) {
  if (!options_.record) return;
  session_bytes_ += label.size() + 32;
  if (session_truncated()) return;
  session_.push_back({.at = now(), .id = {.args = {label}}, .label = label});
}

std::optional<sim::Instant> ClusterServer::next_due() const {
  std::optional<sim::Instant> due = manual_clock_ ? std::nullopt : cluster_->next_due();
  if (due) due = time_offset_ + (*due - sim::Instant{});
  if (!delayed_.empty() && (!due || delayed_.begin()->first < *due)) due = delayed_.begin()->first;
  return due;
}

// Stops at each reply, so that its timestamp does not depend on how the caller divides up time.
void ClusterServer::advance_to(sim::Instant time) {
  while (true) {
    while (!delayed_.empty() && delayed_.begin()->first <= now()) {
      const DelayedReply delayed = std::move(delayed_.extract(delayed_.begin()).mapped());
      finish_command(delayed.client, delayed.bytes);
    }
    const sim::Instant before = now();
    const sim::Instant stop = delayed_.empty() ? time : std::min(time, delayed_.begin()->first);
    if (before >= stop) return;
    if (!manual_clock_) {
      cluster_->advance(stop - before,
                        [this](const sim::World&) { return cluster_->has_events(); });
    }
    const bool is_idle = !cluster_->has_events() && now() == before;
    deliver_events();
    if (is_idle) time_offset_ = time_offset_ + (stop - before);
  }
}

bool ClusterServer::settle(sim::Duration limit) {
  const bool settled = cluster_->wait_until_stable(limit);
  deliver_events();
  advance_to(now());
  return settled;
}

void ClusterServer::advance(sim::Duration time) {
  const bool was_manual = std::exchange(manual_clock_, false);
  advance_to(now() + time);
  manual_clock_ = was_manual;
}

void ClusterServer::connect(ConnectionId id, std::size_t node) {
  clients_[id] = {.node = node};
  record_event(fmt::format("client {} connects to {}", id, name(node)));
}

bool ClusterServer::is_ready(ConnectionId id) const {
  const auto it = clients_.find(id);
  return it != clients_.end() && !it->second.busy &&
         cluster_->world().environment().status[it->second.node] == sim::Status::up;
}

void ClusterServer::disconnect(ConnectionId id) {
  const auto it = clients_.find(id);
  if (it == clients_.end()) return;
  const std::size_t node = it->second.node;
  record_event(fmt::format("client {} leaves", id));
  clients_.erase(it);
  std::erase_if(blocked_, [&](const BlockedCommand& entry) { return entry.client == id; });
  if (status(node) == sim::Status::paused) {
    pending_disconnects_.emplace_back(node, id);
  } else if (status(node) == sim::Status::up) {
    auto closed = std::make_shared<protocol::ConnectionClosed>();
    closed->connection = id;
    cluster_->post(cluster_->nodes()[node], std::move(closed));
    deliver_events();
  }
}

std::optional<CommandFault> ClusterServer::take_fault(std::size_t node,
                                                      const std::string& command) {
  const auto it = std::ranges::find_if(faults_, [&](const CommandFault& fault) {
    return fault.node == node &&
           (fault.command == "*" || equals_ignore_case(fault.command, command));
  });
  if (it == faults_.end()) return std::nullopt;
  --it->times;
  it->fired = true;
  CommandFault fault = *it;
  if (it->times == 0) faults_.erase(it);
  return fault;
}

void ClusterServer::submit(ConnectionId id, Args args) {
  Client& client = clients_.at(id);
  SIM_ASSERT(!client.busy && !args.empty());
  client.busy = true;
  client.command_number = ++command_count_;
  if (options_.record) {
    record_event(
        fmt::format("client {} -> {}: {}", id, name(client.node), live::format_quoted(args)));
  }
  log_.push_back({.number = command_count_,
                  .at = now(),
                  .node = client.node,
                  .connection = id,
                  .args = truncate_for_log(args),
                  .reply = {}});
  if (log_.size() > kMaxLogEntries) log_.pop_front();
  if (!triggers_.empty() && !fire_triggers(id, client)) return;
  if (manual_clock_ && pace_.us > 0) apply_pace(client, args);
  if (!faults_.empty() && !client.fault) client.fault = take_fault(client.node, args[0]);
  if (client.fault && client.fault->kind == CommandFault::Kind::reply) {
    const std::string bytes = std::exchange(client.fault, std::nullopt)->bytes;
    log_reply(id, client, bytes.substr(0, bytes.find("\r\n")), true);
    return finish_command(id, bytes);
  }
  if (client.fault && client.fault->kind == CommandFault::Kind::block) {
    const CommandFault fault = *std::exchange(client.fault, std::nullopt);
    blocked_.push_back({.client = id, .args = std::move(args)});
    if (fault.times == 0)
      transport_.send_control_reply(fault.request_id, {{"ok", true}, {"kept", blocked_.size()}});
    return;
  }
  execute(id, client, std::move(args));
}

void ClusterServer::apply_pace(const Client& client, const Args& args) {
  constexpr sim::Duration kMaxPace = sim::seconds(1);
  const bool repeated =
      !seen_commands_.insert(name(client.node) + " " + live::format_quoted(args)).second;
  current_pace_ = repeated ? std::min(sim::Duration{current_pace_.us * 2}, kMaxPace) : pace_;
  advance(current_pace_);
}

std::vector<UnfiredFault> ClusterServer::unfired_faults() const {
  std::vector<UnfiredFault> out;
  for (const FaultTrigger& trigger : triggers_) {
    if (trigger.result == "") continue;
    const bool reached = trigger.command <= command_count_;
    const std::string reason = trigger.result.value_or(fmt::format(
        "command {} {}", trigger.command, reached ? "copied no key" : "was never sent"));
    out.push_back({trigger.text + ": " + reason, reached});
  }
  for (const CommandFault& fault : faults_) {
    if (fault.fired || fault.kind == CommandFault::Kind::block) continue;
    out.push_back({fmt::format("next {} {}: no such command was sent", name(fault.node),
                               live::format_quoted(Args{fault.command}))});
  }
  return out;
}

// Fires the triggers for the client's current command. Returns false if it can no longer execute.
bool ClusterServer::fire_triggers(ConnectionId id, Client& client) {
  const std::uint64_t number = client.command_number;
  for (FaultTrigger& trigger : triggers_) {
    if (trigger.command != number || trigger.midway) continue;
    trigger.result = trigger.action          ? trigger.action()
                     : clients_.contains(id) ? ""
                                             : "the connection was already closed";
    // A crash may have closed the connection. Later triggers, such as a restart, still fire.
    if (!trigger.command_fault || !clients_.contains(id)) continue;
    if (trigger.command_fault == CommandFault::Kind::reject) {
      close_connection(id, false);
    } else {
      client.fault = CommandFault{.kind = *trigger.command_fault, .node = 0, .command = {}};
    }
  }
  return clients_.contains(id) && status(client.node) == sim::Status::up;
}

void ClusterServer::execute(ConnectionId id, Client& client, Args args) {
  if (equals_ignore_case(args[0], "QUIT")) {
    log_reply(id, client, "+OK", false);
    transport_.write(id, "+OK\r\n");
    return close_connection(id, false);
  }
  if (equals_ignore_case(args[0], "SHUTDOWN")) return crash(client.node, PortState::refusing);
  auto command = std::make_shared<protocol::Command>();
  command->args = std::move(args);
  command->connection = id;
  client.awaiting_reply = true;
  const std::uint64_t number = client.command_number;
  cluster_->post(cluster_->nodes()[client.node], std::move(command));
  if (options_.on_event) options_.on_event(*cluster_);
  deliver_events();
  if (manual_clock_) run_until_reply(id, number);
}

std::size_t ClusterServer::key_count() const {
  std::size_t count = 0;
  for (std::size_t i = 0; i < node_count(); ++i) {
    for (const node::Keys& keys : node(i).state().keys) count += keys.size();
  }
  return count;
}

// Advances a manual clock until a blocking command, such as MIGRATE, completes.
void ClusterServer::run_until_reply(ConnectionId id, std::uint64_t number) {
  const sim::Instant deadline = now() + kCommandTimeout;
  std::vector<FaultTrigger*> midway;
  for (FaultTrigger& entry : triggers_) {
    if (entry.midway && entry.command == number) midway.push_back(&entry);
  }
  const std::size_t keys = midway.empty() ? 0 : key_count();
  const auto is_midway = [&] { return !midway.empty() && key_count() > keys; };
  const auto is_pending = [&] {
    const auto it = clients_.find(id);
    return it != clients_.end() && it->second.awaiting_reply;
  };
  while (is_pending() && now() < deadline) {
    cluster_->advance(deadline - now(),
                      [&](const sim::World&) { return cluster_->has_events() || is_midway(); });
    if (is_midway()) {
      for (FaultTrigger* trigger : std::exchange(midway, {})) trigger->result = trigger->action();
    } else if (!cluster_->has_events()) {
      return;
    }
    deliver_events();
  }
}

int ClusterServer::resp_version(ConnectionId id, const Client& client) const {
  const auto& connections = node(client.node).state().memory.connections;
  const auto it = connections.find({.actor = cluster_->external_client(), .connection = id});
  return it == connections.end() ? 2 : it->second.protocol;
}

void ClusterServer::deliver_events() {
  for (const live::ClientEvent& event : cluster_->take_events()) {
    const auto it = clients_.find(event.connection);
    if (it == clients_.end()) continue;  // the client has disconnected
    if (!event.reply) {
      close_connection(event.connection, true);
    } else if (event.solicited) {
      send_reply(event.connection, it->second, *event.reply);
    } else {
      std::string bytes;
      live::append_reply(bytes, *event.reply, resp_version(event.connection, it->second));
      transport_.write(event.connection, bytes);
      record_reply(event.connection, it->second, protocol::to_text(*event.reply));
    }
  }
}

void ClusterServer::send_reply(ConnectionId id, Client& client, const protocol::Reply& reply) {
  std::string bytes;
  live::append_reply(bytes, reply, resp_version(id, client));
  client.awaiting_reply = false;
  log_reply(id, client, protocol::to_text(reply), false);
  const std::optional<CommandFault> fault = std::exchange(client.fault, std::nullopt);
  if (!fault) return finish_command(id, bytes);
  if (fault->kind == CommandFault::Kind::hang) return;  // the connection stays busy
  if (fault->kind == CommandFault::Kind::delay) {
    delayed_.emplace(now() + fault->delay, DelayedReply{.client = id, .bytes = std::move(bytes)});
    return;
  }
  if (fault->kind == CommandFault::Kind::truncate_reply) {
    transport_.write(id, std::string_view(bytes).substr(0, fault->count));
  }
  close_connection(id, false);
}

void ClusterServer::log_reply(ConnectionId id, const Client& client, std::string reply,
                              bool injected) {
  record_reply(id, client, reply);
  if (log_.empty() || client.command_number < log_.front().number) return;
  LogEntry& entry = log_[client.command_number - log_.front().number];
  entry.reply = truncate_for_log(std::move(reply));
  entry.injected = injected;
}

void ClusterServer::record_reply(ConnectionId id, const Client& client, const std::string& reply) {
  if (options_.record) {
    record_event(
        fmt::format("{} -> client {}: {}", name(client.node), id, truncate_for_log(reply)));
  }
}

void ClusterServer::finish_command(ConnectionId id, std::string_view bytes) {
  const auto it = clients_.find(id);
  if (it == clients_.end()) return;
  it->second.busy = false;
  transport_.write(id, bytes);
  transport_.notify_ready(id);
}

// Closes a connection from the server side.
void ClusterServer::close_connection(ConnectionId id, bool abruptly) {
  transport_.close(id, abruptly);
  disconnect(id);
}

void ClusterServer::close_connections(std::size_t node) {
  std::vector<ConnectionId> ids;
  for (const auto& [id, client] : clients_) {
    if (client.node == node) ids.push_back(id);
  }
  for (const ConnectionId id : ids) close_connection(id, true);
}

void ClusterServer::crash(std::size_t node, PortState port_state) {
  cluster_->kill(name(node));
  std::erase_if(pending_disconnects_, [&](const auto& entry) { return entry.first == node; });
  if (port_state != PortState::open) close_connections(node);
  transport_.set_port_state(node, port_state);
  deliver_events();
}

void ClusterServer::restart(std::size_t node) {
  close_connections(node);  // a silent crash leaves connections open
  cluster_->restart(name(node));
  transport_.set_port_state(node, PortState::open);
  deliver_events();
}

void ClusterServer::pause(std::size_t node) { cluster_->pause(name(node)); }

void ClusterServer::resume(std::size_t node) {
  cluster_->resume(name(node));
  for (const auto& [paused_node, id] : std::exchange(pending_disconnects_, {})) {
    auto closed = std::make_shared<protocol::ConnectionClosed>();
    closed->connection = id;
    if (paused_node == node) {
      cluster_->post(cluster_->nodes()[node], std::move(closed));
    } else {
      pending_disconnects_.emplace_back(paused_node, id);
    }
  }
  deliver_events();
  for (const auto& [id, client] : clients_) {
    if (client.node == node && !client.busy) transport_.notify_ready(id);
  }
}

bool ClusterServer::is_budget_exhausted(sim::FaultKind kind) const {
  const auto& rules = cluster_->world().system().spec().faults;
  const auto rule = std::ranges::find(rules, kind, &sim::FaultRule::kind);
  const auto number = static_cast<std::size_t>(rule - rules.begin());
  return cluster_->world().environment().faults_used[number] >= rule->max_count;
}

void ClusterServer::partition(std::size_t a, std::size_t b) {
  cluster_->partition(name(a), name(b));
}
void ClusterServer::heal(std::size_t a, std::size_t b) { cluster_->heal(name(a), name(b)); }

void ClusterServer::release() {
  for (BlockedCommand& blocked : std::exchange(blocked_, {})) {
    const auto it = clients_.find(blocked.client);
    if (it != clients_.end()) execute(blocked.client, it->second, std::move(blocked.args));
  }
}

void ClusterServer::reset() {
  for (std::size_t node = 0; node < node_count(); ++node) {
    close_connections(node);
    transport_.set_port_state(node, PortState::open);
  }
  time_offset_ = now();
  manual_clock_ = false;
  pace_ = current_pace_ = {};
  seen_commands_.clear();
  command_count_ = 0;
  pending_disconnects_.clear();
  faults_.clear();
  triggers_.clear();
  delayed_.clear();
  blocked_.clear();
  log_.clear();
  start();
}

}  // namespace slotlab::serve
