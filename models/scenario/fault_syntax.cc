#include "models/scenario/fault_syntax.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "models/scenario/build_parts.h"
#include "models/scenario/involvement.h"
#include "models/scenario/reader.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

using sim::FaultKind;
using TargetKind = FaultSyntax::TargetKind;

// clang-format off
constexpr std::array<FaultSyntax, sim::kFaultKindCount> kFaultSyntax = {{
    {FaultKind::crash, "crash", "restart", "crash", TargetKind::nodes, "restart",
     {"power-loss", "restart-binary"},
     "A node's process terminates and messages in flight to or from it are lost. It may restart "
     "from its persisted state."},
    {FaultKind::partition, "partition", "heal", "partition", TargetKind::pairs, "heals",
     {"symmetric"},
     "The links between two sides fail in one or both directions and bus messages in flight are "
     "lost. The partition may heal."},
    {FaultKind::pause, "pause", "resume", "pause", TargetKind::nodes, "", {},
     "A node is suspended temporarily. Messages to it are queued."},
    {FaultKind::abort, "abort", "", "abort", TargetKind::operators, "", {},
     "An operator aborts its procedure between any two commands."},
    {FaultKind::drop_reply, "drop-reply", "", "dropped reply", TargetKind::callers, "", {},
     "A command is executed, but its reply is lost."},
    {FaultKind::failover, "failover", "", "manual failover", TargetKind::nodes, "", {},
     "A replica of this master gets CLUSTER FAILOVER, as in a rolling update.",
     "CLUSTER FAILOVER"},
    {FaultKind::out_of_memory, "out-of-memory", "", "memory shortage", TargetKind::nodes, "", {},
     "A node exceeds maxmemory. Until it restarts, it refuses new data, also from MIGRATE.",
     "CONFIG SET maxmemory 1"},
    {FaultKind::delay, "delay", "end-delay", "delay", TargetKind::pairs, "",
     {"symmetric", "max-delay-ms"},
     "The links between two sides are temporarily slow in one or both directions. Injected only "
     "into server binaries."},
    {FaultKind::reset, "reset", "", "connection reset", TargetKind::pairs, "", {},
     "The TCP connections between two sides are reset and data in flight is lost. Injected only "
     "into server binaries."},
}};
// clang-format on

constexpr bool is_syntax_table_ordered() {
  for (std::size_t i = 0; i < kFaultSyntax.size(); ++i) {
    if (static_cast<std::size_t>(kFaultSyntax[i].kind) != i || kFaultSyntax[i].key.empty())
      return false;
  }
  return true;
}
static_assert(is_syntax_table_ordered(), "the table must list every FaultKind in order");

std::string format_kind_and_targets(const FaultSpec& fault) {
  const FaultSyntax& syntax = fault_syntax(fault.kind);
  const std::vector<std::string> names = format_fault_targets(fault);
  if (!syntax.targets_pairs()) {
    const std::string any_target = syntax.targets_operators() ? "any operator" : "any node";
    return fmt::format("{} {} {}", fault.power_loss ? "power loss" : syntax.noun,
                       syntax.target_kind == TargetKind::callers ? "to" : "of",
                       fault.any ? any_target : fmt::format("{}", fmt::join(names, " or ")));
  }
  if (fault.any)
    return fmt::format("{}{} between any two nodes", fault.symmetric ? "" : "one-way ",
                       syntax.noun);
  const auto middle = names.begin() + static_cast<std::ptrdiff_t>(fault.first_side_size);
  return fmt::format(
      fmt::runtime(fault.symmetric ? "{} between {} and {}" : "one-way {} from {} to {}"),
      syntax.noun, fmt::join(names.begin(), middle, "+"), fmt::join(middle, names.end(), "+"));
}

}  // namespace

const std::array<FaultSyntax, sim::kFaultKindCount>& fault_syntax_table() { return kFaultSyntax; }

const FaultSyntax& fault_syntax(FaultKind kind) {
  return kFaultSyntax[static_cast<std::size_t>(kind)];
}

std::string fault_keyword(const sim::Fault& fault) {
  const FaultSyntax& syntax = fault_syntax(fault.kind);
  return std::string(fault.recovery && syntax.has_recovery() ? syntax.recovery_name : syntax.key);
}

std::optional<sim::Fault> parse_fault_keyword(std::string_view keyword) {
  for (const FaultSyntax& syntax : kFaultSyntax) {
    const bool is_recovery = !keyword.empty() && keyword == syntax.recovery_name;
    if (is_recovery || keyword == syntax.key)
      return sim::Fault{.kind = syntax.kind, .recovery = is_recovery};
  }
  return std::nullopt;
}

std::vector<std::string> make_fault_command(FaultKind kind) {
  const auto words = split_whitespace(fault_syntax(kind).command);
  return {words.begin(), words.end()};
}

std::string add_fault_target(const Sourced<std::string>& target,
                             const std::vector<std::string>& names, std::string_view noun,
                             FaultSpec& fault) {
  const std::vector<std::string_view> parts = split(target.value, '+');
  if (parts.size() > 1 && fault.kind != FaultKind::crash && fault.kind != FaultKind::pause)
    return "'+' applies only to nodes that crash, restart or pause together";
  if (parts.size() > 1 && contains(parts, ""))
    return "expected a node on each side of '+', found " + quote_input(target.value);
  std::vector<std::string> group;
  for (const std::string_view name : parts) {
    if (!contains(names, name)) return format_unknown(noun, name, names);
    if (contains(group, name)) return quote_input(name) + " is given twice";
    group.emplace_back(name);
  }
  auto groups = fault.groups;
  if (groups.empty())
    groups = map_to_vector(fault.actors, [](const auto& each) { return std::vector{each.value}; });
  for (const std::vector<std::string>& other : groups) {
    if (std::ranges::is_permutation(group, other))
      return quote_input(target.value) + " is given twice";
  }
  groups.push_back(group);
  if (group.size() > 1 || !fault.groups.empty()) fault.groups = std::move(groups);
  for (const std::string& name : group)
    append_if_absent(fault.actors, Sourced<std::string>{name, target.at});
  return {};
}

std::vector<std::string> format_fault_targets(const FaultSpec& fault) {
  if (fault.groups.empty()) return map_to_vector(fault.actors, &Sourced<std::string>::value);
  return map_to_vector(fault.groups, [](const auto& group) { return join(group, "+"); });
}

std::size_t count_nodes_per_fault(const FaultSpec& fault) {
  std::size_t count = 1;
  for (const auto& group : fault.groups) count = std::max(count, group.size());
  return count;
}

std::vector<std::string> list_fault_targets(const Scenario& scenario, const FaultSpec& fault) {
  if (fault.any && fault_syntax(fault.kind).targets_operators())
    return map_to_vector(scenario.operators, [](const auto& op) { return op.name.value; });
  const std::vector<std::string> named =
      fault.any ? scenario.node_names() : map_to_vector(fault.actors, &Sourced<std::string>::value);
  if (fault.kind != FaultKind::failover) return named;
  // After another failover, any node of the shard can be a replica.
  const bool can_swap_roles =
      count_commands(scenario, {"CLUSTER", "FAILOVER"}) > 1 || count_failures(scenario) > 0;
  const auto find_shard = [&](const auto& name) { return find_initial_shard(scenario, name); };
  return filter_to_vector(scenario.node_names(), [&](const std::string& name) {
    const std::string shard = find_shard(name);
    if (can_swap_roles) return contains(named, shard, find_shard);
    return name != shard && (contains(named, shard) || contains(named, name));
  });
}

std::string describe_missing_replica(const Scenario& scenario, const FaultSpec& fault) {
  if (fault.kind != FaultKind::failover) return {};
  for (const auto& name : fault.actors) {
    if (!scenario.node(name.value)->replica_of &&
        !contains(scenario.nodes, std::optional(name), &NodeSpec::replica_of))
      return name.value + " has no replica to promote";
  }
  return scenario.has_replicas() ? "" : "the cluster has no replica to promote";
}

bool can_affect_model_nodes(const FaultSpec& fault) {
  const FaultSyntax& syntax = fault_syntax(fault.kind);
  return sim::is_modelled(fault.kind) && !syntax.targets_operators() && syntax.command.empty();
}

std::string format_fault_name(const FaultSpec& fault) {
  const std::string name = (fault.recovers ? "" : "permanent ") + format_kind_and_targets(fault);
  if (!fault.window) return name;
  const WindowSpec& window = *fault.window;
  if (window.after && window.before) {
    return name +
           fmt::format(" between steps {} and {}", window.after->value, window.before->value);
  }
  return name + (window.after ? " after step " + window.after->value
                              : " before step " + window.before->value);
}

}  // namespace slotlab::scenario
