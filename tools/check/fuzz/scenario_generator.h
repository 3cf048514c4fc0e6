// Generates random scenarios that combine routine cluster procedures. The seed determines the
// procedures, their nodes, whether they overlap, the initial epoch order, the client and the fault.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab::fuzz {

enum class ProcedureKind : std::uint8_t {
  migration,                   // The steps of the CLUSTER SETSLOT documentation.
  aborted_migration,           // Opens a slot, then sends SETSLOT STABLE to both nodes.
  reshard,                     // A migration by `--cluster reshard`.
  fix,                         // `--cluster fix` on a partly migrated slot.
  failover,                    // CLUSTER FAILOVER, coordinated with the master.
  takeover,                    // CLUSTER FAILOVER TAKEOVER, without coordination.
  atomic_migration,            // Atomic slot migration (Valkey 9, Redis 8).
  cancelled_atomic_migration,  // Atomic slot migration followed by a cancel command.
};

struct GeneratedProcedure {
  ProcedureKind kind = ProcedureKind::migration;
  std::size_t slot_index = 0;       // Selects one of three slots; 0 to 2.
  std::string from, to;             // Node names. For a failover, the master and its replica.
  bool waits_for_previous = false;  // Starts only after the previous procedure has finished.
};

// The random choices that define a scenario.
struct GeneratedScenario {
  std::string dialect;
  std::array<protocol::Epoch, 3> epochs = {1, 2, 3};  // Config epochs of A, B and C.
  std::vector<GeneratedProcedure> procedures;         // At most three.
  bool has_client = false;  // A client reads and writes a key in the first migrated slot.
  std::optional<sim::FaultKind> fault;  // Injected at most once, at any target.
};

// `with_fault` does not affect the other choices.
// REQUIRES: `dialect` names a dialect.
GeneratedScenario generate_scenario(std::uint64_t seed, const std::string& dialect,
                                    bool with_fault);

// Builds the scenario. It checks that no slot, key or write is lost, that the views converge and
// that the procedures end.
scenario::Scenario make_scenario(const GeneratedScenario& generated);

}  // namespace slotlab::fuzz
