#include "tests/properties/handover_case.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "models/node/handover_hooks.h"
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

  std::string generate(bool removes_nodes) {
    std::string text = fmt::format("title: Generated case\ndialect: {}\n", dialect_) + make_nodes();
    text += "operators:\n";
    for (std::size_t i = random_.between(1, 3); i > 0; --i) text += make_operator(make_migration());
    text += make_operator(make_other_commands());
    for (const std::size_t spare : spares_)
      text += make_operator(make_departure(shards_[spare][0]));
    if (one_in(6)) text += make_operator(make_departure(pick_node()));
    if (one_in(6))
      text +=
          fmt::format("  fix: {{tool: fix 8.0, slot: {}, wait-for: op1}}\n", random_.below(kSlots));
    std::set<std::string> faults;
    if (one_in(5)) {  // a whole shard
      for (const std::string& node : one_in(2) ? shards_[0] : shards_[last_target_[0]]) {
        faults.insert("crash: " + node + ", restart: never");
      }
    } else if (operators_ < 7 && one_in(4)) {  // at most eight operators, with fix
      text += make_operator(make_unseen_promotion(faults));
    }
    for (std::size_t i = faults.size(); i < 3; ++i) faults.insert(make_fault());
    text += "faults:\n";
    for (const std::string& fault : faults) text += "  - {" + fault + "}\n";
    text +=
        fmt::format("network: {{streams: {}, max-messages-in-flight: 64}}\n", one_in(4) ? 2 : 1);
    // Without the validity factor, any replica can be elected, however old its data.
    return text +
           fmt::format(
               "servers: {{failure-detection: true, replica-validity-factor: 0, max-elections: "
               "254, max-migrate-timeouts: 254, max-false-suspicions: 12, blacklist-ttl-ms: "
               "{}, partial-resync: {}}}\n",
               removes_nodes ? "60000" : "unlimited", !one_in(4)) +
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
    shards_.resize(one_in(6) ? 4 : 3);
    for (std::size_t i = 0; i < shards_.size(); ++i) {
      const std::string master(1, static_cast<char>('A' + i));
      std::string slots = i < kSlots ? fmt::format("[{}, anchor]", i) : "[anchor]";
      if (i < kSlots && !one_in(4))
        slots += fmt::format(", keys: {{{}: {}}}", i, random_.between(1, 2));
      const std::uint64_t epoch = random_.between(1, 4);
      text += fmt::format("  {}: {{epoch: {}, id: {:f<40x}, slots: {}}}\n", master, epoch,
                          random_.bits(), slots);
      shards_[i] = {master};
      for (int r = pick<int>(random_, {0, 1, 1, shards_.size() == 3 ? 2 : 1}); r > 0; --r) {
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
      spares_.push_back(shards_.size());
      shards_.push_back({name});
      nodes_.push_back(name);
    }
    return text;
  }

  // The node leaves its shard, up to three times.
  Lines make_departure(const std::string& node) {
    Lines steps;
    const auto add = [&](const std::string& command) {
      steps.push_back(fmt::format("to: {}, send: CLUSTER {}", node, command));
    };
    for (std::size_t i = random_.between(1, 3); i > 0; --i) {
      if (one_in(3)) {
        add(one_in(4) ? "RESET HARD" : "RESET SOFT");
        add("MEET " + pick_node());
      } else {
        add("REPLICATE " + pick_member(random_.below(shards_.size())));
      }
    }
    return steps;
  }

  // A node joins a shard and is promoted. The faults let another node learn that only second-hand.
  Lines make_unseen_promotion(std::set<std::string>& faults) {
    const Lines& shard = shards_[random_.below(kSlots)];
    const std::string node = shards_.back().back();
    const std::string observer = one_in(4) ? pick_member(random_.below(kSlots)) : shard.back();
    faults = {fmt::format("partition: [{}, {}]", node, observer),
              "crash: " + node + ", restart: never", "crash: " + shard[0] + ", restart: never"};
    Lines steps(4, fmt::format("to: {}, send: CLUSTER FAILOVER TAKEOVER", node));  // until admitted
    steps[0] = fmt::format("to: {}, send: CLUSTER REPLICATE {}", node, shard[0]);
    return steps;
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
    // Without step 1, nothing keeps a spare from leaving.
    if (std::ranges::count(spares_, last_target_[slot]) > 0 && one_in(2))
      steps.erase(steps.begin());
    while (one_in(3)) std::iter_swap(pick_step(), pick_step());
    while (steps.size() > 1 && one_in(4)) steps.erase(pick_step());
    return steps;
  }

  Lines make_other_commands() {
    Lines steps;
    for (std::size_t i = random_.between(1, 4); i > 0; --i) {
      const std::string node = pick_node();
      const Lines commands = {"FAILOVER", "FAILOVER FORCE", "FAILOVER TAKEOVER", "BUMPEPOCH",
                              "REPLICATE " + pick_member(random_.below(shards_.size()))};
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
  std::vector<std::size_t> spares_;  // the shards that have one node and no slots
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

// The last member of a shard has left it.
struct Departure {
  ActorId node;
  NodeId shard;
  bool is_first;  // the node has never been in another shard
};

class Run {
 public:
  Run(const std::string& text, sim::Random random, const HandoverOptions& options,
      bool removes_nodes)
      : options_(options),
        removes_nodes_(removes_nodes),
        random_(random),
        compiled_(scenario::build(scenario::load_text(text, "generated"))),
        world_(make_world(compiled_.system->spec())) {
    log(text);
    std::vector<const node::NodeState*> states;
    for (const ActorId id : nodes_) {
      states.push_back(&state(id));
      previous_.push_back(self(id));
      if (!self(id).replica) current_[self(id).shard] = id;
      if (state(id).config.owner.has(state(id).config.me)) voters_.insert(self(id).shard);
    }
    for (const auto& [slot, key] : compiled_.roles->initial_keys) {
      keys_.emplace_back(slot, key);
      if (options.checks_refinement) refinements_.emplace_back(states, slot, key);
    }
  }

  HandoverOutcome run() {
    try {
      for (std::size_t moves = random_.between(20, 90); moves > 0; --moves) make_random_move();
      may_lose_shard_ |= !removes_nodes_ && random_.bernoulli(1, 2);
      while (may_lose_shard_ && take_fault()) {
      }
      if (outcome_.has_seized_slot) check_keys_exist();
      recover();
      check_end();
      for (SlotClass slot = 0; slot < kSlots; ++slot) {
        outcome_.has_migration |=
            self(find_owner(slot)).shard != compiled_.roles->initial_owner[slot];
      }
      outcome_.has_member_change |= !moved_.empty();
      outcome_.has_dissolved_shard = !dissolved_.empty();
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
    observe_role(id);
    for (Refinement& each : refinements_) {
      if (!each.observe(static_cast<std::uint8_t>(id), now))
        end(Verdict::no_refinement, "the abstract model lacks this step of " + identity(id).name);
    }
    if (outcome_.has_lost_shard || outcome_.has_seized_slot) return;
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
    const node::NodeRecord before = std::exchange(previous_[index(id)], now);
    if (now.shard != before.shard && !before.replica) {
      current_.erase(before.shard);
      dissolved_.push_back({id, before.shard, !moved_.contains(id)});
    }
    if (now.shard != before.shard) moved_.insert(id);
    if (now.replica) return;
    ActorId& current = current_.try_emplace(now.shard, id).first->second;
    if (self(current).shard == now.shard && get_term(id) <= get_term(current)) return;
    current = id;
    if (!before.replica && options_.checks_steps) end(Verdict::undone_failover, "undone failover");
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

  bool has_electable_member(NodeId shard, ActorId except = sim::kNoActor) const {
    return std::ranges::any_of(nodes_, [&](ActorId id) {
      if (id == except || is_gone(id) || self(id).shard != shard) return false;
      return !moved_.contains(id) || !self(id).replica ||
             (state(id).config.handover &&
              node::handover::is_electable(state(id), *compiled_.node_settings));
    });
  }

  bool is_permitted(Action fault) const {
    const sim::System& system = world_.system();
    if (fault.fault_kind() != sim::FaultKind::crash || system.spec().faults[fault.rule()].recovers)
      return true;
    const ActorId victim = system.find_affected_actors(fault).front();
    int margin = 0;  // a master without an anchor may have a vote, but cannot be relied on for one
    for (const auto& [shard, master] : current_) {
      margin += master == victim || is_gone(master) ? -1 : int{voters_.contains(shard)};
    }
    const NodeId shard = self(victim).shard;
    const bool is_needed = current_.contains(shard) && !has_electable_member(shard, victim);
    return margin > 0 && (!is_needed || may_lose_shard_);
  }

  // True if a survivor has heard from the last member of a dissolved shard since it left.
  bool is_known(const Departure& departure) const {
    const NodeId node = state(departure.node).config.me;
    return !is_gone(departure.node) || std::ranges::any_of(list_survivors(), [&](ActorId id) {
      const auto& table = state(id).config.nodes;
      return departure.is_first && table.contains(node) && table.at(node).shard != kNoNode &&
             table.at(node).shard != departure.shard;
    });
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

  void forget_running_shard(ActorId at, NodeId master) {
    take_any([&](Action each) {
      return each.kind() == ActionKind::step && each.a() == index(at) &&
             node::step_kind(each.b()) == node::StepKind::suspect &&
             node::step_node(each.b()) == master;
    });
    for (const ActorId id : nodes_) {
      if (self(id).shard == self(actor_of(master)).shard)
        send(at, {"CLUSTER", "FORGET", identity(id).id});
    }
    send(at, {"CLUSTER", "FORGET", identity(actor_of(master)).id});  // after its replicas
  }

  // Breaks the assumption about FORGET: all forget a running shard, and `heir` takes its slot.
  // Replicas tend to hear of that before their masters.
  void seize_slot(ActorId heir, SlotClass slot) {
    const NodeId owner = state(heir).config.owner[slot];
    if (owner == kNoNode || self(heir).replica || !is_open(actor_of(owner), slot)) return;
    const NodeId shard = self(actor_of(owner)).shard;
    if (shard == self(heir).shard) return;
    outcome_.has_seized_slot = true;
    refinements_.clear();
    for (const ActorId id : nodes_) {
      if (self(id).shard != shard) forget_running_shard(id, owner);
    }
    forget_gone_nodes(heir);
    send_and_wait(heir, {"CLUSTER", "ADDSLOTS", std::to_string(slot)});
    for (std::size_t i = 0; i < held_.size(); ++i) {
      const sim::LinkSpec& link = world_.system().spec().links[i];
      if (link.from != heir || index(link.to) >= nodes_.size()) continue;
      held_[i] = random_.bernoulli(self(link.to).replica ? 1 : 7, 8);
    }
    outcome_.has_taken_seized_slot |= properties::claims(state(heir).config, slot);
    may_seize_slot_ = !outcome_.has_taken_seized_slot;
  }

  // Starts a migration to the last node, if that is an empty master, and resets it unseen. Most
  // nodes then forget it.
  void remove_node(SlotClass slot) {
    const ActorId id = nodes_.back();
    const NodeId node = state(id).config.me, owner = state(id).config.owner[slot];
    if (self(id).replica || state(id).config.owner.has(node) || owner == kNoNode) return;
    for (const char* action : {"MIGRATING", "NODE"}) {
      send(actor_of(owner), {"CLUSTER", "SETSLOT", std::to_string(slot), action, identity(id).id});
      run_promptly(random_.below(pace_));
    }
    send(id, {"CLUSTER", "RESET", "SOFT"});
    if (console().reply.is_error()) return;
    outcome_.has_removed_node = true;
    for (std::size_t i = 0; i < held_.size(); ++i) {
      if (world_.system().spec().links[i].from == id) held_[i] = true;
    }
    for (const ActorId each : nodes_) {
      if (random_.bernoulli(7, 8)) forget_running_shard(each, node);
    }
  }

  // No shard is lost, so each of these must be refused or harmless.
  void act_on_removal(ActorId at, SlotClass slot) {
    const protocol::Identity& peer = identity(pick(random_, nodes_));
    const std::string number = std::to_string(slot);
    send_and_wait(at,
                  pick<Lines>(random_, {{"CLUSTER", "SETSLOT", number, "STABLE"},
                                        {"CLUSTER", "ADDSLOTS", number},
                                        {"CLUSTER", "MEET", peer.ip, std::to_string(peer.port)}}));
  }

  void make_random_move() {
    if (removes_nodes_ && random_.bernoulli(1, 8)) remove_node(random_.bernoulli(1, 3) ? 1 : 0);
    if (outcome_.has_removed_node)
      act_on_removal(pick(random_, nodes_), random_.bernoulli(1, 3) ? 1 : 0);
    if (may_seize_slot_) seize_slot(pick(random_, nodes_), random_.bernoulli(1, 3) ? 1 : 0);
    if (outcome_.has_seized_slot && random_.bernoulli(1, 3)) {
      send(pick(random_, nodes_), {"CLUSTER", "FAILOVER", "TAKEOVER"});
    }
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
    } else if (percent < 94) {
      held_.assign(held_.size(), false);
    } else if (percent < 96) {
      outcome_.has_member_change |= forget_gone_nodes(pick(random_, nodes_));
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
  // For a command that needs a heartbeat from every node.
  void send_and_wait(ActorId to, std::vector<std::string> args) {
    send(to, std::move(args));
    for (const Action action : list_timers(Timers::heartbeats)) {
      if (actor_of(node::step_node(action.b())) == to && world_.is_enabled(action)) take(action);
    }
    while (!state(to).memory.pending.empty() && deliver()) {
    }
  }
  Console& console() {
    return const_cast<Console&>(static_cast<const Console&>(world_.process(console_)));
  }

  // Released servers are spared this during the faults, since an early FORGET prevents a failover.
  bool forget_gone_nodes(ActorId at) {
    bool has_forgotten = false;
    for (const protocol::Identity& each : compiled_.roles->directory.identities) {
      const bool is_replaced = &each < &identity(each.actor);  // by a hard reset
      if (!(is_gone(each.actor) || is_replaced) || !state(at).config.handover) continue;
      send(at, {"CLUSTER", "FORGET", each.id});
      has_forgotten |= !console().reply.is_error();
    }
    return has_forgotten;
  }

  // The claim.

  void end_faults() {
    log("All faults and delays end.");
    held_.assign(held_.size(), false);
    while (take_recovery()) {
    }
    settle();
  }

  // All that is claimed after seize_slot(): ADDSLOTS deletes no key.
  [[noreturn]] void check_keys_exist() {
    end_faults();
    for (const auto& [slot, key] : keys_) {
      bool exists = false;
      for (const ActorId id : nodes_) {
        const bool is_replaced = is_gone(id) && has_electable_member(self(id).shard);
        exists |= !is_replaced && state(id).keys[slot].contains(key);
      }
      if (!exists) end(Verdict::lost_key, key + " is deleted");
    }
    end(Verdict::passed, "every key exists");
  }

  void recover() {
    end_faults();
    meet_unknown_nodes();
    for (const ActorId id : list_survivors()) {
      if (self(id).replica) continue;
      // A promoted replica may have failed before any node knew.
      ActorId& current = current_.try_emplace(self(id).shard, id).first->second;
      if (is_gone(current)) current = id;
    }
    const auto is_lost = [&](const auto& entry) {
      return may_lose_shard_ && !has_electable_member(entry.first);
    };
    outcome_.has_lost_shard = std::erase_if(current_, is_lost) > 0;
    for (const Departure& each : dissolved_) outcome_.has_lost_shard |= !is_known(each);
    for (const auto& [shard, master] : current_) {
      if (!has_electable_member(shard)) end(Verdict::outside_assumptions, "no electable member");
    }
    if (outcome_.has_lost_shard) replace_lost_shards();
  }

  // Brings back the nodes that were reset.
  void meet_unknown_nodes() {
    for (const ActorId id : list_survivors()) {
      for (const ActorId peer : list_survivors()) {
        if (state(id).config.nodes.contains(state(peer).config.me)) continue;
        send(id, {"CLUSTER", "MEET", identity(peer).ip, std::to_string(identity(peer).port)});
        settle();
      }
    }
  }

  // They have tried to join a shard that was dissolved or lost before it admitted them.
  void move_replicas_without_shard() {
    for (const auto& [shard, master] : current_) {
      for (const ActorId id : list_survivors()) {
        if (is_gone(master) || current_.contains(self(id).shard)) continue;
        send(id, {"CLUSTER", "REPLICATE", identity(master).id});
        settle();
      }
    }
  }

  bool is_on_master(SlotClass slot, const std::string& key) const {
    return std::ranges::any_of(current_, [&](const auto& entry) {
      return !is_gone(entry.second) && state(entry.second).keys[slot].contains(key);
    });
  }

  // Follows docs/handover.md. From here on, the claim covers the keys that the other shards have.
  void replace_lost_shards() {
    // A control must fail without the loss of a shard.
    if (options_.dialect != "handover") end(Verdict::outside_assumptions, "a shard is lost");
    refinements_.clear();
    std::erase_if(keys_, [&](const auto& key) { return !is_on_master(key.first, key.second); });
    move_replicas_without_shard();
    for (int pass = 0; pass < 2; ++pass) {  // a master can be forgotten only after its replicas
      for (const ActorId id : list_survivors()) forget_gone_nodes(id);
    }
    settle();
    std::vector<ActorId> masters;
    for (const auto& [shard, master] : current_) masters.push_back(master);
    for (const ActorId id : masters) forget_gone_nodes(id);  // a term can arrive late
    for (SlotClass slot = 0; slot < compiled_.roles->slots.count(); ++slot) {
      const std::string number = std::to_string(compiled_.roles->slots.range(slot).first);
      for (const ActorId id : masters) {
        if (state(id).config.owner[slot] == kNoNode)
          send_and_wait(id, {"CLUSTER", "SETSLOT", number, "STABLE"});
      }
      run_promptly();
      const ActorId heir = pick(random_, masters);
      if (state(heir).config.owner[slot] != kNoNode) continue;
      send_and_wait(heir, {"CLUSTER", "ADDSLOTS", number});
      if (slot >= kSlots || random_.bernoulli(1, 2)) continue;
      const std::string& next = identity(pick(random_, masters)).id;
      for (const char* action : {"MIGRATING", "NODE"}) {
        send(heir, {"CLUSTER", "SETSLOT", number, action, next});
        run_promptly();
      }
    }
    settle();
  }

  void check_end() {
    for (const auto& [slot, key] : keys_) {
      if (outcome_.has_lost_shard && !is_on_master(slot, key))
        end(Verdict::lost_key, key + " is lost");
    }
    // The other properties would report the keys of a lost shard.
    const std::size_t count =
        outcome_.has_lost_shard ? kSlotProperties : compiled_.properties.size();
    for (std::size_t i = 0; i < count; ++i) {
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
    move_replicas_without_shard();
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
  bool removes_nodes_;  // see remove_node()
  sim::Random random_;
  std::uint64_t pace_ = std::uint64_t{4} << random_.below(5);  // limits the events per move
  scenario::CompiledScenario compiled_;
  const std::vector<ActorId>& nodes_ = compiled_.roles->nodes;
  ActorId console_ = static_cast<ActorId>(compiled_.system->actor_count());
  sim::World world_;
  std::vector<sim::LinkId> busy_;  // one entry per message that was sent
  std::vector<char> held_ = std::vector<char>(compiled_.system->link_count());
  // By node, as of its last change.
  std::pair<node::DurableState, std::vector<node::Keys>> seen_[textbook::handover::kMaxNodes];
  bool was_blocked_[textbook::handover::kMaxNodes] = {};
  std::vector<node::NodeRecord> previous_;
  std::size_t changes_ = 0;
  std::map<NodeId, ActorId> current_;  // by shard, the master with the greatest config epoch
  std::set<ActorId> moved_;            // the nodes that have changed shards
  std::set<NodeId> voters_;            // the shards that have an anchor slot
  std::vector<Departure> dissolved_;
  bool may_lose_shard_ = !removes_nodes_ && random_.bernoulli(1, 8);
  bool may_seize_slot_ =
      options_.dialect == "handover" && !removes_nodes_ && random_.bernoulli(1, 4);
  std::vector<std::pair<SlotClass, std::string>> keys_;  // those that must survive
  std::vector<Refinement> refinements_;
  HandoverOutcome outcome_;
};

}  // namespace handover_case

HandoverOutcome run_handover_case(std::uint64_t seed, const HandoverOptions& options) {
  const sim::Random random(seed);
  handover_case::ScenarioGenerator generator(random.stream("scenario"), options.dialect);
  const bool removes_nodes = options.dialect == "handover" && random.stream("kind").bernoulli(1, 4);
  return handover_case::Run(generator.generate(removes_nodes), random.stream("schedule"), options,
                            removes_nodes)
      .run();
}

}  // namespace slotlab::generators
