#include "tests/properties/handover_case.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "models/node/failover/cluster_state.h"
#include "models/node/step_codes.h"
#include "models/properties/view.h"
#include "models/protocol/packet.h"
#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "sim/random/random.h"
#include "sim/system/world.h"
#include "tests/properties/handover_refinement.h"

namespace slotlab::generators {
namespace handover_case {

using protocol::kNoNode;
using protocol::NodeId;
using protocol::SlotClass;
using sim::Action;
using sim::ActionKind;
using sim::ActorId;
using Verdict = HandoverOutcome::Verdict;
using Lines = std::vector<std::string>;

constexpr SlotClass kSlots = 2;             // slot 0 starts on A, and slot 1 on B
constexpr std::size_t kSlotProperties = 2;  // they precede those about keys

template <class T>
T pick(sim::Random& random, const std::vector<T>& list) {
  return list[random.below(list.size())];
}

class ScenarioGenerator {
 public:
  ScenarioGenerator(sim::Random random, std::string dialect)
      : random_(random), dialect_(std::move(dialect)) {}

  std::string generate() {
    std::string text = fmt::format("title: Generated case\ndialect: {}\n", dialect_) + make_nodes();
    text += "operators:\n";
    for (std::size_t i = random_.between(1, 3); i > 0; --i) text += make_operator(make_migration());
    text += make_operator(make_other_commands());
    if (one_in(6))
      text +=
          fmt::format("  fix: {{tool: fix 8.0, slot: {}, wait-for: op1}}\n", random_.below(kSlots));
    std::set<std::string> faults;
    for (int i = 0; i < 3; ++i) faults.insert(make_fault());
    text += "faults:\n";
    for (const std::string& fault : faults) text += "  - {" + fault + "}\n";
    text += "network: {max-messages-in-flight: 64}\n";
    const bool has_expiry = one_in(4);
    // Without the validity factor, any replica can be elected, however old its data.
    return text +
           fmt::format(
               "servers: {{persist-keys: true, failure-detection: true, "
               "replica-validity-factor: 0, max-elections: "
               "254, max-migrate-timeouts: 254, max-false-suspicions: 12, blacklist-ttl-ms: "
               "{}, partial-resync: {}, allow-replica-migration: false}}\n",
               has_expiry ? "60000" : "unlimited", !one_in(4)) +
           "check: {always: [slot-has-owner, views-agree, no-key-loss, no-lost-writes]}\n";
  }

 private:
  bool one_in(std::uint64_t n) { return random_.bernoulli(1, n); }
  std::string pick_node() { return pick(random_, nodes_); }
  std::string pick_member(std::size_t shard) {  // mostly the initial master
    return one_in(6) ? pick(random_, shards_[shard]) : shards_[shard][0];
  }

  std::string make_nodes() {
    std::string text = "cluster:\n";
    shards_.resize(one_in(4) ? random_.between(4, 5) : 3);
    std::size_t free_nodes = textbook::handover::kMaxNodes - shards_.size();
    for (std::size_t i = 0; i < shards_.size(); ++i) {
      const std::string master(1, static_cast<char>('A' + i));
      std::string slots = i < kSlots ? fmt::format("[{}, anchor]", i) : "[anchor]";
      if (i < kSlots && !one_in(4))
        slots += fmt::format(", keys: {{{}: {}}}", i, random_.between(1, 2));
      const std::uint64_t epoch = random_.between(1, 4);
      text += fmt::format("  {}: {{epoch: {}, id: {:f<40x}, slots: {}}}\n", master, epoch,
                          random_.bits(), slots);
      shards_[i] = {master};
      const std::size_t replicas = std::min(pick<std::size_t>(random_, {0, 1, 1, 2}), free_nodes);
      free_nodes -= replicas;
      for (std::size_t r = replicas; r > 0; --r) {
        shards_[i].push_back(master + std::to_string(r));
        text += fmt::format("  {}: {{replica-of: {}}}\n", shards_[i].back(), master);
      }
      nodes_.insert(nodes_.end(), shards_[i].begin(), shards_[i].end());
    }
    return text + make_spares();
  }

  std::string make_spares() {
    std::string text;
    for (const std::string name : {"M", "N"}) {
      if (nodes_.size() == textbook::handover::kMaxNodes || one_in(2)) break;
      text += fmt::format("  {}: {{slots: []}}\n", name);
      shards_.push_back({name});
      nodes_.push_back(name);
    }
    return text;
  }

  Lines make_migration() {
    const std::size_t slot = one_in(3) ? 1 : 0;
    const std::size_t source = one_in(2) ? slot : last_target_[slot];
    last_target_[slot] = (source + random_.between(1, shards_.size() - 1)) % shards_.size();
    const std::string from = pick_member(source), to = pick_member(last_target_[slot]);
    if (one_in(3)) {
      return {dialect_ == "redis-8"
                  ? fmt::format("to: {0}, send: CLUSTER MIGRATION IMPORT {1} {1}", to, slot)
                  : fmt::format("to: {0}, send: CLUSTER MIGRATESLOTS SLOTSRANGE {1} {1} NODE {2}",
                                from, slot, to)};
    }
    const auto set_slot = [&](const std::string& receiver, const std::string& action) {
      return fmt::format("to: {}, send: CLUSTER SETSLOT {} {}", receiver, slot, action);
    };
    Lines steps = {set_slot(to, "IMPORTING " + from),
                   set_slot(from, "MIGRATING " + to),
                   fmt::format("migrate-keys: {}, from: {}, to: {}, replace: true, batch: {}", slot,
                               from, to, random_.between(1, 2)),
                   set_slot(to, "NODE " + to),
                   set_slot(from, "NODE " + to),
                   set_slot(pick_node(), "NODE " + to)};
    const auto pick_step = [&] {
      return steps.begin() + std::ptrdiff_t(random_.below(steps.size()));
    };
    if (one_in(5)) steps.insert(steps.begin() + 3, set_slot(one_in(2) ? from : to, "STABLE"));
    if (one_in(6)) steps.resize(3);
    while (one_in(3)) std::iter_swap(pick_step(), pick_step());
    while (steps.size() > 1 && one_in(4)) steps.erase(pick_step());
    return steps;
  }

  Lines make_other_commands() {
    Lines steps;
    for (std::size_t i = random_.between(1, 4); i > 0; --i) {
      const std::string node = pick_node();
      const Lines commands = {"FAILOVER", "FAILOVER FORCE", "FAILOVER TAKEOVER", "BUMPEPOCH"};
      do {
        steps.push_back(fmt::format("to: {}, send: CLUSTER {}", node, pick(random_, commands)));
      } while (one_in(3));
    }
    return steps;
  }

  std::string make_operator(const Lines& steps) {
    std::string text = fmt::format(
        "  op{}:\n    on-error: continue\n    on-no-reply: skip\n    steps:\n", ++operators_);
    for (const std::string& step : steps)
      text += fmt::format("      - {{step: {}, {}}}\n", ++steps_, step);
    return text;
  }

  std::string make_fault() {
    const std::string node = one_in(2) ? pick_node() : pick_member(random_.below(kSlots));
    Lines others = nodes_;
    std::erase(others, node);
    return pick<std::string>(
        random_,
        {"crash: " + node, "crash: " + node + ", restart: never", "crash: any, restart: never",
         "crash: " + node + ", power-loss: true", "pause: " + node,
         fmt::format("partition: [{}, [{}]]", node, fmt::join(others, ", ")),
         "partition: any, symmetric: false", one_in(2) ? "abort: op1" : "drop-reply: op1"});
  }

  sim::Random random_;
  std::string dialect_;
  std::vector<Lines> shards_;
  Lines nodes_;
  std::size_t last_target_[kSlots] = {0, 1};
  int operators_ = 0, steps_ = 0;
};

// The client for the commands that depend on the course of the run.
struct Console final : sim::Process {
  void enabled_steps(std::vector<sim::EnabledStep>&) const override {}
  void take(sim::StepCode, sim::Effects&) override {}
  sim::EventLabel describe_step(sim::StepCode) const override { return {}; }
  void on_call_failed(ActorId, const sim::Message&, sim::Effects&) override {}
  void receive(ActorId, std::uint8_t, const sim::Message& message, sim::Effects&) override {
    if (const auto* each = dynamic_cast<const protocol::ReplyMessage*>(&message))
      reply = each->reply;
  }
  protocol::Reply reply;
};

sim::World make_world(sim::SystemSpec spec) {
  spec.names.emplace_back("console");
  spec.actors.emplace_back();
  std::vector<std::unique_ptr<sim::Process>> processes;
  processes.push_back(std::make_unique<Console>());
  return sim::World(std::make_shared<const sim::System>(std::move(spec)), std::move(processes));
}

class Run {
 public:
  Run(const std::string& text, sim::Random random, const HandoverOptions& options)
      : options_(options),
        random_(random),
        compiled_(scenario::build(scenario::load_text(text, "generated"))),
        world_(make_world(compiled_.system->spec())) {
    log(text);
    std::vector<const node::NodeState*> states;
    for (const ActorId id : nodes_) {
      states.push_back(&state(id));
      was_replica_[index(id)] = self(id).replica;
      if (!self(id).replica) current_[self(id).shard] = id;
      if (state(id).config.owner.has(state(id).config.me)) voters_.insert(self(id).shard);
    }
    if (!options.checks_refinement) return;
    for (const auto& [slot, key] : compiled_.roles->initial_keys)
      refinements_.emplace_back(states, slot, key);
  }

  HandoverOutcome run() {
    try {
      for (std::size_t moves = random_.between(20, 90); moves > 0; --moves) make_random_move();
      recover();
      check_end();
      for (SlotClass slot = 0; slot < kSlots; ++slot) {
        outcome_.has_migration |=
            self(find_owner(slot)).shard != compiled_.roles->initial_owner[slot];
      }
      for (const Refinement& each : refinements_)
        outcome_.refined_changes += each.checked_changes();
      check_progress();
      check_end();
    } catch (const Verdict verdict) {
      outcome_.verdict = verdict;
    }
    return outcome_;
  }

 private:
  const node::NodeState& state(ActorId id) const {
    return static_cast<const node::Node&>(world_.actor(id)).state();
  }
  const node::NodeRecord& self(ActorId id) const {
    return state(id).config.nodes.at(state(id).config.me);
  }
  const protocol::Identity& identity(ActorId id) const {
    return compiled_.roles->directory[state(id).config.me];
  }
  ActorId actor_of(NodeId node) const { return compiled_.roles->directory[node].actor; }
  std::pair<protocol::Epoch, NodeId> get_term(ActorId id) const {
    return {self(id).config_epoch, state(id).config.me};
  }
  std::vector<ActorId> list_survivors() const {
    std::vector<ActorId> list = nodes_;
    std::erase_if(list, [&](ActorId id) { return is_gone(id); });
    return list;
  }
  bool is_gone(ActorId id) const {
    return properties::status(world_, id) == sim::Status::permanently_down;
  }
  bool is_open(ActorId id, SlotClass slot) const {
    return state(id).config.migrating_to[slot] != kNoNode ||
           state(id).config.importing_from[slot] != kNoNode;
  }
  ActorId find_owner(SlotClass slot) const {
    return *std::ranges::find_if(nodes_, [&](ActorId id) {
      return !is_gone(id) && properties::claims(state(id).config, slot);
    });
  }
  void log(const std::string& line) {
    if (options_.keeps_log) outcome_.log += line + "\n";
  }
  [[noreturn]] void end(Verdict verdict, const std::string& reason) {
    log(reason);
    throw verdict;
  }

  // Observation.

  void take(Action action) {
    const auto event = world_.take(
        action, options_.keeps_log ? sim::TraceLevel::local_views : sim::TraceLevel::none);
    const bool is_command = action.kind() != ActionKind::deliver && action.a() >= nodes_.size();
    if (options_.keeps_log && (is_command || !event.gained.empty() || !event.lost.empty())) {
      std::string line = event.label.text();
      for (const auto& reply : event.replies) line += " => " + reply.text.substr(0, 80);
      for (const sim::Fact& fact : event.gained) line += "; " + fact.text;
      log(line);
    }
    for (const sim::LinkId link : event.sent_on) busy_.push_back(link);
    for (const ActorId id : event.touched) observe(id);
  }

  void observe(ActorId id) {
    if (index(id) >= nodes_.size()) return;
    const node::NodeState& now = state(id);
    auto& [config, keys] = seen_[index(id)];
    if (config == now.config && keys == now.keys && !was_blocked_[index(id)]) return;
    was_blocked_[index(id)] = now.memory.migration.has_value();
    config = now.config;
    keys = now.keys;
    ++changes_;
    if (config.handover && !config.handover->omission.empty())
      end(Verdict::not_modelled, config.handover->omission);
    observe_role(id);
    for (Refinement& each : refinements_) {
      if (!each.observe(static_cast<std::uint8_t>(id), now))
        end(Verdict::no_refinement, "the abstract model lacks this step of " + identity(id).name);
    }
    for (SlotClass slot = 0; options_.checks_steps && slot < kSlots; ++slot) {
      const auto serves = [&](const auto& entry) {
        return !is_gone(entry.second) && properties::claims(state(entry.second).config, slot) &&
               !is_open(entry.second, slot);
      };
      if (std::ranges::count_if(current_, serves) > 1) end(Verdict::two_owners, "two owners");
    }
  }

  void observe_role(ActorId id) {
    const node::NodeRecord& now = self(id);
    const bool was_replica = std::exchange(was_replica_[index(id)], now.replica);
    if (now.replica) return;
    ActorId& current = current_.at(now.shard);
    if (get_term(id) <= get_term(current)) return;
    current = id;
    if (!was_replica && options_.checks_steps) end(Verdict::undone_failover, "undone failover");
    for (const ActorId source : nodes_) {
      for (SlotClass slot = 0; slot < kSlots && !is_gone(source); ++slot) {
        const NodeId target = state(source).config.migrating_to[slot];
        if (target == kNoNode) continue;
        outcome_.has_overlap |=
            self(source).shard == now.shard || self(actor_of(target)).shard == now.shard;
      }
    }
  }

  // The assumptions.

  bool is_permitted(Action fault) const {
    const sim::System& system = world_.system();
    if (fault.fault_kind() != sim::FaultKind::crash || system.spec().faults[fault.rule()].recovers)
      return true;
    const ActorId victim = system.find_affected_actors(fault).front();
    int margin = 0;  // a master without an anchor may have a vote, but cannot be relied on for one
    for (const auto& [shard, master] : current_) {
      margin += master == victim || is_gone(master) ? -1 : int{voters_.contains(shard)};
    }
    const auto is_successor = [&](ActorId id) {
      return id != victim && self(id).shard == self(victim).shard;
    };
    return margin > 0 && std::ranges::any_of(list_survivors(), is_successor);
  }

  // The schedule.

  // Delivers the next message of a random link that is not held. Returns false if there is none.
  bool deliver() {
    for (std::size_t left = busy_.size(); left > 0; --left) {
      std::swap(busy_[random_.below(left)], busy_[left - 1]);
      const sim::LinkId link = busy_[left - 1];
      const Action action = Action::make(ActionKind::deliver, link);
      const bool is_enabled = !held_[link] && world_.is_enabled(action);
      if (is_enabled || world_.link(link).empty())
        busy_.erase(busy_.begin() + std::ptrdiff_t(left - 1));
      if (!is_enabled) continue;
      take(action);
      return true;
    }
    return false;
  }

  enum class Timers { heartbeats, prompt, timeouts };
  std::vector<Action> list_timers(Timers wanted) {
    std::vector<Action> list;
    for (const ActorId id : nodes_) {
      for (const sim::EnabledStep& step : world_.enabled_steps(id)) {
        if (!step.fair) continue;
        const bool is_prompt = step.delay_max.us < 2'000'000;
        const Timers kind = node::step_kind(step.code) == node::StepKind::heartbeat
                                ? Timers::heartbeats
                            : is_prompt ? Timers::prompt
                                        : Timers::timeouts;
        if (kind != wanted || !world_.system().permits_step(world_.environment(), id, step))
          continue;
        list.push_back(Action::make(ActionKind::step, static_cast<std::uint32_t>(id), step.code));
        std::swap(list.back(), list[random_.below(list.size())]);
      }
    }
    return list;
  }

  // Delivers messages and fires short timers, of which a refused sync could repeat forever.
  void run_promptly(std::size_t max_events = SIZE_MAX) {
    for (int timers = 0; max_events > 0 && timers < 12; --max_events) {
      if (deliver()) continue;
      const std::vector<Action> due = list_timers(Timers::prompt);
      if (due.empty()) return;
      if (world_.is_enabled(due[0])) take(due[0]);
      ++timers;
    }
  }

  // Fires each heartbeat and then each timeout. Returns false if that has changed nothing.
  bool run_round() {
    const std::size_t before = changes_;
    bool has_timeouts = false;
    for (const Timers kind : {Timers::heartbeats, Timers::timeouts}) {
      run_promptly();
      for (const Action action : list_timers(kind)) {
        if (world_.is_enabled(action)) take(action);
        has_timeouts |= kind == Timers::timeouts;
        while (deliver()) {
        }
      }
    }
    return has_timeouts || changes_ != before;
  }

  void settle() {
    for (int round = 0; round < 30 && run_round(); ++round) {
    }
  }

  // Delays one stream, or all, into or out of a node, or between two nodes.
  void hold_links() {
    const ActorId a = pick(random_, nodes_), b = pick(random_, nodes_);
    const std::uint64_t shape = random_.below(3), stream = random_.below(10);
    for (std::size_t i = 0; i < held_.size(); ++i) {
      const sim::LinkSpec& link = world_.system().spec().links[i];
      const bool has_ends = (shape == 0 || link.from == a) && (shape == 1 || link.to == b);
      if (has_ends && (stream > protocol::kMigration || link.stream == stream)) held_[i] = true;
    }
  }

  template <class Predicate>
  bool take_any(Predicate is_wanted) {
    std::vector<Action> actions = world_.enabled_actions();
    std::erase_if(actions, std::not_fn(is_wanted));
    if (!actions.empty()) take(pick(random_, actions));
    return !actions.empty();
  }
  bool take_fault() {
    return take_any(
        [&](Action each) { return each.kind() == ActionKind::fault && is_permitted(each); });
  }
  bool take_recovery() {
    return take_any([](Action each) { return each.kind() == ActionKind::recovery; });
  }

  void make_random_move() {
    const std::uint64_t percent = random_.below(100);
    const auto is_step = [](Action each) {
      return each.kind() == ActionKind::step || each.kind() == ActionKind::drop_reply;
    };
    if (percent < 50) {
      take_any([&](Action each) { return is_step(each) && each.a() >= nodes_.size(); });
    } else if (percent < 72) {  // any timer, however early
      const bool wants_heartbeat = percent < 62;
      take_any([&](Action each) {
        return is_step(each) && each.a() < nodes_.size() &&
               (node::step_kind(each.b()) == node::StepKind::heartbeat) == wants_heartbeat;
      });
    } else if (percent < 80) {
      take_fault();
    } else if (percent < 84) {
      take_recovery();
    } else if (percent < 91) {
      hold_links();
    } else if (percent < 93) {
      held_.assign(held_.size(), false);
    } else if (percent < 96) {
      for (const ActorId id : list_survivors()) {
        if (random_.bernoulli(2, 3)) outcome_.has_forget |= forget_gone_nodes(id);
      }
    } else {
      run_round();
      run_round();
    }
    run_promptly(random_.below(pace_));
  }

  void send(ActorId to, std::vector<std::string> args) {
    auto command = std::make_shared<protocol::Command>();
    command->args = std::move(args);
    console().reply = protocol::Reply::error("no reply");
    log(fmt::format("{}> {}", identity(to).name, fmt::join(command->args, " ")));
    for (const sim::LinkId link : world_.call(console_, to, command).sent_on) busy_.push_back(link);
    observe(to);
  }
  Console& console() {
    return const_cast<Console&>(static_cast<const Console&>(world_.process(console_)));
  }

  // Lets `at` suspect and forget the nodes that have stopped permanently, unless it takes them for
  // masters. Returns true if `at` is a master, and has removed a member of its shard. Released
  // servers are spared this, since an early FORGET prevents a failover.
  bool forget_gone_nodes(ActorId at) {
    const auto& handover = state(at).config.handover;
    if (!handover || state(at).memory.migration) return false;  // it would run the command later
    const std::size_t members = handover->roster.size();
    for (const ActorId id : nodes_) {
      if (!is_gone(id)) continue;
      const NodeId node = state(id).config.me;
      take_any([&](Action each) {
        return each.kind() == ActionKind::step && each.a() == index(at) &&
               node::step_kind(each.b()) == node::StepKind::suspect &&
               node::step_node(each.b()) == node;
      });
      const node::NodeRecord* record = find_or_null(state(at).config.nodes, node);
      if (record == nullptr || !node::is_failing(*record)) continue;
      if (handover->terms.at(self(id).shard).master != node)
        send(at, {"CLUSTER", "FORGET", identity(id).id});
    }
    return !self(at).replica && handover->roster.size() < members;
  }

  // The claim.

  void recover() {
    log("All faults and delays end.");
    held_.assign(held_.size(), false);
    while (take_recovery()) {
    }
    settle();
    for (const ActorId id : list_survivors()) {
      // A promoted replica may have failed before any node knew.
      ActorId& current = current_.at(self(id).shard);
      if (!self(id).replica && is_gone(current)) current = id;
    }
  }

  void check_end() {
    for (std::size_t i = 0; i < compiled_.properties.size(); ++i) {
      const sim::Property& property = compiled_.properties[i];
      if (!property.holds(world_))
        end(i < kSlotProperties ? Verdict::lost_slot : Verdict::lost_key, property.explain(world_));
    }
    for (const auto& [shard, master] : current_) {
      if (is_gone(master)) end(Verdict::lost_slot, identity(master).name + " is not replaced");
    }
  }

  void run_six_steps(SlotClass slot, ActorId from, ActorId to) {
    const auto require = [&](ActorId receiver, std::vector<std::string> args) {
      send(receiver, std::move(args));
      run_promptly();
      if (console().reply.is_error()) end(Verdict::no_progress, console().reply.text);
    };
    const auto set_slot = [&](ActorId receiver, const char* action, ActorId peer) {
      require(receiver, {"CLUSTER", "SETSLOT", std::to_string(slot), action, identity(peer).id});
    };
    set_slot(to, "IMPORTING", from);
    set_slot(from, "MIGRATING", to);
    for (const auto& [key, value] : node::Keys(state(from).keys[slot])) {
      require(from, {"MIGRATE", identity(to).ip, std::to_string(identity(to).port), key, "0",
                     "5000", "REPLACE"});
    }
    set_slot(to, "NODE", to);
    set_slot(from, "NODE", to);
    for (const auto& [shard, master] : current_) set_slot(master, "NODE", to);
    settle();
    check_end();
    if (find_owner(slot) != to) end(Verdict::no_progress, "the slot has not moved");
  }

  // Returns the destination of an open migration, if a master has one.
  std::optional<ActorId> find_destination(SlotClass slot) const {
    const NodeId target = state(find_owner(slot)).config.migrating_to[slot];
    if (target != kNoNode) return actor_of(target);
    for (const auto& [shard, master] : current_) {
      if (is_open(master, slot)) return master;
    }
    return std::nullopt;
  }

  // Completes each open migration, or else a new one.
  void check_progress() {
    bool has_forgotten = false;
    for (const auto& [shard, master] : current_) has_forgotten |= forget_gone_nodes(master);
    if (has_forgotten) settle();
    check_end();
    for (SlotClass slot = 0; slot < kSlots; ++slot) {
      const ActorId first = current_.begin()->second, last = current_.rbegin()->second;
      std::optional to = find_destination(slot).value_or(find_owner(slot) == last ? first : last);
      for (std::size_t i = 0; to && i < current_.size(); ++i, to = find_destination(slot)) {
        run_six_steps(slot, find_owner(slot), *to);
      }
      for (const ActorId id : nodes_) {
        const bool is_owner = self(id).shard == self(find_owner(slot)).shard;
        const node::Keys expected = is_owner ? state(find_owner(slot)).keys[slot] : node::Keys();
        if (is_gone(id) || (!is_open(id, slot) && state(id).keys[slot] == expected)) continue;
        end(Verdict::no_progress, identity(id).name + " has an open slot or the wrong keys");
      }
    }
  }

  const HandoverOptions& options_;
  sim::Random random_;
  std::uint64_t pace_ = std::uint64_t{4} << random_.below(5);  // limits the events per move
  scenario::CompiledScenario compiled_;
  const std::vector<ActorId>& nodes_ = compiled_.roles->nodes;
  ActorId console_ = static_cast<ActorId>(compiled_.system->actor_count());
  sim::World world_;
  std::vector<sim::LinkId> busy_;  // one entry per message that was sent
  std::vector<char> held_ = std::vector<char>(compiled_.system->link_count());
  // By node, as of its last change.
  std::pair<node::DurableState, node::DataSet> seen_[textbook::handover::kMaxNodes];
  bool was_blocked_[textbook::handover::kMaxNodes] = {};
  bool was_replica_[textbook::handover::kMaxNodes] = {};
  std::size_t changes_ = 0;
  std::map<NodeId, ActorId> current_;  // by shard, the master with the greatest config epoch
  std::set<NodeId> voters_;            // the shards that have an anchor slot
  std::vector<Refinement> refinements_;
  HandoverOutcome outcome_;
};

}  // namespace handover_case

HandoverOutcome run_handover_case(std::uint64_t seed, const HandoverOptions& options) {
  const sim::Random random(seed);
  handover_case::ScenarioGenerator generator(random.stream("scenario"), options.dialect);
  return handover_case::Run(generator.generate(), random.stream("schedule"), options).run();
}

}  // namespace slotlab::generators
