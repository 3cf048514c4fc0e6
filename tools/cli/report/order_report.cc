// Reports which orders of the steps of a procedure are safe, and the constraints that make them so.
#include "tools/cli/report/order_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "sim/base/quantities.h"
#include "tools/cli/report/assumptions.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/report.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

using crash_points::OrderAnalysis;
using crash_points::OrderResult;
using crash_points::OrderSafety;

constexpr std::size_t kMaxOrdersShown = 6;  // Per group in the text report.

std::set<std::string> format_summaries(const std::set<properties::ClusterSummary>& summaries) {
  std::set<std::string> lines;
  for (const auto& summary : summaries) lines.insert(properties::format_summary(summary));
  return lines;
}

bool is_bounded_order(const OrderResult& order) {
  return order.safety == OrderSafety::safe &&
         std::ranges::count(order.verdicts, sim::Verdict::bounded) > 0;
}

std::string format_order_outcome(const CheckTarget& target, const OrderResult& order) {
  std::vector<std::string> verdicts;
  for (std::size_t i = 0; i < order.verdicts.size(); ++i) {
    const sim::Property& property = target.properties[i];
    if (property.modality == sim::Modality::sometimes) continue;
    verdicts.push_back(fmt::format("{} {}", property.name, verdict_name(order.verdicts[i])));
  }
  // Indexed by OrderSafety.
  const std::string safety[] = {is_bounded_order(order) ? yellow("BOUNDED") : green("SAFE"),
                                red("UNSAFE"), yellow("INCONCLUSIVE"), yellow("BLOCKED")};
  std::string text = fmt::format("{}: {}\n", safety[static_cast<std::size_t>(order.safety)],
                                 fmt::join(verdicts, ", "));
  if (order.severity) text += wrap_text("  Severity:  ", severity_name(*order.severity));
  if (!order.blocked_reason.empty()) text += wrap_text("  Blocked:   ", order.blocked_reason);
  for (const std::string& fault : order.unreachable_faults) {
    text += wrap_text("  Fault:     ", fault + " (never injected)");
  }
  const std::set<std::string> without_faults = format_summaries(order.end_states);
  for (const std::string& end : without_faults) text += wrap_text("  End state: ", end);
  for (const std::string& end : format_summaries(order.end_states_with_faults)) {
    if (!without_faults.contains(end)) text += wrap_text("  End state: ", end + " (with faults)");
  }
  return text;
}

std::string format_order_conclusion(const OrderAnalysis& analysis) {
  const std::string total = format_count(analysis.order_count, "order");
  if (!analysis.coverage_gap.empty()) {
    return fmt::format("{}: {}\n", yellow("INCONCLUSIVE"), analysis.coverage_gap);
  }
  if (analysis.status != Status::passed) {
    return fmt::format("{}: not every order was fully checked (results for {} of {})\n",
                       yellow("INCONCLUSIVE"), analysis.orders.size(), total);
  }
  const auto safe = std::ranges::count(analysis.orders, OrderSafety::safe, &OrderResult::safety);
  const std::string label =
      analysis.max_delays ? "No violation with up to " + format_count(*analysis.max_delays, "delay")
                          : "Safe";
  std::string text = fmt::format("{}: {} of {}\n", label, safe, total);
  const auto blocked =
      std::ranges::count(analysis.orders, OrderSafety::blocked, &OrderResult::safety);
  if (blocked > 0) {
    text += fmt::format(
        "Blocked: {} (a step never completes; counted as neither safe nor unsafe)\n", blocked);
  }
  if (analysis.necessary.empty()) return text;
  const bool sufficient = !analysis.sufficient.empty();
  std::vector<std::string> constraints;
  for (const auto& [before, after] : sufficient ? analysis.sufficient : analysis.necessary) {
    constraints.push_back(fmt::format("step {} before step {}", before, after));
  }
  return text +
         wrap_list(sufficient ? "Necessary and sufficient for safety: " : "Necessary for safety: ",
                   constraints);
}

Json constraints_to_json(const std::vector<crash_points::OrderConstraint>& constraints) {
  Json json = Json::array();
  for (const auto& [before, after] : constraints) {
    json.push_back({{"before", before}, {"after", after}});
  }
  return json;
}

Json order_to_json(const CheckTarget& target, const OrderResult& order) {
  static constexpr const char* kSafetyNames[] = {"safe", "unsafe", "inconclusive", "blocked"};
  Json verdicts = Json::object();
  for (std::size_t i = 0; i < order.verdicts.size(); ++i) {
    verdicts[target.properties[i].name] = verdict_name(order.verdicts[i]);
  }
  return {
      {"steps", order.steps},
      {"safety",
       is_bounded_order(order) ? "bounded" : kSafetyNames[static_cast<std::size_t>(order.safety)]},
      {"severity", severity_or_null(order.severity)},
      {"verdicts", verdicts},
      {"blocked_reason", text_or_null(order.blocked_reason)},
      {"unreachable_faults", order.unreachable_faults},
      {"end_states", format_summaries(order.end_states)},
      {"end_states_with_faults", format_summaries(order.end_states_with_faults)},
      {"states", order.states}};
}

}  // namespace

std::string format_order_report(const CheckTarget& target, const OrderAnalysis& analysis) {
  std::vector<std::string> outcomes;  // In order of first occurrence.
  std::map<std::string, std::vector<std::string>> orders_by_outcome;
  for (const OrderResult& order : analysis.orders) {
    const std::string outcome = format_order_outcome(target, order);
    if (!orders_by_outcome.contains(outcome)) outcomes.push_back(outcome);
    orders_by_outcome[outcome].push_back(fmt::format("{}", fmt::join(order.steps, " ")));
  }
  std::string text = fmt::format("{}, {}\n\n{}\n", target.title, target.dialect,
                                 format_order_conclusion(analysis));
  for (const std::string& outcome : outcomes) {
    std::vector<std::string>& orders = orders_by_outcome[outcome];
    if (const std::size_t count = orders.size(); count > kMaxOrdersShown) {
      orders.resize(kMaxOrdersShown);
      orders.push_back(fmt::format("and {} more", count - kMaxOrdersShown));
    }
    text += outcome + wrap_list("  Orders:    ", orders) + "\n";
  }
  return text + format_assumptions(target.assumptions);
}

Json order_analysis_to_json(const CheckTarget& target, const OrderAnalysis& analysis) {
  Report report = make_target_report(target, "slotlab-orders/2", analysis.status);
  report.assumptions = target.assumptions;
  if (analysis.status != Status::passed) {
    report.unchecked.push_back(analysis.coverage_gap.empty() ? "not every order was fully checked"
                                                             : analysis.coverage_gap);
  }
  Json& json = report.details;
  json["max_delays"] = value_or_null(analysis.max_delays);
  json["total_orders"] = analysis.order_count;
  json["complete"] = analysis.status == Status::passed;
  json["coverage_gap"] = text_or_null(analysis.coverage_gap);
  json["necessary"] = constraints_to_json(analysis.necessary);
  json["sufficient"] = constraints_to_json(analysis.sufficient);
  json["orders"] = Json::array();
  for (const OrderResult& order : analysis.orders) {
    json["orders"].push_back(order_to_json(target, order));
    for (std::size_t i = 0; i < order.verdicts.size(); ++i) {
      const sim::Property& property = target.properties[i];
      if (order.verdicts[i] != sim::Verdict::violated) continue;
      if (property.modality == sim::Modality::sometimes) continue;
      report.findings.push_back({.property = property.name, .details = {{"steps", order.steps}}});
    }
  }
  return report_to_json(report);
}

}  // namespace slotlab::cli
