#include "tools/cli/report/initial_orders_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "models/scenario/default_checks.h"
#include "tools/cli/report/table.h"

namespace slotlab::cli {
namespace {

std::string name_combined_verdict(sim::Verdict verdict, sim::Modality modality) {
  const bool is_goal = modality == sim::Modality::sometimes;
  if (verdict == sim::Verdict::violated) return is_goal ? "UNREACHABLE" : "VIOLATED";
  return is_goal && verdict == sim::Verdict::holds ? "reached" : verdict_name(verdict);
}

TableRow make_orders_row(const InitialOrdersResult& result, std::size_t index) {
  const sim::Property& property = result.example_target.properties[index];
  const PropertyOverOrders& combined = result.properties[index];
  std::string text = fmt::format("in {} of {} orders", combined.orders, result.orders);
  if (combined.severity && combined.expected_severity &&
      combined.severity != combined.expected_severity) {
    text += fmt::format(", at worst {} (expected: {})", sim::severity_name(*combined.severity),
                        sim::severity_name(*combined.expected_severity));
  } else if (combined.expected == combined.verdict) {
    text += " (as expected)";
  } else if (combined.expected && !(combined.verdict == sim::Verdict::bounded &&
                                    combined.expected == sim::Verdict::holds)) {
    text += fmt::format(" (expected: {})",
                        name_combined_verdict(*combined.expected, property.modality));
  }
  return {property.name, name_combined_verdict(combined.verdict, property.modality), text};
}

}  // namespace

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

Json initial_orders_to_json(const InitialOrdersResult& result, Json example) {
  Json properties = Json::array();
  for (std::size_t i = 0; i < result.properties.size(); ++i) {
    const PropertyOverOrders& combined = result.properties[i];
    properties.push_back(
        {{"name", result.example_target.properties[i].name},
         {"verdict", verdict_name(combined.verdict)},
         {"expected", combined.expected ? Json(verdict_name(*combined.expected)) : Json()},
         {"orders", combined.orders}});
  }
  Json epochs = Json::object();
  for (const auto& [epoch, name] : result.example_order.epochs) epochs[name] = epoch;
  return {{"format", "slotlab-initial-orders/1"},
          {"status", result_status_name(result.status)},
          {"passed", result.status == Status::passed},
          {"properties", std::move(properties)},
          {"orders", result.orders},
          {"checked_orders", result.checked_orders},
          {"permutes_epochs", result.permutes_epochs},
          {"example_epochs", std::move(epochs)},
          {"example_ids", result.example_order.ids},
          {"example", std::move(example)}};
}

}  // namespace slotlab::cli
