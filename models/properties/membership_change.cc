#include "models/properties/membership_change.h"

#include "models/properties/view.h"

namespace slotlab::properties {

std::string describe_membership_change(const ActorRoles& roles, const sim::SystemView& view) {
  for (const sim::ActorId id : roles.nodes) {
    const node::DurableState& config = node_state(view, id).config;
    if (!config.handover) return {};
    if (std::string omission = view.actor(id).describe_omission(); !omission.empty())
      return omission;
    // A node cannot tell whether a peer that it has forgotten has really stopped.
    for (const sim::ActorId peer : roles.nodes) {
      if (is_live(view, peer) && !config.nodes.contains(node_state(view, peer).config.me))
        return "CLUSTER FORGET of a running node is not modelled in the dialect handover";
    }
  }
  return {};
}

}  // namespace slotlab::properties
