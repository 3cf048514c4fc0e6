// Applies options to a scenario, with one function for each. For example, `--crash B --between 4,5`
// replaces its faults with {crash: B, restart: never, between-steps: [4, 5]}.
#include "tools/check/target/variation.h"

#include <fmt/format.h>

#include <fmt/ranges.h>
#include <algorithm>

#include "models/protocol/dialect.h"
#include "models/protocol/slot_ranges.h"
#include "models/scenario/build.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/import.h"
#include "models/scenario/involvement.h"
#include "models/scenario/load.h"
#include "models/scenario/node_versions.h"
#include "models/scenario/ranges.h"
#include "models/scenario/reader.h"
#include "models/scenario/short_forms.h"
#include "models/scenario/write.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/check/target/large_cluster.h"
#include "tools/check/target/operations.h"

namespace slotlab {
namespace {

protocol::SlotRanges parse_slots_option(std::string slots) {
  replace_all(slots, ", ", ",");
  protocol::SlotRanges ranges;
  for (const std::string_view part : split(slots, ',')) {
    const auto range = protocol::parse_slot_range(part);
    if (!range) {
      throw InputError("--slots: " + quote_input(part) +
                       " is neither a slot nor a range such as 0-99; slots are from 0 to 16383");
    }
    ranges.push_back(*range);
  }
  return protocol::merge_ranges(ranges);
}

std::optional<std::string> find_node_option(const char* option,
                                            const std::optional<std::string>& value,
                                            const scenario::Scenario& cluster) {
  if (!value) return std::nullopt;
  const std::string name = replace_addresses(option, *value, cluster);
  if (cluster.node(name)) return name;
  throw InputError(
      fmt::format("{}: {}", option, scenario::format_unknown("node", name, cluster.node_names())));
}

std::optional<std::string> find_destination(const Variation& variation,
                                            const scenario::Scenario& cluster) {
  const std::optional<std::string> to = find_node_option("--to", variation.to, cluster);
  if (const auto master = to ? cluster.node(*to)->replica_of : std::nullopt)
    throw InputError(
        fmt::format("--to: {} is a replica of {}; expected a master", *to, master->value));
  return to;
}

// Returns `nodes` with those that the options name as the targets of faults.
std::vector<std::string> add_fault_targets(const Variation& variation,
                                           const scenario::Scenario& cluster,
                                           std::vector<std::string> nodes) {
  for (const auto& [option, lists] : {std::pair("--crash", &variation.crash),
                                      {"--restart", &variation.restart},
                                      {"--pause", &variation.pause},
                                      {"--failover", &variation.failover},
                                      {"--partition", &variation.partition}}) {
    for (const std::string& list : *lists) {
      std::string names = replace_addresses(option, list, cluster);
      std::ranges::replace_if(names, [](char c) { return contains(std::string(",+()"), c); }, ' ');
      for (const std::string_view name : split_whitespace(names)) nodes.emplace_back(name);
    }
  }
  return nodes;
}

scenario::Scenario make_initial_cluster(const Variation& variation) {
  if (variation.nodes) return *variation.nodes;
  const std::uint32_t masters = variation.masters.value_or(3);
  const std::uint32_t replicas = variation.replicas.value_or(1);
  if (masters * (1 + replicas) > scenario::kMaxNodes) {
    throw InputError(fmt::format("--masters: {} masters and {} replicas are more than {} nodes",
                                 masters, masters * replicas, scenario::kMaxNodes));
  }
  return scenario::make_sized_cluster(masters, replicas);
}

// Builds the scenario of `slotlab check` without a file. With `--masters 4 --slots 0-99`,
// that is "Slots 0-99 move from A to B" on four shards, with a crash of any node.
scenario::Scenario make_manual_migration(const Variation& variation) {
  scenario::Scenario cluster = make_initial_cluster(variation);
  if (cluster.master_names().size() < 2)
    throw InputError("--nodes: the cluster has one master, so no slot can move; expected two");
  // A is the owner of slot 0.
  const protocol::SlotRanges ranges = parse_slots_option(
      variation.slots.value_or(cluster.find_owner(7) == cluster.find_owner(0) ? "7" : "0"));
  const std::string slots = format_slot_list(ranges);
  const auto [sources, destination] =
      select_sources_and_destination(cluster, ranges, find_destination(variation, cluster),
                                     /*prefers_empty=*/variation.slots.has_value());
  std::vector<std::string> involved = add_fault_targets(variation, cluster, sources);
  involved.push_back(destination);
  omit_uninvolved_shards(involved, cluster);
  cluster.title = fmt::format(
      "{} from {} to {}",
      count_slots(ranges) == 1 ? "Slot " + slots + " moves" : "Slots " + slots + " move",
      fmt::join(sources, " and "), destination);
  cluster.file = "the documented migration";
  cluster.operators = {scenario::make_migration(cluster, "operator", ranges, destination)};
  cluster.faults = {{.any = true, .actors = {}, .recovers = false, .window = {}}};  // a crash
  scenario::add_defaults(cluster);
  return cluster;
}

// Returns whether the dialect has the atomic migration of Redis, and not that of Valkey.
bool require_atomic_migration(const std::string& dialect) {
  if (!has_atomic_migration(dialect)) {
    throw InputError("--atomic: " + dialect +
                     " has no atomic migration; expected redis-8 or valkey-9");
  }
  return protocol::find_dialect(dialect)->descends_from(protocol::Release::redis_8);
}

// Replaces the documented steps with one atomic migration from each source.
void use_atomic_migration(scenario::Scenario& scenario) {
  const std::string& name = scenario.dialects.front().value;
  const protocol::Dialect dialect = *protocol::find_dialect(name);
  const bool is_redis = require_atomic_migration(name);
  const protocol::SlotRanges moved = scenario::list_moved_slots(scenario);
  const auto has_move = [](const oper::PlanStep& step) { return step.move.has_value(); };
  scenario::OperatorSpec& op = *std::ranges::find_if(
      scenario.operators, [&](auto& each) { return std::ranges::any_of(each.steps, has_move); });
  const std::string to = find_first_if(op.steps, has_move)->move->to.value;
  oper::Plan& steps = op.steps = {};
  op.slots.clear();
  for (const scenario::NodeSpec& source : scenario.nodes) {
    const protocol::SlotRanges slots = protocol::intersect_ranges(
        map_to_vector(source.slots, &Sourced<protocol::SlotRange>::value), moved);
    if (slots.empty()) continue;
    steps.push_back(oper::make_atomic_start(is_redis, slots, source.name.value, to));
    oper::PlanStep& poll = steps.emplace_back(oper::make_command_step(to, {"CLUSTER", "NODES"}));
    poll.until = {.test = oper::Condition::Test::owner, .number = slots.back().last, .nodes = {to}};
    poll.error_policy.max_retries = 0;  // unlimited
    if (!dialect.uses_handover()) continue;
    // In the handover proposal, a migration may time out, and only its source then knows that.
    const auto has_state = [&](const char* state) {
      return oper::Condition{oper::Condition::Test::migration, state, slots.back().last};
    };
    poll = oper::make_command_step(source.name.value, {"CLUSTER", "GETSLOTMIGRATIONS"});
    poll.expect = {has_state("running or success")};
    poll.until = has_state("success");
    poll.error_policy.max_retries = 0;
  }
  oper::number_steps(steps);
  for (std::size_t i = 2; i < steps.size(); ++i) steps[i].repeats = steps[i % 2].label.value;
  scenario.title += ", by atomic migration";
}

[[noreturn]] void reject_option(const char* option, const std::string& message) {
  throw InputError(fmt::format("{}: {}", option, message));
}

std::vector<std::string> split_option(const char* option, const std::string& list,
                                      const std::vector<std::string>& known, const char* noun) {
  std::vector<std::string> names;
  for (const std::string_view part : split(list, ',')) {
    const std::string name(part);
    if (!contains(known, name)) reject_option(option, scenario::format_unknown(noun, name, known));
    if (contains(names, name)) {
      reject_option(option, quote_input(name) + " is given twice");
    }
    names.push_back(name);
  }
  return names;
}

scenario::Scenario make_imported_operation(const std::string& name, const Variation& variation,
                                           const std::string& dialect) {
  require_dialect(dialect);
  scenario::Scenario cluster = *variation.nodes;
  cluster.dialects = {{dialect, {}}};
  OperationOptions options{select_tool_version(dialect)};
  if (variation.atomic) {
    options.tool = require_atomic_migration(dialect) ? oper::ToolVersion::redis_cli_8_10
                                                     : oper::ToolVersion::valkey_cli_9_1_atomic;
  }
  if (variation.slots) options.slots = parse_slots_option(*variation.slots);
  options.shard = find_node_option("--shard", variation.shard, cluster);
  options.to = find_destination(variation, cluster);
  omit_uninvolved_shards(
      add_fault_targets(variation, cluster, list_involved_masters(name, cluster, options)),
      cluster);
  scenario::Scenario scenario = make_operation(name, std::move(cluster), options);
  if (variation.atomic && variation.slots) use_atomic_migration(scenario);
  return scenario;
}

// Names a master, or a replica of the master `prefix` (A1, A2).
std::string find_unused_name(const scenario::Scenario& scenario, const std::string& prefix) {
  for (std::size_t i = 0;; ++i) {
    std::string name = prefix.empty() ? scenario::name_master(i) : prefix + std::to_string(i + 1);
    if (scenario.node(name) == nullptr) return name;
  }
}

// Returns the longest range of at least three slots whose last slot is not `used`, or null.
// It prefers one without used slots, so that a source does not give away the last that it keeps.
protocol::SlotRange* find_spare_range(scenario::Scenario& scenario,
                                      const protocol::SlotRanges& used) {
  protocol::SlotRange* longest = nullptr;
  std::pair<bool, int> best_rank;
  for (scenario::NodeSpec& node : scenario.nodes) {
    for (auto& range : node.slots) {
      const int size = range.value.last - range.value.first + 1;
      const std::pair rank(protocol::intersect_ranges({range.value}, used).empty(), size);
      if (size < 3 || rank <= best_rank || contains_slot(used, range.value.last)) continue;
      longest = &range.value;
      best_rank = rank;
    }
  }
  return longest;
}

// A new master needs a slot in order to vote, so it takes an unused one from another master. If
// there is none, it gets an anchor: a slot that the scenario does not mention.
void add_masters(std::uint32_t wanted, scenario::Scenario& scenario) {
  auto count = static_cast<std::uint32_t>(scenario.master_names().size());
  scenario::Scenario without_slots = scenario;
  for (scenario::NodeSpec& node : without_slots.nodes) node.slots.clear();
  const protocol::SlotRanges used = scenario::named_slots(without_slots);  // as by keys or steps
  const bool has_explicit_epochs = std::ranges::any_of(
      scenario.nodes, [](const auto& node) { return node.epoch && node.joined; });
  for (; count < wanted; ++count) {
    scenario::NodeSpec added;
    added.name.value = find_unused_name(scenario, "");
    protocol::Epoch greatest_epoch = count;
    for (const scenario::NodeSpec& node : scenario.nodes) {
      if (node.epoch) greatest_epoch = std::max(greatest_epoch, node.epoch->value);
    }
    if (has_explicit_epochs) added.epoch = Sourced<protocol::Epoch>{greatest_epoch + 1, {}};
    if (protocol::SlotRange* const spare = find_spare_range(scenario, used)) {
      added.slots.push_back({{spare->last, spare->last}, {}});
      --spare->last;
    }
    added.anchor = added.slots.empty();
    scenario.nodes.push_back(std::move(added));
  }
}

void add_replicas(std::uint32_t wanted, scenario::Scenario& scenario) {
  const std::vector<scenario::NodeSpec> original_nodes = scenario.nodes;  // The loop appends.
  for (const scenario::NodeSpec& master : original_nodes) {
    if (master.replica_of || !master.joined) continue;  // not joined: outside the cluster
    auto count = static_cast<std::uint32_t>(std::ranges::count(
        scenario.nodes, std::optional(master.name), &scenario::NodeSpec::replica_of));
    for (; count < wanted; ++count) {
      scenario::NodeSpec replica;
      replica.name.value = find_unused_name(scenario, master.name.value);
      replica.replica_of = master.name;
      scenario.nodes.push_back(std::move(replica));
    }
  }
}

// Loads the file as if it had the sizes of the options. One that lists its nodes has no such keys.
scenario::Scenario resize_cluster(const CheckTarget& target, const Variation& variation) {
  if (auto resized = scenario::load_resized(target.scenario_text(), target.name, variation.masters,
                                            variation.replicas))
    return *std::move(resized);
  reject_option(variation.masters ? "--masters" : "--replicas",
                "the file lists its nodes; add nodes there, or write 'cluster: {masters: 3, "
                "replicas: 1}'");
}

scenario::OperatorSpec& require_steps(const char* option, scenario::Scenario& scenario) {
  if (scenario.operators.empty() || scenario.operators.front().steps.empty()) {
    reject_option(option, "the scenario's first operator has no steps");
  }
  return scenario.operators.front();
}

// Each slot gets as many keys as the one that the steps name.
void repeat_steps_for_slots(const std::string& slots, scenario::Scenario& scenario) {
  const protocol::SlotRanges ranges = parse_slots_option(slots);
  const auto has_tool = [](const auto& each) { return each.tool.has_value(); };
  if (scenario.operators.size() > 1 || std::ranges::any_of(scenario.operators, has_tool))
    reject_option("--slots",
                  "the scenario has a tool or several operators; edit their slots there");
  scenario::OperatorSpec& op = require_steps("--slots", scenario);
  const std::string obstacle = scenario::describe_obstacle_to_repeating(scenario, op.steps, ranges);
  if (!obstacle.empty()) reject_option("--slots", obstacle);
  const protocol::Slot original = scenario::list_step_slots(op.steps).begin()->first;
  const std::uint32_t count = find_or_default(scenario::count_keys(scenario), original);
  for (scenario::NodeSpec& node : scenario.nodes) {
    if (!scenario.clients.sessions.empty()) break;  // They may use these keys.
    std::erase_if(node.keys, [&](const auto& keys) { return keys.slot.value == original; });
  }
  op = scenario::repeat_for_slots(scenario, op, ranges);
  for (const protocol::SlotRange range : ranges) {
    if (count > 0) scenario::add_keys(scenario, {{range}, count});
  }
  scenario.title += (count_slots(ranges) == 1 ? ", for slot " : ", for slots ") + slots;
}

void reorder_steps(const std::string& list, scenario::Scenario& scenario) {
  oper::Plan& steps = require_steps("--order", scenario).steps;
  std::vector<std::string> labels;
  for (const oper::PlanStep& step : steps) append_if_absent(labels, step.base_label());
  const oper::Plan original = std::exchange(steps, {});
  for (const std::string& label : split_option("--order", list, labels, "step")) {
    const auto has_label = [&](const auto& step) { return step.base_label() == label; };
    append_range(steps, filter_to_vector(original, has_label));
  }
  scenario.title += ", in the order " + list;
}

// If one MIGRATE moves all keys of the timed runs, it does so in the search too.
void set_keys_per_slot(std::uint32_t count, scenario::Scenario& scenario) {
  scenario.timing.keys = count;
  for (scenario::NodeSpec& node : scenario.nodes) {
    for (auto& keys : node.keys) keys.names.resize(std::min<std::size_t>(keys.names.size(), count));
    for (auto& keys : node.key_ranges) keys.count = std::min(keys.count, count);
  }
  const std::uint16_t batch = scenario.timing.batch.value_or(oper::kDefaultBatch);
  for (scenario::OperatorSpec& op : scenario.operators) {
    if (op.tool && count <= batch) op.tool->batch = batch;
    for (oper::PlanStep& step : op.steps) {
      if (step.move && count <= batch) step.move->batch = batch;
    }
  }
}

// Both options apply to the slots that move or have keys. A tool that moves none has its own
// answer.
void require_slots_for_load(const Variation& variation, const scenario::Scenario& scenario) {
  if ((!variation.keys && variation.traffic.value_or(0) == 0) ||
      std::ranges::any_of(scenario.operators, &scenario::OperatorSpec::selects_slots) ||
      !scenario::list_moved_slots(scenario).empty() || scenario::count_all_keys(scenario) > 0)
    return;
  reject_option(variation.keys ? "--keys" : "--traffic",
                "no slot moves or has keys; give some slots 'keys' in the file");
}

void replace_faults(const Variation& variation, scenario::Scenario& scenario) {
  std::vector<scenario::FaultSpec> faults;
  const std::vector<std::string> nodes = scenario.node_names();
  const auto add = [&](const char* option, const std::string& list, sim::FaultKind kind) -> auto& {
    scenario::FaultSpec& fault = faults.emplace_back();
    fault.kind = kind;
    fault.any = list == "any";
    if (fault.any) return fault;
    const std::string named = replace_addresses(option, list, scenario);
    for (const std::string_view target : split(named, ',')) {
      const std::string error = add_fault_target({std::string(target)}, nodes, "node", fault);
      if (!error.empty()) reject_option(option, error);
    }
    return fault;
  };
  for (const auto& list : variation.crash) {
    if (list != "none") add("--crash", list, sim::FaultKind::crash).recovers = false;
  }
  for (const auto& list : variation.restart) add("--restart", list, sim::FaultKind::crash);
  for (const auto& list : variation.pause) add("--pause", list, sim::FaultKind::pause);
  for (const auto& list : variation.failover) {
    const std::string missing =
        describe_missing_replica(scenario, add("--failover", list, sim::FaultKind::failover));
    if (!missing.empty()) reject_option("--failover", missing);
  }
  for (const auto& list : variation.partition) {
    auto& actors = add("--partition", list, sim::FaultKind::partition).actors;
    if (actors.size() > 2 || nodes.size() < 2) {
      reject_option("--partition", "expected one node to cut off, or two nodes to separate");
    }
    if (actors.size() != 1) continue;  // The first actor is cut off from those that follow it.
    for (const std::string& node : nodes) {
      if (node != actors.front().value) actors.push_back({node, {}});
    }
  }
  if (variation.abort) {
    if (scenario.operators.empty()) reject_option("--abort", "the scenario has no operator");
    scenario::FaultSpec& fault = faults.emplace_back();
    fault.kind = sim::FaultKind::abort;
    for (const scenario::OperatorSpec& op : scenario.operators) fault.actors.push_back(op.name);
  }
  if (!faults.empty() && contains(variation.crash, "none"))
    reject_option("--crash", "'none' asks without a fault; omit it, or the other faults");
  if (faults.empty() && variation.crash.empty()) return;
  scenario.faults = std::move(faults);
  for (scenario::OperatorSpec& op : scenario.operators) op.may_abort = false;  // also a fault
}

// Returns the positions in `labels` of the two that `list` names, in ascending order.
std::pair<std::size_t, std::size_t> find_window_ends(const std::string& list,
                                                     const std::vector<std::string>& labels) {
  // Pairs match as a whole, since a label can contain a comma. Neighbours come first, since it can
  // be "start" or "end" itself.
  for (std::size_t distance = 1; distance < labels.size(); ++distance) {
    for (std::size_t i = distance; i < labels.size(); ++i) {
      if (list == labels[i - distance] + "," + labels[i]) return {i - distance, i};
    }
  }
  const std::vector<std::string> ends = split_option("--between", list, labels, "step");
  if (ends.size() != 2) reject_option("--between", "expected two steps, such as 4,5");
  return std::minmax({*find_index(labels, ends[0]), *find_index(labels, ends[1])});
}

void restrict_faults(const std::string& list, scenario::Scenario& scenario) {
  const scenario::OperatorSpec& op = require_steps("--between", scenario);
  std::vector<std::string> labels = {"start"};
  for (const oper::PlanStep& step : op.steps) labels.push_back(step.label.value);
  labels.emplace_back("end");
  const auto [first, last] = find_window_ends(list, labels);
  if (scenario.faults.empty()) reject_option("--between", "add a fault, such as --crash B");
  scenario::WindowSpec window{.operator_name = op.name.value, .after = {}, .before = {}};
  if (first > 0) window.after = Sourced<std::string>{labels[first], {}};
  if (last + 1 < labels.size()) window.before = Sourced<std::string>{labels[last], {}};
  for (const oper::PlanStep& step : op.steps) {  // Step 6 has not ended before "6 (D)" has.
    if (window.before && step.base_label() == labels[last]) window.before = step.label;
  }
  for (scenario::FaultSpec& fault : scenario.faults)
    fault.window = window.after || window.before ? std::optional(window) : std::nullopt;
}

// Rejects an --order that removes or swaps the two steps between which a fault may occur.
void validate_windows(const scenario::Scenario& scenario) {
  const oper::Plan& steps = scenario.operators.front().steps;
  for (const scenario::FaultSpec& fault : scenario.faults) {
    if (!fault.window || fault.window->operator_name != scenario.operators.front().name.value)
      continue;
    const auto &after = fault.window->after, &before = fault.window->before;
    const auto first = after ? find_index(steps, *after, &oper::PlanStep::label) : std::size_t{0};
    const auto last = before ? find_index(steps, *before, &oper::PlanStep::label) : steps.size();
    if (!first || !last || *first > *last)
      reject_option("--order", "a fault of the scenario needs the old order; add --between");
  }
}

void apply_variation(const Variation& variation, scenario::Scenario& scenario) {
  if (variation.order) reorder_steps(*variation.order, scenario);
  if (variation.keys) set_keys_per_slot(*variation.keys, scenario);
  if (variation.traffic) scenario.timing.traffic = variation.traffic;
  if (variation.persistence) {
    scenario.servers.persistence = static_cast<scenario::Persistence>(
        find_index(kPersistenceNames, *variation.persistence).value());
  }
  if (const std::string excess = scenario::describe_excess(scenario); !excess.empty())
    reject_option(variation.keys ? "--keys" : "--slots", excess);
  require_slots_for_load(variation, scenario);
  replace_faults(variation, scenario);
  if (variation.persistence && scenario.servers.persistence == scenario::Persistence::none)
    scenario::fill_masters_at_risk(scenario::kFewestKeys, {}, scenario);
  if (variation.between) restrict_faults(*variation.between, scenario);
  if (variation.order) validate_windows(scenario);
}

// Whether the options, apart from --traffic, only restate the file. `varied` has its new size.
bool is_unchanged(const scenario::Scenario& file, scenario::Scenario varied, Variation variation) {
  scenario::Scenario filled = varied;
  if (variation.keys) set_keys_per_slot(*variation.keys, filled);
  if (count_keys(add_timed_keys(filled)) != count_keys(add_timed_keys(varied))) return false;
  variation.keys = variation.traffic = std::nullopt;
  apply_variation(variation, varied);
  varied.title = file.title;
  return varied == file;
}

std::string suggest_atomic_procedure(const scenario::Scenario& scenario) {
  for (const scenario::OperatorSpec& op : scenario.operators) {
    if (!op.tool || op.tool->is_recovery()) continue;
    return fmt::format(
        "the tool's version decides how it migrates; in the file, write 'tool: {0} 8.10' for Redis "
        "or 'tool: {0} 9.1 atomic' for Valkey",
        op.tool->kind == oper::ToolKind::rebalance ? "rebalance" : "reshard");
  }
  return "the scenario has its steps; edit the file";
}

// Returns the last master whose shard the steps only notify, or "".
std::string find_notified_master(const scenario::Scenario& scenario, const oper::Plan& steps) {
  std::vector<std::string> masters = scenario.master_names();
  for (const oper::PlanStep& step : steps) {
    std::vector<std::string> named = scenario::list_named_nodes(step);
    if (!scenario::is_notification(step)) named.push_back(step.to.value);
    for (const std::string& name : named) std::erase(masters, find_initial_shard(scenario, name));
  }
  for (const protocol::SlotRange range : scenario::list_step_slots(steps)) {
    if (const auto* owner = scenario.find_owner(range.first))
      std::erase(masters, owner->name.value);
  }
  return masters.empty() ? "" : masters.back();
}

// Returns the destination of a MIGRATE whose refusal does not end the procedure, or "".
std::string find_unchecked_destination(const oper::PlanStep& step) {
  constexpr std::string_view kRefusal =
      "ERR Target instance replied with error: "
      "OOM command not allowed when used memory > 'maxmemory'.";
  const auto matches = [&](const std::string& prefix) { return kRefusal.starts_with(prefix); };
  if (step.error_policy.on_error != oper::OnError::proceed &&
      std::ranges::none_of(step.ignored_errors, matches))
    return {};
  if (step.move) return step.move->to.value;
  const auto* const node = find_first_if(step.send->args, &oper::CommandArg::is_node);
  return node && scenario::find_command_action(*step.send) == "MIGRATE" ? node->text : "";
}

}  // namespace

scenario::Scenario add_shards(scenario::Scenario scenario, std::uint32_t masters) {
  const std::size_t old_nodes = scenario.nodes.size(), old_masters = scenario.master_names().size();
  if (masters <= old_masters) return scenario;
  SIM_ASSERT(old_nodes % old_masters == 0);
  const auto replicas = static_cast<std::uint32_t>(old_nodes / old_masters - 1);
  oper::Plan& steps = require_steps("--masters", scenario).steps;
  const std::string notified = find_notified_master(scenario, steps);
  add_masters(masters, scenario);
  add_replicas(replicas, scenario);
  const auto added = std::span(scenario.nodes).subspan(old_nodes);
  for (const oper::PlanStep& step : std::exchange(steps, {})) {
    steps.push_back(step);
    if (find_initial_shard(scenario, step.to.value) != notified) continue;
    for (const scenario::NodeSpec& node : added) {
      if (node.replica_of.has_value() == (step.to.value == notified)) continue;
      steps.emplace_back(step).to = node.name;
      scenario::qualify_label(steps.back(), node.name.value);
    }
    for (scenario::FaultSpec& fault : scenario.faults) {
      if (fault.window && fault.window->before == step.label)
        fault.window->before = steps.back().label;
    }
  }
  for (scenario::FaultSpec& fault : scenario.faults) {
    if (fault.kind != sim::FaultKind::partition || fault.actors.size() != old_nodes) continue;
    for (const scenario::NodeSpec& node : added) fault.actors.push_back(node.name);
  }
  std::ranges::stable_partition(scenario.nodes, [](const auto& node) { return !node.replica_of; });
  return scenario;
}

std::optional<scenario::Scenario> add_refusal(scenario::Scenario scenario) {
  scenario::FaultSpec refusal;
  refusal.kind = sim::FaultKind::out_of_memory;
  for (const scenario::OperatorSpec& op : scenario.operators) {
    for (const oper::PlanStep& step : op.steps) {
      const Sourced<std::string> node{find_unchecked_destination(step)};
      const bool is_listed = std::ranges::any_of(scenario.faults, [&](const auto& fault) {
        return fault.kind == refusal.kind && !fault.window &&
               (fault.any || contains(fault.actors, node));
      });
      if (!node.value.empty() && !is_listed) append_if_absent(refusal.actors, node);
    }
  }
  if (refusal.actors.empty()) return std::nullopt;
  scenario.faults.push_back(std::move(refusal));
  return scenario;
}

scenario::Scenario make_default_scenario(const Variation& variation, const std::string& dialect) {
  scenario::Scenario scenario = make_manual_migration(variation);
  require_dialect(dialect);  // throws if it is unknown
  scenario.dialects = {{dialect, {}}};
  if (variation.atomic) use_atomic_migration(scenario);
  return scenario;
}

namespace {

bool has_same_command(const oper::PlanStep& step, const oper::PlanStep& other) {
  const auto list_words = [](const oper::PlanStep& each) {
    if (each.move) return std::vector{std::to_string(each.move->slot.value), each.move->to.value};
    return map_to_vector(each.send->args, [](auto& arg) { return to_upper(arg.text); });
  };
  return step.to == other.to && list_words(step) == list_words(other);
}

// Returns the documented step that corresponds to the first of `own` that has one.
std::optional<Sourced<std::string>> find_documented_label(const auto& own,
                                                          const oper::Plan& documented) {
  for (const oper::PlanStep& step : own) {
    if (const auto* same = find_first_if(documented, std::bind_front(has_same_command, step)))
      return same->label;
  }
  return std::nullopt;
}

void map_window(const oper::Plan& own, const oper::Plan& documented, scenario::WindowSpec& window) {
  const auto find = [](const oper::Plan& plan, const auto& label) {
    return label ? std::ranges::find(plan, *label, &oper::PlanStep::label) : plan.end();
  };
  if (const auto after = find(own, window.after); after != own.end()) {
    window.after = find_documented_label(
        std::ranges::subrange(own.begin(), after + 1) | std::views::reverse, documented);
  }
  window.before =
      find_documented_label(std::ranges::subrange(find(own, window.before), own.end()), documented);
  if (window.after && find(documented, window.after) > find(documented, window.before))
    std::swap(window.after, window.before);  // The own steps have these in reverse order.
}

}  // namespace

bool has_same_steps(const oper::Plan& plan, const oper::Plan& other) {
  return std::ranges::equal(plan, other, [](const oper::PlanStep& a, const oper::PlanStep& b) {
    return has_same_command(a, b) && a.error_policy == b.error_policy && a.until == b.until &&
           a.only_if == b.only_if && a.range == b.range &&
           (!a.move || a.move->replace == b.move->replace);
  });
}

std::optional<scenario::Scenario> use_documented_steps(scenario::Scenario scenario) {
  if (scenario.operators.size() != 1 || scenario.operators[0].tool ||
      scenario::starts_atomic_migration(scenario))
    return std::nullopt;
  scenario::OperatorSpec& op = scenario.operators[0];
  std::vector<oper::SlotMove> moves = list_planned_moves(scenario, op);
  if (moves.empty()) return std::nullopt;
  // The default of this setting depends on the steps.
  scenario.servers.failure_detection = scenario::has_failure_detection(scenario);
  const oper::Plan own = std::exchange(op.steps, {});
  const std::vector<protocol::Slot> slots = map_to_vector(moves, &oper::SlotMove::slot);
  const auto is_like_first = [&](const oper::SlotMove& each) { return each.to == moves[0].to; };
  const bool is_range = moves.size() > 1 && std::ranges::is_sorted(slots) &&
                        std::ranges::all_of(moves, is_like_first) &&
                        (op.repeats_steps() || std::ranges::any_of(own, [](auto& step) {
                           return step.range.has_value();
                         }));
  op.slots = is_range ? protocol::join_slots(slots) : protocol::SlotRanges();
  if (is_range) moves.resize(1);
  const oper::PlanStep* const own_move =
      find_first_if(own, [](auto& step) { return step.move.has_value(); });
  for (const auto& [slot, from, to] : moves) {
    for (oper::PlanStep step : make_documented_steps(
             scenario, slot, scenario.nodes[from].name.value, scenario.nodes[to].name.value)) {
      if (moves.size() > 1) scenario::qualify_label(step, fmt::format("slot {}", slot));
      if (step.move && own_move) step.move->batch = own_move->move->batch;
      op.steps.push_back(std::move(step));
    }
  }
  for (scenario::FaultSpec& fault : scenario.faults) {
    if (!fault.window) continue;
    for (scenario::WindowSpec* window : list_windows(*fault.window))
      map_window(own, op.steps, *window);
    if (!fault.window->after && !fault.window->before) fault.window.reset();
  }
  scenario.checks.clear();
  drop_expectations(scenario);
  return scenario;
}

bool has_atomic_migration(const std::string& dialect) {
  const protocol::Dialect rules = protocol::find_dialect(dialect).value();
  return rules.descends_from(protocol::Release::redis_8) ||
         rules.descends_from(protocol::Release::valkey_9);
}

oper::ToolVersion select_tool_version(const std::string& dialect) {
  if (dialect.starts_with("redis-3.0")) return oper::ToolVersion::redis_trib_3_0;
  if (dialect.starts_with("valkey") || dialect.starts_with(protocol::kHandoverDialect))
    return oper::ToolVersion::valkey_cli_8_0;  // the handover proposal extends Valkey 9
  return oper::ToolVersion::redis_cli_7_0;
}

void drop_expectations(scenario::Scenario& scenario) {
  scenario.expects.clear();
  scenario.expected_outcome.reset();
  std::erase_if(scenario.checks, is_goal);
  if (scenario.checks.empty()) scenario.checks = scenario::make_default_checks(scenario);
}

std::string replace_addresses(const char* option, const std::string& text,
                              const scenario::Scenario& scenario) {
  std::string result;
  for (std::size_t start = 0, end = 0; start <= text.size(); start = end + 1) {
    end = std::min(text.find_first_of(",+ ()", start), text.size());
    const std::string word = text.substr(start, end - start);
    const std::vector<std::string> names =
        scenario.node(word) ? std::vector{word} : scenario::list_nodes_at(scenario, word);
    if (names.size() > 1) {
      reject_option(option, fmt::format("{} is the host of {}; add the port", quote_input(word),
                                        join_with_and(names)));
    }
    if (names.empty() && contains(word, ':') && scenario.nodes.front().real_address)
      reject_option(option, "no node of the dump has the address " + quote_input(word));
    result += (names.empty() ? word : names.front()) + text.substr(end, 1);
  }
  return result;
}

CheckTarget load_varied_target(const std::optional<std::string>& path, const Variation& variation,
                               const std::optional<std::string>& dialect,
                               std::optional<SearchKind> search) {
  if (variation.shard && !(path && variation.nodes))
    reject_option("--shard",
                  "it needs an operation such as operations/remove-a-shard, and --nodes");
  if (variation.to && path && !variation.nodes)
    reject_option("--to", "the scenario has its own destination; edit the file");
  if (!path || variation.nodes) {
    const std::string name = dialect.value_or(protocol::kDefaultDialect);
    return make_varied_target(path ? make_imported_operation(*path, variation, name)
                                   : make_default_scenario(variation, name),
                              variation, search);
  }
  CheckTarget target = load_target(*path, dialect, search);
  if (variation == Variation{}) return target;
  if (!target.scenario) throw InputError("a textbook model has no nodes or steps to vary");
  scenario::Scenario scenario = target.whole();
  if (variation.atomic) reject_option("--atomic", suggest_atomic_procedure(scenario));
  if (variation.masters || variation.replicas) scenario = resize_cluster(target, variation);
  if (variation.slots) repeat_steps_for_slots(*variation.slots, scenario);
  const bool has_expect = !scenario.expects.empty() || scenario.expected_outcome;
  if (variation == Variation{.traffic = variation.traffic} ||
      (has_expect && is_unchanged(target.whole(), scenario, variation))) {
    scenario = target.whole();
    if (variation.traffic) scenario.timing.traffic = variation.traffic;
    require_slots_for_load(variation, scenario);
    return make_target(scenario, dialect, search);
  }
  drop_expectations(scenario);
  if (variation != Variation{.slots = variation.slots}) scenario.title += ", varied";
  if (dialect) scenario.dialects = {{*dialect, {}}};
  target = make_varied_target(std::move(scenario), variation, search);
  target.has_dropped_expect = has_expect;
  return target;
}

CheckTarget make_varied_target(scenario::Scenario scenario, const Variation& variation,
                               std::optional<SearchKind> search) {
  apply_variation(variation, scenario);
  // A trace embeds this text. An option may have broken it, as by removing the step of an 'if'.
  scenario::load_text(scenario::to_yaml(scenario), "the varied scenario");
  return make_target(scenario, std::nullopt, search);
}

}  // namespace slotlab
