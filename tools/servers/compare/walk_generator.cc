#include "tools/servers/compare/walk_generator.h"

#include <map>

#include "models/node/node.h"
#include "models/node/step_codes.h"
#include "models/protocol/rules.h"
#include "models/scenario/default_checks.h"
#include "sim/base/ranges.h"
#include "sim/random/random.h"
#include "sim/system/world.h"
#include "sim/trace/event_text.h"
#include "tools/check/fuzz/scenario_generator.h"

namespace slotlab::compare {
namespace {

template <class T>
T pick_one(const std::vector<T>& choices, sim::Random& random) {
  return choices[random.below(choices.size())];
}

void add_replicas(scenario::Scenario& scenario, sim::Random& random) {
  const auto add = [&](const std::string& master, const std::string& name) {
    if (scenario.node(name) != nullptr) return;
    scenario::NodeSpec& replica = scenario.nodes.emplace_back();
    replica.name.value = name;
    replica.replica_of.emplace().value = master;
  };
  for (const std::string master : {"A", "B", "C"}) {
    if (random.bernoulli(1, 2)) continue;
    add(master, master + "1");
    if (random.bernoulli(1, 6)) add(master, master + "2");
  }
}

// Gives each replica its master's open slots, as in the dialects that replicate SETSLOT.
void copy_open_slots(scenario::Scenario& scenario) {
  // Iterates over a copy, because the loop appends to the views.
  for (scenario::ViewSpec view : std::vector(scenario.views)) {
    const Sourced<std::string> master = view.node;
    for (const scenario::NodeSpec& node : scenario.nodes) {
      view.node = node.name;
      if (node.replica_of == master) scenario.views.push_back(view);
    }
  }
}

void add_faults(scenario::Scenario& scenario, sim::Random& random) {
  using enum sim::FaultKind;
  for (const sim::FaultKind kind : {crash, partition, pause, drop_reply}) {
    if (!random.bernoulli(kind == crash ? 3 : 1, 4)) continue;
    scenario::FaultSpec& fault = scenario.faults.emplace_back();
    fault.kind = kind;
    fault.any = true;
    fault.max_count = static_cast<std::uint8_t>(random.between(1, 2));
    fault.power_loss = kind == crash && random.bernoulli(1, 3);
    fault.symmetric = kind != partition || random.bernoulli(2, 3);
  }
}

void vary_settings(scenario::Scenario& scenario, sim::Random& random) {
  scenario::ServerSpec& servers = scenario.servers;
  servers.failure_detection = true;
  servers.max_false_suspicions = pick_one<std::uint8_t>({0, 0, 2, 4}, random);
  servers.max_migrate_timeouts = pick_one<std::uint8_t>({0, 0, 1}, random);
  servers.require_full_coverage = random.bernoulli(3, 4);
  servers.allow_replica_migration = random.bernoulli(7, 8);
  servers.persistence =
      random.bernoulli(3, 4) ? scenario::Persistence::aof : scenario::Persistence::none;
  servers.partial_resync = random.bernoulli(3, 4);
  scenario.network.merged_heartbeats = random.bernoulli(3, 4);
}

// Returns a command that need not make sense in the state in which it is sent.
oper::PlanStep make_arbitrary_step(const scenario::Scenario& scenario, sim::Random& random) {
  const std::vector<std::string> nodes = scenario.node_names();
  const std::string to = pick_one(nodes, random);
  const oper::CommandArg peer = oper::id_arg(pick_one(nodes, random));
  // Commands about a slot use one that has keys, because the scenario migrates such slots.
  std::vector<scenario::KeysInSlot> used;
  for (const scenario::NodeSpec& node : scenario.nodes) append_range(used, node.keys);
  std::vector<std::vector<oper::CommandArg>> commands = {{"CLUSTER", "BUMPEPOCH"},
                                                         {"CLUSTER", "FAILOVER"},
                                                         {"CLUSTER", "FAILOVER", "FORCE"},
                                                         {"CLUSTER", "REPLICATE", peer},
                                                         {"CLUSTER", "FORGET", peer}};
  if (!used.empty()) {
    const scenario::KeysInSlot keys = pick_one(used, random);
    const oper::CommandArg slot = oper::slot_arg(keys.slot.value);
    const oper::CommandArg key = oper::key_arg(pick_one(keys.names, random).value);
    commands.insert(commands.end(), {{"CLUSTER", "ADDSLOTS", slot},
                                     {"CLUSTER", "DELSLOTS", slot},
                                     {"CLUSTER", "SETSLOT", slot, "IMPORTING", peer},
                                     {"CLUSTER", "SETSLOT", slot, "MIGRATING", peer},
                                     {"CLUSTER", "SETSLOT", slot, "NODE", peer},
                                     {"CLUSTER", "SETSLOT", slot, "STABLE"},
                                     {"SET", key, "other"},
                                     {"DEL", key}});
  }
  oper::PlanStep step = oper::make_command_step(to, pick_one(commands, random));
  step.error_policy = oper::kContinueOnFailure;
  return step;
}

scenario::Scenario make_walk_scenario(std::uint64_t seed, const std::string& dialect) {
  sim::Random random = sim::Random(seed).stream("walk scenario");
  fuzz::GeneratedScenario generated = fuzz::generate_scenario(seed, dialect, /*with_fault=*/false);
  generated.has_client = random.bernoulli(2, 3);
  scenario::Scenario scenario = fuzz::make_scenario(generated);
  add_replicas(scenario, random);
  if (protocol::find_dialect(dialect)->has(protocol::Rule::setslot_replicated_first)) {
    copy_open_slots(scenario);
  }
  add_faults(scenario, random);
  vary_settings(scenario, random);
  scenario::OperatorSpec admin;
  admin.name.value = "admin";
  admin.steps.resize(random.below(5));
  for (oper::PlanStep& step : admin.steps) step = make_arbitrary_step(scenario, random);
  oper::number_steps(admin.steps);
  if (!admin.steps.empty()) scenario.operators.push_back(std::move(admin));
  return scenario;
}

// Whether the action sends a heartbeat to a node that has the same view as the sender.
bool is_idle_heartbeat(const sim::World& world, sim::Action action) {
  if (action.kind() != sim::ActionKind::step) return false;
  const auto* sender = dynamic_cast<const node::Node*>(&world.actor(action.actor()));
  const sim::StepCode code = action.b();  // packs the kind of step and the peer
  const node::StepKind step = node::step_kind(code);
  const bool is_heartbeat = step == node::StepKind::heartbeat || step == node::StepKind::ping;
  if (sender == nullptr || !is_heartbeat) return false;
  const sim::ActorId peer = sender->settings().directory[node::step_node(code)].actor;
  const node::DurableState& from = sender->state().config;
  const node::DurableState& to = dynamic_cast<const node::Node&>(world.actor(peer)).state().config;
  return from.owner == to.owner && from.nodes == to.nodes;
}

// Returns the kind of an event, without its nodes, slots and keys: "crash", "deliver UPDATE",
// "step election-due", "send CLUSTER SETSLOT NODE".
std::string classify_event(const sim::EventId& id) {
  if (id.kind == sim::EventKind::deliver) return "deliver " + id.args.front();
  if (id.kind != sim::EventKind::step) return sim::format_event_id({.kind = id.kind});
  if (id.args.empty()) return "step";
  std::string keywords;  // only a command has words in capitals; a single letter is a node
  for (const std::string& arg : id.args) {
    const auto is_capital = [](char c) { return c >= 'A' && c <= 'Z'; };
    if (arg.size() > 1 && std::ranges::all_of(arg, is_capital)) keywords += " " + arg;
  }
  return keywords.empty() ? "step " + id.args.front() : "send" + keywords;
}

// Faults, recoveries, timeouts, false suspicions and idle heartbeats get low weights, so that
// elections and migrations can complete.
bool is_rare_event(const sim::World& world, sim::Action action) {
  if (action.kind() == sim::ActionKind::deliver) return false;
  if (action.kind() != sim::ActionKind::step || is_idle_heartbeat(world, action)) return true;
  const sim::EventId id = world.identify(action);
  if (id.args.empty()) return false;
  const std::string& step = id.args.front();  // the stable identifier of a node's or client's step
  return step.ends_with("timeout") || step == "suspect-reachable";
}

std::size_t find_event_weight(const std::string& kind, bool is_rare,
                              const sim::Random& walk_random) {
  // The stream depends only on the seed and `kind`, so the weight is constant during a walk.
  sim::Random random = walk_random.stream(kind);
  return is_rare ? pick_one<std::size_t>({1, 1, 4}, random)
                 : pick_one<std::size_t>({4, 16, 32}, random);
}

// Selects a kind of event by weight, then an event of that kind. Each walk has its own weights, as
// in swarm testing. A uniform choice would spend most of a short walk on heartbeats.
// SOURCE: Groce et al., Swarm Testing, ISSTA 2012.
sim::Action choose_walk_action(const sim::World& world, const std::vector<sim::Action>& enabled,
                               sim::Random& random) {
  std::map<std::string, std::vector<sim::Action>> by_kind;
  for (const sim::Action action : enabled) {
    const bool is_idle = is_idle_heartbeat(world, action);
    by_kind[is_idle ? "idle" : classify_event(world.identify(action))].push_back(action);
  }
  std::vector<const std::vector<sim::Action>*> weighted;  // each kind, as often as its weight
  for (const auto& [kind, actions] : by_kind) {
    const bool is_rare = is_rare_event(world, actions.front());
    weighted.insert(weighted.end(), find_event_weight(kind, is_rare, random), &actions);
  }
  return pick_one(*pick_one(weighted, random), random);
}

Walk take_walk(std::uint64_t seed, scenario::Scenario scenario, const std::string& dialect,
               std::size_t max_events) {
  // A scenario needs a check. A `sometimes` property cannot be violated by a single run, so a saved
  // walk is never taken for a counterexample.
  scenario.checks.clear();
  scenario.expects.clear();
  add_check(scenario, sim::Modality::sometimes, "procedure-done");
  Walk walk{make_target(scenario, dialect, SearchKind::full), {}};
  sim::World world(walk.target.system);
  sim::Random random = sim::Random(seed).stream("walk");
  while (walk.actions.size() < max_events) {
    std::vector<sim::Action> enabled = world.enabled_actions();
    std::erase_if(enabled, [&](sim::Action action) {  // A replay cannot make a binary lag.
      return action.kind() == sim::ActionKind::step &&
             contains(walk.target.roles->nodes, action.actor()) &&
             node::step_kind(action.b()) == node::StepKind::lag;
    });
    if (enabled.empty()) break;
    walk.actions.push_back(choose_walk_action(world, enabled, random));
    world.take(walk.actions.back());
  }
  return walk;
}

}  // namespace

Walk generate_walk(std::uint64_t seed, const std::string& dialect) {
  return take_walk(seed, make_walk_scenario(seed, dialect), dialect, kWalkEvents);
}

Walk generate_walk(std::uint64_t seed, const std::string& dialect, scenario::Scenario scenario) {
  scenario.dialects = {{dialect}};
  return take_walk(seed, std::move(scenario), dialect, kScenarioWalkEvents);
}

}  // namespace slotlab::compare
