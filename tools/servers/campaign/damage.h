// The damage of a run, in a form in which the runs of two binaries can be compared.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/cluster/run/run_request.h"

namespace slotlab::run {

struct DamageKind {
  enum class Rank : std::uint8_t {  // from the mildest to the worst
    unstable,                       // The cluster keeps changing, so the run has no outcome.
    open_check,  // A check has no result, for example because a replica is not in sync.
    violation,   // of a property, whatever the outcome is
    unserved_keys,
    unowned_slots,
    lost_keys,
    server_failure,
  };
  Rank rank = Rank::violation;
  std::string name = {};    // "lost-keys", or the name of the property
  std::string detail = {};  // tells defects apart, such as two failed assertions of a server

  auto operator<=>(const DamageKind&) const = default;
  auto members() { return std::tie(rank, name, detail); }
};

// Returns a noun phrase such as "data loss" or "a violation of views-agree".
std::string describe_damage_kind(const DamageKind& kind);
// Returns the name for accepting it in a family of experiments, such as "lost-keys:manual/wait".
// If the kind has a detail, the name ends with a checksum of that.
std::string name_damage(const DamageKind& kind, const std::string& family);

struct DamageSummary {
  struct Entry {
    DamageKind kind;
    std::uint64_t extent = 0;  // in keys or slots, or else 1; never 0
    auto members() { return std::tie(kind, extent); }
  };
  std::vector<Entry> entries = {};  // one for each kind

  std::uint64_t get(const DamageKind& kind) const;
  void add(const DamageKind& kind, std::uint64_t extent = 1);
  void add(const DamageSummary& other);
  // Whether this has more damage of `kind`, and not in exchange for less of a worse kind. So a
  // patch that turns a loss of data into an outage has made nothing worse.
  bool exceeds(const DamageSummary& other, const DamageKind& kind) const;
  auto members() { return std::tie(entries); }
};

// Returns the damage of the judge's outcome, whether or not Redis Cluster permits it: a loss that
// is documented must not become more frequent either.
DamageSummary measure_damage(const properties::Outcome& outcome);
DamageSummary measure_damage(const properties::Violation& violation);
// Whether the check is about a side of the servers on which the outcome does not depend.
bool is_auxiliary_check(const std::string& name);
// Returns the violations that are failures (see select_fail_on()), the auxiliary checks without a
// result, and the damage of the outcome, even if the scenario names other properties.
DamageSummary measure_damage(const scenario::Scenario& scenario, const RunOutcome& outcome,
                             std::optional<sim::Severity> fail_on);

}  // namespace slotlab::run
