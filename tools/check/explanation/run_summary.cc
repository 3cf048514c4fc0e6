#include "tools/check/explanation/run_summary.h"

#include <fmt/ranges.h>

#include <bit>

#include "models/properties/view.h"
#include "models/protocol/reason_text.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "sim/shrink.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/counterexample/recovery.h"
#include "tools/check/counterexample/violation.h"
#include "tools/check/explanation/fault_text.h"
#include "tools/check/explanation/headline.h"
#include "tools/check/explanation/model_history.h"
#include "tools/check/explanation/need_text.h"
#include "tools/check/explanation/prompt_replay.h"
#include "tools/check/explanation/story.h"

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
Finding::Link make_chain_link(const RunHistory& history, bool names_step,
                              const cause::Chain::Sentence& sentence) {
  const auto& [event, reasons, weight] = sentence;
  if (reasons.empty())
    return {event, history.event(event).label.id.actor, "fault",
            make_sentence(describe_fault(history, event))};
  const bool is_only_crash = event > 0 && history.find_fault(event) && reasons.size() == 1 &&
                             reasons.front().effect == protocol::Effect::crash;
  std::string text =
      is_only_crash ? make_sentence(describe_fault(history, event)) : describe_reasons(reasons);
  if (event > 0 && history.is_operator_command(event)) {
    const std::size_t op = *history.find_operator(event);
    const std::string& step = history.operator_before(event, op).step_name;
    if (names_step && !history.scenario().operators[op].tool)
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
  return {event, reasons.front().node, name_reason(reasons.front()), text};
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

// Adds the command that an operator sends in an event, and ends those that the event answers.
void log_commands(const RunHistory& history, OperatorCommand::Moment now,
                  std::vector<OperatorCommand>& commands) {
  const auto position = static_cast<std::size_t>(now.moment);
  const RunHistory::Event& event = history.event(position);
  const auto end_command = [&](const std::string& sender) {
    OperatorCommand* const open =
        find_first_if(commands, [&](auto& each) { return each.sender == sender && !each.ended; });
    if (open) open->ended = now;
    return open;
  };
  if (const std::optional<std::size_t> op = history.find_operator(position)) {
    const scenario::OperatorSpec& spec = history.scenario().operators[*op];
    const std::string step = spec.tool ? "" : history.operator_before(position, *op).step_name;
    const std::vector<std::string>& args = event.label.id.args;
    const bool is_sent = !event.commands.empty(),
               is_abandoned = !is_sent && args.front() == "abandon";
    if (is_sent || args.front() == "give-up") end_command(spec.name.value);
    if (is_abandoned) commands.push_back({spec.name.value, args.back(), step, {}, now, now});
    if (is_sent) {
      commands.push_back({spec.name.value, event.label.to, step,
                          map_to_vector(args, [](auto& each) { return printable(each); }), now});
      std::erase(commands.back().words, "");
    }
  }
  for (const sim::World::Event::Reply& reply : event.replies) {
    OperatorCommand* const command = end_command(reply.caller_name);
    if (!command || !dynamic_cast<const protocol::ReplyMessage*>(reply.message.get())) continue;
    command->has_reply = true;
    if (get_reply_value(reply).is_error()) command->error = printable(reply.text.substr(1));
  }
}

// `finding` has the needs of the run, if they are known. Adds its slot and its story.
void add_story(const RunHistory& history, const cause::Chain& chain, Continuation& continuation,
               Finding& finding) {
  const Classification& run = history.result();
  const std::size_t size = count_told_events(run);
  const std::vector<sim::Duration> times = list_times(history.target(), continuation, run.actions);
  const auto is_disturbance = [&](std::size_t position) {
    return position > 0 && (history.is_fault_or_recovery(position) ||
                            sim::is_fault(run.actions[position - 1].kind()));
  };
  RunLog log;
  const auto sentences = cause::add_failovers(cause::collect_reasons(history, size), chain);
  for (const cause::Chain::Sentence& each : sentences) {
    if (each.reasons.empty() || is_disturbance(each.event)) continue;
    const StoryLine line{
        times[each.event], make_chain_link(history, false, each).text, {}, each.event};
    const bool is_refusal = each.reasons.front().effect == protocol::Effect::refuse &&
                            history.find_operator(each.event);
    if (history.event(each.event).abandoned_at > 0) {
      log.decisions.push_back({line, {}});
    } else if (!is_refusal || each.reasons.front().message.empty()) {
      log.decisions.push_back({line, each.reasons.front(), each.reasons.size() > 1});
    }
  }
  sim::World world(continuation.system());
  for (std::size_t position = 1; position <= size; ++position) {
    world.take(run.actions[position - 1], sim::TraceLevel::none);
    log_commands(history, {position, times[position]}, log.commands);
    if (!is_disturbance(position)) continue;
    const auto* const sentence = find_by(sentences, &cause::Chain::Sentence::event, position);
    const bool is_recovery = run.actions[position - 1].kind() == sim::ActionKind::recovery;
    log.faults.push_back({times[position],
                          sentence      ? make_chain_link(history, false, *sentence).text
                          : is_recovery ? describe_event(history, position)
                                        : describe_fault(history, position),
                          StoryLine::Kind::fault, position});
    if (is_recovery) log.recoveries.emplace(history.event(position).label.id.actor, position);
    for (std::size_t node = 0; node < history.node_count(); ++node) {
      if (history.state(position, node).status != sim::Status::up)
        log.stopped_nodes.insert(history.name(node));
    }
  }
  for (std::size_t i = 0; i < history.roles().operators.size(); ++i) {
    const oper::Operator& op = properties::get_operator(world, history.roles().operators[i]);
    const bool is_evident = op.is_aborted() || (op.is_running() && size < run.actions.size());
    if (!op.is_done())
      log.stops[history.scenario().operators[i].name.value] =
          is_evident ? OperatorStop() : locate_stop(op);
  }
  for (const Need& need : finding.needs.value_or(std::vector<Need>())) {
    if (need.kind != Need::Kind::race && need.kind != Need::Kind::no_times)
      log.needs.push_back(
          {times[need.first], describe_need(need), StoryLine::Kind::need, need.first});
  }
  if (size < run.actions.size())
    log.needs.push_back({times[size],
                         "The same failover then occurs again, which this story leaves out.",
                         {},
                         size});
  if (const auto slot = select_followed_slot(history.scenario(), finding.violation))
    finding.slot = inspect_slot(history.roles(), world, *slot);
  tell_story(history.scenario(), std::move(log), finding);
}

// Describes one counterexample. The Classifier continues a run under the default schedule, which
// has no faults and delays nothing, and tells how it ends: its outcome. If a variant of the run has
// the same outcome, the events that the variant lacks are not a part of the cause.
class RunDescriber {
 public:
  RunDescriber(const CheckTarget& target, std::size_t property)
      : target_(target), classifier_(target), property_(property) {}

  std::optional<Finding> describe(const sim::Run& run,
                                  std::optional<std::vector<Need>> needs = {}) {
    const Classification end = classifier_.evaluate(property_, run);
    if (!end.is_violation) return std::nullopt;
    const RunHistory history(target_, classifier_, end);
    Finding finding = summarize_outcome(target_, end);
    const sim::Property* const property =
        property_ == kNoProperty ? nullptr : &target_.properties[property_];
    if (property) finding.headline = make_headline(history, classifier_, *property);
    const cause::Chain chain = cause::explain_model_run(history, property);
    if (end.severity == sim::Severity::transient && end.recovery && !end.is_dismissed) {
      finding.reason = fmt::format("the violation ends when {}, and nothing is lost",
                                   describe_event(history, *end.recovery));
    }
    finding.line = locate_cause(history, chain);
    finding.needs = std::move(needs);
    add_story(history, chain, classifier_.continuation(), finding);
    add_causes(chain, target_.dialect, finding);
    finding.chain =
        map_to_vector(chain.sentences, std::bind_front(make_chain_link, std::cref(history), true));
    return finding;
  }

  std::optional<std::vector<Need>> list_needs(const sim::Run& run) {
    const std::optional<Needed> needed = find_needed(run, /*moves_faults=*/false);
    return needed ? std::optional(describe_needs(*needed)) : std::nullopt;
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
    const bool is_finite = is_invariant(target_, property_);
    const std::size_t size = std::max(variant.actions.size(), end.first_violation);
    sim::Run run = make_prefix(end.actions, is_finite ? size : SIZE_MAX);
    if (!is_finite && original.cycle_start != SIZE_MAX) {
      run.cycle_start = run.actions.size();
      append_range(run.actions, std::span(original.actions).subspan(original.cycle_start));
    }
    if (!fits_scenario(target_, {.actions = run.actions})) return std::nullopt;
    return is_finite ? run : sim::extract_counterexample(*target_.full_space(), run, property_);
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

}  // namespace

void add_causes(const cause::Chain& chain, const std::string& dialect, Finding& finding) {
  finding.mechanism = name_chain(chain);
  finding.entry = identify_finding(chain, dialect);
  finding.minority_replicas = list_minority_replicas(chain);
  finding.has_collision = std::ranges::any_of(chain.sentences, [](const auto& each) {
    return contains(each.reasons, protocol::Trigger::collision, &protocol::Reason::trigger);
  });
}

std::optional<Finding> explain_counterexample(const CheckTarget& target, std::size_t property,
                                              const sim::Budget& budget,
                                              sim::PropertyResult& result) {
  RunDescriber describer(target, property);
  std::optional<std::vector<Need>> needs;
  sim::run_within(budget, [&] { needs = describer.reduce_needs(result, budget); });
  std::optional<Finding> finding = describer.describe(*result.run, needs);
  // Its needless delays would be in these times.
  for (StoryLine& line : needs || !finding ? std::span<StoryLine>() : finding->story)
    line.time.reset();
  return finding;
}

Finding explain_witness(const CheckTarget& target, std::size_t property, const sim::Run& run) {
  Classifier classifier(target);
  const Classification plain{.actions = run.actions};
  const RunHistory history(target, classifier, plain);
  Finding finding;
  cause::Chain all;
  for (const cause::RecordedReason& each : cause::collect_reasons(history, history.size())) {
    if (each.event == 0 || each.effect == protocol::Effect::send_keys) continue;
    if (all.sentences.empty() || all.sentences.back().event != each.event ||
        all.sentences.back().reasons.front().node != each.node)
      all.sentences.push_back({each.event});
    all.sentences.back().reasons.push_back(each);
    if (each.event == history.size() && each.effect == protocol::Effect::new_epoch &&
        each.trigger == protocol::Trigger::collision)
      finding.headline = describe_change(each);
  }
  add_story(history, all, classifier.continuation(), finding);
  finding.story.back().text =
      fmt::format("The run has reached {}.", name_property(target, property));
  return finding;
}

std::size_t count_told_events(const Classification& run) {
  std::set<std::string> promotions;
  for (const Milestone& each : run.milestones) {
    const bool repeats =
        each.kind == Milestone::Kind::promotion && !promotions.insert(each.text).second;
    if (repeats && each.event > std::max(run.shown_at, run.first_violation)) return each.event - 1;
  }
  return run.actions.size();
}

std::optional<Finding> summarize_run(const CheckTarget& target, std::size_t property,
                                     const sim::Run& run, bool has_needs) {
  RunDescriber describer(target, property);
  std::optional<Finding> finding = describer.describe(run);
  if (finding && has_needs) finding = describer.describe(run, describer.list_needs(run));
  if (finding) finding->violation.report_as(name_property(target, property));
  return finding;
}

std::string name_mechanism(const CheckTarget& target, std::size_t property, const sim::Run& run) {
  Classifier classifier(target);
  const Classification outcome = classifier.evaluate(property, run);
  if (!outcome.is_violation) return {};
  const RunHistory history(target, classifier, outcome);
  return name_chain(cause::explain_model_run(history, &target.properties[property]));
}

}  // namespace slotlab
