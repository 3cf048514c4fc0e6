// Text and JSON forms of a list of assumptions.
#include "cli/report/assumptions.h"

#include "cli/report/wrap.h"

namespace slotlab::cli {

std::string format_assumptions(const std::vector<scenario::Assumption>& assumptions) {
  std::string text;
  for (const auto& each : assumptions) text += (text.empty() ? "" : "; ") + each.text;
  return text.empty() ? text : wrapped("Assumes:    ", text);
}

nlohmann::ordered_json assumptions_to_json(const std::vector<scenario::Assumption>& assumptions) {
  auto json = nlohmann::ordered_json::object();
  for (const auto& each : assumptions) json[each.name] = each.text;
  return json;
}

}  // namespace slotlab::cli
