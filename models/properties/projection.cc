#include "models/properties/projection.h"

#include <algorithm>
#include <typeinfo>

#include "models/properties/view.h"

namespace slotlab::properties {
namespace {

// Of a node: its slot tables, the nodes and roles that it knows, its own config epoch and its keys.
// Failure detection, elections and replication offsets are left out. Of any other actor: all.
void encode_slots_and_keys(const sim::Actor& actor, sim::Encoder& out) {
  if (typeid(actor) != typeid(node::Node)) {
    actor.encode(out);
    return;
  }
  const node::NodeState& state = static_cast<const node::Node&>(actor).state();
  for (const node::DurableState* config : {&state.config, &state.written}) {
    sim::encode(out, std::tie(config->me, config->owner));
    sim::encode(out, std::tie(config->migrating_to, config->importing_from));
    sim::encode(out, config->nodes.size());
    for (const auto& [id, record] : config->nodes) {
      sim::encode(out, std::tie(id, record.replica, record.handshake));
      if (id == config->me) sim::encode(out, std::tie(record.master, record.config_epoch));
    }
  }
  sim::encode(out, state.keys);
}

// The properties whose predicates read nothing else.
constexpr std::string_view kSlotAndKeyProperties[] = {
    // ownership.cc
    "slot-has-owner", "one-owner", "unique-epochs", "views-agree", "no-open-slots",
    "migration-peers-are-masters",
    // keys.cc
    "no-orphaned-keys", "no-key-loss",
    // failover.cc
    "replicas-have-master",
    // clients.cc
    "no-lost-writes", "linearizable", "bounded-redirects", "clients-terminate", "client-error",
    "duplicate-key",
    // reachability.cc
    "procedure-terminates", "procedure-done", "operator-aborted", "command-refused", "crashed",
    "paused", "partitioned", "owner-changed", "unowned", "conflicting-claims", "epoch-collision",
    "promoted", "promoted-and-unowned", "demoted"};

}  // namespace

sim::Projection choose_projection(std::string_view name) {
  return std::ranges::count(kSlotAndKeyProperties, name) > 0 ? encode_slots_and_keys : nullptr;
}

}  // namespace slotlab::properties
