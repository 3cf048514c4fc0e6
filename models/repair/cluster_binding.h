// Binds the model's node names (A, B1) to the ids and addresses of a real cluster.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "models/operator/binding.h"
#include "models/scenario/import.h"

namespace slotlab::repair {

class ClusterBinding {
 public:
  ClusterBinding() = default;
  // REQUIRES: `cluster` was imported from `dumps`.
  ClusterBinding(const scenario::ImportResult& cluster,
                 const std::vector<scenario::NodesDump>& dumps);

  // Returns the arguments to send to a real node. CLUSTER MEET also gets the bus port, unless that
  // is the default.
  std::vector<std::string> resolve(const std::vector<oper::CommandArg>& args) const;

 private:
  oper::Binding binding_;
  std::map<std::string, std::string> custom_bus_ports_;  // by node id
};

// Replaces the node names in `text` with addresses.
std::string substitute_addresses(const scenario::ImportResult& cluster, const std::string& text);

}  // namespace slotlab::repair
