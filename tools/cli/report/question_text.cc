#include "tools/cli/report/question_text.h"

#include <fmt/format.h>

#include "models/scenario/fault_syntax.h"
#include "models/scenario/involvement.h"
#include "models/scenario/node_versions.h"
#include "models/scenario/pasted_dump.h"
#include "models/scenario/ranges.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/question/verdict_text.h"
#include "tools/check/target/variation.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cluster/run/scenario_faults.h"

namespace slotlab::cli {
namespace {

// Returns "100 slots move from A to B", or "" if the operator is not meant to move any.
std::string describe_moves(const scenario::Scenario& scenario, const scenario::OperatorSpec& op) {
  const std::vector<oper::SlotMove> moves = list_planned_moves(scenario, op);
  if (moves.empty()) return {};
  const auto name_masters = [&](std::uint8_t oper::SlotMove::* side) {
    std::set<std::uint8_t> nodes;
    for (const oper::SlotMove& move : moves) nodes.insert(move.*side);
    if (nodes.size() > 3) return format_count(nodes.size(), "master");
    return join_with_and(
        map_to_vector(nodes, [&](auto i) { return scenario.nodes[i].name.value; }));
  };
  return fmt::format("{} from {} to {}",
                     moves.size() == 1 ? fmt::format("slot {} moves", moves.front().slot)
                                       : format_number(moves.size()) + " slots move",
                     name_masters(&oper::SlotMove::from), name_masters(&oper::SlotMove::to));
}

// Returns "with the steps 1,2,3,5,4,6" if numbered steps are swapped or omitted, and otherwise "".
std::string describe_unusual_order(const scenario::Scenario& scenario) {
  if (scenario.operators.size() != 1) return {};
  const auto documented = use_documented_steps(scenario);
  if (!documented || has_same_steps(scenario.operators[0].steps, documented->operators[0].steps))
    return {};
  std::vector<std::string> labels;
  for (const oper::PlanStep& step : scenario.operators.front().steps)
    append_if_absent(labels, step.base_label());
  const auto is_digit = [](const std::string& label) {
    return label.size() == 1 && read_digits<unsigned>(label);
  };
  const std::string order = join(labels, ",");
  const bool is_usual =
      labels.size() >= 6 && std::string_view("1,2,3,4,5,6,7,8,9").starts_with(order);
  return is_usual || !std::ranges::all_of(labels, is_digit) ? "" : "with the steps " + order;
}

std::string name_sides(const scenario::FaultSpec& fault, std::size_t first, std::size_t end) {
  std::vector<std::string> names;
  for (std::size_t i = first; i < end; ++i)
    names.push_back(fault.actors[i].value == "operator" ? "the operator" : fault.actors[i].value);
  return join_with_and(names);
}

std::string describe_network_fault(const scenario::Scenario& scenario,
                                   const scenario::FaultSpec& fault) {
  const char* const state = fault.kind == sim::FaultKind::partition ? "is cut"
                            : fault.kind == sim::FaultKind::delay   ? "is slow"
                                                                    : "is reset";
  if (fault.any) return fmt::format("any link {}", state);
  const std::string first = name_sides(fault, 0, fault.first_side_size),
                    second = name_sides(fault, fault.first_side_size, fault.actors.size());
  if (fault.kind != sim::FaultKind::partition || !fault.symmetric)
    return fmt::format("the link from {} to {} {}", first, second, state);
  return fmt::format("{} {} cut off{}", first, fault.first_side_size == 1 ? "is" : "are",
                     fault.actors.size() >= scenario.nodes.size() && fault.actors.size() > 2
                         ? ""
                         : " from " + second);
}

// Returns "B crashes", without the window.
std::string describe_fault_rule(const scenario::Scenario& scenario,
                                const scenario::FaultSpec& fault) {
  using enum sim::FaultKind;
  std::string subject =
      fault.any ? "any node"
                : join_with_or(map_to_vector(fault.actors, &Sourced<std::string>::value));
  if (!fault.groups.empty())
    subject =
        join_with_or(map_to_vector(fault.groups, [](auto& group) { return join_with_and(group); }));
  const bool is_plural = !fault.groups.empty() && fault.groups.back().size() > 1;
  const char* const s = is_plural ? "" : "s";
  if (scenario::fault_syntax(fault.kind).targets_operators() &&
      (fault.any || subject == "operator"))
    subject = "the operator";
  std::string text;
  if (fault.kind == crash) {
    text = subject +
           (fault.power_loss ? fmt::format(" lose{} power", s)
            : is_plural      ? " crash"
                             : " crashes") +
           (fault.recovers ? fmt::format(" and restart{}", s) : "");
  } else if (fault.kind == pause) {
    text = fmt::format("{} stall{}", subject, s);
  } else if (fault.kind == abort) {
    text = subject + " stops";
  } else if (fault.kind == drop_reply) {
    text = "a reply to " + subject + " is lost";
  } else if (fault.kind == failover) {
    text = (fault.any ? "any master" : subject) + " fails over manually";
  } else if (fault.kind == out_of_memory) {
    text = subject + " runs out of memory";
  } else {
    text = describe_network_fault(scenario, fault) + (fault.recovers ? "" : " permanently");
  }
  return fault.max_count > 1 ? fmt::format("{} up to {} times", text, fault.max_count) : text;
}

std::string describe_window(const std::optional<scenario::WindowSpec>& window) {
  if (!window) return {};
  const auto name = [](const auto& step) { return oper::quote_label(step->value); };
  if (window->after && window->before)
    return fmt::format(" between steps {} and {}", name(window->after), name(window->before));
  return window->after ? " after step " + name(window->after)
                       : " before step " + name(window->before);
}

// A window that all faults share is named once.
std::string describe_fault_rules(const scenario::Scenario& scenario) {
  constexpr std::size_t kMaxFaults = 4;
  const std::vector<scenario::FaultSpec> faults = run::list_fault_rules(scenario);
  if (faults.empty()) return {};
  if (faults.size() > kMaxFaults)
    return fmt::format("the scenario's {} faults occur", faults.size());
  const auto windows =
      map_to_vector(faults, [](auto& each) { return describe_window(each.window); });
  const bool is_shared = std::set(windows.begin(), windows.end()).size() == 1;
  std::vector<std::string> clauses;
  for (std::size_t i = 0; i < faults.size(); ++i)
    clauses.push_back(describe_fault_rule(scenario, faults[i]) + (is_shared ? "" : windows[i]));
  return join_with_and(clauses) + (is_shared ? windows.front() : "");
}

// Returns "D and D1 join" for steps that move no slot.
std::string describe_other_steps(const scenario::Scenario& scenario,
                                 const scenario::OperatorSpec& op) {
  const scenario::PlannedMembers planned = list_planned_members(scenario, op.steps);
  std::vector<std::string> clauses;
  const auto add = [&](const std::vector<std::string>& nodes, const char* singular,
                       const char* plural) {
    if (nodes.empty()) return;
    const bool is_short = nodes.size() <= 4;
    clauses.push_back((is_short ? join_with_and(nodes) : format_count(nodes.size(), "node")) + " " +
                      (nodes.size() == 1 ? singular : plural));
  };
  add(planned.joining, "joins", "join");
  add(planned.promoted, "takes over", "take over");
  add(planned.leaving, "is removed", "are removed");
  return clauses.empty() ? "the scenario's steps run" : join(clauses, ", and ");
}

bool is_atomic(scenario::Scenario scenario, const scenario::OperatorSpec& op) {
  scenario.operators = {op};
  return scenario::starts_atomic_migration(scenario);
}

bool is_cancelled(const scenario::OperatorSpec& op) {
  return std::ranges::any_of(op.steps, [](const oper::PlanStep& step) {
    return step.send &&
           to_upper(step.send->command_text.value).find(" CANCEL") != std::string::npos;
  });
}

// Returns "slot 7 moves from A to B", or "" if there is no operator.
std::string describe_procedure(const CheckTarget& target) {
  constexpr std::size_t kMaxClauses = 3;
  const scenario::Scenario& whole = target.whole();
  const std::string order = describe_unusual_order(whole);
  const auto documented = use_documented_steps(whole);
  std::vector<std::string> clauses;
  for (const scenario::OperatorSpec& op : whole.operators) {
    if (target.idle_tools.contains(op.name.value)) continue;
    std::string clause = describe_moves(whole, op);
    if (op.tool && op.tool->is_recovery()) {
      clause = op.tool->kind == oper::ToolKind::fix ? "--cluster fix runs" : "slotlab-resume runs";
    } else if (clause.empty()) {
      clause = describe_other_steps(whole, op);
    } else if (is_atomic(whole, op)) {
      clause += is_cancelled(op) ? " atomically until that is cancelled" : " atomically";
    } else if (documented && !has_same_steps(op.steps, documented->operators[0].steps)) {
      clause += order.empty() ? " with the scenario's steps" : " " + order;
    }
    append_if_absent(clauses, clause);
  }
  if (clauses.empty()) return {};
  const auto has_list = [](const std::string& text) { return text.find(" and ") != text.npos; };
  if (clauses.size() == 2 && std::ranges::any_of(clauses, has_list)) return join(clauses, ", and ");
  if (clauses.size() <= kMaxClauses) return join_with_and(clauses);
  const std::uint64_t slots = count_slots(
      protocol::intersect_ranges(protocol::kEverySlot, scenario::list_moved_slots(whole)));
  return fmt::format("{} operators {}", whole.operators.size(),
                     slots == 0 ? "run" : "move " + format_count(slots, "slot"));
}

}  // namespace

std::string describe_question(const CheckTarget& target, const AnswerScope& scope) {
  const scenario::Scenario& whole = target.whole();
  std::string faults = describe_fault_rules(whole);
  if (scope.needs_refusal)
    faults += (faults.empty() ? "" : " and ") + std::string("the destination refuses MIGRATE");
  const std::string procedure = describe_procedure(target);
  std::string text = faults + (procedure.empty() ? "" : " while " + procedure);
  if (faults.empty())
    text = procedure.empty() ? "the cluster runs without a fault" : procedure + ", without a fault";
  std::vector<std::string> details = {name_server(target)};
  const auto is_shard = [](const auto& node) { return node.joined && !node.replica_of; };
  const auto kept = static_cast<std::size_t>(std::ranges::count_if(whole.nodes, is_shard));
  if (whole.dump.omitted_shards > 0)
    details.push_back(
        fmt::format("{} of {} shards", kept, format_number(kept + whole.dump.omitted_shards)));
  if (const std::uint64_t keys = count_all_keys(whole))
    details.push_back(format_count(keys, "key"));
  const bool has_crash = contains(whole.faults, sim::FaultKind::crash, &scenario::FaultSpec::kind);
  if (has_crash && whole.master_names().size() == whole.nodes.size())
    details.emplace_back("no replicas");
  constexpr const char* kRestarts[] = {"restart from a snapshot", "append-only file",
                                       "no persistence"};
  if (scenario::can_restart_node(whole))
    details.emplace_back(kRestarts[static_cast<std::size_t>(whole.servers.persistence)]);
  if (scope.needs_more_masters())
    details.push_back(
        fmt::format("on {} masters, but not on {}", scope.masters, scope.other_masters));
  return fmt::format("{} ({})", text, join(details, ", "));
}

std::string describe_setting(const CheckTarget& target, const timed::Estimate* estimate) {
  if (target.is_textbook()) return target.title;
  const scenario::Scenario& whole = target.whole();
  std::vector<std::string> parts;
  for (const scenario::OperatorSpec& op : whole.operators) {
    if (!target.idle_tools.contains(op.name.value)) parts.push_back(describe_moves(whole, op));
  }
  std::erase(parts, "");
  if (!parts.empty() && scenario::starts_atomic_migration(whole))
    parts.emplace_back("with atomic migration");
  if (const std::string order = describe_unusual_order(whole); !order.empty())
    parts.push_back(order);
  const std::size_t masters = whole.master_names().size();
  parts.push_back(fmt::format("{}{} and {}", parts.empty() ? "" : "on ",
                              format_count(masters, "master"),
                              format_count(whole.nodes.size() - masters, "replica")));
  std::string text = join(parts, ", ") + "; " + format_count(count_all_keys(whole), "key");
  if (estimate && estimate->size.traffic > 0)
    text += fmt::format(", {} commands/s", format_number(estimate->size.traffic));
  const auto faults = run::list_fault_rules(whole);  // A single one is that of the question.
  if (estimate && (faults.size() > 1 || std::ranges::any_of(faults, &scenario::FaultSpec::any)))
    text += "; " + join_with_and(map_to_vector(faults, scenario::format_fault_name));
  if (estimate && !estimate->server.empty()) text += "; timed on " + estimate->server;
  const std::string reductions = describe_reductions(target);
  return make_sentence(text) + (reductions.empty() ? "" : " " + reductions);
}

std::string describe_managed_service(const scenario::Scenario& scenario) {
  if (scenario.dump.managed_service.empty()) return {};
  return fmt::format(
      "This answer may not apply, because the cluster looks like one of {}. Such a service moves "
      "slots by its own methods, and may not let you run these steps or the repair.",
      scenario.dump.managed_service);
}

std::string describe_omitted_shards(const scenario::Scenario& scenario) {
  const scenario::DumpNotes& dump = scenario.dump;
  if (dump.omitted_shards == 0) return {};
  return fmt::format("The simulation leaves out {}{}.",
                     format_count(dump.omitted_shards, "uninvolved shard"),
                     dump.heir.empty() ? "" : ", and " + dump.heir + " has their slots");
}

std::string describe_real_nodes(const scenario::Scenario& scenario) {
  if (!scenario.nodes.front().real_address) return {};
  std::vector<std::string> lines;
  for (const std::string& master : scenario.master_names()) {
    std::vector<std::string> members;
    for (const scenario::NodeSpec& node : scenario.nodes) {
      if (node.real_address && node.replica_of.value_or(node.name).value == master)
        members.push_back(node.name.value + " is " + node.real_address->format());
    }
    lines.push_back(join(members, ", "));
  }
  lines.push_back(describe_skipped_text(scenario.dump));
  std::erase(lines, "");
  return join(lines, "\n") +
         "\nCLUSTER NODES does not show the version, the settings or the keys, so these are "
         "Slotlab's. The current epoch is taken to be the greatest epoch in the file.";
}

}  // namespace slotlab::cli
