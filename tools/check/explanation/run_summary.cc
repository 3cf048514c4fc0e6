#include "tools/check/explanation/run_summary.h"

#include <fmt/ranges.h>

#include <bit>

#include "models/protocol/reason_text.h"
#include "sim/base/text.h"
#include "sim/shrink.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/counterexample/violation.h"
#include "tools/check/explanation/fault_text.h"
#include "tools/check/explanation/headline.h"
#include "tools/check/explanation/model_history.h"
#include "tools/check/explanation/prompt_replay.h"
#include "tools/check/explanation/run_table.h"

namespace slotlab {
namespace {

// The maximum of (events * links) for find_needed_delays(), which replays a run many times.
constexpr std::size_t kMaxReplayedSize = 200'000;

// Whether the last tie of the operator that sends the command at `position` went to its receiver.
bool has_won_tie(const RunHistory& history, std::size_t position) {
  const std::size_t tie = RunHistory::find_last(position, [&](std::size_t p) {
    return history.find_operator(p) == history.find_operator(position) &&
           history.event(p).label.id.args.front() == "prefer";
  });
  return tie > 0 && history.event(tie).label.id.args.back() == history.event(position).label.to;
}

// Returns a sentence such as "In step 4, B takes slot 7 on SETSLOT NODE."
Finding::Link make_chain_link(const RunHistory& history, const cause::Chain::Sentence& sentence) {
  const auto& [event, reasons, weight] = sentence;
  if (reasons.empty())
    return {event, 0, history.event(event).label.id.actor, "fault",
            make_sentence(describe_fault(history, event))};
  std::string text = describe_reasons(reasons);
  if (event > 0 && history.is_operator_command(event)) {
    const std::size_t op = *history.find_operator(event);
    const std::string& step = history.operator_before(event, op).step_name;
    if (!history.scenario().operators[op].tool)
      text.insert(0, "In " + history.format_step(op, step) + ", ");
    if (reasons.front().effect == protocol::Effect::take_slot && has_won_tie(history, event))
      text.insert(0, "Because fix prefers it in a tie, ");
  } else if (const std::size_t sent = history.event(event).abandoned_at) {
    const std::optional<std::size_t> op = history.find_operator(sent);
    const std::string command =
        op && !history.scenario().operators[*op].tool
            ? history.format_step(*op, history.operator_before(sent, *op).step_name)
            : "the command";
    text.insert(
        0, fmt::format("After the {} has given up on {}, ", op ? "operator" : "client", command));
  }
  Finding::Link link{event, 0, reasons.front().node, name_reason(reasons.front()), text};
  for (const protocol::Reason& reason : filter_to_vector(reasons, protocol::names_epoch))
    append_range(link.epoch_nodes, std::array{reason.node, reason.peer, reason.former});
  return link;
}

// If the last event of a run resolves a collision, says who takes which config epoch, and why.
std::string describe_final_collision(const CheckTarget& target, const sim::Run& run) {
  sim::World world(target.system);
  cause::ReasonLog last;
  for (const sim::Action action : run.actions)
    last = cause::list_event_reasons(*target.system, world.take(action, sim::TraceLevel::notes), 0);
  const auto* const change = find_by(last, &protocol::Reason::effect, protocol::Effect::new_epoch);
  return change && change->trigger == protocol::Trigger::collision ? describe_change(*change) : "";
}

// Returns the line of the scenario file with the first step among the causes, or 0.
std::uint32_t locate_cause(const RunHistory& history, const cause::Chain& chain) {
  for (const cause::Chain::Sentence& each : chain.sentences) {
    const std::size_t abandoned_at = history.event(each.event).abandoned_at;
    const std::size_t sent = abandoned_at > 0 ? abandoned_at : each.event;
    if (sent == 0 || !history.find_operator(sent)) continue;
    const std::size_t op = *history.find_operator(sent);
    const scenario::OperatorSpec& spec = history.scenario().operators[op];
    return (spec.tool ? spec.name : spec.steps[history.operator_before(sent, op).step_index].label)
        .at.line;
  }
  return 0;
}

// Returns the faults and recoveries up to the outcome, and the reasons, each with its time.
std::vector<StoryLine> make_story(const RunHistory& history, const cause::Chain& chain,
                                  Continuation& continuation) {
  const std::vector<sim::Duration> times =
      list_times(history.target(), continuation, history.result().actions);
  std::multimap<std::size_t, std::string> lines;
  for (const auto* sentences : {&chain.sentences, &chain.context}) {
    for (const cause::Chain::Sentence& each : *sentences)
      lines.emplace(each.event, make_chain_link(history, each).text);
  }
  const std::size_t last = lines.empty() ? history.size() : lines.rbegin()->first;
  for (std::size_t position = 1; position <= last; ++position) {
    if (history.event(position).action.kind() == sim::ActionKind::recovery &&
        !lines.contains(position))
      lines.emplace(position, make_sentence(describe_event(history, position)));
  }
  std::vector<StoryLine> story;
  for (const auto& [position, text] : lines) {
    if (story.empty() || story.back().text != text) story.push_back({times[position], text});
  }
  return story;
}

// Describes one counterexample. The Classifier continues a run under the default schedule, which
// has no faults and delays nothing, and tells how it ends: its outcome. If a variant of the run has
// the same outcome, the events that the variant lacks are not a part of the cause.
class RunDescriber {
 public:
  RunDescriber(const CheckTarget& target, std::size_t property)
      : target_(target), classifier_(target), property_(property) {}

  std::optional<Finding> describe(const sim::Run& run) {
    const Classification end = classifier_.evaluate(property_, run);
    if (!end.is_violation) return std::nullopt;
    const RunHistory history(target_, classifier_, end);
    const cause::Chain chain = cause::explain_model_run(history, target_.properties[property_]);
    Finding finding = summarize_outcome(target_, end);
    finding.headline = make_headline(history, classifier_, target_.properties[property_]);
    if (end.severity == sim::Severity::transient && end.recovery && !end.is_dismissed) {
      finding.reason = fmt::format("the violation ends when {}, and nothing is lost",
                                   describe_event(history, *end.recovery));
    }
    finding.line = locate_cause(history, chain);
    finding.story = make_story(history, chain, classifier_.continuation());
    add_causes(chain, target_.dialect, finding);
    finding.chain =
        map_to_vector(chain.sentences, std::bind_front(make_chain_link, std::cref(history)));
    finding.table = make_run_table(history, finding.chain);
    for (Finding::Link& link : finding.chain) {
      const auto has_event = [&](const RunTable::Row& row) {
        return contains(row.events, link.event);
      };
      link.row = find_index(finding.table.rows, /*value=*/true, has_event).value_or(0);
    }
    return finding;
  }

  // Returns what the counterexample of `result` needs, or nullopt if it is too long to find out.
  // If the same outcome needs less with a command or a fault at another time, that run replaces it.
  std::optional<std::vector<Need>> reduce_needs(sim::PropertyResult& result,
                                                const sim::Budget& budget) {
    std::optional<Needed> needed = find_needed(*result.run, /*moves_faults=*/true);
    if (!needed) return std::nullopt;
    const auto try_replace = [&](const sim::Run& variant) {
      const std::optional<sim::Run> run = make_counterexample(*result.run, variant, needed->end);
      if (!run) return false;
      const sim::Run shrunk = shrink_violation(target_, classifier_, property_, *run, budget);
      std::optional<Needed> own = find_needed(shrunk, /*moves_faults=*/false);
      if (!own || classifier_.evaluate(property_, shrunk).severity != result.severity) return false;
      set_counterexample(target_, classifier_, property_, shrunk, result);
      result.found_by = std::max(result.found_by, sim::SearchStage::level);  // no shortest run
      needed = std::move(own);
      return true;
    };
    const PromptRun prompt =
        replay_promptly(target_, classifier_.continuation(), needed->actions, needed->delays);
    const bool is_earlier = prompt.has_earlier_commands || needed->has_moved_fault;
    if (!(is_earlier && try_replace(prompt.run)) && needed->has_moved_fault)
      needed = find_needed(*result.run, /*moves_faults=*/false);
    constexpr int kMaxPostponements = 3;
    for (int i = 0; i < kMaxPostponements; ++i) {
      const std::optional<sim::Run> later = postpone_command(*needed);
      if (!later || !try_replace(*later)) break;
    }
    return describe_needs(*needed);
  }

 private:
  struct Needed : NeededDelays {
    Classification end;            // without clocks
    bool has_moved_fault = false;  // If so, `actions` differs from those of `end`.
    bool is_endless = false;       // The outcome needs the cycle of the run to repeat.
  };

  std::optional<Needed> find_needed(const sim::Run& run, bool moves_faults) {
    Needed needed{{}, classifier_.evaluate_untimed(property_, run)};
    const auto has_same_outcome = [&](const sim::Run& variant) {
      return classifier_.evaluate_untimed(property_, variant).has_same_outcome(needed.end);
    };
    // The default schedule lets an operator wait for all timers, so its commands are included.
    const std::vector<sim::Action>& all = needed.end.actions;
    std::size_t size = std::min(run.stem().size(), all.size());
    for (std::size_t i = size; i < all.size() && run.cycle_start == SIZE_MAX; ++i) {
      if (is_command(all[i])) size = i + 1;
    }
    const auto is_too_long = [&] { return size * target_.system->link_count() > kMaxReplayedSize; };
    // Removes, by binary search, the last events that the default schedule can replace.
    for (std::size_t count = is_too_long() ? std::bit_floor(size) : 0; count > 0; count /= 2) {
      if (count <= size && has_same_outcome(make_prefix(all, size - count))) size -= count;
    }
    if (is_too_long()) return std::nullopt;
    const sim::Run stem = make_prefix(all, size);
    needed.is_endless = !has_same_outcome(stem);
    if (needed.is_endless) return needed;
    static_cast<NeededDelays&>(needed) = find_needed_delays(
        target_, classifier_.continuation(), stem.actions, has_same_outcome, moves_faults);
    needed.has_moved_fault = needed.actions != stem.actions;
    return needed;
  }

  bool is_command(sim::Action action) const {
    return action.kind() == sim::ActionKind::step &&
           contains(target_.roles->operators, action.actor());
  }

  sim::Run keep_enabled(const std::vector<sim::Action>& actions) {
    Continuation& replay = classifier_.continuation();
    sim::Run run;
    replay.restart();
    for (const sim::Action action : actions) {
      if (replay.scheduler().stepper().is_enabled(replay.state(), action))
        replay.take(run.actions.emplace_back(action));
    }
    return run;
  }

  // A command can start a short timer that the run then holds back while a longer one runs out.
  // Returns the run with that command after the longer timer, or nullopt if it has no such command.
  std::optional<sim::Run> postpone_command(const Needed& needed) {
    std::vector<sim::Action> actions = needed.actions;
    const std::vector<sim::Duration> times =
        list_times(target_, classifier_.continuation(), actions);
    for (const RequiredDelay& delay : needed.delays) {
      if (delay.kind != RequiredDelay::Kind::timers || !contains(target_.roles->nodes, delay.from))
        continue;
      const auto end = std::ranges::lower_bound(times, times[delay.end]) - times.begin();
      const auto command =
          std::find_if(std::make_reverse_iterator(actions.begin() + end), actions.rend(),
                       std::bind_front(&RunDescriber::is_command, this));
      if (command == actions.rend() || times[delay.end] < times[delay.first] + kMaxRaceTime)
        continue;
      std::rotate(command.base() - 1, command.base(), actions.begin() + end);
      if (actions != needed.actions) return keep_enabled(actions);
    }
    return std::nullopt;
  }

  // Returns `variant` in the form of the counterexample `original`, if it ends like `known`.
  std::optional<sim::Run> make_counterexample(const sim::Run& original, const sim::Run& variant,
                                              const Classification& known) {
    const Classification end = classifier_.evaluate_untimed(property_, variant);
    if (!end.has_same_outcome(known)) return std::nullopt;
    const bool is_invariant = target_.properties[property_].modality == sim::Modality::always;
    const std::size_t size = std::max(variant.actions.size(), end.first_violation);
    sim::Run run = make_prefix(end.actions, is_invariant ? size : SIZE_MAX);
    if (!is_invariant && original.cycle_start != SIZE_MAX) {
      run.cycle_start = run.actions.size();
      append_range(run.actions, std::span(original.actions).subspan(original.cycle_start));
    }
    if (!fits_scenario(target_, {.actions = run.actions})) return std::nullopt;
    return is_invariant ? run : sim::extract_counterexample(*target_.full_space(), run, property_);
  }

  // Heartbeats are periodic, so it is a race if one has to come between two commands or faults that
  // follow each other at once. Returns the index of the first that cannot be left out together with
  // those before it.
  std::optional<std::size_t> find_racing_heartbeat(const Needed& needed) {
    RunClock clock(target_, classifier_.continuation());
    std::vector<std::size_t> pending, heartbeats;
    std::optional<sim::Duration> last_input;
    for (std::size_t i = 0; i < needed.actions.size(); ++i) {
      const sim::Action action = needed.actions[i];
      if (clock.is_heartbeat(action)) pending.push_back(i);
      clock.take(action);
      if (!is_command(action) && !sim::is_fault(action.kind())) continue;
      if (last_input && clock.now() < *last_input + kMaxRaceTime) append_range(heartbeats, pending);
      pending.clear();
      last_input = clock.now();
    }
    const auto is_dispensable = [&](std::size_t last) {
      std::vector<sim::Action> others;
      for (std::size_t i = 0; i < needed.actions.size(); ++i) {
        if (i > last || !contains(heartbeats, i)) others.push_back(needed.actions[i]);
      }
      const sim::Run run = keep_enabled(others);
      return classifier_.evaluate_untimed(property_, run).has_same_outcome(needed.end);
    };
    if (heartbeats.empty() || is_dispensable(heartbeats.back())) return std::nullopt;
    return *std::ranges::partition_point(heartbeats, is_dispensable);
  }

  std::vector<Need> describe_needs(const Needed& needed) {
    if (needed.is_endless) return {{.kind = Need::Kind::no_times}};
    std::vector<Need> needs = measure_needs(target_, classifier_.continuation(), needed);
    if (const std::optional<std::size_t> heartbeat = find_racing_heartbeat(needed)) {
      needs.push_back({.from = target_.system->name(needed.actions[*heartbeat].actor()),
                       .first = *heartbeat,
                       .end = *heartbeat + 1});
    }
    if (needs.empty()) return needs;
    const RunHistory history(target_, classifier_, needed.end);
    for (Need& need : needs) {
      if (need.first > 0) need.since = describe_event(history, need.first);
      need.until = describe_event(history, need.end);
    }
    return needs;
  }

  const CheckTarget& target_;
  Classifier classifier_;
  const std::size_t property_;
};

// Returns the table of a witness and its continuation.
RunTable tabulate_witness(const CheckTarget& target, std::size_t property, const sim::Run& run) {
  Classifier classifier(target);
  Classification continued = classifier.evaluate(property, run);
  // A witness (a run that reaches a goal) is no violation, so the table must not focus on damage.
  continued.is_violation = false;
  continued.damage.reset();
  continued.outcome = {};
  return make_run_table(RunHistory(target, classifier, continued), /*causes=*/{});
}

}  // namespace

void add_causes(const cause::Chain& chain, const std::string& dialect, Finding& finding) {
  finding.mechanism = name_chain(chain);
  finding.entry = identify_finding(chain, dialect);
  if (finding.entry) finding.workaround = cause::describe_workaround(*finding.entry);
  finding.minority_replicas = list_minority_replicas(chain);
}

void explain_violations(const CheckTarget& target, const sim::Budget& budget,
                        SearchResult& result) {
  const sim::BudgetScope for_all(budget, sim::kGraceSeconds);
  for (std::size_t i = 0; i < result.violations.size(); ++i) {
    if (!result.violations[i]) continue;
    sim::finish_within(budget, [&] {
      sim::PropertyResult property = result.search.properties[i];
      RunDescriber describer(find_run_target(target, result, i), i);
      std::optional<std::vector<Need>> needs;
      sim::run_within(budget, [&] { needs = describer.reduce_needs(property, budget); });
      std::optional<Finding> finding = describer.describe(*property.run);
      if (!finding) return;
      // Its needless delays would be in these times.
      for (StoryLine& line : needs ? std::span<StoryLine>() : finding->story) line.time.reset();
      finding->needs = std::move(needs);
      result.violations[i] = std::move(finding);
      result.search.properties[i] = std::move(property);
    });
  }
  if (result.documented) {
    auto& [property, run] = result.documented_run;
    sim::finish_within(budget, [&] {
      const auto finding = summarize_run(find_run_target(target, result, property), property, run);
      if (finding && finding->kind() == result.documented->kind())
        result.documented->story = finding->story;
    });
  }
  const std::optional<std::size_t> shown = find_reported_property_or_witness(result);
  if (!shown || !target.scenario || !is_goal(result.search.properties[*shown])) return;
  sim::finish_within(budget, [&] {
    const CheckTarget& start = find_run_target(target, result, *shown);  // has the run's epochs
    const sim::Run& run = *result.search.properties[*shown].run;
    result.witness_event = describe_final_collision(start, run);
    result.witness_table = tabulate_witness(start, *shown, run);
  });
}

std::optional<std::vector<Need>> find_needs(const CheckTarget& target, std::size_t property,
                                            sim::PropertyResult result, const sim::Budget& budget) {
  std::optional<std::vector<Need>> needs;
  sim::run_within(budget,
                  [&] { needs = RunDescriber(target, property).reduce_needs(result, budget); });
  return needs;
}

std::optional<Finding> summarize_run(const CheckTarget& target, std::size_t property,
                                     const sim::Run& run) {
  std::optional<Finding> finding = RunDescriber(target, property).describe(run);
  if (finding) finding->violation.report_as(target.properties[property].name);
  return finding;
}

std::string name_mechanism(const CheckTarget& target, std::size_t property, const sim::Run& run) {
  Classifier classifier(target);
  const Classification outcome = classifier.evaluate(property, run);
  if (!outcome.is_violation) return {};
  const RunHistory history(target, classifier, outcome);
  return name_chain(cause::explain_model_run(history, target.properties[property]));
}

}  // namespace slotlab
