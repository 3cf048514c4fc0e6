// Relays commands between clients (`transport_`) and simulated nodes (`nodes_`). A command passes
// through submit(), execute_or_intercept() and execute(), and its reply through deliver_output(),
// send_reply() and finish_command(). server_faults.cc has the faults. A fault or a running node can
// close any connection, so functions pass a client's ID, and never a reference to it.
#include "tools/servers/serve/cluster_server.h"

#include <utility>

#include "models/protocol/slot_ranges.h"
#include "models/scenario/build.h"
#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/trace/event_text.h"

namespace slotlab::serve {
namespace {

constexpr std::size_t kMaxLogEntries = 10'000;
constexpr std::size_t kEventOverheadBytes = 32;  // in a trace file, mainly for the timestamp
constexpr std::size_t kMaxLoggedArgs = 32;
constexpr std::size_t kMaxLoggedBytes = 256;                     // per argument and per reply
constexpr std::size_t kMaxSessionBytes = std::size_t{48} << 20;  // traces are limited to 64 MiB

// Returns true for a command that may block until another client writes.
bool waits_for_clients(const std::string& command) {
  constexpr std::string_view kCommands[] = {"BLPOP",  "BRPOP",     "BRPOPLPUSH", "BLMOVE",
                                            "BLMPOP", "BZPOPMIN",  "BZPOPMAX",   "BZMPOP",
                                            "XREAD",  "XREADGROUP"};
  return contains(kCommands, to_upper(command));
}

std::string truncate_for_log(const std::string& text) {
  return text.size() > kMaxLoggedBytes ? text.substr(0, kMaxLoggedBytes) + "..." : text;
}

Args truncate_args_for_log(const Args& args) {
  Args out = map_to_vector(args | std::views::take(kMaxLoggedArgs), truncate_for_log);
  if (args.size() > kMaxLoggedArgs) out.emplace_back("...");
  return out;
}

}  // namespace

scenario::Scenario prepare_for_serving(scenario::Scenario scenario) {
  const protocol::SlotRanges named = scenario::named_slots(scenario);
  std::vector<scenario::NodeSpec*> masters;
  for (scenario::NodeSpec& node : scenario.nodes) {
    if (!node.replica_of && (node.anchor || !node.slots.empty())) masters.push_back(&node);
    node.anchor = false;  // an anchor is an extra slot; the master gets a share of slots instead
  }
  // Of n masters, the i-th gets the slots from i * 16384 / n on, rounded up.
  const auto find_first_slot = [n = masters.size()](std::size_t i) {
    return static_cast<protocol::Slot>((i * protocol::kSlots + n - 1) / n);
  };
  for (std::size_t i = 0; i < masters.size(); ++i) {
    const protocol::SlotRange share{find_first_slot(i), protocol::Slot(find_first_slot(i + 1) - 1)};
    for (const auto range : subtract_ranges({share}, named)) masters[i]->slots.push_back({range});
  }
  scenario.clients = {};
  scenario.faults.clear();
  scenario.checks.clear();
  scenario.expects.clear();
  return scenario;
}

ClusterServer::ClusterServer(ClusterServerOptions options, Transport& transport)
    : options_(std::move(options)), transport_(transport) {
  for (std::size_t i = 0; i < options_.ports.size(); ++i)
    options_.scenario.nodes[i].port = options_.ports[i];
  // The scenario's password must get the first placeholder, as it does in make_session_trace().
  redactor_.redact_password(options_.scenario.servers.password);
  nodes_ = has_model_nodes() ? make_model_backend(options_) : make_binary_backend(options_);
  start(/*session_time=*/{});
}

void ClusterServer::start(sim::Instant session_time) {
  manual_clock_ = options_.manual_clock;
  std::optional<std::uint64_t> unix_time_ms;
  if (options_.wall_clock) unix_time_ms = options_.wall_clock();
  if (unix_time_ms && options_.record) start_times_.push_back(*unix_time_ms);
  nodes_->reset(unix_time_ms);
  cluster_ = &nodes_->cluster();
  clock_ = {.start = session_time, .node_start = cluster_->now()};
}

std::vector<std::string> ClusterServer::list_seeds() const {
  std::vector<std::string> seeds;
  for (const std::string& master : scenario().master_names()) {
    if (!scenario().list_outside_nodes().contains(master))
      seeds.push_back(cluster_->endpoint(master).address());
  }
  return seeds;
}

bool ClusterServer::session_truncated() const { return session_bytes_ > kMaxSessionBytes; }

void ClusterServer::record_event(sim::EventId event) {
  if (!options_.record || session_truncated()) return;
  session_bytes_ += sim::format_event_id(event).size() + kEventOverheadBytes;
  if (session_truncated()) return;
  session_.push_back({.at = now(), .id = std::move(event)});
}

std::optional<sim::Instant> ClusterServer::next_due() const {
  std::optional<sim::Instant> due = manual_clock_ ? std::nullopt : cluster_->next_due();
  if (due) due = clock_.to_session_time(*due);
  if (delayed_.empty()) return due;
  const sim::Instant next_reply = delayed_.begin()->first;
  return due ? std::min(*due, next_reply) : next_reply;
}

void ClusterServer::send_due_replies() {
  while (!delayed_.empty() && delayed_.begin()->first <= now()) {
    const DelayedReply delayed = std::move(delayed_.extract(delayed_.begin()).mapped());
    finish_command(delayed.client, delayed.bytes);
  }
}

// Stops at each reply, so that its timestamp does not depend on how the caller divides up time.
void ClusterServer::advance_until(sim::Instant end, bool runs_nodes) {
  send_due_replies();
  while (now() < end) {
    const sim::Instant stop = delayed_.empty() ? end : std::min(end, delayed_.begin()->first);
    const sim::Instant before = now();
    if (runs_nodes) cluster_->advance(stop - before, [this] { return nodes_->has_output(); });
    // Session time passes even if the nodes are not run, or are models without a pending timer.
    const bool are_nodes_idle = !nodes_->has_output() && now() == before;
    if (are_nodes_idle) clock_.skip(stop - before);
    deliver_output();
    send_due_replies();
  }
}

void ClusterServer::connect(ConnectionId id, std::size_t node) {
  clients_[id] = {.node = node};
  record_event({sim::EventKind::connect, std::to_string(id), name(node)});
  nodes_->connect(id, node);
  deliver_output();
}

bool ClusterServer::is_ready(ConnectionId id) const {
  const Client* const client = find_or_null(clients_, id);
  return client && !client->busy && status(client->node) == sim::Status::up;
}

void ClusterServer::disconnect(ConnectionId id) {
  if (!clients_.contains(id)) return;
  record_event({sim::EventKind::disconnect, std::to_string(id)});
  remove_client(id);
}

void ClusterServer::remove_client(ConnectionId id) {
  const std::size_t node = clients_.at(id).node;
  clients_.erase(id);
  std::erase_if(blocked_, [&](const BlockedCommand& entry) { return entry.client == id; });
  if (status(node) == sim::Status::paused) {
    pending_disconnects_[node].push_back(id);
  } else if (status(node) == sim::Status::up) {
    nodes_->disconnect(id, node);
    deliver_output();
  }
}

void ClusterServer::log_command(ConnectionId id, std::size_t node, const Args& args) {
  const Args redacted = redactor_.redact_command(args);
  if (options_.record)
    record_event({sim::EventKind::command, std::to_string(id), name(node), redacted});
  log_.push_back({.number = ++command_count_,
                  .at = now(),
                  .node = node,
                  .connection = id,
                  .args = truncate_args_for_log(redacted),
                  .reply = {}});
  if (log_.size() > kMaxLogEntries) log_.pop_front();
}

void ClusterServer::submit(ConnectionId id, Args args) {
  SIM_ASSERT(!clients_.at(id).busy && !args.empty());
  const std::size_t node = clients_.at(id).node;
  if (manual_clock_ && pace_.us > 0) replicate_migrated_keys();
  if (!clients_.contains(id)) return;
  if (options_.admit_command && !options_.admit_command(node, args))
    return close_connection(id, /*abruptly=*/false);
  log_command(id, node, args);
  if (!clients_.contains(id)) return;  // admit_command() has restarted the client's node
  clients_.at(id).busy = true;
  clients_.at(id).command_number = command_count_;
  clients_.at(id).command_name.assign(args.begin(), args.begin() + (args.size() > 1 ? 2 : 1));

  fire_triggers(id);  // may close the connection, or crash the node and leave the client hanging
  if (!clients_.contains(id) || status(node) == sim::Status::down) return;
  if (manual_clock_ && pace_.us > 0) apply_pace(node, args);  // runs the nodes
  if (!clients_.contains(id)) return;

  if (options_.prepare_command) options_.prepare_command(args);
  if (status(node) == sim::Status::paused) {
    clients_.at(id).unread_command = std::move(args);  // until the node resumes
  } else {
    execute_or_intercept(id, std::move(args));
  }
}

// A `reply` or `block` fault keeps the command from the node. Other faults apply in send_reply().
void ClusterServer::execute_or_intercept(ConnectionId id, Args args) {
  Client& client = clients_.at(id);
  if (!client.fault) client.fault = take_fault(client.node, args[0]);  // a trigger's fault wins
  if (client.fault && client.fault->kind == CommandFault::Kind::reply) {
    const std::string bytes = std::exchange(client.fault, std::nullopt)->bytes;
    log_reply({.connection = id, .summary = bytes.substr(0, bytes.find("\r\n"))},
              /*injected=*/true);
    return finish_command(id, bytes);
  }
  if (client.fault && client.fault->kind == CommandFault::Kind::block) {
    const CommandFault fault = *std::exchange(client.fault, std::nullopt);
    blocked_.push_back({.client = id, .args = std::move(args)});
    // The `block` control command gets its reply once the last command to block has arrived.
    const bool is_last_to_block = fault.applied == fault.times;  // `applied` includes this command
    if (is_last_to_block)
      transport_.send_control_reply(fault.request_id, {{"ok", true}, {"blocked", blocked_.size()}});
    return;
  }
  execute(id, std::move(args));
}

// Servers write to their replicas before MIGRATE returns. A model node that crashes loses what it
// has sent, so a crash at the next command must give those messages the time to arrive.
void ClusterServer::replicate_migrated_keys() {
  if (has_model_nodes() && !log_.empty() && equals_ignore_case(log_.back().args[0], "MIGRATE"))
    run_nodes_for(pace_);
}

void ClusterServer::apply_pace(std::size_t node, const Args& args) {
  constexpr sim::Duration kMaxPace = sim::seconds(1);
  constexpr std::size_t kMaxPollingCycle = 1000;  // longer cycles, as over all slots, are not polls
  if (seen_commands_.size() >= kMaxPollingCycle) seen_commands_.clear();
  const bool repeated =
      !seen_commands_.insert(name(node) + " " + protocol::format_quoted(args)).second;
  current_pace_ = repeated ? std::min(sim::Duration{current_pace_.us * 2}, kMaxPace) : pace_;
  run_nodes_for(current_pace_);
}

void ClusterServer::execute(ConnectionId id, Args args) {
  if (equals_ignore_case(args[0], "SHUTDOWN") && has_model_nodes()) return shut_down(id);
  clients_.at(id).awaiting_reply = true;
  // With a manual clock, MIGRATE needs time to finish. BLPOP needs another client's turn instead.
  if (manual_clock_ && !waits_for_clients(args[0]))
    return execute_with_manual_clock(id, std::move(args));
  nodes_->submit(id, clients_.at(id).node, std::move(args));
  deliver_output();
}

std::size_t ClusterServer::key_count() const {
  std::size_t count = 0;
  for (std::size_t i = 0; i < node_count(); ++i) count += nodes_->count_keys(i);
  return count;
}

// Runs the nodes until the command completes. A `midway` trigger injects its fault in the middle
// of a MIGRATE, when the target has a copy of a key and the source has not yet deleted it. The
// total number of keys rises at that moment, so the nodes stop there, and go on after the fault.
void ClusterServer::execute_with_manual_clock(ConnectionId id, Args args) {
  std::vector<ScheduledTrigger*> midway;
  for (ScheduledTrigger& entry : triggers_) {
    if (entry.trigger.command != clients_.at(id).command_number) continue;
    if (entry.trigger.timing == FaultTrigger::Timing::midway) midway.push_back(&entry);
  }
  const std::size_t keys_before = midway.empty() ? 0 : key_count();
  nodes_->submit(id, clients_.at(id).node, std::move(args));
  deliver_output();
  const sim::Instant deadline = now() + cluster::kCommandTimeout;
  const auto is_midway = [&] { return !midway.empty() && key_count() > keys_before; };
  while (clients_.contains(id) && clients_.at(id).awaiting_reply && now() < deadline) {
    cluster_->advance(deadline - now(), [&] { return nodes_->has_output() || is_midway(); });
    if (is_midway()) {
      for (ScheduledTrigger* entry : midway) fire(*entry, id);
      midway.clear();  // They fire once. From here on, the loop only waits for the reply.
    } else if (!nodes_->has_output()) {
      return;  // no reply by the deadline
    }
    deliver_output();
  }
}

void ClusterServer::deliver_output() {
  using Kind = NodeOutput::Kind;
  while (nodes_->has_output()) {
    NodeOutput output = nodes_->take_output();
    if (output.kind == Kind::exit) {
      transport_.set_port_state(output.node, PortState::refusing);
    } else if (!clients_.contains(output.connection)) {
      continue;  // the client has disconnected
    } else if (output.kind == Kind::reply) {
      send_reply(std::move(output));
    } else if (output.kind == Kind::push) {
      send_push(output);
    } else {
      close_connection(output.connection, /*abruptly=*/output.kind == Kind::reset);
    }
  }
}

// A push does not overtake a delayed reply.
void ClusterServer::send_push(const NodeOutput& push) {
  record_reply(push.connection, push.summary);
  for (auto& [due, delayed] : delayed_) {
    if (delayed.client != push.connection) continue;
    delayed.bytes += push.bytes;
    return;
  }
  transport_.write(push.connection, push.bytes);
}

void ClusterServer::send_reply(NodeOutput reply) {
  const ConnectionId id = reply.connection;
  std::string& bytes = reply.bytes;
  clients_.at(id).awaiting_reply = false;
  log_reply(reply, /*injected=*/false);
  const std::optional<CommandFault> fault = std::exchange(clients_.at(id).fault, std::nullopt);
  if (!fault) return finish_command(id, bytes);
  if (fault->kind == CommandFault::Kind::hang) return;  // the connection stays busy
  if (fault->kind == CommandFault::Kind::delay) {
    delayed_.emplace(now() + fault->delay, DelayedReply{.client = id, .bytes = std::move(bytes)});
    return;
  }
  if (fault->kind == CommandFault::Kind::truncate_reply) {
    transport_.write(id, std::string_view(bytes).substr(0, fault->byte_count));
  }
  close_connection(id, /*abruptly=*/false);  // for truncate_reply and drop_reply
}

void ClusterServer::log_reply(const NodeOutput& output, bool injected) {
  const Client& client = clients_.at(output.connection);
  std::string reply = output.summary;
  if (may_reveal_secret(client.command_name, reply)) reply = "(secret)";
  record_reply(output.connection, reply);
  const bool is_in_log = !log_.empty() && client.command_number >= log_.front().number;
  if (!is_in_log) return;
  LogEntry& entry = log_[client.command_number - log_.front().number];
  entry.reply = truncate_for_log(reply);
  entry.injected = injected;
  entry.is_unmodelled = output.is_unmodelled;
  if (options_.on_reply && !reply.empty()) options_.on_reply(entry);
}

void ClusterServer::record_reply(ConnectionId id, const std::string& reply) {
  if (!options_.record) return;
  const std::string& node = name(clients_.at(id).node);
  record_event({sim::EventKind::reply, std::to_string(id), node, {truncate_for_log(reply)}});
}

void ClusterServer::finish_command(ConnectionId id, std::string_view bytes) {
  if (!clients_.contains(id)) return;
  clients_.at(id).busy = false;
  transport_.write(id, bytes);
  transport_.notify_ready(id);
}

// Closes a connection from the server side.
void ClusterServer::close_connection(ConnectionId id, bool abruptly) {
  transport_.close(id, abruptly);
  if (!clients_.contains(id)) return;
  record_event({sim::EventKind::close, std::to_string(id), name(clients_.at(id).node)});
  remove_client(id);
}

void ClusterServer::close_connections(std::size_t node) {
  for (const auto& [id, client] : std::map(clients_)) {  // a copy, because closing erases entries
    if (client.node == node) close_connection(id, /*abruptly=*/true);
  }
}

void ClusterServer::reset() {
  for (std::size_t node = 0; node < node_count(); ++node) {
    close_connections(node);
    transport_.set_port_state(node, PortState::open);
  }
  pace_ = current_pace_ = {};
  seen_commands_.clear();
  command_count_ = 0;
  pending_disconnects_.clear();
  for (const CommandFault& fault : std::exchange(faults_, {})) {
    const bool awaits_reply =
        fault.kind == CommandFault::Kind::block && fault.applied < fault.times;
    if (awaits_reply && fault.request_id != 0)  // It came from the control port.
      transport_.send_control_reply(fault.request_id, {{"error", "'reset' has cancelled 'block'"}});
  }
  triggers_.clear();
  delayed_.clear();
  blocked_.clear();
  log_.clear();
  start(now());
}

}  // namespace slotlab::serve
