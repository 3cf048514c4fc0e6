// Predicts how each node replies to a read of given keys. The commands are sent to model nodes that
// are initialized from the cluster's state.
#pragma once

#include <string>
#include <vector>

#include "models/scenario/scenario.h"
#include "tools/analysis/context.h"
#include "tools/analysis/diagnose/evidence/evidence.h"

namespace slotlab::repair {

// The keys of one GET or MGET; not empty.
using RouteQuery = std::vector<std::string>;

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
  RouteQuery keys;
  std::vector<protocol::Slot> slots;  // distinct, in the order of the keys
  std::vector<NodeReplies> replies;   // one for each node
};

struct RoutingResult {
  std::vector<Route> routes;         // one for each query
  std::vector<std::string> unknown;  // reasons why real nodes may not reply as the model does

  // Status::failed if some query is served by no node.
  Status status() const;
};

// Routes the queries in the initial state of a scenario.
// REQUIRES: a query with several keys shares none with another query.
RoutingResult route_keys(const scenario::Scenario& scenario, const std::string& dialect,
                         const std::vector<RouteQuery>& queries);
// Routes the queries in a real cluster. ERRORS: as for import_topology().
RoutingResult route_keys(const Evidence& evidence, const std::vector<RouteQuery>& queries);

}  // namespace slotlab::repair
