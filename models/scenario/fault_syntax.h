// The names, targets and options of each fault kind. The `faults` and `script` of a scenario, the
// control language, transcripts and `slotlab list faults` share this table.
// sim/system/fault_kinds.h defines the semantics.
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "models/scenario/scenario.h"
#include "sim/system/fault.h"

namespace slotlab::scenario {

struct FaultSyntax {
  sim::FaultKind kind;
  std::string_view key;            // "drop-reply"
  std::string_view recovery_name;  // "restart"; empty if there is no recovery
  std::string_view noun;           // "dropped reply", as in "1 dropped reply to operator"
  // `callers` are operators and clients.
  enum class TargetKind : std::uint8_t { nodes, operators, callers, pairs } target_kind;
  std::string_view recovery_key;  // the key of `faults` that controls recovery; may be empty
  // Its other keys in `faults`: "symmetric", "max-delay-ms", "power-loss" or "restart-binary".
  std::array<std::string_view, 2> option_keys;
  std::string_view description;
  std::string_view command = {};  // if set, the fault consists in sending this to its target

  bool has_recovery() const { return !recovery_name.empty(); }
  bool has_delay() const { return std::ranges::count(option_keys, "max-delay-ms") > 0; }
  bool targets_pairs() const { return target_kind == TargetKind::pairs; }
  bool targets_operators() const {
    return target_kind == TargetKind::operators || target_kind == TargetKind::callers;
  }
};

// Indexed by FaultKind.
const std::array<FaultSyntax, sim::kFaultKindCount>& fault_syntax_table();
const FaultSyntax& fault_syntax(sim::FaultKind kind);

// Returns the name of a fault or recovery, such as "crash" or "restart".
std::string fault_keyword(const sim::Fault& fault);
// The inverse of fault_keyword(). The result has no target yet. Returns nullopt for any other text.
std::optional<sim::Fault> parse_fault_keyword(std::string_view keyword);

// Returns the words of FaultSyntax::command, if any.
std::vector<std::string> make_fault_command(sim::FaultKind kind);

// Adds a target such as "A" or "A+B1", which must consist of `names`. `noun` says what they are.
// Returns "", or else why the target is invalid.
[[nodiscard]] std::string add_fault_target(const Sourced<std::string>& target,
                                           const std::vector<std::string>& names,
                                           std::string_view noun, FaultSpec& fault);
// Returns the targets as they are written, such as "A+B1" and "C".
std::vector<std::string> format_fault_targets(const FaultSpec& fault);
// Returns the size of the largest of FaultSpec::groups, or 1 if there are none.
std::size_t count_nodes_per_fault(const FaultSpec& fault);

// Returns the actors that the fault can occur at, with 'any' resolved. For a failover, these are
// the nodes that can get the command: a master stands for its replicas.
std::vector<std::string> list_fault_targets(const Scenario& scenario, const FaultSpec& fault);
// Says that a failover has no replica to promote, or returns "".
std::string describe_missing_replica(const Scenario& scenario, const FaultSpec& fault);

// Whether the fault can stop a model node or break one of its links.
bool can_affect_model_nodes(const FaultSpec& fault);

// Returns the name printed with the bounds, such as "permanent partition between A and B".
std::string format_fault_name(const FaultSpec& fault);

}  // namespace slotlab::scenario
