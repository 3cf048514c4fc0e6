// Test harness for one side of an atomic slot migration of slot 7 from A to B.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "models/node/migration/exchange.h"
#include "models/protocol/slot_migration.h"
#include "tests/models/node/timer_lines.h"

namespace slotlab::node {

using protocol::JobMessage;

inline constexpr JobId kJob{.initiator = A, .number = 1};

class MigrationHarness : public Harness {
 public:
  MigrationHarness(NodeId me, const std::string& dialect, bool timed = false)
      : Harness(me, failover_options(dialect), timed) {
    edit_settings([&](NodeSettings& changed) {
      changed.migrations =
          dialect == "valkey-9" ? AtomicMigration::by_source : AtomicMigration::by_target;
      changed.keep_finished_jobs = true;
    });
  }
  void edit_settings(const std::function<void(NodeSettings&)>& edit) {
    auto changed = std::make_shared<NodeSettings>(*settings);
    edit(*changed);
    settings = changed;
  }
  // Replaces the job list with one job in `phase` and returns that job.
  Job& set_phase(JobPhase phase) {
    Job job{
        .id = kJob, .is_import = state.config.me == B, .source = A, .target = B, .phase = phase};
    job.slots.add(kSlot7);
    job.attempt = 1;
    state.jobs.list = {job};
    return state.jobs.list.front();
  }
  Job& job() { return state.jobs.list.front(); }
  void receive_job_message(JobMessage::Kind kind, NodeId from,
                           const std::function<void(JobMessage&)>& edit = {}) {
    JobMessage message;
    message.kind = kind;
    message.job = kJob;
    message.attempt = 1;
    if (edit) edit(message);
    run_handler([&](Context& context) {
      find_handler(message).receive(context, {.actor = to_actor(from)}, message);
    });
  }
  // Returns the kinds of the job messages that the last event sent to `to`, in order.
  std::vector<JobMessage::Kind> sent_kinds(NodeId to) const {
    std::vector<JobMessage::Kind> kinds;
    for (const sim::Output& output : effects.outputs) {
      const auto* message = dynamic_cast<const JobMessage*>(output.message.get());
      if (message != nullptr && output.to == to_actor(to)) kinds.push_back(message->kind);
    }
    return kinds;
  }
  Lines timers() const { return format_timers(job_steps(), *this); }
};

}  // namespace slotlab::node
