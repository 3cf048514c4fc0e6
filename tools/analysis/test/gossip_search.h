// Explores all gossip interleavings from the state in which a program leaves model nodes.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "tools/analysis/test/options.h"
#include "tools/cluster/serve/cluster_server.h"

namespace slotlab::test {

// Caches its results. May be used by several threads at once.
class GossipSearch {
 public:
  explicit GossipSearch(const ToolTestOptions& options) : options_(options) {}

  // Checks that `slot`, the open slots and the disputed slots keep an owner. Sets `search_skipped`
  // instead on server binaries, and unless all members run and know each other. Also sets it if the
  // state limit permits only a search among the masters.
  void check(serve::ClusterServer& server, protocol::Slot slot, TestOutcome& outcome);

 private:
  properties::SnapshotResult search(const properties::ClusterSnapshot& members,
                                    const std::string& dialect, protocol::Slot slot);

  const ToolTestOptions& options_;
  std::mutex mutex_;
  std::map<std::string, properties::SnapshotResult> results_;  // by the slot and the nodes' views
};

}  // namespace slotlab::test
