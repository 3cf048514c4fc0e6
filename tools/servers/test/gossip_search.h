// Explores all gossip interleavings from the state in which a program leaves model nodes.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "tools/servers/test/program_context.h"

namespace slotlab::test {

// Caches its results. May be used by several threads at once.
class GossipSearch {
 public:
  explicit GossipSearch(const ToolTestOptions& options) : options_(options) {}

  // Reports a violation if some order of gossip leaves `slot`, or an open or disputed
  // slot, without an owner. The search needs model nodes that all run and know each other. If it
  // cannot run, or must omit the replicas to fit the state limit, this sets `search_skipped`.
  void check(serve::ClusterServer& server, protocol::Slot slot, ProgramContext& context,
             TestRun& run);

 private:
  properties::SnapshotResult search(const properties::ClusterSnapshot& members,
                                    const std::string& dialect, protocol::Slot slot);

  const ToolTestOptions& options_;
  std::mutex mutex_;
  std::map<std::string, properties::SnapshotResult> results_;  // by the slot and the nodes' views
};

}  // namespace slotlab::test
