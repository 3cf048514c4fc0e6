// Message and timer handlers for atomic slot migration.
// SOURCE: Valkey 9.1.0, src/cluster_migrateslots.c; Redis 8.6.2, src/cluster_asm.c.
#include "models/node/migration/exchange.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "models/node/failover/manual.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/replication.h"
#include "models/protocol/packet.h"

namespace slotlab::node {
namespace {

using Kind = JobMessage::Kind;

constexpr sim::Duration kCron = sim::milliseconds(100);
constexpr std::uint8_t kAttempts = 3;  // attempt numbers wrap around

std::string lost_connection(const Context& context, const Job& job) {
  if (!source_sends(context)) {
    return job.imports ? "Main channel - Connection is closed"
                       : "Main and RDB channel clients are disconnected.";
  }
  const char* const peer = job.imports ? "source" : "target";
  return fmt::format(
      "Connection lost to {}. Check CLUSTER GETSLOTMIGRATIONS on the {} node for more information.",
      peer, peer);
}

// Fails the job, except that a source that has granted the slots keeps waiting for the new owner.
void lose_connection(Context& context, Job& job, const std::string& why = {}, bool told = false) {
  if (!job.imports && job.phase == JobPhase::granted) {
    job.deserted = true;
    return;
  }
  give_up(context, job, why.empty() ? lost_connection(context, job) : why, told);
}

void unexpected(Context& context, Job& job) {
  give_up(context, job, "Unexpected state machine transition");
}

void grant(Context& context, Job& job) {
  job.phase = JobPhase::granted;
  context.look_at_jobs();
  tell(context, job, Kind::grant);
  context.effects.note("grants the slot handoff; writes are paused");
}

// Pauses writes on the source or claims the slots on the target, unless a DEBUG flag prevents it.
void go_on(Context& context, Job& job) {
  const Holds& holds = context.state.jobs.holds;
  if (job.imports) {
    if (job.phase == JobPhase::granted && !holds.takeover) take_slots(context, job);
    return;
  }
  if (job.phase != JobPhase::streams || holds.pause) return;
  if (!source_sends(context)) return grant(context, job);
  job.phase = JobPhase::paused;
  tell(context, job, Kind::paused);
  context.effects.note("writes are paused for the slot handoff");
}

// Message handlers.

void answer_refusal(Context& context, Sender from, const JobMessage& message,
                    const std::string& why) {
  auto refusal = std::make_shared<JobMessage>();
  refusal->kind = Kind::refuse;
  refusal->job = message.job;
  refusal->attempt = message.attempt;
  refusal->text = "-ERR " + why;
  context.effects.send(from.actor, protocol::kMigration, std::move(refusal));
}

bool holds_keys_of(const Context& context, const SlotSet& slots) {
  for (std::size_t i = 0; i < context.slot_classes(); ++i) {
    const auto slot = static_cast<SlotClass>(i);
    if (slots.has(slot) && has_keys(context.state, slot)) return true;
  }
  return false;
}

// Valkey: handles the snapshot with which a source starts a migration.
void accept_copy(Context& context, Sender from, const JobMessage& message) {
  const NodeId source = message.job.maker;
  const std::string why = why_no_import(context, message.slots, source);
  if (!why.empty()) return answer_refusal(context, from, message, why);
  Job job{.id = message.job,
          .imports = true,
          .source = source,
          .target = context.me(),
          .slots = message.slots,
          .phase = JobPhase::streams};
  if (holds_keys_of(context, message.slots)) {
    context.effects.note("migration rejected: the target already has keys in the slots");
    return tell(context, job, Kind::close);
  }
  tell_replicas(context, job);
  apply_writes(context, message.writes);
  tell(context, job, Kind::ready);
  context.state.jobs.list.insert(context.state.jobs.list.begin(), std::move(job));
}

// Redis: returns the reason to reject an import request, or an empty string.
std::string why_no_export(const Context& context, const JobMessage& message) {
  if (context.state.config.nodes.at(context.me()).replica) {
    return "slot migration not allowed on replica.";
  }
  if (any_slot_open(context.state)) {
    return "all slot states must be STABLE to start a slot migration task.";
  }
  if (owner_of_all(context.state, message.slots) != context.me()) {
    return "This node is not the owner of the slots";
  }
  const bool busy = std::ranges::any_of(context.state.jobs.list, [&](const Job& job) {
    return (job.active() || job.phase == JobPhase::waits) && job.id != message.job;
  });
  return busy ? "Another ASM task is already in progress" : "";
}

// Redis: handles a new or retried import request on the source.
void answer_ask(Context& context, Sender from, const JobMessage& message) {
  const std::string why = why_no_export(context, message);
  if (!why.empty()) return answer_refusal(context, from, message, why);
  std::vector<Job>& list = context.state.jobs.list;
  for (Job& other : list) {
    if (other.phase == JobPhase::broken && other.id != message.job) {
      cancel(context, other, "new migration requested");
    }
  }
  Job job{.id = message.job,
          .source = context.me(),
          .target = message.job.maker,
          .slots = message.slots,
          .phase = JobPhase::asks,
          .attempt = message.attempt};
  if (context.state.jobs.holds.copy) return tell(context, job, Kind::wait);
  std::erase_if(list, [&](const Job& old) { return old.id == job.id && !is_over(old.phase); });
  send_copy(context, job);
  tell_replicas(context, job);
  list.insert(list.begin(), std::move(job));
}

void on_refusal(Context& context, Job& job, const std::string& text) {
  const char* const said = source_sends(context)
                               ? "Received error during handshake to target: "
                               : "Main channel - Failed to sync with source node: Error reply to "
                                 "CLUSTER SYNCSLOTS SYNC from the source: ";
  give_up(context, job, said + text, true);
}

// Redis: handles the requested snapshot on the target.
void on_copy(Context& context, Job& job, const JobMessage& message) {
  job.phase = JobPhase::streams;
  apply_writes(context, message.writes);
  tell(context, job, Kind::ready);
}

// Returns the phase in which a message of this kind is valid.
JobPhase awaited_in(const Context& context, Kind kind) {
  switch (kind) {
    case Kind::paused:
    case Kind::write:
      return JobPhase::streams;
    case Kind::request:
      return JobPhase::paused;
    case Kind::grant:
      return source_sends(context) ? JobPhase::paused : JobPhase::streams;
    default:
      return JobPhase::asks;
  }
}

void advance(Context& context, Job& job, const JobMessage& message) {
  if (message.kind == Kind::close) {
    return lose_connection(context, job, message.text, true);
  }
  if (job.phase != awaited_in(context, message.kind)) return unexpected(context, job);
  switch (message.kind) {
    case Kind::wait:
      job.phase = JobPhase::waits;
      return;
    case Kind::copy:
      return on_copy(context, job, message);
    case Kind::refuse:
      return on_refusal(context, job, message.text);
    case Kind::ready:
      job.phase = JobPhase::streams;
      return go_on(context, job);
    case Kind::write:
      return apply_writes(context, message.writes);
    case Kind::paused:
      job.phase = JobPhase::paused;
      return tell(context, job, Kind::request);
    case Kind::request:
      return grant(context, job);
    case Kind::grant:
      job.phase = JobPhase::granted;
      return go_on(context, job);
    case Kind::ask:
    case Kind::close:
      break;  // handled earlier
  }
}

void on_restarted_peer(Context& context, Sender from) {
  for (Job& job : context.state.jobs.list) {
    if (job.active() && context.actor_of(job.peer()) == from.actor) lose_connection(context, job);
  }
}

void on_job_message(Context& context, Sender from, const JobMessage& message) {
  if (message.job.maker == kNoNode) return on_restarted_peer(context, from);
  if (message.kind == Kind::ask) return answer_ask(context, from, message);
  Job* const job = find_job(context, message.job);
  if (message.kind == Kind::copy && source_sends(context) && job == nullptr) {
    return accept_copy(context, from, message);
  }
  if (job == nullptr || !job->active() || job->attempt != message.attempt) {
    return context.effects.note("message ignored: the migration has ended");
  }
  advance(context, *job, message);
}

// Creates or updates a replica's record of its master's job. The replica may also have an older
// record from when it was a master.
void on_replicated_job(Context& context, Sender, const protocol::ReplicatedJob& told) {
  if (!follows_on(context, told.master, told.offset)) return;
  std::vector<Job>& list = context.state.jobs.list;
  auto job = std::ranges::find_if(list, [&](const Job& each) {
    return each.id == told.job && each.phase == JobPhase::followed;
  });
  if (job == list.end()) {
    job = list.insert(list.begin(),
                      Job{.id = told.job, .imports = told.imports, .slots = told.slots});
  }
  job->phase = static_cast<JobPhase>(told.phase);
  job->why = told.why;
  context.look_at_jobs();
}

// Timer handlers. Step argument a is the job's initiator and b is the job number.

Job& job_of(Context& context, sim::StepCode code) {
  return *find_job(context, {.maker = step_node(code), .number = step_b(code)});
}

template <class Offer>
void offer_for_jobs(const NodeState& state, const NodeSettings& settings, EnabledSteps& out,
                    StepKind kind, Offer offer) {
  for (const Job& job : state.jobs.list) {
    if (is_over(job.phase)) continue;
    sim::EnabledStep step{.code = make_step(kind, job.id.maker, job.id.number)};
    if (job.peer() != kNoNode) step.peer = settings.directory[job.peer()].actor;
    if (offer(job, step)) out.push_back(step);
  }
}

void offer_going_on(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  const Holds& holds = state.jobs.holds;
  offer_for_jobs(state, settings, out, StepKind::job_goes_on,
                 [&](const Job& job, sim::EnabledStep& step) {
                   step.peer = sim::kNoActor;
                   step.delay_max = kCron;
                   return job.imports ? job.phase == JobPhase::granted && !holds.takeover
                                      : job.phase == JobPhase::streams && !holds.pause;
                 });
}

// Without clocks, the pause times out only if the target is unreachable or has disconnected.
void offer_end_of_pause(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  offer_for_jobs(
      state, settings, out, StepKind::job_pause_ends, [&](const Job& job, sim::EnabledStep& step) {
        const bool granted = job.phase == JobPhase::granted;
        step.delay_min =
            granted ? std::max(settings.writers_wait, sim::seconds(2)) : settings.writers_wait;
        step.delay_max = step.delay_min + kCron;
        if (settings.timed_guards || job.deserted) {
          step.peer = sim::kNoActor;
        } else {
          step.guard = sim::Guard::unreachable;
        }
        return !job.imports && (granted || job.phase == JobPhase::paused);
      });
}

bool minds_connection(const Job& job) {
  return job.active() && (job.imports || job.phase != JobPhase::granted);
}

void offer_breaks(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  offer_for_jobs(state, settings, out, StepKind::job_breaks,
                 [&](const Job& job, sim::EnabledStep& step) {
                   step.guard = sim::Guard::dead;
                   step.delay_min = sim::milliseconds(2);  // after in-flight messages
                   step.delay_max = sim::milliseconds(10);
                   return minds_connection(job);
                 });
}

void offer_silence(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  offer_for_jobs(state, settings, out, StepKind::job_falls_silent,
                 [&](const Job& job, sim::EnabledStep& step) {
                   step.guard = sim::Guard::cut_off;
                   step.delay_min = settings.replication_timeout;
                   step.delay_max = settings.replication_timeout + sim::seconds(1);
                   return minds_connection(job);
                 });
}

void offer_beginnings(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  offer_for_jobs(state, settings, out, StepKind::job_begins,
                 [&](const Job& job, sim::EnabledStep& step) {
                   const NodeId owner = owner_of_all(state, job.slots);
                   step.peer = sim::kNoActor;
                   if (owner != kNoNode && owner != state.config.me) {
                     step.guard = sim::Guard::reachable;
                     step.peer = settings.directory[owner].actor;
                   }
                   step.delay_min = sim::milliseconds(job.phase == JobPhase::broken ? 900 : 0);
                   step.delay_max = sim::milliseconds(1000);
                   const bool held_up = !state.jobs.trims.empty() || writes_are_paused(state);
                   return job.imports && !held_up &&
                          (job.phase == JobPhase::waits || job.phase == JobPhase::broken);
                 });
}

void offer_trimming(const NodeState& state, const NodeSettings&, EnabledSteps& out) {
  const Jobs& jobs = state.jobs;
  if (jobs.trims.empty() || jobs.holds.trim || writes_are_paused(state)) return;
  out.push_back({.code = make_step(StepKind::trims_slots), .delay_max = kCron});
}

// The target may still claim the slots, because it reads the grant before the connection closes.
void end_pause(Context& context, sim::StepCode code) {
  Job& job = job_of(context, code);
  const bool granted = job.phase == JobPhase::granted;
  const char* const why = !source_sends(context) ? "Server paused timeout"
                          : granted ? "Unpaused before migration completed (migration may have "
                                      "succeeded with lost writes)"
                                    : "Timed out before streaming completed";
  give_up(context, job, why);
}

void fall_silent(Context& context, sim::StepCode code) {
  Job& job = job_of(context, code);
  const std::string why = "Timed out after too long with no interaction";
  tell(context, job, Kind::close, why);
  give_up(context, job, why, true);
}

std::string job_text(const NodeState& state, const NodeSettings& settings, sim::StepCode code) {
  const JobId id{.maker = step_node(code), .number = step_b(code)};
  const auto job = std::ranges::find_if(
      state.jobs.list, [&](const Job& each) { return each.id == id && !is_over(each.phase); });
  const std::string slots = protocol::slots_text(settings.slots, job->slots);
  switch (step_kind(code)) {
    case StepKind::job_goes_on:
      return fmt::format("resumes the migration of {}", slots);
    case StepKind::job_pause_ends:
      return fmt::format("write pause for the migration of {} times out", slots);
    case StepKind::job_breaks:
      return fmt::format("loses the connection for the migration of {}", slots);
    case StepKind::job_falls_silent:
      return fmt::format("connection for the migration of {} times out", slots);
    default:
      return fmt::format("begins the import of {}", slots);
  }
}

}  // namespace

std::string why_no_import(const Context& context, const SlotSet& slots, NodeId source) {
  const NodeState& state = context.state;
  if (state.config.nodes.at(context.me()).replica) {
    return "Slot migration can only be used on primary nodes.";
  }
  const auto marked = [](NodeId node) { return node != kNoNode; };
  if (std::ranges::any_of(state.config.importing_from, marked)) {
    return "Slots are being manually imported";
  }
  if (any_slot_open(state)) return "Slots are being manually migrated";
  if (!state.config.nodes.contains(source)) return "Target node does not know the source node";
  if (source == context.me()) return "Source node is target node itself";
  const bool again = std::ranges::any_of(state.jobs.list, [&](const Job& job) {
    return job.imports && !is_over(job.phase) && job.slots.overlaps(slots);
  });
  if (again) return "Slot is already being imported on the target by a different migration";
  if (owner_of_all(state, slots) != source) {
    return "Target node does not agree about current slot ownership";
  }
  return {};
}

void begin_import(Context& context, Job& job) {
  if (!context.state.jobs.trims.empty() || writes_are_paused(context.state)) return;
  const NodeId owner = owner_of_all(context.state, job.slots);
  if (context.my_record().replica || any_slot_open(context.state) || owner == kNoNode ||
      owner == context.me()) {
    return cancel(context, job, "slots configuration updated");
  }
  job.retried = job.retried || job.phase == JobPhase::broken;
  job.source = owner;
  job.attempt = static_cast<std::uint8_t>(job.attempt % kAttempts + 1);
  job.phase = JobPhase::asks;
  tell(context, job, Kind::ask);
  tell_replicas(context, job);
}

std::span<const StepRow> job_steps() {
  static constexpr StepRow kRows[] = {
      {StepKind::job_goes_on, offer_going_on,
       [](Context& context, sim::StepCode code) { go_on(context, job_of(context, code)); },
       job_text},
      {StepKind::job_pause_ends, offer_end_of_pause, end_pause, job_text},
      {StepKind::job_breaks, offer_breaks,
       [](Context& context, sim::StepCode code) {
         lose_connection(context, job_of(context, code));
       },
       job_text},
      {StepKind::job_falls_silent, offer_silence, fall_silent, job_text},
      {StepKind::job_begins, offer_beginnings,
       [](Context& context, sim::StepCode code) { begin_import(context, job_of(context, code)); },
       job_text},
      {StepKind::trims_slots, offer_trimming,
       [](Context& context, sim::StepCode) {
         drop_keys(context, std::exchange(context.state.jobs.trims, {}));
       },
       [](const NodeState& state, const NodeSettings& settings, sim::StepCode) {
         return "deletes the keys of " + protocol::slots_text(settings.slots, state.jobs.trims);
       }}};
  return kRows;
}

std::vector<MessageRow> job_messages() {
  return {message_row<JobMessage, on_job_message>(),
          message_row<protocol::ReplicatedJob, on_replicated_job>()};
}

}  // namespace slotlab::node
