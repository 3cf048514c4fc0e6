#include "sim/export/annotated_run.h"

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/drive/replay.h"

namespace slotlab::sim {

namespace {

class RunAnnotator {
 public:
  RunAnnotator(const std::shared_ptr<const System>& system, const Trace& trace)
      : system_(*system), trace_(trace), world_(system) {
    run_.actors = system->spec().names;
    run_.actors.push_back("environment");
  }

  AnnotatedRun annotate() {
    run_.local_views.push_back(collect_local_views(world_));
    for (const TraceEvent& event : trace_.events) {
      const auto action = find_action(world_, event.id);
      SIM_ASSERT(action.has_value(), "trace event is not enabled: " + event.text());
      take(*action, event);
    }
    return std::move(run_);
  }

 private:
  void take(Action action, const TraceEvent& event) {
    const EventLabel label = world_.describe(action);
    AnnotatedEvent annotated{.label = label.text(),
                             .description = label.to.empty() ? label.text() : label.description,
                             .at = event.at};
    assign_actors(action, label, annotated);
    annotated.gained = world_.take(action, TraceLevel::local_views).gained;
    run_.events.push_back(std::move(annotated));
    run_.local_views.push_back(collect_local_views(world_));
  }

  void assign_actors(Action action, const EventLabel& label, AnnotatedEvent& annotated) const {
    switch (action.kind()) {
      case ActionKind::deliver: {
        const LinkSpec& link = system_.spec().links[action.a()];
        annotated.actor = index(link.to);
        annotated.from = index(link.from);
        return;
      }
      case ActionKind::step:
      case ActionKind::drop_reply: {
        annotated.actor = action.a();
        if (label.to.empty()) return;
        // A call is attributed to the callee.
        annotated.from = annotated.actor;
        annotated.actor = find_actor(label.to);
        annotated.call = true;
        return;
      }
      case ActionKind::fault:
      case ActionKind::recovery: {
        const std::vector<ActorId> targets = system_.find_affected_actors(action);
        annotated.actor = targets.size() == 1 ? index(targets.front()) : run_.actors.size() - 1;
        return;
      }
    }
  }

  std::size_t find_actor(const std::string& name) const {
    const auto at = std::find(run_.actors.begin(), run_.actors.end(), name);
    SIM_ASSERT(at != run_.actors.end(), "unknown actor " + name);
    return static_cast<std::size_t>(at - run_.actors.begin());
  }

  const System& system_;
  const Trace& trace_;
  World world_;
  AnnotatedRun run_;
};

}  // namespace

AnnotatedRun annotate_run(const std::shared_ptr<const System>& system, const Trace& trace) {
  return RunAnnotator(system, trace).annotate();
}

}  // namespace slotlab::sim
