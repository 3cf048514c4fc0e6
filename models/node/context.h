// The context passed to every node handler: the state, settings, output effects and deferred-work
// flags. Handlers set a flag instead of, for example, writing nodes.conf. before_sleep() then does
// the work in the server's order, atomically with the handler; for timed runs, see event_loop.h.
// SOURCE: Redis 7.0.15, clusterState.todo_before_sleep and clusterBeforeSleep in src/cluster.c.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "models/node/config.h"
#include "models/node/state.h"
#include "models/protocol/dialect.h"
#include "models/protocol/reason.h"
#include "sim/base/ranges.h"
#include "sim/system/actor.h"

namespace slotlab::node {

struct Todo {
  bool save = false;
  bool fsync = false;
  bool update_state = false;
  bool broadcast = false;  // send PONG to all peers after the save
  bool handle_failover = false;
  bool handle_manual_failover = false;
  // Atomic slot migration:
  bool reconcile_jobs = false;  // slot ownership or the node's role changed
  // A claim has taken a slot of such a job. Valkey notices few other changes of ownership.
  bool check_imports = false;
  bool check_exports = false;

  std::string cancel_jobs_reason = {};  // if not empty, all jobs are cancelled
};

using protocol::Effect;
using protocol::Trigger;

// The members of a protocol::Reason, in a form that costs nothing unless the reason is recorded.
struct ReasonFacts {
  NodeId peer = kNoNode, former = kNoNode;
  std::optional<SlotClass> slot = {};
  const SlotSet* slots = nullptr;  // instead of `slot`
  std::optional<std::string_view> key = {};
  std::string_view value = {};
  Epoch epoch = 0, rival_epoch = 0;
  std::size_t count = 0, total = 0;
  std::string_view command = {};  // by default, Context::command
  std::string_view message = {};
};

struct EventLoopState;

struct Context {
  NodeState& state;
  const NodeSettings& settings;
  sim::Effects& effects;
  Todo todo = {};
  Caller caller = {};                       // sender of the current command
  std::string_view command = {};            // name of the current command
  NodeId sender = kNoNode;                  // of the current bus packet
  bool in_exec = false;                     // the current command is part of a transaction
  bool reply_later = false;                 // set by a command that replies in a later event
  bool has_deferred_work = false;           // see lag.h
  std::optional<Reply> migrate_reply = {};  // set when a MIGRATE ends in this event
  Settings new_settings = {};               // set by CONFIG SET; they apply after the event
  EventLoopState* loop = nullptr;           // set in a timed run

  DurableState& config() { return state.config; }
  VolatileState& memory() { return state.memory; }
  Connection& connection() { return state.memory.connections[caller]; }
  NodeId me() const { return state.config.me; }
  NodeRecord& my_record() { return state.config.nodes.at(state.config.me); }
  const NodeRecord& my_record() const { return state.config.nodes.at(state.config.me); }
  NodeRecord* find(NodeId id) { return find_or_null(state.config.nodes, id); }
  // Call after a change that may invalidate migration jobs.
  void schedule_job_reconciliation() { todo.reconcile_jobs |= !state.jobs.list.empty(); }
  bool rule(protocol::Rule r) const { return settings.dialect.has(r); }
  bool uses_handover() const { return state.config.handover.has_value(); }  // handover_hooks.h
  bool is_older(Epoch a, Epoch b) const { return settings.directory.is_older(a, b); }
  sim::ActorId actor_of(NodeId id) const { return settings.directory[id].actor; }
  std::size_t slot_classes() const { return settings.slots.count(); }

  // Records why the node has changed or refused something, as the value of a sim::Note.
  void record(Effect effect, Trigger trigger = {}, const ReasonFacts& facts = {}) const {
    if (effects.wants_notes) [[unlikely]]
      add_reason(effect, trigger, facts);
  }
  void add_reason(Effect effect, Trigger trigger, const ReasonFacts& facts) const;
};

}  // namespace slotlab::node
