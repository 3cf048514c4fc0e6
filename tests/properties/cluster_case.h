// A RapidCheck generator of whole test cases: dialect, topology, epochs, node IDs, order of nodes,
// migrations and faults. Every value of ClusterCase is valid, because indices wrap around. Its
// members therefore shrink independently, towards two masters with nothing to do.
#pragma once

#include <rapidcheck.h>

#include <array>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

namespace slotlab::generators {

inline constexpr std::size_t kLastStep = 6;  // of a migration
inline constexpr int kFirstMovedSlot = 7;    // Each further migration moves the next slot.

struct MigrationCase {
  std::size_t source = 0;
  std::size_t destination = 0;  // an index among the other masters
  bool is_atomic = false;       // ignored if the dialect has no atomic slot migration
  bool skips_importing = false;
  bool assigns_source_first = false;  // step 5 of the manual before step 4
  bool notifies_others = false;       // step 6
  bool has_key = false;
};

// When a fault occurs under the scheduler. A search tries all times, and ignores this.
struct FaultTiming {
  std::size_t after_step = 0;    // 0 to kLastStep; see OperatorStep::position
  std::size_t steps_during = 0;  // It ends after so many further steps, or if one has to wait.
  // The time from the fault to the next step, and from the last of those steps to its end.
  std::size_t first_wait_ms = 0, last_wait_ms = 0;
  // If delays are permitted, the messages that its node sends during the step before it are held.
  bool follows_delay = false;
};

struct FaultCase {
  enum class Kind { crash, permanent_crash, power_loss, pause, partition, abort, drop_reply };
  Kind kind = Kind::crash;
  std::size_t node = 0;  // masters come first
  FaultTiming timing = {};
};

struct ClusterCase {
  static constexpr std::size_t kMaxNodes = 12;

  std::size_t dialect = 0;    // an index into protocol::version_names()
  std::string rule_switches;  // appended to the dialect, such as "+broadcast-after-import"
  std::size_t masters = 2;
  std::vector<std::size_t> replicas;  // the master of each
  // Sort keys by node. Equal keys leave the nodes in the order of their indices. The order of the
  // lines in the file decides the default schedule.
  std::array<std::size_t, kMaxNodes> epoch_order = {}, id_order = {}, line_order = {};
  std::optional<std::size_t> shared_epoch;  // this master starts with the epoch of the next one
  std::vector<MigrationCase> migrations;    // concurrent, one slot each
  std::vector<FaultCase> faults;            // each occurs at most once
  // Only the scheduler reads these.
  std::size_t seed = 0;     // of its latencies and timers
  std::size_t pace_ms = 0;  // the time before each step and fault

  std::size_t nodes() const { return masters + replicas.size(); }
  // These return indices of masters.
  std::size_t source(const MigrationCase& migration) const { return migration.source % masters; }
  std::size_t destination(const MigrationCase& migration) const {
    return (migration.source + 1 + migration.destination % (masters - 1)) % masters;
  }
};

struct CaseLimits {
  std::size_t masters = 3, replicas = 3, migrations = 2, faults = 2;
};

rc::Gen<ClusterCase> generate_cluster_case(const CaseLimits& limits);
// Generates only cases in which a master with a replica can fail, and a majority remains.
rc::Gen<ClusterCase> generate_failover_case(const CaseLimits& limits);

struct OperatorStep {
  std::size_t position = 1;  // 1 to kLastStep. The first SETSLOT NODE has 4, whoever receives it.
  std::string receiver;
  std::string command;  // If it is empty, the receiver migrates its keys to the destination.
};
std::vector<OperatorStep> list_steps(const ClusterCase& cluster, std::size_t migration);

std::string name_node(const ClusterCase& cluster, std::size_t index);  // "A" or "R1"
std::string format_dialect(const ClusterCase& cluster);
std::string format_nodes(const ClusterCase& cluster);  // the key `cluster` of a scenario

// Returns a scenario file without the `check` and `expect` keys. Automatic failover is on if there
// is a replica.
std::string format_scenario(const ClusterCase& cluster);

// Prints the scenario, and in comments what only the scheduler reads.
std::ostream& operator<<(std::ostream& out, const ClusterCase& cluster);

}  // namespace slotlab::generators
