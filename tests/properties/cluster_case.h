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

struct MigrationCase {
  std::size_t source = 0;
  std::size_t destination = 0;  // an index among the other masters
  bool is_atomic = false;       // ignored if the dialect has no atomic slot migration
  bool skips_importing = false;
  bool assigns_source_first = false;  // step 5 of the manual before step 4
  bool notifies_others = false;       // step 6
  bool has_key = false;
};

struct FaultCase {
  enum class Kind { crash, permanent_crash, power_loss, pause, partition, abort, drop_reply };
  Kind kind = Kind::crash;
  std::size_t node = 0;  // masters come first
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

// Returns a scenario file without the `check` and `expect` keys. Automatic failover is on if there
// is a replica.
std::string format_scenario(const ClusterCase& cluster);

inline std::ostream& operator<<(std::ostream& out, const ClusterCase& cluster) {
  return out << format_scenario(cluster);
}

}  // namespace slotlab::generators
