// `check --all-orders` repeats a check for every order of the initial config epochs and node IDs.
// This report has one combined verdict per property, and names one order as the example.
#include "tools/cli/report/initial_orders_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "models/scenario/default_checks.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/table.h"

namespace slotlab::cli {
namespace {

std::string name_combined_verdict(sim::Verdict verdict, sim::Modality modality) {
  const bool is_goal = modality == sim::Modality::sometimes;  // Some run must reach it.
  if (verdict == sim::Verdict::violated) return is_goal ? "UNREACHABLE" : "VIOLATED";
  return is_goal && verdict == sim::Verdict::holds ? "reached" : verdict_name(verdict);
}

TableRow make_orders_row(const InitialOrdersResult& result, std::size_t index) {
  const sim::Property& property = result.example_target.properties[index];
  const PropertyOverOrders& combined = result.properties[index];
  std::string text = fmt::format("in {} of {} orders", combined.orders, result.orders);
  const bool has_severities = combined.severity && combined.expected_severity;
  const bool holds_within_bound =
      combined.verdict == sim::Verdict::bounded && combined.expected == sim::Verdict::holds;
  if (has_severities && combined.severity != combined.expected_severity) {
    text += fmt::format(", at worst {} (expected: {})", sim::severity_name(*combined.severity),
                        sim::severity_name(*combined.expected_severity));
  } else if (combined.expected == combined.verdict) {
    text += " (as expected)";
  } else if (combined.expected && !holds_within_bound) {
    text += fmt::format(" (expected: {})",
                        name_combined_verdict(*combined.expected, property.modality));
  }
  return {property.name, name_combined_verdict(combined.verdict, property.modality), text};
}

// Adds a property to `report` as unchecked or as a finding, unless it passes. A finding takes its
// text from `example`, the report of one order, if that has the same severity.
void add_combined_result(const InitialOrdersResult& result, std::size_t index,
                         const Report& example, Report& report) {
  const PropertyOverOrders& combined = result.properties[index];
  const std::string& name = result.example_target.properties[index].name;
  const std::string text = fmt::format("{} in {} of {} orders", verdict_name(combined.verdict),
                                       combined.orders, result.orders);
  const sim::Verdict verdict = combined.verdict;
  const bool lacks_proof =
      verdict == sim::Verdict::bounded && result.status == Status::inconclusive;
  const bool holds_unexpectedly =
      verdict == sim::Verdict::holds && combined.expected == sim::Verdict::violated;
  if (verdict == sim::Verdict::inconclusive || lacks_proof) {
    report.unchecked.push_back(name + " is " + text);
  } else if (verdict == sim::Verdict::violated || holds_unexpectedly) {
    ReportedFinding finding{.property = name, .severity = combined.severity, .outcome = text};
    const auto shown = std::ranges::find(example.findings, name, &ReportedFinding::property);
    if (shown != example.findings.end() && shown->severity == combined.severity) {
      finding.outcome = shown->outcome;
      finding.cause = shown->cause;
    }
    report.findings.push_back(std::move(finding));
  }
}

}  // namespace

std::string format_initial_orders_answer(const InitialOrdersResult& result) {
  if (result.status == Status::passed) {
    return green("PASS") + "  The check passes in every order of config epochs and node IDs.\n\n";
  }
  if (result.status == Status::failed) return red("FAIL") + "  An expectation is not met.\n\n";
  return yellow("INCONCLUSIVE") + "  Some orders were not decided within the limits.\n\n";
}

std::string format_initial_orders(const InitialOrdersResult& result) {
  std::vector<TableRow> rows;
  // The first violation of a default property ends the search, and leaves the others undecided.
  const bool has_ended_early = result.status == Status::failed &&
                               scenario::has_default_checks(*result.example_target.scenario);
  for (std::size_t i = 0; i < result.properties.size(); ++i) {
    if (has_ended_early && result.properties[i].verdict == sim::Verdict::inconclusive) continue;
    rows.push_back(make_orders_row(result, i));
  }
  std::vector<std::string> epochs;
  for (const auto& [epoch, name] : result.example_order.epochs) {
    epochs.push_back(fmt::format("{} {}", name, epoch));
  }
  return fmt::format("{}\nChecked:    {} of {} orders of {}\nExample:    epochs {}; node IDs {}\n",
                     format_table(rows), result.checked_orders, result.orders,
                     result.permutes_epochs
                         ? "initial epochs and node IDs"
                         : "node IDs; the epochs are fixed because 'views' depends on them",
                     fmt::join(epochs, ", "), fmt::join(result.example_order.ids, " < "));
}

Report summarize_initial_orders(const InitialOrdersResult& result) {
  const Report example = summarize_check(result.example_target, result.example);
  Report report{.format = "slotlab-initial-orders/1",
                .status = result.status,
                .assumptions = example.assumptions};
  std::erase_if(report.assumptions, [](const auto& each) { return each.name == "initial-order"; });
  if (result.checked_orders < result.orders) {
    report.unchecked.push_back(
        fmt::format("{} of {} orders", result.orders - result.checked_orders, result.orders));
  }
  if (!result.example.unchecked().empty()) report.unchecked.push_back(result.example.unchecked());
  Json properties = Json::array();
  for (std::size_t i = 0; i < result.properties.size(); ++i) {
    const PropertyOverOrders& combined = result.properties[i];
    add_combined_result(result, i, example, report);
    properties.push_back(
        {{"name", result.example_target.properties[i].name},
         {"verdict", verdict_name(combined.verdict)},
         {"expected", combined.expected ? Json(verdict_name(*combined.expected)) : Json()},
         {"orders", combined.orders}});
  }
  Json epochs = Json::object();
  for (const auto& [epoch, name] : result.example_order.epochs) epochs[name] = epoch;
  report.details = {{"passed", result.status == Status::passed},
                    {"properties", std::move(properties)},
                    {"orders", result.orders},
                    {"checked_orders", result.checked_orders},
                    {"permutes_epochs", result.permutes_epochs},
                    {"example_epochs", std::move(epochs)},
                    {"example_ids", result.example_order.ids},
                    {"example", report_to_json(example)}};
  return report;
}

}  // namespace slotlab::cli
