#include "tools/cluster/run/traffic.h"

#include <fmt/format.h>

#include "models/protocol/key_slot.h"
#include "sim/base/text.h"

namespace slotlab::run {
namespace {

constexpr sim::Duration kTrafficTimeout = sim::seconds(2);  // the default of Jedis
constexpr std::size_t kMaxPendingCommands = 256;

// Returns the time between two samples of a state that has lasted for `age`. Its end is then known
// to within an eighth, and that of a usual failover to within 250 ms.
sim::Duration compute_sampling_gap(sim::Duration age) {
  return {std::max(std::min(age.us / 8, sim::milliseconds(250).us), age.us / 128)};
}

std::optional<ClientError> classify_reply(const cluster::Exchange& exchange, sim::Duration wait) {
  if (exchange.succeeded()) return std::nullopt;
  if (!exchange.reply)
    return wait < kTrafficTimeout ? ClientError::connection : ClientError::timeout;
  if (exchange.redirection()) return ClientError::redirections;
  if (exchange.reply->text.starts_with("CLUSTERDOWN")) return ClientError::cluster_down;
  return exchange.reply->text.starts_with("TRYAGAIN") ? ClientError::try_again : ClientError::other;
}

}  // namespace

std::string name_traffic_key(const std::string& prefix, protocol::Slot slot) {
  return fmt::format("{}{{{}}}", prefix, protocol::find_hash_tag({slot, slot}));
}

void Traffic::start(std::uint32_t rate) {
  const std::string& prefix = context_.scenario.timing.traffic_prefix;
  if (rate == 0) return;
  interval_.us = sim::seconds(1).us / rate;
  history_.values.traffic_prefix = prefix;
  const cluster::KeyTable& table = history_.values.keys;
  const std::set<std::string> client_keys = scenario::list_client_keys(context_.scenario);
  for (const auto& [slot, keys] : table.by_slot()) {
    const std::optional<cluster::KnownKey> own_key = table.find(name_traffic_key(prefix, slot));
    if (!own_key || uses_slot(slot)) continue;
    Target target{*own_key};
    target.readable_keys = filter_to_vector(
        keys, [&](cluster::KnownKey key) { return !client_keys.contains(table.name(key)); });
    if (const auto* const owner = context_.scenario.find_owner(slot))
      target.node = owner->name.value;
    target_list_.push_back(&(targets_[slot] = std::move(target)));
  }
  may_probe_ = true;
  outage_start_.reset();
  is_running_ = !targets_.empty();
  start_ = counted_until_ = now();
  if (is_running_) schedule_next();
}

// An operator that waits for an atomic migration sends nothing new, but needs the full traffic.
sim::Duration Traffic::measure_idle_time() const {
  const sim::Instant command = std::max(start_, actors_.last_new_command());
  if (const auto fault = context_.last_fault(); fault && *fault >= command) return now() - *fault;
  const std::uint64_t snapshot_us =
      history_.keys().size() * context_.scenario.timing.get(scenario::Delay::snapshot_key).max.us;
  const std::uint64_t wait_us = actors_.is_idle() ? 0 : sim::seconds(2).us + snapshot_us;
  return {std::max((now() - command).us, wait_us) - wait_us};
}

std::uint64_t Traffic::count_due_commands() {
  const std::uint64_t due = is_thinned_ ? (now() - counted_until_).us / interval_.us : 1;
  counted_until_ = now();
  return due;
}

void Traffic::schedule_next() {
  const std::uint64_t weight = compute_sampling_gap(measure_idle_time()).us / interval_.us;
  is_thinned_ = weight > 1;
  const sim::Duration gap{is_thinned_ ? weight * interval_.us
                                      : random_.between(0, 2 * interval_.us)};
  context_.loop.schedule(gap, [this, timer = ++timer_] {
    if (timer != timer_ || !is_running_) return;
    unsent_ += count_due_commands();
    if (clients_.size() < kMaxPendingCommands || !idle_clients_.empty())
      send(make_request(std::exchange(unsent_, 0)));
    schedule_next();
  });
}

void Traffic::update() {
  if (!is_running_ || !is_thinned_ || compute_sampling_gap(measure_idle_time()) > interval_) return;
  count(count_due_commands(), now(), last_error_);  // They were due before the change.
  schedule_next();
}

void Traffic::drain() {
  context_.advance(cluster::kCommandTimeout,
                   [&] { return idle_clients_.size() == clients_.size(); });
}

// Most runs have recovered, and the sample then ends after its first part.
void Traffic::sample_end_state() {
  constexpr std::uint64_t kPart = 10, kMaxCommands = 200;
  do {
    for (std::uint64_t i = 0; i < kPart; ++i) {
      Request request = make_request(/*weight=*/1);
      request.is_final = true;
      send(std::move(request));
    }
    drain();
    report_.final_commands += kPart;
  } while ((report_.final_errors > 0 || outage_start_) && report_.final_commands < kMaxCommands);
}

void Traffic::stop() {
  if (!std::exchange(is_running_, false)) return;
  count(unsent_ + (is_thinned_ ? count_due_commands() : 0), now(), last_error_);
  drain();
  if (outage_start_) {  // It may have ended since the last probe.
    context_.advance(compute_sampling_gap(now() - *outage_start_) + kTrafficTimeout,
                     [&] { return !outage_start_; });
  }
  may_probe_ = false;
  drain();
  if (first_error_) sample_end_state();
  const sim::Duration latency = context_.scenario.timing.get(scenario::Delay::latency).max;
  context_.advance(latency + latency);
}

Traffic::Request Traffic::make_request(std::uint64_t weight) {
  Target& target = *sample(random_, target_list_);
  const auto sample_key = [&] { return sample(random_, target.readable_keys); };
  const std::uint64_t tenth = random_.below(10);
  if (tenth < 5) return {&target, {sample_key()}, weight};
  if (tenth < 6) return {&target, {sample_key(), sample_key()}, weight};
  if (tenth < 8 && !std::exchange(target.is_writing, true))
    return {&target, {target.own_key}, weight, ++target.version};
  cluster::Values& values = history_.values;
  std::string name = values.keys.name(target.own_key);
  name.insert(values.traffic_prefix.size(), std::to_string(sent_));
  const cluster::KnownKey key = values.keys.add(name);
  values.assign(key, {cluster::kKeyAbsent});  // A crash may precede the reply.
  if (weight > 1) values.weights[name] = weight;
  return {&target, {key}, weight, /*written=*/1};
}

protocol::Args Traffic::make_args(const Request& request) const {
  protocol::Args args;
  args.reserve(3);
  args.emplace_back(request.written > 0 ? "SET" : request.keys.size() > 1 ? "MGET" : "GET");
  for (const cluster::KnownKey key : request.keys) args.push_back(history_.values.keys.name(key));
  if (request.written > 0) args.emplace_back("v") += std::to_string(request.written);
  return args;
}

// A client that does not know the owner asks any running node, if possible one that is in service.
std::string Traffic::select_node(const Target& target) {
  if (!target.node.empty()) return target.node;
  const std::vector<cluster::Endpoint>& all = context_.cluster.endpoints();
  std::vector<std::size_t> nodes;
  nodes.reserve(all.size());
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (context_.is_up(all[i].name) && !context_.loop.foreign_nodes.contains(all[i].name))
      nodes.push_back(i);
  }
  const auto is_refusing = [&](std::size_t node) -> bool { return is_refusing_[node]; };
  if (!std::ranges::all_of(nodes, is_refusing)) std::erase_if(nodes, is_refusing);
  return all[nodes.empty() ? 0 : sample(random_, nodes)].name;
}

void Traffic::send(Request request) {
  if (idle_clients_.empty()) {
    const cluster::ClientTiming timing{.timeout = kTrafficTimeout, .sample_round_trip = [this] {
                                         return context_.sample_round_trip(random_);
                                       }};
    idle_clients_.push_back(&clients_.emplace_back(
        context_.loop, [this](const auto& exchange) { on_exchange(exchange); }, timing));
  }
  cluster::RoutingClient* const client = idle_clients_.back();
  idle_clients_.pop_back();
  ++sent_;
  request.sent = now();
  const Target& target = *request.target;
  request.version = target.is_writing ? std::nullopt : std::optional(target.version);
  protocol::Args args = make_args(request);
  const std::string node = select_node(target);
  client->execute_on(node, std::move(args),
                     [this, client, node, sent = std::move(request)](const auto& exchange) {
                       idle_clients_.push_back(client);
                       on_done(sent, exchange, node);
                     });
}

// After a failed connection or CLUSTERDOWN, a client reloads its whole map of the slots.
void Traffic::on_exchange(const cluster::Exchange& exchange) {
  const auto redirection = exchange.redirection();
  const bool is_refused =
      !redirection && classify_reply(exchange, /*wait=*/{}) == ClientError::cluster_down;
  is_refusing_[context_.cluster.node_index(exchange.node)] = is_refused;
  if (exchange.succeeded()) return;
  Target& target = targets_.at(protocol::key_slot(exchange.args[1]));
  if (redirection) {
    target.node =
        redirection->is_ask ? exchange.node : context_.cluster.find_name(redirection->address);
  } else if ((!exchange.reply || is_refused) && target.node == exchange.node) {
    for (Target* const each : target_list_) {
      if (each->node == exchange.node) each->node.clear();
    }
  }
}

void Traffic::on_done(const Request& request, const cluster::Exchange& exchange,
                      const std::string& first_node) {
  const sim::Duration wait = now() - request.sent;
  std::optional<ClientError> error = classify_reply(exchange, wait);
  if (!error) report_.longest_wait = std::max(report_.longest_wait, wait);
  if (!request.is_final) follow_outage(request, error);
  if (request.written > 0) {
    record_write(request, exchange);
  } else if (!error && !has_valid_values(request, *exchange.reply)) {
    error = ClientError::wrong_value;
  }
  if (request.is_final && error) ++report_.final_errors;
  if (request.is_final || request.weight == 0) return;
  // MOVED corrects the map of the clients, so it does not count for the rest of a sample.
  const bool was_redirected = exchange.node != first_node;
  const std::uint64_t rest =
      was_redirected && request.target->node != first_node ? request.weight - 1 : 0;
  count(request.weight - rest, request.sent, last_error_ = error, was_redirected);
  if (rest > 0) count(rest, request.sent, error);
}

void Traffic::record_write(const Request& request, const cluster::Exchange& exchange) {
  const cluster::KnownKey key = request.keys.front();
  const std::string& value = exchange.args[2];
  Target& target = *request.target;
  const bool is_new_key = key != target.own_key;
  if (!is_new_key) target.is_writing = false;
  if (exchange.reply && exchange.reply->is_error()) return;
  if (!is_new_key && !exchange.reply) target.unanswered.insert(value);
  cluster::KeyContents valid = is_new_key ? cluster::KeyContents() : target.unanswered;
  if (!exchange.reply) valid = history_.values.find_register(key)->possible_values();
  valid.insert(value);
  history_.values.assign(key, valid);
  if (!exchange.reply) return;
  history_.record_write(exchange.node, key, value);
  report_.acknowledged_writes += std::max<std::uint64_t>(request.weight, 1);
  if (!context_.request.records) return;
  last_writes_[exchange.args[1]] = {
      now(),
      {sim::EventKind::command, "client", exchange.node, exchange.args},
      fmt::format("client -> {}: {}, acknowledged", exchange.node,
                  join_with_spaces(exchange.args))};
}

bool Traffic::has_valid_values(const Request& request, const protocol::Reply& reply) const {
  const Target& target = *request.target;
  for (std::size_t i = 0; i < request.keys.size(); ++i) {
    const cluster::KnownKey key = request.keys[i];
    if (key == target.own_key && request.version != target.version) continue;  // concurrent
    if (!history_.values.accepts(key, i < reply.items.size() ? reply.items[i] : reply))
      return false;
  }
  return true;
}

void Traffic::count(std::uint64_t commands, sim::Instant due, std::optional<ClientError> error,
                    bool was_redirected) {
  using enum CommandResult;
  const CommandResult result = error ? failed : was_redirected ? redirected : served;
  if (context_.request.records) report_.samples.push_back({due, commands, result});
  if (result == redirected) report_.redirected += commands;
  report_.commands += commands;
  if (!error || commands == 0) return;
  report_.errors.at(static_cast<std::size_t>(*error)) += commands;
  const sim::Instant first_due{due.us - std::min(due.us, (commands - 1) * interval_.us)};
  if (!first_error_) first_error_ = {first_due, report_.commands - commands};
  report_.error_time = now() - first_error_->first;
  report_.error_time_commands = report_.commands - first_error_->second;
}

// The traffic may not return to a key for a long time. So one key that has failed is probed until
// it is available again. After TRYAGAIN, each key is available on its own.
void Traffic::follow_outage(const Request& request, std::optional<ClientError> error) {
  const bool is_probe = request.weight == 0;
  if (is_probe && !error) {
    report_.longest_wait = std::max(report_.longest_wait, now() - *outage_start_);
    outage_start_.reset();
  }
  if (!error || error == ClientError::try_again || (outage_start_ && !is_probe)) return;
  if (!is_probe) outage_start_ = request.sent;
  const sim::Duration gap =
      std::max(sim::milliseconds(1), compute_sampling_gap(now() - *outage_start_));
  context_.loop.schedule(gap, [this, target = request.target, key = request.keys.front()] {
    if (may_probe_) send({target, {key}, /*weight=*/0});
  });
}

void Traffic::record_client_reply(const cluster::Exchange& exchange) {
  const bool is_routing =
      is_call_of(exchange.args, "ASKING") || is_call_of(exchange.args, "CLUSTER");
  if (!is_routing && !exchange.redirection())
    count(1, now(), classify_reply(exchange, /*wait=*/{}));
}

const sim::TraceEvent* Traffic::find_write(const std::string& key) const {
  return find_or_null(last_writes_, key);
}

}  // namespace slotlab::run
