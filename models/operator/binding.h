// Maps the names in a Plan to the actors, node ids and addresses of one cluster.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "models/operator/plan.h"
#include "models/protocol/directory.h"

namespace slotlab::oper {

// The progress that another operator must make before a step starts.
struct Dependency {
  sim::ActorId actor = sim::kNoActor;
  std::uint32_t finished = 0;  // required number of finished steps; 0: ended with any outcome
  std::string description;     // such as "second has ended"
};

struct Binding {
  protocol::Directory nodes;
  std::map<std::string, Dependency> dependencies;  // keyed by PlanStep::wait_for

  // ERRORS: both throw std::invalid_argument for an unknown node name.
  const protocol::Identity& find_node(const std::string& name) const;
  // Returns the arguments to send: node names become ids or addresses.
  std::vector<std::string> resolve(const std::vector<CommandArg>& args) const;

  std::string replace_ids_with_names(std::string_view reply) const;
};

}  // namespace slotlab::oper
