// The connections of one round of a repair, which executes one plan, and the detection of changes
// that other clients or tools make meanwhile. Internal to this directory.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "tools/analysis/repair/executor.h"

namespace slotlab::repair {

struct RepairStop {  // thrown to end a round
  RepairOutcome outcome = RepairOutcome::failed;
  std::string reason = {};
  bool retry = false;  // the cause is likely to be temporary
};

// One connection to each node, opened on first use.
// ERRORS: all functions throw RepairStop if a reply is missing.
class Sessions {
 public:
  Sessions(Transport& transport, const Topology& topology)
      : transport_(transport), topology_(topology) {}
  const Topology& topology() const { return topology_; }

  // Pipelines the commands. Error replies are made printable. `grace` extends the timeout.
  std::vector<protocol::Reply> call_all(const std::string& node,
                                        const std::vector<protocol::Args>& commands,
                                        sim::Duration grace = {});
  protocol::Reply call(const std::string& node, const protocol::Args& args) {
    return std::move(call_all(node, {args}).front());
  }

  void reconnect_on_next_use();

  NodeFacts read_info(const std::string& node, const std::vector<std::string>& sections);

  // Throws RepairStop unless the node's own line of CLUSTER NODES is as diagnosed.
  void require_unchanged(const Member& member);
  void require_masters_unchanged();
  void start_watching_for_other_tools() { require_no_other_tool(); }  // reads the counters
  // Throws RepairStop if, since the watch started, a master has executed more MIGRATE or SETSLOT
  // commands than this object sent. Servers before 7.0 have no counter for SETSLOT. Also throws if
  // a master has been flushed since the diagnosis.
  void require_no_other_tool();
  // Returns how many keys the node has received by MIGRATE, or nullopt if it has no statistics.
  std::optional<std::uint64_t> count_restores(const std::string& node);

 private:
  struct Peer {
    std::unique_ptr<Session> session;
    std::optional<std::uint64_t> expected_calls;  // of MIGRATE and SETSLOT, without other tools
  };

  Transport& transport_;
  const Topology& topology_;
  std::map<std::string, Peer> peers_;
};

// Throws RepairStop if `now` counts more flushes than the member had at the diagnosis.
void require_no_flush(const Member& member, const Statistics& now);

// Describes an error reply or an unexpected one, and sets `retry` if the error is temporary.
RepairStop make_reply_stop(const std::string& node, const protocol::Args& args,
                           const protocol::Reply& reply);

}  // namespace slotlab::repair
