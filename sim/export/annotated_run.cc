// Links are FIFO, so deliveries are matched to send events by queue position. The entries of
// messages that a fault drops are discarded.
#include "sim/export/annotated_run.h"

#include <algorithm>
#include <deque>

#include "sim/base/assert.h"
#include "sim/drive/replay.h"

namespace slotlab::sim {

namespace {

class Teller {
 public:
  Teller(const std::shared_ptr<const System>& system, const Trace& trace)
      : system_(*system), trace_(trace), world_(system), senders_(system->link_count()) {
    run_.actors = system->spec().names;
    run_.actors.push_back("environment");
  }

  AnnotatedRun tell() {
    run_.beliefs.push_back(beliefs_of(world_));
    for (const TraceEvent& event : trace_.events) {
      const auto action = find_action(world_, event.sentence);
      SIM_ASSERT(action.has_value(), "trace event is not enabled: " + event.sentence);
      take(*action, event);
    }
    return std::move(run_);
  }

 private:
  void take(Action action, const TraceEvent& event) {
    const Sentence sentence = world_.describe(action);
    AnnotatedEvent told{.sentence = event.sentence,
                        .what = sentence.to.empty() ? event.sentence : sentence.what,
                        .at = event.at};
    place(action, sentence, told);
    const std::size_t number = run_.events.size();
    if (action.kind() == ActionKind::deliver && !senders_[action.a()].empty()) {
      told.sent_by = senders_[action.a()].front();
      senders_[action.a()].pop_front();
    }
    const World::Event done = world_.take(action, Telling::beliefs);
    told.gained = done.gained;
    for (const LinkId link : done.sent_on) senders_[link].push_back(number);
    for (LinkId link = 0; link < senders_.size(); ++link) {
      while (senders_[link].size() > world_.link(link).size()) senders_[link].pop_front();
    }
    run_.events.push_back(std::move(told));
    run_.beliefs.push_back(beliefs_of(world_));
  }

  void place(Action action, const Sentence& sentence, AnnotatedEvent& told) const {
    switch (action.kind()) {
      case ActionKind::deliver: {
        const LinkSpec& link = system_.spec().links[action.a()];
        told.actor = index(link.to);
        told.from = index(link.from);
        return;
      }
      case ActionKind::step:
      case ActionKind::lose_reply: {
        told.actor = action.a();
        if (sentence.to.empty()) return;
        // A call is attributed to the callee.
        told.from = told.actor;
        told.actor = actor_named(sentence.to);
        told.call = true;
        return;
      }
      case ActionKind::fault:
      case ActionKind::mending: {
        const std::vector<ActorId> struck = system_.struck(action);
        told.actor = struck.size() == 1 ? index(struck.front()) : run_.actors.size() - 1;
        return;
      }
    }
  }

  std::size_t actor_named(const std::string& name) const {
    const auto at = std::find(run_.actors.begin(), run_.actors.end(), name);
    SIM_ASSERT(at != run_.actors.end(), "unknown actor " + name);
    return static_cast<std::size_t>(at - run_.actors.begin());
  }

  const System& system_;
  const Trace& trace_;
  World world_;
  std::vector<std::deque<std::size_t>> senders_;  // Per link: the send event of each message.
  AnnotatedRun run_;
};

}  // namespace

AnnotatedRun annotated_run(const std::shared_ptr<const System>& system, const Trace& trace) {
  return Teller(system, trace).tell();
}

}  // namespace slotlab::sim
