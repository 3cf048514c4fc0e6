#include "tools/cli/report/assumptions.h"

#include "tools/cli/report/wrap.h"

namespace slotlab::cli {

std::string join_assumptions(const std::vector<scenario::Assumption>& assumptions) {
  std::string text;
  for (const auto& assumption : assumptions) text += (text.empty() ? "" : "; ") + assumption.text;
  return text;
}

std::string format_assumptions(const std::vector<scenario::Assumption>& assumptions) {
  return assumptions.empty() ? "" : wrap_text("Assumes:    ", join_assumptions(assumptions));
}

nlohmann::ordered_json assumptions_to_json(const std::vector<scenario::Assumption>& assumptions) {
  auto json = nlohmann::ordered_json::object();
  for (const auto& assumption : assumptions) json[assumption.name] = assumption.text;
  return json;
}

}  // namespace slotlab::cli
