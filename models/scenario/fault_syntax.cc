// The fault syntax table and the formatting of fault names.
#include "models/scenario/fault_syntax.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace slotlab::scenario {
namespace {

using sim::FaultKind;
using Who = FaultTerms::Who;

constexpr std::array<FaultTerms, sim::kFaultKinds> kTerms = {{
    {FaultKind::crash, "crash", "crash", Who::nodes, "restart", "power-loss",
     "A node's process terminates and messages in flight to or from it are lost. It may restart from its persisted state."},
    {FaultKind::cut, "partition", "partition", Who::pairs, "heals", "symmetric",
     "The links between two sides fail in one or both directions and bus messages in flight are lost. The partition may heal."},
    {FaultKind::pause, "pause", "pause", Who::nodes, "", "",
     "A node is suspended temporarily. Messages to it are queued."},
    {FaultKind::stop, "abort", "abort", Who::operators, "", "",
     "An operator aborts its procedure between any two commands."},
    {FaultKind::lose_reply, "drop-reply", "dropped reply", Who::callers, "", "",
     "A command is executed, but its reply is lost."},
}};

constexpr bool terms_in_order() {
  for (std::size_t i = 0; i < kTerms.size(); ++i) {
    if (static_cast<std::size_t>(kTerms[i].kind) != i || kTerms[i].key.empty()) return false;
  }
  return true;
}
static_assert(terms_in_order(), "the table must list every FaultKind in order");

std::string what_happens(const FaultSpec& fault) {
  const FaultTerms& terms = terms_of(fault.kind);
  std::vector<std::string> names;
  for (const auto& actor : fault.actors) names.push_back(actor.value);
  if (terms.who != Who::pairs) {
    const std::string anybody = terms.of_operators() ? "any operator" : "any node";
    return fmt::format("{} {} {}", fault.power_loss ? "power loss" : terms.noun,
                       terms.who == Who::callers ? "to" : "of",
                       fault.any ? anybody : fmt::format("{}", fmt::join(names, " or ")));
  }
  if (fault.any)
    return fmt::format("{}{} between any two nodes", fault.both_ways ? "" : "one-way ", terms.noun);
  const auto middle = names.begin() + static_cast<std::ptrdiff_t>(fault.one_side);
  return fmt::format(
      fmt::runtime(fault.both_ways ? "{} between {} and {}" : "one-way {} from {} to {}"),
      terms.noun, fmt::join(names.begin(), middle, "+"), fmt::join(middle, names.end(), "+"));
}

}  // namespace

const std::array<FaultTerms, sim::kFaultKinds>& all_fault_terms() { return kTerms; }

const FaultTerms& terms_of(FaultKind kind) { return kTerms[static_cast<std::size_t>(kind)]; }

std::string fault_name(const FaultSpec& fault) {
  const std::string name = (fault.mends ? "" : "permanent ") + what_happens(fault);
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
