#include "tools/analysis/cause/run_summary.h"

#include <fmt/ranges.h>

#include <bit>

#include "models/protocol/reason_text.h"
#include "sim/base/text.h"
#include "tools/analysis/cause/fault_text.h"
#include "tools/analysis/cause/headline.h"
#include "tools/analysis/cause/model_history.h"
#include "tools/analysis/cause/run_table.h"
#include "tools/analysis/judge/event_clause.h"
#include "tools/analysis/judge/violation.h"

namespace slotlab {
namespace {

// The maximum of (events * links) for test_variants(), which replays a run many times.
constexpr std::size_t kMaxReplayedSize = 200'000;
constexpr const char* kNotAnalyzed = "not analyzed: a limit or an interrupt stopped the analysis";

// Whether the last tie of the operator that sends the command at `position` went to its receiver.
bool has_won_tie(const RunHistory& history, std::size_t position) {
  const std::size_t tie = RunHistory::find_last(position, [&](std::size_t p) {
    return history.find_operator(p) == history.find_operator(position) &&
           history.event(p).label.id.args.front() == "prefer";
  });
  return tie > 0 && history.event(tie).label.id.args.back() == history.event(position).label.to;
}

// Returns a sentence such as "In step 4, B takes slot 7 on SETSLOT NODE."
ViolationSummary::Link make_chain_link(const RunHistory& history,
                                       const cause::Chain::Sentence& sentence) {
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
  ViolationSummary::Link link{event, 0, reasons.front().node, name_reason(reasons.front()), text};
  for (const protocol::Reason& reason : filter_to_vector(reasons, protocol::names_epoch))
    append_range(link.epoch_nodes, std::array{reason.node, reason.peer, reason.former});
  return link;
}

// If the last event of a run resolves a collision, says who takes which config epoch, and why.
std::string describe_final_collision(const CheckTarget& target, const sim::Run& run) {
  sim::World world(target.system);
  cause::History last;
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

// Describes one counterexample. The Classifier continues a run under the default schedule, which
// has no faults and delays nothing, and tells how it ends: its outcome. If a variant of the run has
// the same outcome, the events that the variant lacks are not a part of the cause.
// The stem is the part of the counterexample before its cycle, or all of it if it has none.
class RunDescriber {
 public:
  RunDescriber(const CheckTarget& target, std::size_t property, const sim::Run& run)
      : target_(target),
        classifier_(target),
        property_(property),
        result_(classifier_.evaluate(property, run)),
        stem_(make_prefix(result_.actions, run.stem().size())) {}

  // Adds the delays only with a `budget` for their replays.
  std::optional<ViolationSummary> describe(const sim::Budget* budget = nullptr) {
    if (!result_.is_violation) return std::nullopt;
    const RunHistory history(target_, classifier_, result_);
    const cause::Chain chain = cause::explain_model_run(history, target_.properties[property_]);
    ViolationSummary summary{
        .reason = format_with_excuse(result_),
        .headline = make_headline(history, classifier_, target_.properties[property_]),
        .outcome = result_.outcome,
        .names_outcome = checks_outcome(target_),
        .line = locate_cause(history, chain),
        .violation = result_.violation,
        .chain =
            map_to_vector(chain.sentences, std::bind_front(make_chain_link, std::cref(history))),
        .mechanism = name_chain(chain),
        .finding = identify_finding(chain, target_.dialect),
        .minority_replicas = list_minority_replicas(chain)};
    if (result_.severity == sim::Severity::transient && result_.recovery) {
      summary.reason = fmt::format("the violation ends when {}, and nothing is lost",
                                   describe_event(history, *result_.recovery));
    }
    summary.table = make_run_table(history, summary.chain);
    for (ViolationSummary::Link& link : summary.chain) {
      const auto has_event = [&](const RunTable::Row& row) {
        return contains(row.events, link.event);
      };
      link.row = find_index(summary.table.rows, /*value=*/true, has_event).value_or(0);
    }
    if (budget && sim::run_within(*budget, [&] { test_variants(history, summary); }))
      summary.delays = {kNotAnalyzed};
    return summary;
  }

 private:
  bool has_same_outcome(const sim::Run& run) {
    return classifier_.evaluate(property_, run).has_same_outcome(result_);
  }

  bool is_too_long() const {
    return stem_.actions.size() * target_.system->link_count() > kMaxReplayedSize;
  }

  // Removes, by binary search, the last events that the default schedule can replace.
  void shorten_stem() {
    for (std::size_t count = std::bit_floor(stem_.actions.size()); count > 0; count /= 2) {
      if (count > stem_.actions.size()) continue;
      const sim::Run prefix = make_prefix(stem_.actions, stem_.actions.size() - count);
      if (has_same_outcome(prefix)) stem_ = prefix;
    }
  }

  // Replays variants of the run to set `delays` in `summary`.
  void test_variants(const RunHistory& history, ViolationSummary& summary) {
    if (is_too_long()) shorten_stem();
    if (is_too_long()) {
      summary.delays = {"not analyzed: the run is too long for a cluster of this size"};
      return;
    }
    if (!has_same_outcome(stem_)) {  // The default schedule leaves the cycle.
      summary.delays = {"the order of events in the cycle must repeat forever"};
      return;
    }
    const std::vector<Delay> delays =
        find_needed_delays(classifier_.continuation(), stem_.actions,
                           [&](const sim::Run& run) { return has_same_outcome(run); });
    summary.delays = describe_delays(history, delays);
  }

  const CheckTarget& target_;
  Classifier classifier_;
  const std::size_t property_;
  const Classification result_;
  sim::Run stem_;  // Unlike `result_`, it is not continued to quiescence.
};

}  // namespace

void explain_violations(const CheckTarget& target, const sim::Budget& budget,
                        SearchResult& result) {
  const sim::BudgetScope for_all(budget, sim::kGraceSeconds);
  for (std::size_t i = 0; i < result.violations.size(); ++i) {
    if (!result.violations[i]) continue;
    const sim::Run& run = *result.search.properties[i].run;
    ViolationSummary& summary = *result.violations[i];
    const auto stop = sim::finish_within(budget, [&] {
      summary = RunDescriber(find_run_target(target, result, i), i, run)
                    .describe(&budget)
                    .value_or(summary);
    });
    if (stop) summary.delays = {kNotAnalyzed};
  }
  const std::optional<std::size_t> shown = find_reported_property_or_witness(result);
  if (result.answer != Answer::found || !shown || !target.scenario) return;
  sim::finish_within(budget, [&] {
    result.witness_event = describe_final_collision(find_run_target(target, result, *shown),
                                                    *result.search.properties[*shown].run);
  });
}

RunTable tabulate_witness(const CheckTarget& target, std::size_t property, const sim::Run& run) {
  Classifier classifier(target);
  Classification continued = classifier.evaluate(property, run);
  // A witness (a run that reaches a goal) is no violation, so the table must not focus on damage.
  continued.is_violation = false;
  continued.damage.reset();
  continued.outcome = {};
  return make_run_table(RunHistory(target, classifier, continued), /*causes=*/{});
}

std::optional<ViolationSummary> summarize_run(const CheckTarget& target, std::size_t property,
                                              const sim::Run& run) {
  return RunDescriber(target, property, run).describe();
}

std::string name_mechanism(const CheckTarget& target, std::size_t property, const sim::Run& run) {
  Classifier classifier(target);
  const Classification outcome = classifier.evaluate(property, run);
  if (!outcome.is_violation) return {};
  const RunHistory history(target, classifier, outcome);
  return name_chain(cause::explain_model_run(history, target.properties[property]));
}

}  // namespace slotlab
