// What the operators have asked of the members and roles of the cluster. Commands can all succeed
// without that effect, as when one node is not told to forget another.
#pragma once

#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "tools/cluster/cluster.h"

namespace slotlab::run {

// The nodes that are not in the state that the last command about them has asked for.
struct UnmetMembers {
  std::vector<std::string> unremoved = {};   // A member still lists them after CLUSTER FORGET.
  std::vector<std::string> unjoined = {};    // They are outside the cluster after CLUSTER MEET.
  std::vector<std::string> unpromoted = {};  // They have replaced no master after CLUSTER FAILOVER.

  bool empty() const { return unremoved.empty() && unjoined.empty() && unpromoted.empty(); }
  auto members() { return std::tie(unremoved, unjoined, unpromoted); }  // for serialization
};

class RunContext;

class MemberRequests {
 public:
  // Call when an operator sends a command, whatever its reply will be.
  void record(const RunContext& context, const std::string& node, const protocol::Args& args);

  // Both REQUIRE: the run has ended. The members include the nodes that are not removed.
  std::vector<properties::NodeSnapshot> list_members(const RunContext& context) const;
  UnmetMembers find_unmet(const RunContext& context) const;

 private:
  using Nodes = std::vector<properties::NodeSnapshot>;
  Nodes list_staying_members(const RunContext& context, const Nodes& all) const;

  std::map<std::string, std::string> leaving_;  // by name, the ID to forget; a reset can change it
  std::set<std::string> joining_, promoted_;
  std::set<std::string> detached_;  // forgotten or reset at some time
};

}  // namespace slotlab::run
