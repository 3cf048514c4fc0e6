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

struct FaultTerms {
  sim::FaultKind kind;
  std::string_view key;  // "drop-reply"
  std::string_view noun;  // "dropped reply", as in "1 dropped reply to operator"
  // `callers` are operators and clients.
  enum class Who : std::uint8_t { nodes, operators, callers, pairs } who;
  std::string_view mends;  // key that controls recovery; may be empty
  std::string_view detail;  // key specific to this fault kind; may be empty
  std::string_view meaning;

  bool of_operators() const { return who == Who::operators || who == Who::callers; }
};

// Indexed by FaultKind.
const std::array<FaultTerms, sim::kFaultKinds>& all_fault_terms();
const FaultTerms& terms_of(sim::FaultKind kind);

// Returns the name printed with the bounds, such as "permanent partition between A and B".
std::string fault_name(const FaultSpec& fault);

}  // namespace slotlab::scenario
