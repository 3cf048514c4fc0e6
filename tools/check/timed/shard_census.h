// The shards of a cluster before and after one timed run, for an operator who rehearses a change.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/protocol/slot_ranges.h"
#include "tools/cluster/run/run_context.h"

namespace slotlab::timed {

// The keys are those of the scenario, without the traffic's.
struct ShardState {
  std::vector<std::string> nodes = {};  // the master first; empty if the shard does not exist
  protocol::SlotRanges slots = {};
  std::optional<std::uint64_t> keys = 0;  // of the master; unknown if that is down
  auto members() { return std::tie(nodes, slots, keys); }
};

struct ShardChange {
  std::string name = {};  // of its first master
  ShardState before = {}, after = {};
  std::uint64_t most_keys = 0;  // at any time
  auto members() { return std::tie(name, before, after, most_keys); }
};

struct ClusterChange {
  std::vector<ShardChange> shards = {};  // empty unless changes_topology()
  std::vector<std::string> down_nodes = {};
  run::UnmetMembers unmet = {};
  auto members() { return std::tie(shards, down_nodes, unmet); }
};

// Whether the operators are to change roles or members, or to move slots between more than two
// masters.
bool changes_topology(const scenario::Scenario& scenario);

class ShardCensus {
 public:
  explicit ShardCensus(const run::RunContext& context) : context_(context) {}

  // Call before a command is sent. A shard has the most keys just before it gives some away.
  void record_request(const std::string& node, const protocol::Args& args);
  void record_crash(const std::string& node);  // Call before it occurs.
  ClusterChange finish();                      // REQUIRES: the run has ended.

 private:
  std::optional<std::uint64_t> count_keys(const std::string& node);

  const run::RunContext& context_;
  std::vector<std::string> keys_;                   // filled when they are first counted
  std::set<std::string> receivers_;                 // of keys, since they were last counted
  std::map<std::string, std::uint64_t> most_keys_;  // by the initial master of the node
};

}  // namespace slotlab::timed
