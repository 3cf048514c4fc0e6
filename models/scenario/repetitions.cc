#include "models/scenario/repetitions.h"

#include <optional>

#include "sim/base/ranges.h"

namespace slotlab::scenario {
namespace {

using StepLabel = std::optional<Sourced<std::string>>;

// Returns the first or the last step of `part` that repeats `label`.
StepLabel find_repeated_step(const oper::Plan& part, const StepLabel& label, bool wants_last) {
  StepLabel found;
  for (const oper::Step& step : part) {
    if (label && step.base_label() == label->value && (wants_last || !found)) found = step.label;
  }
  return found;
}

// Returns nothing unless every part has both ends of the window.
std::vector<WindowSpec> repeat_window(const WindowSpec& window, const oper::Plan& steps) {
  const std::vector<oper::Plan> parts = split_repetitions(steps);
  std::vector<WindowSpec> windows;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    WindowSpec& copy = windows.emplace_back(window);
    copy.after = find_repeated_step(parts[i], window.after, /*wants_last=*/false);
    copy.before = find_repeated_step(parts[i], window.before, /*wants_last=*/true);
    if (copy.after.has_value() != window.after.has_value() ||
        copy.before.has_value() != window.before.has_value()) {
      return {};
    }
    if (!copy.after && i > 0) copy.after = parts[i - 1].back().label;
    if (!copy.before && i + 1 < parts.size()) copy.before = parts[i + 1].front().label;
  }
  return windows;
}

}  // namespace

std::vector<oper::Plan> split_repetitions(const oper::Plan& steps) {
  std::vector<oper::Plan> parts(1);
  std::vector<std::string> seen;
  for (const oper::Step& step : steps) {
    const std::string label = step.base_label();
    if (contains(seen, label) && seen.back() != label) {
      parts.emplace_back();
      seen.clear();
    }
    seen.push_back(label);
    parts.back().push_back(step);
  }
  return parts;
}

void repeat_fault_windows(Scenario& scenario) {
  std::vector<FaultSpec> faults;
  for (const FaultSpec& fault : scenario.faults) {
    std::vector<WindowSpec> windows;
    for (const OperatorSpec& op : scenario.operators) {
      if (!fault.window || fault.window->operator_name != op.name.value) continue;
      windows = repeat_window(*fault.window, op.steps);
    }
    if (windows.empty()) faults.push_back(fault);
    for (const WindowSpec& window : windows) faults.emplace_back(fault).window = window;
  }
  scenario.faults = std::move(faults);
}

}  // namespace slotlab::scenario
