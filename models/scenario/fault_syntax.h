// The scenario syntax of each fault kind: its key, targets and options. The loader, the writer and
// `slotlab list faults` share this table. sim/system/fault_kinds.h defines the semantics.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "models/scenario/scenario.h"
#include "sim/system/fault.h"

namespace slotlab::scenario {

struct FaultSyntax {
  sim::FaultKind kind;
  std::string_view key;   // "drop-reply"
  std::string_view noun;  // "dropped reply", as in "1 dropped reply to operator"
  // `callers` are operators and clients.
  enum class TargetKind : std::uint8_t { nodes, operators, callers, pairs } target_kind;
  std::string_view recovery_key;  // key that controls recovery; may be empty
  std::string_view option_key;    // key specific to this fault kind; may be empty
  std::string_view description;

  bool targets_operators() const {
    return target_kind == TargetKind::operators || target_kind == TargetKind::callers;
  }
};

// Indexed by FaultKind.
const std::array<FaultSyntax, sim::kFaultKindCount>& fault_syntax_table();
const FaultSyntax& fault_syntax(sim::FaultKind kind);

// Returns false for the kinds that can be injected only into server binaries.
inline bool is_modelled(sim::FaultKind kind) {
  return static_cast<std::size_t>(kind) < sim::kRuleFaultKindCount;
}

// Returns the name printed with the bounds, such as "permanent partition between A and B".
std::string format_fault_name(const FaultSpec& fault);

}  // namespace slotlab::scenario
