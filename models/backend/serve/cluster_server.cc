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

constexpr sim::Duration kAnswerMax = sim::seconds(70);  // exceeds the usual MIGRATE timeout
constexpr std::size_t kLoggedMax = 10'000;
constexpr std::size_t kLoggedWords = 32;
constexpr std::size_t kLoggedBytes = 256;  // per argument and per reply
constexpr std::size_t kSessionMax = std::size_t{48} << 20;  // traces are limited to 64 MiB

std::vector<protocol::SlotRange> every_slot() {
  std::vector<protocol::SlotRange> slots;
  for (int slot = 0; slot < protocol::kSlots; ++slot) {
    slots.push_back({static_cast<protocol::Slot>(slot), static_cast<protocol::Slot>(slot)});
  }
  return slots;
}

std::string shortened(std::string text) {
  if (text.size() > kLoggedBytes) text = text.substr(0, kLoggedBytes) + "...";
  return text;
}

Words shortened(const Words& words) {
  Words out;
  for (std::size_t i = 0; i < words.size() && i < kLoggedWords; ++i) {
    out.push_back(shortened(words[i]));
  }
  if (words.size() > kLoggedWords) out.emplace_back("...");
  return out;
}

}  // namespace

scenario::Scenario whole_cluster(scenario::Scenario scenario) {
  std::vector<bool> named(protocol::kSlots, false);
  for (const protocol::SlotRange& range : scenario::named_slots(scenario)) {
    std::fill(named.begin() + range.first, named.begin() + range.last + 1, true);
  }
  std::vector<scenario::NodeSpec*> masters;
  for (scenario::NodeSpec& node : scenario.nodes) {
    if (!node.replica_of && (node.home || !node.slots.empty())) masters.push_back(&node);
    node.home = false;
  }
  if (masters.empty()) {
    throw InputError(fmt::format("{}: no master owns a slot; assign at least one", scenario.file));
  }
  for (std::size_t slot = 0; slot < named.size(); ++slot) {
    if (named[slot]) continue;
    std::size_t last = slot;
    const std::size_t master = slot * masters.size() / named.size();
    while (last + 1 < named.size() && !named[last + 1] &&
           (last + 1) * masters.size() / named.size() == master) {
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

Served::Served(ServedOptions options, Wire& wire) : options_(std::move(options)), wire_(wire) {
  start();
}

void Served::start() {
  live::ClusterOptions options{.dialect = options_.dialect,
                               .seed = options_.seed,
                               .slots = options_.slots ? *options_.slots : every_slot(),
                               .ports = options_.ports,
                               .settle = false};
  if (options_.look) {
    options.watch = [this](const sim::World&, const sim::RunStep&) { options_.look(*cluster_); };
  }
  cluster_ = std::make_unique<live::Cluster>(options_.scenario, options);
  if (options_.look) options_.look(*cluster_);
}

std::string Served::name(std::size_t node) const {
  return options_.scenario.nodes[node].name.value;
}

const node::Node& Served::node(std::size_t node) const {
  return live::node_at(cluster_->world(), cluster_->nodes()[node]);
}

sim::Status Served::status(std::size_t node) const { return cluster_->status(name(node)); }

bool Served::session_truncated() const { return session_bytes_ > kSessionMax; }

void Served::note(std::string sentence) {
  if (!options_.record) return;
  session_bytes_ += sentence.size() + 32;
  if (session_truncated()) return;
  session_.push_back({.at = now(), .sentence = std::move(sentence)});
}

std::optional<sim::Instant> Served::next_due() const {
  std::optional<sim::Instant> due = held_ ? std::nullopt : cluster_->next_due();
  if (due) due = begin_ + (*due - sim::Instant{});
  if (!late_.empty() && (!due || late_.begin()->first < *due)) due = late_.begin()->first;
  return due;
}

// Stops at each reply, so that its timestamp does not depend on how the caller divides up time.
void Served::pass_until(sim::Instant at) {
  while (true) {
    while (!late_.empty() && late_.begin()->first <= now()) {
      const Late late = std::move(late_.extract(late_.begin()).mapped());
      finish(late.client, late.bytes);
    }
    const sim::Instant before = now();
    const sim::Instant stop = late_.empty() ? at : std::min(at, late_.begin()->first);
    if (before >= stop) return;
    if (!held_) {
      cluster_->let_pass(stop - before, [this](const sim::World&) { return cluster_->has_told(); });
    }
    const bool stands_still = !cluster_->has_told() && now() == before;
    deliver();
    if (stands_still) begin_ = begin_ + (stop - before);
  }
}

bool Served::settle(sim::Duration limit) {
  const bool settled = cluster_->wait_until_stable(limit);
  deliver();
  pass_until(now());
  return settled;
}

void Served::advance(sim::Duration time) {
  const bool held = std::exchange(held_, false);
  pass_until(now() + time);
  held_ = held;
}

void Served::connect(ConnectionId id, std::size_t node) {
  clients_[id] = {.node = node};
  note(fmt::format("client {} connects to {}", id, name(node)));
}

bool Served::ready(ConnectionId id) const {
  const auto at = clients_.find(id);
  return at != clients_.end() && !at->second.busy &&
         cluster_->world().environment().status[at->second.node] == sim::Status::up;
}

void Served::disconnect(ConnectionId id) {
  const auto at = clients_.find(id);
  if (at == clients_.end()) return;
  const std::size_t node = at->second.node;
  note(fmt::format("client {} leaves", id));
  clients_.erase(at);
  std::erase_if(kept_, [&](const Kept& each) { return each.client == id; });
  if (status(node) == sim::Status::paused) {
    left_.emplace_back(node, id);
  } else if (status(node) == sim::Status::up) {
    auto end = std::make_shared<protocol::HungUp>();
    end->connection = id;
    cluster_->tell(cluster_->nodes()[node], std::move(end));
    deliver();
  }
}

std::optional<Plan> Served::take_plan(std::size_t node, const std::string& command) {
  const auto at = std::ranges::find_if(plans_, [&](const Plan& plan) {
    return plan.node == node && (plan.command == "*" || same_word(plan.command, command));
  });
  if (at == plans_.end()) return std::nullopt;
  --at->times;
  at->fired = true;
  Plan plan = *at;
  if (at->times == 0) plans_.erase(at);
  return plan;
}

void Served::hear(ConnectionId id, Words words) {
  Client& client = clients_.at(id);
  SIM_ASSERT(!client.busy && !words.empty());
  client.busy = true;
  client.logged = ++heard_;
  if (options_.record) {
    note(fmt::format("client {} -> {}: {}", id, name(client.node), live::quoted(words)));
  }
  log_.push_back({.number = heard_,
                  .at = now(),
                  .node = client.node,
                  .connection = id,
                  .words = shortened(words),
                  .reply = {}});
  if (log_.size() > kLoggedMax) log_.pop_front();
  if (!moments_.empty() && !happens(id, client)) return;
  if (held_ && pace_.us > 0) pass(client, words);
  if (!plans_.empty() && !client.plan) client.plan = take_plan(client.node, words[0]);
  if (client.plan && client.plan->what == Plan::What::reply) {
    const std::string bytes = std::exchange(client.plan, std::nullopt)->bytes;
    log_reply(id, client, bytes.substr(0, bytes.find("\r\n")), true);
    return finish(id, bytes);
  }
  if (client.plan && client.plan->what == Plan::What::keep) {
    const Plan plan = *std::exchange(client.plan, std::nullopt);
    kept_.push_back({.client = id, .words = std::move(words)});
    if (plan.times == 0) wire_.answer(plan.request, {{"ok", true}, {"kept", kept_.size()}});
    return;
  }
  run(id, client, std::move(words));
}

void Served::pass(const Client& client, const Words& words) {
  constexpr sim::Duration kWaitMax = sim::seconds(1);
  const bool again = !asked_.insert(name(client.node) + " " + live::quoted(words)).second;
  wait_ = again ? std::min(sim::Duration{wait_.us * 2}, kWaitMax) : pace_;
  advance(wait_);
}

std::vector<UnfiredFault> Served::unfired_faults() const {
  std::vector<UnfiredFault> out;
  for (const Moment& moment : moments_) {
    if (moment.result == "") continue;
    const bool reached = moment.command <= heard_;
    const std::string reason = moment.result.value_or(
        fmt::format("command {} {}", moment.command, reached ? "copied no key" : "was never sent"));
    out.push_back({moment.text + ": " + reason, reached});
  }
  for (const Plan& plan : plans_) {
    if (plan.fired || plan.what == Plan::What::keep) continue;
    out.push_back({fmt::format("next {} {}: no such command was sent", name(plan.node),
                               live::quoted(Words{plan.command}))});
  }
  return out;
}

// Fires the triggers for the client's current command. Returns false if it can no longer execute.
bool Served::happens(ConnectionId id, Client& client) {
  const std::uint64_t number = client.logged;
  for (Moment& moment : moments_) {
    if (moment.command != number || moment.midway) continue;
    moment.result = moment.happens          ? moment.happens()
                    : clients_.contains(id) ? ""
                                            : "the connection was already closed";
    // A crash may have closed the connection. Later triggers, such as a restart, still fire.
    if (!moment.fate || !clients_.contains(id)) continue;
    if (moment.fate == Plan::What::refuse) {
      end(id, false);
    } else {
      client.plan = Plan{.what = *moment.fate, .node = 0, .command = {}};
    }
  }
  return clients_.contains(id) && status(client.node) == sim::Status::up;
}

void Served::run(ConnectionId id, Client& client, Words words) {
  if (same_word(words[0], "QUIT")) {
    log_reply(id, client, "+OK", false);
    wire_.write(id, "+OK\r\n");
    return end(id, false);
  }
  if (same_word(words[0], "SHUTDOWN")) return crash(client.node, Door::refuses);
  auto command = std::make_shared<protocol::Command>();
  command->words = std::move(words);
  command->connection = id;
  client.asked = true;
  const std::uint64_t number = client.logged;
  cluster_->tell(cluster_->nodes()[client.node], std::move(command));
  if (options_.look) options_.look(*cluster_);
  deliver();
  if (held_) let_finish(id, number);
}

std::size_t Served::key_count() const {
  std::size_t count = 0;
  for (std::size_t i = 0; i < node_count(); ++i) {
    for (const node::Keys& keys : node(i).state().keys) count += keys.size();
  }
  return count;
}

// Advances a manual clock until a blocking command, such as MIGRATE, completes.
void Served::let_finish(ConnectionId id, std::uint64_t number) {
  const sim::Instant limit = now() + kAnswerMax;
  std::vector<Moment*> midway;
  for (Moment& each : moments_) {
    if (each.midway && each.command == number) midway.push_back(&each);
  }
  const std::size_t keys = midway.empty() ? 0 : key_count();
  const auto is_midway = [&] { return !midway.empty() && key_count() > keys; };
  const auto waits = [&] {
    const auto at = clients_.find(id);
    return at != clients_.end() && at->second.asked;
  };
  while (waits() && now() < limit) {
    cluster_->let_pass(limit - now(),
                       [&](const sim::World&) { return cluster_->has_told() || is_midway(); });
    if (is_midway()) {
      for (Moment* moment : std::exchange(midway, {})) moment->result = moment->happens();
    } else if (!cluster_->has_told()) {
      return;
    }
    deliver();
  }
}

int Served::version_of(ConnectionId id, const Client& client) const {
  const auto& connections = node(client.node).state().memory.connections;
  const auto at = connections.find({.actor = cluster_->outsider(), .connection = id});
  return at == connections.end() ? 2 : at->second.protocol;
}

void Served::deliver() {
  for (const live::Told& told : cluster_->take_told()) {
    const auto at = clients_.find(told.connection);
    if (at == clients_.end()) continue;  // the client has disconnected
    if (!told.reply) {
      end(told.connection, true);
    } else if (told.asked) {
      answer(told.connection, at->second, *told.reply);
    } else {
      std::string bytes;
      live::append_reply(bytes, *told.reply, version_of(told.connection, at->second));
      wire_.write(told.connection, bytes);
      note_reply(told.connection, at->second, protocol::text(*told.reply));
    }
  }
}

void Served::answer(ConnectionId id, Client& client, const protocol::Reply& reply) {
  std::string bytes;
  live::append_reply(bytes, reply, version_of(id, client));
  client.asked = false;
  log_reply(id, client, protocol::text(reply), false);
  const std::optional<Plan> plan = std::exchange(client.plan, std::nullopt);
  if (!plan) return finish(id, bytes);
  if (plan->what == Plan::What::silence) return;  // the connection stays busy
  if (plan->what == Plan::What::delay) {
    late_.emplace(now() + plan->delay, Late{.client = id, .bytes = std::move(bytes)});
    return;
  }
  if (plan->what == Plan::What::cut_reply) {
    wire_.write(id, std::string_view(bytes).substr(0, plan->count));
  }
  end(id, false);
}

void Served::log_reply(ConnectionId id, const Client& client, std::string reply, bool injected) {
  note_reply(id, client, reply);
  if (log_.empty() || client.logged < log_.front().number) return;
  Logged& logged = log_[client.logged - log_.front().number];
  logged.reply = shortened(std::move(reply));
  logged.injected = injected;
}

void Served::note_reply(ConnectionId id, const Client& client, const std::string& reply) {
  if (options_.record) {
    note(fmt::format("{} -> client {}: {}", name(client.node), id, shortened(reply)));
  }
}

void Served::finish(ConnectionId id, std::string_view bytes) {
  const auto at = clients_.find(id);
  if (at == clients_.end()) return;
  at->second.busy = false;
  wire_.write(id, bytes);
  wire_.ready(id);
}

// Closes a connection from the server side.
void Served::end(ConnectionId id, bool abruptly) {
  wire_.close(id, abruptly);
  disconnect(id);
}

void Served::end_all(std::size_t node) {
  std::vector<ConnectionId> ids;
  for (const auto& [id, client] : clients_) {
    if (client.node == node) ids.push_back(id);
  }
  for (const ConnectionId id : ids) end(id, true);
}

void Served::crash(std::size_t node, Door door) {
  cluster_->kill(name(node));
  std::erase_if(left_, [&](const auto& each) { return each.first == node; });
  if (door != Door::open) end_all(node);
  wire_.set_door(node, door);
  deliver();
}

void Served::restart(std::size_t node) {
  end_all(node);  // a silent crash leaves connections open
  cluster_->restart(name(node));
  wire_.set_door(node, Door::open);
  deliver();
}

void Served::pause(std::size_t node) { cluster_->pause(name(node)); }

void Served::resume(std::size_t node) {
  cluster_->resume(name(node));
  for (const auto& [of, id] : std::exchange(left_, {})) {
    auto end = std::make_shared<protocol::HungUp>();
    end->connection = id;
    if (of == node) {
      cluster_->tell(cluster_->nodes()[node], std::move(end));
    } else {
      left_.emplace_back(of, id);
    }
  }
  deliver();
  for (const auto& [id, client] : clients_) {
    if (client.node == node && !client.busy) wire_.ready(id);
  }
}

bool Served::is_spent(sim::FaultKind kind) const {
  const auto& rules = cluster_->world().system().spec().faults;
  const auto rule = std::ranges::find(rules, kind, &sim::FaultRule::kind);
  const auto number = static_cast<std::size_t>(rule - rules.begin());
  return cluster_->world().environment().spent[number] >= rule->at_most;
}

void Served::cut(std::size_t a, std::size_t b) { cluster_->cut(name(a), name(b)); }
void Served::heal(std::size_t a, std::size_t b) { cluster_->heal(name(a), name(b)); }

void Served::release() {
  for (Kept& kept : std::exchange(kept_, {})) {
    const auto at = clients_.find(kept.client);
    if (at != clients_.end()) run(kept.client, at->second, std::move(kept.words));
  }
}

void Served::reset() {
  for (std::size_t node = 0; node < node_count(); ++node) {
    end_all(node);
    wire_.set_door(node, Door::open);
  }
  begin_ = now();
  held_ = false;
  pace_ = wait_ = {};
  asked_.clear();
  heard_ = 0;
  left_.clear();
  plans_.clear();
  moments_.clear();
  late_.clear();
  kept_.clear();
  log_.clear();
  start();
}

}  // namespace slotlab::serve
