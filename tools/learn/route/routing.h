// Predicts how each node replies to a read of given keys, by sending that read to model nodes.
#pragma once

#include <string>
#include <vector>

#include "models/scenario/import.h"
#include "tools/check/context.h"

namespace slotlab::route {

// The keys of one GET or MGET; not empty.
using Query = std::vector<std::string>;

struct NodeReplies {
  std::string node;  // address, or name in a scenario
  // The reply depends on which of the keys the node stores, which the topology does not show. These
  // are the errors if it stores none, only the first, or all of them; "" means that it serves them.
  std::string none, first, all;
  std::string redirects_to = {};  // the node to which `all` sends the client, if any
  bool serves() const { return none.empty() || all.empty(); }
  bool is_uniform() const { return none == first && first == all; }
};

struct Route {
  Query keys;
  std::vector<protocol::Slot> slots;  // distinct, in the order of the keys
  std::vector<NodeReplies> replies;   // one for each node
};

struct RoutingResult {
  std::vector<Route> routes;         // one for each query; none depends on the other queries
  std::vector<std::string> unknown;  // reasons why real nodes may not reply as the model does

  // AnalysisStatus::failed if some query is served by no node, and nothing is unknown.
  AnalysisStatus status() const;
};

// Routes the queries in the initial state of a scenario. The slots that it does not mention have
// the owners that `slotlab serve` gives them.
RoutingResult route_keys(const scenario::Scenario& scenario, const std::string& dialect,
                         const std::vector<Query>& queries);
// Routes the queries in a cluster whose nodes all agree with the CLUSTER NODES output of one.
// ERRORS: as for scenario::import_tables().
RoutingResult route_keys(const scenario::NodesTable& view, const std::string& dialect,
                         const std::vector<Query>& queries);

}  // namespace slotlab::route
