// Request routing; see docs/reference/protocol.md.
#include "models/node/serving/routing.h"

#include <fmt/format.h>

#include <algorithm>

#include <fmt/compile.h>
#include "models/node/handover_hooks.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/served_settings.h"
#include "models/node/serving/keyspace.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/rules.h"

namespace slotlab::node {
namespace {

// The slot state and key presence for one request.
struct KeyLookup {
  Slot slot = 0;
  std::optional<SlotClass> slot_class = {};
  NodeId owner = kNoNode;
  NodeId migrating_to = kNoNode;
  bool importing = false;
  bool multiple_keys = false;  // at least two different keys
  std::size_t existing = 0;
  std::size_t missing = 0;
};

Reply cluster_down(std::string_view text) {
  return Reply::error(fmt::format("CLUSTERDOWN {}", text));
}

Reply redirect(const Context& context, std::string_view code, Slot slot, NodeId to) {
  const protocol::Identity& target = context.settings.directory[to];
  return Reply::error(fmt::format(FMT_COMPILE("{} {} {}:{}"), code, slot,
                                  preferred_endpoint(context.settings, to), target.port));
}

Reply try_again() {
  return Reply::error("TRYAGAIN Multiple keys request during rehashing of slot");
}

// A Valkey replica knows its master's open slots but uses them only for READONLY connections.
bool uses_open_slots(const Context& context, const Connection& connection) {
  if (!context.rule(Rule::replicas_know_open_slots)) return true;
  const NodeRecord& mine = context.my_record();
  return !mine.replica || connection.readonly;
}

NodeId my_primary(const Context& context) {
  return context.rule(Rule::replicas_know_open_slots) ? top_master(context.state, context.me())
                                                      : context.me();
}

void inspect_open_slot(const Context& context, const RoutedRequest& request,
                       const Connection& connection, SlotClass slot, KeyLookup& lookup) {
  if (!uses_open_slots(context, connection)) return;
  const DurableState& config = context.state.config;
  if (lookup.owner == my_primary(context) && config.migrating_to[slot] != kNoNode) {
    lookup.migrating_to = config.migrating_to[slot];
  } else {
    lookup.importing = config.importing_from[slot] != kNoNode;
  }
  if (request.pubsubshard || (lookup.migrating_to == kNoNode && !lookup.importing)) return;
  if (request.queued && context.rule(Rule::exec_checks_key_presence)) return;
  for (const std::string& key : request.keys) {
    ++(key_exists(context, key) ? lookup.existing : lookup.missing);
  }
}

// Fills `lookup`. Returns an error for an unassigned slot or cross-slot keys; these take precedence
// over all other checks.
std::optional<Reply> lookup_keys(const Context& context, const RoutedRequest& request,
                                 const Connection& connection, KeyLookup& lookup) {
  lookup.slot = protocol::key_slot(request.keys.front());
  const auto slot = context.settings.slots.find_class(lookup.slot);
  lookup.slot_class = slot;
  if (slot) lookup.owner = context.state.config.owner[*slot];
  const bool cross_slot = std::ranges::any_of(
      request.keys | std::views::drop(1),
      [&](const std::string& key) { return protocol::key_slot(key) != lookup.slot; });
  if (lookup.owner == kNoNode && !(cross_slot && context.rule(Rule::crossslot_first))) {
    context.record(Effect::redirect, Trigger::unassigned, {.slot = slot});
    return cluster_down("Hash slot not served");
  }
  if (cross_slot) return Reply::error("CROSSSLOT Keys in request don't hash to the same slot");
  lookup.multiple_keys = std::ranges::any_of(
      request.keys, [&](const std::string& key) { return key != request.keys.front(); });
  inspect_open_slot(context, request, connection, *slot, lookup);
  return std::nullopt;
}

// Returns CLUSTERDOWN if the cluster state forbids the request.
std::optional<Reply> check_cluster_down(const Context& context, const RoutedRequest& request) {
  if (context.rule(Rule::cluster_down_checked_first)) return std::nullopt;  // see dispatch.cc
  if (context.state.memory.state_ok) return std::nullopt;
  if (request.pubsubshard) return std::nullopt;  // cluster-allow-pubsubshard-when-down yes
  if (!context.settings.reads_when_down) return cluster_down("The cluster is down");
  if (request.write) return cluster_down("The cluster is down and only accepts read commands");
  return std::nullopt;
}

// True if this node replicates `owner` and may serve the request as a read.
bool can_replica_serve(const Context& context, const RoutedRequest& request,
                       const Connection& connection, NodeId owner) {
  const NodeRecord& mine = context.my_record();
  if (!mine.replica || mine.master != owner) return false;
  if (request.write || request.has_queued_writes) return false;
  if (context.rule(Rule::replica_reads_by_flag) && !request.readonly_flag) return false;
  return connection.readonly || request.pubsubshard;
}

bool may_migrate_here(const Context& context) {
  return !context.rule(Rule::replicas_know_open_slots) || !context.my_record().replica;
}

}  // namespace

std::optional<Reply> route(const Context& context, const RoutedRequest& request,
                           const Connection& connection) {
  if (request.keys.empty()) return std::nullopt;
  KeyLookup lookup;
  if (auto rejection = lookup_keys(context, request, connection, lookup)) return rejection;
  const auto record = [&](Effect effect, Trigger trigger, NodeId peer = kNoNode) {
    context.record(effect, trigger,
                   {.peer = peer, .slot = lookup.slot_class, .key = request.keys.front()});
  };
  if (auto rejection = check_cluster_down(context, request)) {
    record(Effect::redirect, Trigger::cluster_down);
    return rejection;
  }
  const bool migrating = lookup.migrating_to != kNoNode;
  if ((migrating || lookup.importing) && request.migrate && may_migrate_here(context)) {
    return std::nullopt;  // MIGRATE runs locally on an open slot
  }
  if (migrating && lookup.missing > 0) {
    const bool partially_present =
        lookup.existing > 0 && context.rule(Rule::ask_with_missing_keys_tryagain);
    if (partially_present) {
      record(Effect::redirect, Trigger::some_keys);
      return try_again();
    }
    if (lookup.migrating_to == context.me()) {  // migrating to itself
      record(Effect::serve, Trigger::owner);
      return std::nullopt;
    }
    if (context.uses_handover() &&
        !handover::can_redirect(context.state, context.settings,
                                *context.settings.slots.find_class(lookup.slot))) {
      return Reply::error("TRYAGAIN The migration has not reached every node of its shards yet");
    }
    record(Effect::redirect, Trigger::missing_key, lookup.migrating_to);
    return redirect(context, "ASK", lookup.slot, lookup.migrating_to);
  }
  if (lookup.importing && (connection.asking || request.asking_flag)) {
    if (lookup.multiple_keys && lookup.missing > 0) {
      record(Effect::redirect, Trigger::some_keys);
      return try_again();
    }
    if (!request.asking_flag) record(Effect::serve, Trigger::importing);
    return std::nullopt;
  }
  const bool is_owner = lookup.owner == context.me();
  if (is_owner || can_replica_serve(context, request, connection, lookup.owner)) {
    record(Effect::serve, is_owner ? Trigger::owner : Trigger::replica);
    return std::nullopt;
  }
  record(Effect::redirect, lookup.importing ? Trigger::no_asking : Trigger::owner, lookup.owner);
  return redirect(context, "MOVED", lookup.slot, lookup.owner);
}

std::optional<Reply> route_blocked_client(const Context& context, SlotClass slot) {
  if (!context.state.memory.state_ok) return cluster_down("The cluster is down");
  const DurableState& config = context.state.config;
  const NodeId owner = config.owner[slot];
  if (owner == config.me || config.importing_from[slot] != kNoNode) return std::nullopt;
  if (owner == kNoNode) return cluster_down("Hash slot not served");
  return redirect(context, "MOVED", context.settings.slots.range(slot).first, owner);
}

}  // namespace slotlab::node
