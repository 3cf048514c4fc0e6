// The migrations of the group "damage". Slot 3300 moves from A to B, and C is a third master. A run
// takes some steps, meets one disturbance, and then takes the remaining steps or is abandoned.
#include <fmt/format.h>

#include "models/properties/names.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/script.h"
#include "models/scenario/server_options.h"
#include "tools/cluster/run/sampling.h"
#include "tools/servers/campaign/scenario_experiment.h"
#include "tools/servers/compare/damage_runs.h"

namespace slotlab::compare {
namespace {

using scenario::Step;
using Steps = std::vector<Step>;

// The slots of the hash tags {b} and {f}, which A owns, of {c} on B, and of {a} on C.
constexpr protocol::Slot kMovedSlot = 3300, kOtherSlotOfA = 3168, kSlotOfB = 7365, kSlotOfC = 15495;

struct Layout {
  const char* name;
  std::array<protocol::Epoch, 3> epochs;  // of A, B and C
  bool has_descending_ids = false;        // The smaller ID wins an epoch collision.
  enum class Slots : std::uint8_t { thirds, last_of_source, first_of_destination } slots = {};
  bool has_earlier_moves = false;  // as in a reshard: B has just taken a slot, and then A
};

// The destination bumps its epoch unless that is the greatest. If the bump goes wrong, it matters
// whether the source or the third master is ahead of it, and by how much.
constexpr std::array<Layout, 9> kLayouts = {{
    {"source-first", {3, 1, 2}},
    {"third-first", {2, 1, 3}},
    {"destination-first", {1, 3, 2}, true},
    {"source-last", {1, 2, 3}, true},
    {"tie-with-source", {2, 2, 1}},
    {"tie-with-third", {1, 2, 2}, true},
    {"last-slot", {3, 2, 1}, true, Layout::Slots::last_of_source},
    {"empty-destination", {2, 0, 1}, false, Layout::Slots::first_of_destination},
    {"after-other-slots", {2, 1, 3}, true, Layout::Slots::thirds, /*has_earlier_moves=*/true},
}};

scenario::Scenario make_migration_cluster(const Layout& layout) {
  using enum Layout::Slots;
  std::array<protocol::SlotRanges, 3> slots = {{{{0, 5460}}, {{5461, 10922}}, {{10923, 16383}}}};
  if (layout.slots == last_of_source)
    slots = {{{{3300, 3300}}, {{5461, 10922}}, {{0, 3299}, {3301, 5460}, {10923, 16383}}}};
  if (layout.slots == first_of_destination) slots = {{{{0, 5460}}, {}, {{5461, 16383}}}};
  scenario::Scenario cluster;
  cluster.servers.persistence = scenario::Persistence::aof;
  cluster.servers.options.push_back({{scenario::kSyncDelayOption}, "0"});
  cluster.servers.node_timeout_ms = kShortNodeTimeoutMs;
  for (const std::string name : {"A", "B", "C", "A1", "B1"}) {
    const std::size_t index = cluster.nodes.size();
    scenario::NodeSpec& node = cluster.nodes.emplace_back();
    node.name.value = name;
    if (layout.has_descending_ids) node.id.emplace().value = std::string(40, "54321"[index]);
    if (index >= slots.size()) {
      node.replica_of.emplace().value = name.substr(0, 1);
      node.epoch = {0};
      continue;
    }
    node.epoch = {layout.epochs[index]};
    for (const protocol::SlotRange& range : slots[index]) node.slots.push_back({range});
    const auto add_keys = [&](protocol::Slot slot, std::vector<Sourced<std::string>> keys) {
      if (contains_slot(slots[index], slot)) node.keys.push_back({{slot}, std::move(keys)});
    };
    add_keys(kOtherSlotOfA, {{"{f}1"}});
    add_keys(kMovedSlot, {{"{b}1"}, {"{b}2"}});
    add_keys(kSlotOfB, {{"{c}1"}});
    add_keys(kSlotOfC, {{"{a}1"}});
  }
  return cluster;
}

// Writes the steps of one run. Its durations are random, so that no outcome hinges on whether a
// timer is a few milliseconds longer.
class ScriptWriter {
 public:
  explicit ScriptWriter(sim::Random random) : random_(random) {}

  // Less than the node timeout, and more than a failover takes.
  sim::Duration briefly() { return sample_ms(200, 700); }
  sim::Duration for_failover() { return sample_ms(3500, 4000); }
  sim::Duration sample_ms(std::uint64_t min, std::uint64_t max) {
    return sim::microseconds(random_.between(1000 * min, 1000 * max));
  }

  void wait(sim::Duration time) { wait_ = wait_ + time; }
  // From a fraction of a round trip to a tick of the servers' timer.
  void hesitate() {
    wait(sim::sample_duration(random_, sim::microseconds(20), sim::milliseconds(100)));
  }
  Step& add(scenario::StepAction action) {
    return steps_.emplace_back(Step{std::move(action), std::exchange(wait_, {})});
  }
  Step& send(const std::string& node, std::vector<oper::CommandArg> args) {
    return add(scenario::SendAction{{node}, *oper::make_command_step("", std::move(args)).send});
  }
  Step& set_slot(const std::string& node, const char* action, const std::string& peer = {}) {
    std::vector<oper::CommandArg> args = {"CLUSTER", "SETSLOT", oper::slot_arg(kMovedSlot), action};
    if (!peer.empty()) args.push_back(oper::id_arg(peer));
    return send(node, args);
  }
  void move_keys(const std::vector<std::string>& keys) {
    std::vector<oper::CommandArg> args = {
        "MIGRATE", oper::address_arg(destination), "", "0", "5000", "KEYS"};
    for (const std::string& key : keys) args.push_back(oper::key_arg(key));
    send(source, args);
  }
  Step& migrate(protocol::Slot slot, const std::string& to, std::uint8_t last_step = 6) {
    return add(scenario::MigrateAction{{slot, slot}, to, is_atomic, is_atomic ? kAll : last_step});
  }
  void move_other_slots() {
    migrate(kOtherSlotOfA, "B");
    hesitate();
    migrate(kSlotOfC, "A");
    hesitate();
  }
  // The next step does not wait for the end of these two.
  void start_fault(sim::Fault fault, sim::Duration duration) {
    add(scenario::FaultAction{std::move(fault), duration}).background = true;
  }
  void start_writes(std::vector<scenario::DataType> types, sim::Duration duration) {
    add(scenario::WorkloadAction{std::move(types), {"b"}, duration}).background = true;
  }
  // Waits until a failover is over, and sends the remaining steps to the new master.
  void await_failover(const std::string& master, sim::Duration time) {
    wait(time + sample_ms(100, 600));
    (master == "A" ? source : destination) = master + "1";
  }

  Steps finish() {
    if (wait_.us > 0) add(scenario::AdvanceAction{});
    return std::move(steps_);
  }

  std::string source = "A", destination = "B";
  bool is_atomic = false;

 private:
  static constexpr std::uint8_t kAll = 6;
  sim::Random random_;
  sim::Duration wait_;
  Steps steps_;
};

struct Disturbance {
  enum Flags : std::uint8_t {
    kAbandons = 1,   // The operator takes no further step.
    kHasWrites = 2,  // It cannot lose an acknowledged write, so a client writes meanwhile.
    kInAllOrders = 4,
    kIsManual = 8,  // It does not apply to an atomic migration.
  };
  std::string category, name;
  unsigned flags = 0;
  std::function<void(ScriptWriter&)> write;
};
using enum Disturbance::Flags;

sim::Fault make_hold(const std::string& from, const std::string& to = {}) {
  return {.kind = sim::FaultKind::partition, .actor = from, .peer = to, .one_way = true};
}
sim::Fault make_partition(const std::string& node, const std::string& peer = {}) {
  return {.kind = sim::FaultKind::partition, .actor = node, .peer = peer};
}

// Returns the disturbances of the shard of `node`, which is A or B.
std::vector<Disturbance> list_shard_disturbances(const std::string& node) {
  const std::string role = node == "A" ? "source" : "destination", replica = node + "1";
  const sim::Fault pause{.kind = sim::FaultKind::pause, .actor = node};
  const sim::Fault crash{.actor = node, .power_loss = true};
  const auto briefly = [](sim::Fault fault) {
    return [=](ScriptWriter& script) { script.start_fault(fault, script.briefly()); };
  };
  const auto until_replaced = [=](sim::Fault fault) {
    return [=](ScriptWriter& script) {
      const sim::Duration time = script.for_failover();
      script.start_fault(fault, time);
      script.await_failover(node, time);
    };
  };
  // Only a power loss shows a missing fsync. But it can hide that a state is not saved at all.
  const auto restart = [](sim::Fault fault) {
    return [=](ScriptWriter& script) {
      script.start_fault(fault, script.sample_ms(10, 300));
      script.wait(script.sample_ms(2500, 2800));  // A master refuses keys for 2 s after its start.
    };
  };
  const auto fail_over = [=](std::vector<oper::CommandArg> command) {
    return [=](ScriptWriter& script) {
      script.send(replica, command).is_optional = true;
      script.await_failover(node, script.briefly());
    };
  };
  const auto replace_replica = [=](ScriptWriter& script) {  // It gets a full copy.
    script.start_fault({.actor = replica}, script.sample_ms(10, 300));
    script.wait(script.sample_ms(1500, 2000));
    fail_over({"CLUSTER", "FAILOVER"})(script);
  };
  const auto elect_rivals = [=](ScriptWriter& script) {  // Both ask for votes in the same epoch.
    const std::string rival = node == "A" ? "B1" : "A1";
    script.send(rival, {"CLUSTER", "REPLICATE", oper::id_arg(node)});
    script.wait(script.sample_ms(1500, 2000));
    const sim::Duration time = script.sample_ms(900, 1100);
    script.start_fault(make_partition(replica, rival), time);
    for (const std::string& each : {replica, rival}) {
      const sim::Duration delay = script.sample_ms(150, 350);
      script.start_fault(
          {.kind = sim::FaultKind::delay, .actor = each, .one_way = true, .delay = delay}, time);
    }
    for (const std::string& each : {replica, rival})
      script.send(each, {"CLUSTER", "FAILOVER", "FORCE"}).is_optional = true;
  };
  const auto outlive_replication = [=](ScriptWriter& script) {  // The replica is behind.
    script.start_fault(make_hold(node, replica), script.briefly());
  };
  return {
      {"hold", "from-" + role, kHasWrites, briefly(make_hold(node))},
      {"hold", "to-replica-of-" + role, kHasWrites, outlive_replication},
      {"hold", role + "-is-replaced", 0, until_replaced(make_partition(node))},
      {"stall", role, kHasWrites, briefly(pause)},
      {"stall", role + "-is-replaced", 0, until_replaced(pause)},
      {"crash", role + "-restarts", 0, restart(crash)},
      {"crash", role + "-restarts-abandoned", kAbandons | kIsManual, restart({.actor = node})},
      {"crash", role + "-is-replaced", 0, until_replaced(crash)},
      {"crash", role + "-stays-down", kAbandons,
       [=](ScriptWriter& script) { script.add(scenario::FaultAction{{.actor = node}}); }},
      {"failover", role, 0, fail_over({"CLUSTER", "FAILOVER"})},
      {"failover", role + "-abandoned", kAbandons | kIsManual, fail_over({"CLUSTER", "FAILOVER"})},
      {"failover", role + "-takeover", kIsManual, fail_over({"CLUSTER", "FAILOVER", "TAKEOVER"})},
      {"failover", role + "-rivals", kAbandons | kIsManual, elect_rivals},
      {"failover", role + "-after-sync", kAbandons, replace_replica}};
}

// Returns the ways in which `rival`, which is A or C, takes an epoch that competes with that of B.
std::vector<Disturbance> list_epoch_disturbances(const std::string& rival) {
  const std::string role = rival == "A" ? "source" : "third";
  const auto bump = [=](ScriptWriter& script) {
    script.send(rival, {"CLUSTER", "BUMPEPOCH"});
    script.hesitate();
  };
  const auto bump_unseen = [=](ScriptWriter& script) {
    script.start_fault(make_partition("B", "C"), script.briefly());
    script.start_fault(make_hold(rival, rival == "A" ? "C" : "A"), script.briefly());
    script.send(rival, {"CLUSTER", "BUMPEPOCH"});
  };
  const auto import = [=](ScriptWriter& script) {
    script.start_fault(make_partition("B", "C"), script.briefly());
    Step& step = script.migrate(rival == "A" ? kSlotOfC : kOtherSlotOfA, rival);
    step.background = step.is_optional = true;
    script.hesitate();
  };
  return {{"epoch", role + "-bumps", kHasWrites | kInAllOrders, bump},
          {"epoch", role + "-bumps-unseen", kHasWrites, bump_unseen},
          {"epoch", role + "-imports", 0, import}};
}

std::vector<Disturbance> list_disturbances() {
  const auto wait = [](ScriptWriter& script) { script.wait(script.sample_ms(600, 1500)); };
  const auto cut = [](sim::Fault fault) {
    return [=](ScriptWriter& script) { script.start_fault(fault, script.briefly()); };
  };
  const auto restart_masters = [](ScriptWriter& script) {
    for (const char* node : {"A", "B", "C"})
      script.start_fault({.actor = node, .power_loss = true}, script.sample_ms(10, 600));
    script.wait(script.sample_ms(2800, 3100));
  };
  const auto close_source = [](ScriptWriter& script) { script.set_slot("A", "NODE", "B"); };
  const auto roll_back = [](ScriptWriter& script) {
    for (const char* node : {"B", "A"}) script.set_slot(node, "NODE", "A");
  };
  const auto move_back = [](ScriptWriter& script) {
    script.wait(script.sample_ms(0, 700));
    script.migrate(kMovedSlot, "A").is_optional = true;
  };
  std::vector<Disturbance> all = {
      {"wait", "then-finish", kHasWrites | kInAllOrders, wait},
      {"wait", "abandoned", kHasWrites | kInAllOrders | kAbandons | kIsManual, wait},
      {"hold", "between-source-and-destination", kHasWrites, cut(make_partition("A", "B"))},
      {"hold", "third", kHasWrites, cut(make_partition("C"))},
      {"crash", "all-masters-restart", 0, restart_masters},
      // The servers refuse these commands where they would do damage.
      {"command", "early-step-5", kIsManual, close_source},
      {"command", "rollback", kAbandons | kIsManual, roll_back},
      {"command", "move-back", kAbandons, move_back}};
  for (const char* node : {"A", "B"}) append_range(all, list_shard_disturbances(node));
  for (const char* node : {"A", "C"}) append_range(all, list_epoch_disturbances(node));
  return all;
}

// The places in the six documented steps. Step 3 takes two commands, which move one key each.
struct Boundary {
  const char* name;
  std::uint8_t steps;  // that are complete
  bool has_moved_one_key = false;
};
constexpr std::array<Boundary, 7> kBoundaries = {{{"after-1", 1},
                                                  {"after-2", 2},
                                                  {"during-3", 2, true},
                                                  {"after-3", 3},
                                                  {"after-4", 4},
                                                  {"after-5", 5},
                                                  {"after-6", 6}}};

// The operator stops at an error before step 5, as redis-cli does.
Steps write_manual_migration(const Disturbance& disturbance, const Boundary& boundary,
                             ScriptWriter script) {
  script.migrate(kMovedSlot, "B", boundary.steps);
  if (boundary.has_moved_one_key) script.move_keys({"{b}1"});
  if (boundary.steps >= 3 && (disturbance.flags & kHasWrites))
    script.start_writes({scenario::DataType::list}, sim::seconds(1));
  script.wait(sim::microseconds(script.sample_ms(0, 500).us / 1000));
  disturbance.write(script);
  const unsigned last = disturbance.flags & kAbandons ? 0 : 6;
  for (unsigned step = boundary.steps + 1u; step <= last; ++step) {
    script.hesitate();
    if (step == 2) script.set_slot(script.source, "MIGRATING", script.destination);
    if (step == 3) script.move_keys({"{b}1", "{b}2"});
    if (step == 4) script.set_slot(script.destination, "NODE", script.destination);
    // A source that has lost its last slot may be a replica, which refuses the command.
    if (step >= 5)
      script.set_slot(step == 5 ? script.source : "C", "NODE", script.destination).is_optional =
          true;
  }
  return script.finish();
}

// The servers take the steps of an atomic migration themselves, one for each message between A and
// B. Those get a latency, so that a fault in each interval of that length hits each step.
constexpr std::uint64_t kAtomicLatencyMs = 50, kAtomicIntervals = 14;

Steps write_atomic_migration(const Disturbance& disturbance, std::uint64_t interval,
                             ScriptWriter script) {
  using enum scenario::DataType;
  const sim::Duration length = sim::milliseconds(kAtomicLatencyMs * kAtomicIntervals);
  script.is_atomic = true;
  script.start_fault({.kind = sim::FaultKind::delay,
                      .actor = "A",
                      .peer = "B",
                      .delay = sim::milliseconds(kAtomicLatencyMs)},
                     length);
  if (disturbance.flags & kHasWrites) script.start_writes({string, list, expiry}, length);
  Step& start = script.migrate(kMovedSlot, "B");
  start.is_optional = disturbance.category != "wait";
  script.wait(script.sample_ms(kAtomicLatencyMs * interval, kAtomicLatencyMs * (interval + 1)));
  disturbance.write(script);
  script.wait(script.briefly());
  return script.finish();
}

class ExperimentList {
 public:
  explicit ExperimentList(const SuiteOptions& options) : options_(options) {}

  // Each disturbance begins with another layout, so that each step meets all of them.
  void start_disturbance() { count_ = disturbances_++; }
  // Adds the run in the next `orders` layouts.
  void add(const std::string& method, const Disturbance& disturbance, const std::string& place,
           std::size_t orders, const std::function<Steps(ScriptWriter)>& write) {
    const std::string family = method + "/" + disturbance.category;
    const bool has_all = options_.only.starts_with("damage/");
    for (std::size_t i = 0; i < (has_all ? kLayouts.size() : orders); ++i) {
      // The stride is coprime to the number of layouts, and keeps similar ones apart.
      const Layout& layout = kLayouts[(options_.seed + 4 * count_++) % kLayouts.size()];
      const std::string name =
          fmt::format("damage/{}/{}/{}/{}", family, disturbance.name, place, layout.name);
      if (!options_.selects(name)) continue;
      const auto make_scenario = [=, dialect = options_.dialect](std::uint64_t seed) {
        scenario::Scenario scenario = make_migration_cluster(layout);
        scenario.dialects.push_back({dialect});
        scenario.title = name;
        ScriptWriter script(sim::Random(seed).stream(name));
        if (layout.has_earlier_moves) script.move_other_slots();
        scenario.script = std::make_shared<const scenario::Script>(scenario::Script{write(script)});
        scenario::add_default_script_checks(scenario);
        scenario::add_check(scenario, sim::Modality::always, properties::kNoLostWrites);
        return scenario;
      };
      // If the undisturbed migration fails, the other runs say nothing about it.
      const bool is_plain = disturbance.category == "wait" && disturbance.name == "then-finish" &&
                            layout.slots == Layout::Slots::thirds;
      experiments.push_back(run::make_scenario_experiment(
          {name, family, options_.seed, /*runs=*/1, /*start=*/layout.name},
          {.make_scenario = make_scenario,
           .needs_all_checks = false,
           .needs_all_steps = is_plain}));
    }
  }

  std::vector<run::ExperimentPtr> experiments;

 private:
  const SuiteOptions& options_;
  std::uint64_t disturbances_ = 0, count_ = 0;
};

}  // namespace

std::vector<run::ExperimentPtr> make_migration_experiments(const SuiteOptions& options,
                                                           bool has_atomic_migration) {
  ExperimentList list(options);
  for (const Disturbance& each : list_disturbances()) {
    list.start_disturbance();
    for (const Boundary& boundary : kBoundaries) {
      // The order matters most around step 4, in which the destination bumps its epoch.
      const bool is_near_bump = boundary.steps == 3 || boundary.steps == 4;
      std::size_t orders = is_near_bump ? 2 : 1;
      if ((each.flags & kInAllOrders) && (is_near_bump || boundary.steps == 5))
        orders = kLayouts.size();
      list.add("manual", each, boundary.name, orders,
               std::bind_front(write_manual_migration, each, boundary));
    }
    if (!has_atomic_migration || (each.flags & kIsManual)) continue;
    for (std::uint64_t i = 0; i < kAtomicIntervals; ++i) {
      list.add("atomic", each, fmt::format("at-{}ms", i * kAtomicLatencyMs), /*orders=*/1,
               std::bind_front(write_atomic_migration, each, i));
    }
  }
  return std::move(list.experiments);
}

std::vector<run::ExperimentPtr> make_own_experiments(const SuiteOptions& options,
                                                     const OwnRuns& own) {
  constexpr std::uint64_t kRuns = 20;
  const bool is_script = own.timed.size() == 1 && own.timed.front().cluster.script;
  if ((!is_script && !own.scenario) || !options.selects("own/damage")) return {};
  const scenario::Scenario scenario =
      is_script ? own.timed.front().cluster : run::reduce_for_random_runs(*own.scenario);
  return {run::make_scenario_experiment({"own/damage", "own", options.seed, kRuns, /*start=*/"own"},
                                        {.make_scenario = [=](std::uint64_t) { return scenario; },
                                         .keeps_script = true,
                                         .needs_all_steps = is_script})};
}

}  // namespace slotlab::compare
