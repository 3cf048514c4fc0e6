#include "tools/cli/commands/report/order_report.h"

#include <fmt/format.h>

#include <map>

#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/brief_report.h"
#include "tools/cli/report/layout.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kMaxOrdersShown = 6;  // Per group in the text report.

// An order fails if it breaks a `necessary` constraint, and passes if it meets all `sufficient`.
std::string format_order_constraints(const crash_points::OrderAnalysis& analysis) {
  if (analysis.necessary.empty()) return {};
  const bool is_sufficient = !analysis.sufficient.empty();
  std::vector<std::string> constraints;
  for (const auto& [before, after] : is_sufficient ? analysis.sufficient : analysis.necessary) {
    constraints.push_back(fmt::format("step {} before step {}", before, after));
  }
  if (!is_sufficient) return wrap_list("Necessary: ", constraints) + "\n";
  return wrap_list("Necessary, and sufficient if all steps complete: ", constraints) + "\n";
}

std::string format_order_groups(const crash_points::OrderAnalysis& analysis) {
  std::map<std::string, std::vector<std::string>> groups;  // The orders, by their answer.
  for (const crash_points::OrderResult& order : analysis.orders) {
    std::string answer = wrap_text(fmt::format("{}: ", answer_name(order.check.decision.answer)),
                                   describe_answer(order.check));
    if (order.omits_fault)
      answer += "  A fault cannot occur, because its two steps are reversed.\n";
    groups[answer].push_back(join(order.steps, " "));
  }
  std::string text;
  for (const auto& [answer, orders] : groups) {
    text += answer + wrap_list("  Orders: ", orders, kMaxOrdersShown) + "\n";
  }
  return text;
}

Json constraint_to_json(const crash_points::OrderConstraint& constraint) {
  return {{"before", constraint.before}, {"after", constraint.after}};
}

}  // namespace

CommandReport make_order_report(const CheckTarget& target,
                                const crash_points::OrderAnalysis& analysis,
                                const std::string& setting) {
  CommandReport report =
      make_target_report(target, "slotlab-orders/3", AnalysisStatus::inconclusive);
  report.unchecked = analysis.unchecked;
  report.assumptions = analysis.assumptions;
  report.details["necessary"] = map_to_vector(analysis.necessary, constraint_to_json);
  report.details["sufficient"] = map_to_vector(analysis.sufficient, constraint_to_json);
  for (const crash_points::OrderResult& order : analysis.orders) {
    const Json question = {{"steps", order.steps}, {"omits_fault", order.omits_fault}};
    report.details["orders"].push_back(add_brief_answer(order.check, question, report));
  }
  const auto answers = map_to_vector(analysis.orders, [](const auto& each) { return &each.check; });
  conclude_answers(answers, "order", "of the steps (" + format_dialect(target.dialect) + ")",
                   report);
  report.text += "\n" + format_order_constraints(analysis) + format_order_groups(analysis);
  report.text += wrap_text("Setting:    ", setting) + format_assumptions(report.assumptions);
  return report;
}

}  // namespace slotlab::cli
