#include "tools/check/timed/run_story.h"

#include <fmt/format.h>

#include "models/protocol/reason_text.h"
#include "models/scenario/fault_syntax.h"
#include "sim/base/text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/cluster/run/random_faults.h"

namespace slotlab::timed {
namespace {

using protocol::Effect;
using protocol::Trigger;

// Returns the step that the only operator is taking at `time`, or null. A tool has none to name.
const oper::PlanStep* find_step_at(const scenario::Scenario& scenario, const RecordedRun& run,
                                   sim::Duration time) {
  if (scenario.operators.size() != 1 || run.step_times.empty()) return nullptr;
  const oper::Plan& steps = scenario.operators.front().steps;
  const auto next = std::ranges::lower_bound(run.step_times, time);
  const auto phase =
      static_cast<std::size_t>(std::max(next - run.step_times.begin(), std::ptrdiff_t{1}) - 1);
  return phase < steps.size() ? &steps[phase] : nullptr;
}

std::string name_step(const oper::PlanStep& step) {
  return "step " + oper::quote_label(step.base_label());
}

// Returns "After step 4, " or "During step 3, ", if the procedure is still running. `executed` is
// the last step whose effect the story has told, or null.
std::string locate_fault(const scenario::Scenario& scenario, const RecordedRun& run,
                         sim::Duration time, const oper::PlanStep* executed) {
  const oper::PlanStep* const step = find_step_at(scenario, run, time);
  if (step == nullptr || time.us > run.get(Measure::duration) + sim::seconds(1).us) return {};
  if (step->move || step == executed) return "During " + name_step(*step) + ", ";
  const bool is_first = step == &scenario.operators.front().steps.front();
  return is_first ? "Before " + name_step(*step) + ", " : "After " + name_step(*(step - 1)) + ", ";
}

// `faults` have one kind, and occur together.
std::string describe_faults(const scenario::Scenario& scenario, const RecordedRun& run,
                            const std::vector<sim::Fault>& faults) {
  const sim::Fault& first = faults.front();
  std::vector<std::string> actors, peers;
  for (const sim::Fault& each : faults) {
    append_if_absent(actors, each.actor);
    if (!each.peer.empty()) append_if_absent(peers, each.peer);
  }
  const std::string subject = join_with_and(actors), ending = actors.size() == 1 ? "s" : "";
  if (first.kind == sim::FaultKind::pause)
    return subject + (first.recovery ? " resume" : " stall") + ending;
  if (first.kind == sim::FaultKind::crash && first.recovery) return subject + " restart" + ending;
  const bool ends = std::ranges::any_of(run.injections, [&](const auto& each) {
    return each.second.recovery && each.second.kind == first.kind &&
           each.second.actor == first.actor;
  });
  const char* const duration = ends ? "" : " permanently";
  if (first.kind == sim::FaultKind::crash)
    return subject + (actors.size() == 1 ? " crashes" : " crash") + duration;
  if (first.kind != sim::FaultKind::partition)
    return fmt::format("{} {}", scenario::fault_keyword(first), subject);
  if (first.recovery) return "the partition heals";
  const bool is_from_all = peers.empty() || actors.size() + peers.size() >= scenario.nodes.size();
  return fmt::format("{} {} cut off{}{}", subject, actors.size() == 1 ? "is" : "are",
                     is_from_all ? "" : " from " + join_with_and(peers), duration);
}

// Returns the faults that are commands, or that hit an operator.
std::optional<std::string> describe_fault_event(const sim::EventId& id) {
  if (id.kind == sim::EventKind::abort) return "the operator stops";
  if (id.kind == sim::EventKind::drop_reply) return "a reply of " + id.peer + " is lost";
  if (id.kind != sim::EventKind::command || id.actor != run::kFaultCaller) return std::nullopt;
  return id.args == scenario::make_fault_command(sim::FaultKind::failover)
             ? id.peer + " gets CLUSTER FAILOVER"
             : id.peer + " exceeds maxmemory";
}

class StoryWriter {
 public:
  StoryWriter(const scenario::Scenario& scenario, const RecordedRun& run)
      : scenario_(scenario), run_(run) {}

  void add_reasons(const cause::Chain::Sentence& sentence, const cause::ReasonLog& history) {
    const sim::Instant at = find_by(history, &cause::RecordedReason::event, sentence.event)->time;
    sim::Duration time = std::max(at, run_.start) - run_.start;
    std::vector<protocol::Reason> reasons = sentence.reasons;
    protocol::Reason& first = reasons.front();
    if (first.trigger == Trigger::setslot || first.effect == Effect::start_import ||
        first.effect == Effect::start_migration)
      time = date_setslot(first.node, time);
    // A fault has a line anyway, to which its sentence may add something.
    if (first.effect == Effect::partition) return;
    if (first.trigger == Trigger::setslot ||
        (first.effect == Effect::list_owner && first.trigger == Trigger::replication))
      executed_ = {time, find_step_at(scenario_, run_, time)};
    std::string prefix;
    if (first.effect == Effect::crash || first.effect == Effect::restart) {
      const bool is_restart = first.effect == Effect::restart;
      // A node can record it a moment after its injection.
      if (const auto* const injection = find_last_if(run_.injections, [&](const auto& each) {
            return each.first <= time && each.second.kind == sim::FaultKind::crash &&
                   each.second.actor == first.node && each.second.recovery == is_restart;
          }))
        time = injection->first;
      told_.emplace(first.node, is_restart, time);
      const auto restarts = [&](const auto& each) {
        return each.first >= time && each.second.recovery && each.second.actor == first.node;
      };
      for (protocol::Reason& each : reasons) {
        if (each.effect == Effect::crash && each.trigger == Trigger::unknown &&
            std::ranges::none_of(run_.injections, restarts))
          each.trigger = Trigger::permanent;
      }
      if (!is_restart) prefix = locate(time);
    } else if (const oper::PlanStep* step = find_step_at(scenario_, run_, time);
               step && first.trigger == Trigger::setslot && step->to.value == first.node) {
      prefix = "In " + name_step(*step) + ", ";
    }
    add(time, prefix + describe_reasons(reasons));
  }

  void add_faults() {
    std::vector<sim::Fault> together;
    for (std::size_t i = 0; i < run_.injections.size(); ++i) {
      const auto& [time, fault] = run_.injections[i];
      if (fault.kind != sim::FaultKind::crash ||
          !told_.contains({fault.actor, fault.recovery, time}))
        together.push_back(fault);
      const auto identify = [&](std::size_t each) {
        const auto& [at, own] = run_.injections[each];
        return std::tuple(at, own.kind, own.recovery);
      };
      if (together.empty() || (i + 1 < run_.injections.size() && identify(i + 1) == identify(i)))
        continue;
      add(time, (fault.recovery ? "" : locate(time)) +
                    describe_faults(scenario_, run_, std::exchange(together, {})));
    }
    for (const sim::TraceEvent& event : run_.events) {
      const sim::Duration time{event.at->us};
      if (const auto text = describe_fault_event(event.id)) add(time, locate(time) + *text);
    }
  }

  // An operator that a fault has aborted has its line already.
  void add_stop() {
    const auto is_abort = [](const auto& event) { return event.id.kind == sim::EventKind::abort; };
    const sim::TraceEvent* const last = find_last_if(run_.events, [&](const auto& event) {
      return contains(scenario_.operators, event.id.actor,
                      [](const scenario::OperatorSpec& op) { return op.name.value; });
    });
    if (run_.stop.empty() || !last || std::ranges::any_of(run_.events, is_abort)) return;
    sim::Duration time{last->at->us};
    // Its last command can be on its way when the fault occurs.
    if (run_.stop_without_faults.empty() && !run_.injections.empty())
      time = std::max(time, run_.injections.front().first);
    add(time, "the procedure stops " + run_.stop);
  }

  void add(sim::Duration time, const std::string& clause) {
    const std::string text = make_sentence(clause);
    if (!contains(lines_, text, &StoryLine::text)) lines_.push_back({time, text});
  }

  std::vector<StoryLine> finish() && {
    std::ranges::stable_sort(lines_, {}, &StoryLine::time);
    return std::move(lines_);
  }

 private:
  // On a binary, the effect of SETSLOT is seen when it is saved, which Valkey does after its reply.
  // Returns `seen`, or the time of that command if its sender has gone on by then.
  sim::Duration date_setslot(const std::string& node, sim::Duration seen) const {
    const sim::TraceEvent* const sent = find_last_if(run_.events, [&](const sim::TraceEvent& each) {
      return each.at->us <= seen.us && each.id.peer == node && contains(each.id.args, "SETSLOT");
    });
    const sim::TraceEvent* const next =
        find_first_if(run_.events, [&](const sim::TraceEvent& each) {
          return sent && &each > sent && each.id.actor == sent->id.actor;
        });
    return run_.reasons.empty() || !next || next->at->us > seen.us ? seen
                                                                   : sim::Duration{sent->at->us};
  }

  std::string locate(sim::Duration time) const {
    return locate_fault(scenario_, run_, time,
                        executed_.first <= time ? executed_.second : nullptr);
  }

  std::pair<sim::Duration, const oper::PlanStep*> executed_ = {};
  const scenario::Scenario& scenario_;
  const RecordedRun& run_;
  std::set<std::tuple<std::string, bool, sim::Duration>> told_;  // crashes and restarts
  std::vector<StoryLine> lines_;
};

}  // namespace

std::vector<StoryLine> tell_timed_run(const scenario::Scenario& scenario, const RecordedRun& run,
                                      const cause::ReasonLog& history) {
  StoryWriter writer(scenario, run);
  for (const auto* sentences : {&run.chain.context, &run.chain.sentences}) {
    for (const cause::Chain::Sentence& each : *sentences) writer.add_reasons(each, history);
  }
  writer.add_faults();
  writer.add_stop();
  for (const RunPlot::Mark& mark : run.failovers) {
    if (run.chain.sentences.empty()) writer.add(mark.time, mark.text);
  }
  return std::move(writer).finish();
}

}  // namespace slotlab::timed
