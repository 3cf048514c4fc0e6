#include "tools/analysis/cause/run_summary.h"

#include <fmt/ranges.h>

#include <bit>

#include "models/protocol/reason_text.h"
#include "sim/base/text.h"
#include "tools/analysis/cause/condition_text.h"
#include "tools/analysis/cause/counterfactual.h"
#include "tools/analysis/cause/headline.h"
#include "tools/analysis/cause/mention.h"
#include "tools/analysis/cause/model_history.h"
#include "tools/analysis/cause/run_table.h"
#include "tools/analysis/search/event_clause.h"
#include "tools/analysis/search/violation.h"

namespace slotlab {
namespace {

// The maximum of (events * links) for find_cause(), which replays a run many times.
constexpr std::size_t kMaxReplayedSize = 200'000;
constexpr std::size_t kMaxCauseSize = 275;  // in characters; three lines of a report

constexpr const char* kNotAnalyzed = "not analyzed: a limit or an interrupt stopped the analysis";

// Returns "In a migration from A to B, B crashes after step 4, and gossip from B is delayed.",
// followed by the sentences of the chain and of the modified rules.
std::string format_run_cause(const RunHistory& history, const Conditions& conditions,
                             const std::string& reasons) {
  std::vector<std::string> clauses = conditions.clauses, sentences;
  if (clauses.size() > 1) clauses.back().insert(0, "and ");
  const std::string setting = describe_setting(history);  // "in a migration from A to B, " or ""
  if (!clauses.empty()) {
    sentences.push_back(make_sentence(fmt::format("{}{}", setting, fmt::join(clauses, ", "))));
  } else if (!setting.empty() && !reasons.empty()) {
    sentences.push_back(make_sentence(setting + "the following happens"));
  }
  if (!reasons.empty()) sentences.push_back(reasons);
  std::string text = introduce_nodes(history, join_with_spaces(sentences));  // adds their roles
  // A rule is omitted if it makes the cause too long, as the report lists modified rules anyway.
  for (const std::string& rule : conditions.rules) {
    if (!clauses.empty() && text.size() + rule.size() >= kMaxCauseSize) continue;
    text += (text.empty() ? "" : " ") + make_sentence(rule);
  }
  return text;
}

// Words a chain, with marked names. A fault that changes nothing else gets no sentence, because the
// conditions before it name the faults that matter.
std::string describe_model_chain(const cause::Chain& chain) {
  using enum protocol::Effect;
  std::vector<std::string> sentences;
  for (const auto& [event, reasons] : chain.sentences) {
    const bool is_fault =
        reasons.size() == 1 && contains(std::array{crash, partition}, reasons[0].effect);
    if (!is_fault) sentences.push_back(describe_reasons(reasons, {.node = mention}));
  }
  if (chain.kinds.empty() && !sentences.empty()) sentences.front().insert(0, "The last changes: ");
  return join_with_spaces(sentences);
}

std::vector<ViolationSummary::Link> list_chain_links(const cause::Chain& chain,
                                                     const RunTable& table) {
  std::vector<ViolationSummary::Link> links;
  for (const auto& [event, reasons] : chain.sentences) {
    const auto has_event = [&](const RunTable::Row& row) { return contains(row.events, event); };
    links.push_back({.event = event,
                     .row = find_index(table.rows, /*value=*/true, has_event).value_or(0),
                     .node = reasons.front().node,
                     .kind = name_reason(reasons.front()),
                     .text = describe_reasons(reasons)});
  }
  return links;
}

// Describes one counterexample. The Classifier continues a run under the default schedule, which
// has no faults and delays nothing, and tells how it ends: its outcome. If a variant of the run has
// the same outcome, the events that the variant lacks are not a part of the cause.
// The stem is the part of the counterexample before its cycle, or all of it if it has none.
class RunDescriber {
 public:
  RunDescriber(const CheckTarget& target, std::size_t property, const sim::Run& run,
               const sim::Budget& budget)
      : target_(target),
        classifier_(target),
        property_(property),
        budget_(budget),
        result_(classifier_.evaluate(property, run)),
        stem_(make_prefix(result_.actions, run.stem().size())) {}

  RunSummary describe(bool has_default_order = false) {
    has_default_order_ = has_default_order;
    RunSummary summary;
    if (!result_.is_violation) return summary;
    summary.is_violation = true;
    summary.outcome = format_outcome(result_);
    summary.violation = result_.outcome;
    summary.decisive_event = result_.onset;  // the event at which the property last fails
    const RunHistory history(target_, classifier_, result_);
    summary.headline = make_headline(history, classifier_, target_.properties[property_]);
    if (result_.severity == sim::Severity::transient && result_.recovery) {
      summary.outcome = fmt::format("the violation ends when {}, and nothing is lost",
                                    describe_event(history, *result_.recovery));
    }
    const cause::Chain chain = cause::explain_model_run(history, target_.properties[property_]);
    summary.mechanism = name_chain(chain);
    summary.finding = identify_finding(chain, target_.dialect);
    const auto stop = sim::run_within(budget_, [&] {
      if (is_too_long()) shorten_stem();
      if (!is_too_long()) {
        find_cause(history, describe_model_chain(chain), summary);
      } else {
        summary.delays = {"not analyzed: the run is too long for a cluster of this size"};
      }
    });
    if (stop) summary.delays = {kNotAnalyzed};
    if (stop) summary.cause = format_run_cause(history, {}, describe_model_chain(chain));
    std::set<std::size_t> events;
    for (const cause::Chain::Sentence& sentence : chain.sentences) events.insert(sentence.event);
    summary.table = make_run_table(history, summary.decisive_event, events);
    summary.chain = list_chain_links(chain, summary.table);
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

  // Replays variants of the run to set `decisive_event`, `delays` and `cause` in `summary`.
  void find_cause(const RunHistory& history, const std::string& reasons, RunSummary& summary) {
    if (!has_same_outcome(stem_)) {  // The default schedule leaves the cycle.
      summary.delays = {"the order of events in the cycle must repeat forever"};
      summary.cause = "Messages and timers keep occurring in one unfavourable order.";
      return;
    }
    if (const auto event = find_decisive_event()) summary.decisive_event = *event;
    const std::vector<Delay> delays =
        find_needed_delays(classifier_.continuation(), stem_.actions,
                           [&](const sim::Run& run) { return has_same_outcome(run); });
    summary.delays = describe_delays(history, delays);
    const ExaminedRun examined{history, classifier_,       property_, stem_.actions.size(),
                               delays,  has_default_order_};
    const Conditions conditions = find_conditions(examined);
    summary.line = conditions.line;
    summary.changes = conditions.changes;
    summary.cause = format_run_cause(history, conditions, reasons);
    if (summary.finding)
      summary.cause += fmt::format(" This is finding {} of docs/findings.md.", *summary.finding);
  }

  // Returns the last event (from 1) that the outcome needs, or nullopt if it needs none. In place
  // of a routine event, returns the next fault, recovery or milestone, or at the latest the onset.
  std::optional<std::size_t> find_decisive_event() {
    std::size_t event = stem_.actions.size();
    while (event > 0 && has_same_outcome(make_prefix(stem_.actions, event - 1))) --event;
    if (event == 0) return std::nullopt;
    while (event < result_.onset && !is_notable_event(event)) ++event;
    return event;
  }

  bool is_notable_event(std::size_t position) const {
    const sim::ActionKind kind = result_.actions[position - 1].kind();
    return sim::is_fault(kind) || kind == sim::ActionKind::recovery ||
           contains(result_.milestones, position, &properties::Milestone::event);
  }

  const CheckTarget& target_;
  Classifier classifier_;
  const std::size_t property_;
  const sim::Budget& budget_;
  const Classification result_;
  bool has_default_order_ = false;  // see ExaminedRun
  sim::Run stem_;                   // Unlike `result_`, it is not continued to quiescence.
};

}  // namespace

void explain_violations(const CheckTarget& target, const sim::Budget& budget,
                        SearchResult& result) {
  const sim::BudgetScope for_all(budget, sim::kGraceSeconds);
  for (std::size_t i = 0; i < result.violations.size(); ++i) {
    if (!result.violations[i]) continue;
    const sim::Run& run = *result.search.properties[i].run;
    const bool has_default_order = !result.origins.empty() && result.origins[i].delays == 0;
    ViolationSummary& summary = *result.violations[i];
    const auto stop = sim::finish_within(budget, [&] {
      summary = RunDescriber(find_run_target(target, result, i), i, run, budget)
                    .describe(has_default_order);
    });
    if (!stop) continue;
    summary.headline = format_headline(summary.violation);
    summary.cause = fmt::format("The cause was not analyzed ({}).", format_stop_cause(*stop));
    summary.delays = {kNotAnalyzed};
  }
}

RunTable tabulate_witness(const CheckTarget& target, std::size_t property, const sim::Run& run) {
  Classifier classifier(target);
  Classification continued = classifier.evaluate(property, run);
  // A witness (a run that reaches a goal) is no violation, so the table must not focus on damage.
  continued.is_violation = false;
  continued.damage.reset();
  return make_run_table(RunHistory(target, classifier, continued), /*decisive=*/0);
}

RunSummary summarize_run(const CheckTarget& target, std::size_t property, const sim::Run& run) {
  const sim::Budget unlimited;
  return RunDescriber(target, property, run, unlimited).describe();
}

std::string name_mechanism(const CheckTarget& target, std::size_t property, const sim::Run& run) {
  Classifier classifier(target);
  const Classification outcome = classifier.evaluate(property, run);
  if (!outcome.is_violation) return {};
  const RunHistory history(target, classifier, outcome);
  return name_chain(cause::explain_model_run(history, target.properties[property]));
}

}  // namespace slotlab
