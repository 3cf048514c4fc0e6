// Derives the answer and the exit status from the verdicts of the properties. The verdict
// `bounded` means that no run up to some number of delays (late messages or timers) is a violation.
#include "tools/check/answer/search_result.h"

#include <array>

#include "tools/check/counterexample/trace_replay.h"

namespace slotlab {
namespace {

sim::Verdict combine_verdicts(const CheckTarget& target,
                              const std::vector<sim::PropertyResult>& properties) {
  sim::Verdict verdict = target.is_whole() ? sim::Verdict::holds : sim::Verdict::bounded;
  for (const sim::PropertyResult& property : properties) {
    // A textbook model reports its unreachable states, but does not fail on them.
    if (target.is_textbook() && is_goal(property)) continue;
    if (property.verdict == sim::Verdict::violated) return sim::Verdict::violated;
    if (property.verdict == sim::Verdict::inconclusive || verdict == sim::Verdict::holds)
      verdict = property.verdict;  // `inconclusive` outweighs `bounded`, which outweighs `holds`.
  }
  return verdict;
}

// A loss that was found is the answer even if the search is unfinished; the status shows that.
Answer choose_answer(const CheckTarget& target, const SearchResult& result) {
  if (result.status == AnalysisStatus::failed) return Answer::fail;
  if (result.documented && result.verdict != sim::Verdict::violated)
    return make_documented_answer(result.documented->outcome.kind());
  if (result.status == AnalysisStatus::inconclusive) return Answer::inconclusive;
  if (const std::optional<std::size_t> shown = find_reported_property_or_witness(result))
    return is_goal(result.search.properties[*shown]) ? Answer::found : Answer::fail;
  const bool is_proof =
      target.is_whole() && result.search.complete && !result.has_bounded_verdict();
  return is_proof ? Answer::pass : Answer::no_failure_found;
}

// Whether a longer search could still give the property its expected verdict and severity.
bool may_yet_meet_expectation(const CheckTarget& target, const SearchResult& result,
                              std::size_t i) {
  using enum sim::Verdict;
  const sim::PropertyResult& found = result.search.properties[i];
  if (found.verdict == inconclusive || found.verdict == bounded) return true;
  if (result.search.complete) return false;
  // A search that has reached the user's own bound on delays counts as complete too.
  if (result.max_delays && result.search.stopped_by == sim::StopCause::delays) return false;
  return found.severity && found.severity < target.expected_severity[i];  // A worse run may exist.
}

// An unexpected verdict takes precedence over an inconclusive one.
void compare_with_expected(const CheckTarget& target, SearchResult& result) {
  result.status = AnalysisStatus::passed;
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    if (meets_expectation(target, result, i)) continue;
    result.unexpected[i] = !may_yet_meet_expectation(target, result, i);
    if (result.unexpected[i]) result.status = AnalysisStatus::failed;
    if (result.status == AnalysisStatus::passed) result.status = AnalysisStatus::inconclusive;
  }
}

}  // namespace

void draw_conclusions(const CheckTarget& target, SearchResult& result) {
  result.verdict = combine_verdicts(target, result.search.properties);
  result.status =
      result.verdict == sim::Verdict::violated ? AnalysisStatus::failed : AnalysisStatus::passed;
  if (result.verdict == sim::Verdict::inconclusive) result.status = AnalysisStatus::inconclusive;
  result.unexpected.assign(result.search.properties.size(), false);
  if (target.has_expectations) compare_with_expected(target, result);
  // Even an expected counterexample may depend on what the model has ignored.
  if (!result.ignored_input.empty() && result.status == AnalysisStatus::passed)
    result.status = AnalysisStatus::inconclusive;
  result.answer = choose_answer(target, result);
}

const CheckTarget& find_run_target(const CheckTarget& target, const SearchResult& result,
                                   std::size_t property) {
  const bool has_own = !result.origins.empty() && result.origins.at(property).target;
  return has_own ? *result.origins[property].target : target;
}

sim::Trace make_trace(const CheckTarget& target, const SearchResult& result, std::size_t index) {
  const sim::PropertyResult& property = result.search.properties[index];
  const bool is_exhaustive = property.found_by == sim::SearchStage::exhaustive;
  const char* const driver = is_exhaustive ? "exhaustive" : "bounded";
  const CheckTarget& ordered = find_run_target(target, result, index);  // with its epochs, IDs
  sim::Trace trace = make_trace(ordered, driver, *result.timelines[index]);
  if (property.verdict == sim::Verdict::violated) trace.property = property.name;
  return trace;
}

void shrink_counterexamples(const CheckTarget& target, const sim::Budget& budget,
                            SearchResult& result) {
  result.violations.assign(result.search.properties.size(), std::nullopt);
  for (std::size_t i = 0; i < target.properties.size(); ++i) {
    sim::PropertyResult& property = result.search.properties[i];
    if (property.verdict == sim::Verdict::violated && property.run) {
      // The run replays only with the config epochs and node IDs with which it was found.
      const CheckTarget& searched = find_run_target(target, result, i);
      result.violations[i] = shrink_and_summarize(searched, i, budget, property);
    } else {
      property.severity.reset();  // Left over if search() has dropped a run that overflows a link.
    }
  }
}

bool meets_expectation(const CheckTarget& target, const SearchResult& result, std::size_t index) {
  sim::Verdict verdict = result.search.properties[index].verdict;
  if (verdict == sim::Verdict::bounded) verdict = sim::Verdict::holds;
  if (!is_acceptable_verdict(target, index, verdict)) return false;
  if (!target.has_expectations || verdict != sim::Verdict::violated) return true;
  const std::optional<sim::Severity> severity = target.expected_severity[index];
  return !severity || severity == result.search.properties[index].severity;
}

bool is_unexpected_verdict(const CheckTarget& target, const SearchResult& result,
                           std::size_t index) {
  if (target.has_expectations) return result.unexpected[index];
  return result.search.properties[index].verdict == sim::Verdict::violated;
}

std::optional<std::size_t> find_reported_property(const SearchResult& result) {
  const auto& properties = result.search.properties;
  if (const auto selected = result.selected_property)
    return properties[*selected].run ? selected : std::nullopt;
  // The least rank wins: unexpected first, then the most severe, then an invariant, which
  // names the event that does the damage, and then the simplest.
  const auto rank = [&](std::size_t p) {
    const auto severity = properties[p].severity.value_or(sim::Severity::permanent);
    // The exhaustive search does not count delays.
    const std::uint32_t delays =
        result.origins.empty() || properties[p].found_by == sim::SearchStage::exhaustive
            ? 0
            : result.origins[p].delays;
    return std::tuple(!result.unexpected[p], -static_cast<int>(severity),
                      properties[p].modality != sim::Modality::always,
                      count_faults(*properties[p].run), delays, properties[p].run->actions.size());
  };
  std::optional<std::size_t> first;
  for (std::size_t i = 0; i < properties.size(); ++i) {
    if (properties[i].verdict != sim::Verdict::violated || !properties[i].run) continue;
    if (!first || rank(i) < rank(*first)) first = i;
  }
  return first;
}

std::optional<std::size_t> find_reported_property_or_witness(const SearchResult& result) {
  const auto& properties = result.search.properties;
  if (result.selected_property || !std::ranges::all_of(properties, is_goal)) {
    return find_reported_property(result);
  }
  if (properties.empty() || !properties.front().run) return std::nullopt;
  return 0;
}

const char* answer_name(Answer answer) {
  constexpr std::array kNames = {
      "FOUND",        "PASS", "NO FAILURE FOUND", "DOCUMENTED OUTAGE", "DOCUMENTED LOSS",
      "INCONCLUSIVE", "FAIL"};
  return kNames.at(static_cast<std::size_t>(answer));
}

const char* verdict_name(sim::Verdict verdict) {
  constexpr std::array kNames = {"holds", "violated", "inconclusive", "bounded"};
  return kNames.at(static_cast<std::size_t>(verdict));
}

}  // namespace slotlab
