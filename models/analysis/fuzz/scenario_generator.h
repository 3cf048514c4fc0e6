// Generates random scenarios that combine routine cluster procedures. The seed determines the
// procedures, their nodes, whether they overlap, the initial epoch order, the client and the fault.
// The result is formatted as a scenario file, so any command can load it.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "models/protocol/dialect.h"
#include "sim/random/random.h"

namespace slotlab::cli {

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
  std::size_t slot_index = 0;       // Index into kTaggedSlots.
  std::string from, to;             // Node names. For a failover, the master and its replica.
  bool waits_for_previous = false;  // Starts only after the previous procedure has finished.
  bool operator==(const GeneratedProcedure&) const = default;
};

struct GeneratedScenario {
  std::array<int, 3> epochs = {1, 2, 3};       // Config epochs of A, B and C.
  std::vector<GeneratedProcedure> procedures;  // One to three.
  bool has_client = false;  // A client reads and writes a key in the first migrated slot.
  std::string fault;        // An entry of 'faults', such as "crash: any"; empty for no fault.
  bool operator==(const GeneratedScenario&) const = default;
};

// Generates a scenario without a fault.
GeneratedScenario generate_scenario(sim::Random random, const protocol::Dialect& dialect);
std::string generate_fault(sim::Random random);
// Removes the operators and the client unless they are named in `active_actors`. Returns the
// scenario unchanged if no operator would remain.
GeneratedScenario restrict_to_actors(const GeneratedScenario& generated,
                                     const std::set<std::string>& active_actors);

// Returns the scenario as YAML. If `violated` names a property, the scenario checks only that
// property and expects a violation. Otherwise it checks the default properties and expects them to
// hold.
std::string format_generated_scenario(const GeneratedScenario& generated,
                                      const std::string& dialect, const std::string& violated = {});
// Example: "migration of slot 3300 from A to B, concurrently with failover from B to B1".
std::string describe_procedures(const GeneratedScenario& generated);
// Omits nodes and slots: "migration + reshard, then fix", where "+" means concurrently.
std::string describe_procedure_kinds(const GeneratedScenario& generated);

}  // namespace slotlab::cli
