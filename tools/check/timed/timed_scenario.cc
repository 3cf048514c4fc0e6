#include "tools/check/timed/timed_scenario.h"

#include "models/protocol/key_slot.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/ranges.h"
#include "tools/check/target/initial_orders.h"
#include "tools/check/timed/shard_census.h"
#include "tools/cluster/run/scenario_faults.h"
#include "tools/cluster/run/traffic.h"

namespace slotlab::timed {
namespace {

scenario::Scenario apply_keys_and_batch(scenario::Scenario scenario) {
  std::optional<std::uint16_t>& batch = scenario.timing.batch;
  if (scenario.timing.keys && !batch) batch = oper::kDefaultBatch;
  for (scenario::OperatorSpec& op : scenario.operators) {
    if (op.tool && batch) op.tool->batch = *batch;
    for (oper::PlanStep& step : op.steps) {
      if (step.move && batch) step.move->batch = *batch;
    }
  }
  return scenario::add_timed_keys(std::move(scenario));
}

// Returns "t:", or a longer prefix if a key that the scenario names begins with that.
std::string select_traffic_prefix(const scenario::Scenario& scenario) {
  std::set<std::string> keys = scenario::list_client_keys(scenario);
  for (const scenario::NodeSpec& node : scenario.nodes) {
    for (std::string& key : node.key_names()) keys.insert(std::move(key));
  }
  std::string prefix = "t:";
  const auto has_prefix = [&](const std::string& key) { return key.starts_with(prefix); };
  while (std::ranges::any_of(keys, has_prefix)) prefix.insert(0, 1, 't');
  return prefix;
}

// Returns the master on which a client can have stored a key of the slot at the start, or null.
// That is the owner, unless the initial views redirect the client.
const scenario::NodeSpec* find_writable_node(const scenario::Scenario& scenario,
                                             protocol::Slot slot) {
  using scenario::NodeSpec, scenario::ViewSpec;
  const auto find_entry = [&](const NodeSpec& node, auto ViewSpec::* entries) {
    const ViewSpec* const view = find_by(scenario.views, &ViewSpec::node, node.name);
    const auto has_slot = [&](const auto& each) { return each.slots.value.contains(slot); };
    return view ? find_first_if(view->*entries, has_slot) : nullptr;
  };
  const NodeSpec* const listed = scenario.find_owner(slot);
  const auto claims = [&](const NodeSpec& node) {
    const auto* const entry = find_entry(node, &ViewSpec::owners);
    return node.joined && (entry ? entry->node == node.name.value : &node == listed);
  };
  if (listed == nullptr || !listed->joined) return nullptr;
  const NodeSpec* const owner = claims(*listed) ? listed : find_first_if(scenario.nodes, claims);
  const auto* const migration = owner ? find_entry(*owner, &ViewSpec::migrating) : nullptr;
  if (migration == nullptr) return owner;
  const auto* const keys =
      find_by(owner->keys, &scenario::KeysInSlot::slot, Sourced<protocol::Slot>{slot});
  if (keys && !keys->names.empty()) return owner;  // Not all keys have moved.
  const NodeSpec* const target = scenario.node(migration->node);
  return target && (claims(*target) || find_entry(*target, &ViewSpec::importing)) ? target
                                                                                  : nullptr;
}

// REQUIRES: `scenario` has no ranges.
void add_traffic_keys(scenario::Scenario& scenario, const std::vector<std::string>& keys) {
  std::vector<std::string> on_owners;
  for (const std::string& key : keys) {
    const Sourced<protocol::Slot> slot{protocol::key_slot(key)};
    const scenario::NodeSpec* const master = find_writable_node(scenario, slot.value);
    if (master == scenario.find_owner(slot.value)) {
      on_owners.push_back(key);
      continue;
    }
    for (scenario::NodeSpec& node : scenario.nodes) {  // A replica without keys gets its master's.
      if (!master || (&node != master && (node.replica_of != master->name || node.keys.empty())))
        continue;
      if (!contains(node.keys, slot, &scenario::KeysInSlot::slot)) node.keys.push_back({slot, {}});
      find_by(node.keys, &scenario::KeysInSlot::slot, slot)->names.push_back({key});
    }
  }
  scenario::add_named_keys(scenario, on_owners);
}

}  // namespace

std::vector<std::string> list_independent_operators(const scenario::Scenario& scenario) {
  std::vector<std::string> names;
  for (const scenario::OperatorSpec& op : scenario.operators) {
    const auto waits = [](const auto& each) { return each.wait_for.has_value(); };
    if (!waits(op) && std::ranges::none_of(op.steps, waits)) names.push_back(op.name.value);
  }
  return names;
}

TimedScenario::TimedScenario(const CheckTarget& target)
    : with_ranges_(apply_keys_and_batch(target.whole())),
      assumptions_(target.assumptions),
      id_chooser_(make_target(target.whole(), target.dialect)),  // with all nodes
      varies_epochs_(has_open_epochs(target.whole())),
      changes_topology_(timed::changes_topology(target.whole())) {
  with_ranges_.dialects = {{target.dialect, {}}};
  scenario_ = scenario::expand_step_ranges(with_ranges_);
  const protocol::SlotRanges moved =
      protocol::intersect_ranges(protocol::kEverySlot, scenario::list_moved_slots(with_ranges_));
  protocol::SlotRanges with_keys;
  size_.slots = count_slots(moved);
  for (const auto& [slot, count] : scenario::count_keys(with_ranges_)) {
    with_keys.push_back({slot, slot});
    size_.keys += count;
    size_.moving_keys += contains_slot(moved, slot) ? count : 0;
    size_.keys_per_slot = std::max<std::uint64_t>(size_.keys_per_slot, count);
  }
  if (!scenario_.operators.empty())
    size_.slots_in_a_row = count_slots_in_a_row(scenario_.operators.front().name.value);
  add_traffic(moved.empty() ? with_keys : moved);
}

void TimedScenario::add_traffic(const protocol::SlotRanges& slots) {
  const std::uint32_t rate = scenario_.timing.traffic.value_or(
      scenario::has_default_checks(with_ranges_) ? scenario::kDefaultTraffic : 0);
  const std::string prefix = select_traffic_prefix(with_ranges_);
  std::vector<std::string> keys;
  for (const protocol::SlotRange range : slots) {
    for (protocol::Slot slot = range.first; rate > 0 && slot <= range.last; ++slot) {
      const scenario::NodeSpec* const owner = scenario_.find_owner(slot);
      if (owner && owner->joined) keys.push_back(run::name_traffic_key(prefix, slot));
    }
  }
  if (keys.empty()) return;
  traffic_keys_ = std::move(keys);
  scenario_.timing.traffic_prefix = prefix;
  size_.traffic = rate;
}

scenario::Scenario TimedScenario::shuffle(sim::Random random) const {
  scenario::Scenario result = scenario::expand_ranges(scenario_);
  add_traffic_keys(result, traffic_keys_);
  std::vector<scenario::NodeSpec>& nodes = result.nodes;
  const std::vector<protocol::Epoch> epochs = scenario::list_initial_epochs(nodes);
  std::vector<std::size_t> masters, by_id;  // the nodes with an open epoch, and with an open ID
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    if (varies_epochs_ && !nodes[i].replica_of && !nodes[i].epoch) masters.push_back(i);
    if (!nodes[i].id) by_id.push_back(i);
  }
  std::vector<std::size_t> by_epoch = masters;
  shuffle_items(by_epoch, random);
  for (std::size_t i = 0; i < masters.size(); ++i)
    nodes[by_epoch[i]].epoch = Sourced<protocol::Epoch>{epochs[masters[i]]};
  shuffle_items(by_id, random);
  std::vector<IdPair> order;
  for (std::size_t i = 1; i < by_id.size(); ++i) order.push_back({by_id[i - 1], by_id[i]});
  const auto ids = id_chooser_.choose_ids(order);  // unless a command states one of these IDs
  for (std::size_t i = 0; ids && i < nodes.size(); ++i)
    nodes[i].id = Sourced<std::string>{(*ids)[i]};
  return result;
}

std::vector<sim::Window> TimedScenario::resolve(const scenario::WindowSpec& spec) const {
  const sim::Window first = run::resolve_window(scenario_, spec);
  const scenario::OperatorSpec& op = with_ranges_.get_operator(spec.operator_name);
  if (!op.repeats_steps()) {
    const std::size_t steps = scenario_.get_operator(spec.operator_name).steps.size();
    return scenario::repeat_window(first, static_cast<std::uint32_t>(steps), 1);
  }
  return scenario::repeat_window(first, static_cast<std::uint32_t>(op.steps.size()),
                                 static_cast<std::uint32_t>(count_slots(op.slots)));
}

std::uint64_t TimedScenario::count_slots_in_a_row(const std::string& operator_name) const {
  const scenario::OperatorSpec& op = with_ranges_.get_operator(operator_name);
  if (op.selects_slots())
    return std::max<std::size_t>(1, scenario::list_planned_moves(with_ranges_, op).size());
  return op.repeats_steps() ? count_slots(op.slots) : 1;
}

std::vector<sim::Duration> TimedScenario::sum_step_lengths(
    const std::vector<sim::Duration>& times) const {
  const oper::Plan& steps = with_ranges_.operators.front().steps;
  std::vector<sim::Duration> lengths(steps.size());
  for (std::size_t i = 0, phase = 0; !steps.empty() && phase + 1 < times.size(); ++i) {
    const std::optional<protocol::SlotRange>& range = steps[i % steps.size()].range;
    const std::size_t next =
        std::min<std::size_t>(phase + (range ? range->size() : 1), times.size() - 1);
    lengths[i % steps.size()].us += times[next].us - times[std::exchange(phase, next)].us;
  }
  return lengths;
}

}  // namespace slotlab::timed
