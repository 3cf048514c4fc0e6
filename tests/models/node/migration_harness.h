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

inline constexpr JobId kJob{.maker = A, .number = 1};

class Mover : public Bench {
 public:
  Mover(NodeId me, const std::string& dialect, bool timed = false)
      : Bench(me, failing_lab(dialect), timed) {
    change([&](NodeSettings& changed) {
      changed.migrations = dialect == "valkey-9" ? Migrations::by_source : Migrations::by_target;
      changed.lists_migrations = true;
    });
  }
  void change(const std::function<void(NodeSettings&)>& how) {
    auto changed = std::make_shared<NodeSettings>(*settings);
    how(*changed);
    settings = changed;
  }
  // Replaces the job list with one job in `phase` and returns that job.
  Job& is_in(JobPhase phase) {
    Job job{.id = kJob, .imports = state.config.me == B, .source = A, .target = B, .phase = phase};
    job.slots.add(kSeven);
    job.attempt = 1;
    state.jobs.list = {job};
    return state.jobs.list.front();
  }
  Job& job() { return state.jobs.list.front(); }
  void hears_of_job(JobMessage::Kind kind, NodeId from,
                    const std::function<void(JobMessage&)>& more = {}) {
    JobMessage message;
    message.kind = kind;
    message.job = kJob;
    message.attempt = 1;
    if (more) more(message);
    act([&](Context& context) {
      row_of(message).receive(context, {.actor = actor_of(from)}, message);
    });
  }
  // Returns the kinds of the job messages that the last event sent to `to`, in order.
  std::vector<JobMessage::Kind> told(NodeId to) const {
    std::vector<JobMessage::Kind> kinds;
    for (const sim::Output& output : effects.outputs) {
      const auto* message = dynamic_cast<const JobMessage*>(output.message.get());
      if (message != nullptr && output.to == actor_of(to)) kinds.push_back(message->kind);
    }
    return kinds;
  }
  Lines waits_for() const { return lines_of(job_steps(), *this); }
};

}  // namespace slotlab::node
