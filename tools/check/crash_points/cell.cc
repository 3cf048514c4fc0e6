#include "tools/check/crash_points/cell.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <mutex>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/parallel/batch.h"
#include "tools/check/question/decision_text.h"

namespace slotlab::crash_points {
namespace {

CellOutcome to_end_state(OutcomeKind kind) {
  using enum CellOutcome;
  return std::array{done, unfinished, outage, data_loss}.at(static_cast<std::size_t>(kind));
}

// "No owner" says more than "outage", and replaces it if it is true of each such run.
std::vector<CellOutcomeCount> count_timed_ends(Endings endings) {
  const OutcomeCounts counts = count_outcomes(endings);
  const OutcomeKind usual = find_most_frequent(counts);
  std::uint64_t unowned = 0, only_unowned = 0;
  for (const Ending& each : endings) {
    unowned += each.has_unowned_slot ? each.runs : 0;
    only_unowned += each.has_unowned_slot && each.outcome == OutcomeKind::outage ? each.runs : 0;
  }
  std::vector<CellOutcomeCount> ends;
  for (const auto& [kind, runs] : counts) {
    // Beside an outage or a loss, it is of no interest that other runs are unfinished.
    const bool is_minor = kind == OutcomeKind::unfinished && counts.rbegin()->first > kind;
    if (kind < usual || (kind != usual && is_minor)) continue;
    if (kind == OutcomeKind::outage && runs == only_unowned) {
      ends.push_back({CellOutcome::no_owner, unowned});
    } else {
      ends.push_back({to_end_state(kind), runs});
    }
  }
  if (unowned > 0 && !contains(ends, CellOutcome::no_owner, &CellOutcomeCount::state))
    ends.push_back({CellOutcome::no_owner, unowned});
  return ends;
}

// Of the endings without a count, a cell has any slot without an owner, the worst failure, and the
// worst of all.
std::vector<CellOutcomeCount> list_ends(const CheckResult& result) {
  std::vector<CellOutcomeCount> ends = count_timed_ends(result.endings);
  const auto add = [&](CellOutcome state, const Ending& ending) {
    ends.push_back({state, 0, ending.finding().needs, is_rare(result, ending)});
  };
  const Ending *worst = nullptr, *worst_failure = nullptr;
  for (const Ending& each : result.endings) {  // The worse ones come later.
    if (each.runs > 0) continue;
    if (each.has_unowned_slot && !contains(ends, CellOutcome::no_owner, &CellOutcomeCount::state))
      add(CellOutcome::no_owner, each);
    worst = &each;
    if (each.is_failure && !each.examples.front().is_side_risk) worst_failure = &each;
  }
  for (const Ending* each : {worst_failure, worst}) {
    const CellOutcome state = each ? to_end_state(each->outcome) : CellOutcome::done;
    const auto is_milder = [&](const CellOutcomeCount& end) { return end.state < state; };
    if (state > CellOutcome::done && std::ranges::all_of(ends, is_milder)) add(state, *each);
  }
  return ends;
}

}  // namespace

Question make_cell_question(CheckTarget target, const SearchOptions& search, std::uint64_t runs) {
  return {.target = std::move(target),
          .search = search,
          .timed_runs = runs == 0 ? TimedRuns::none : TimedRuns::always,
          .runs = runs};
}

Cell make_cell(CheckResult result) {
  SIM_ASSERT(result.searched && !result.server());
  Cell cell{.ends = list_ends(result)};
  const Coverage& coverage = result.coverage;
  const bool is_search_open = !result.find_searched_failure() &&
                              contains(coverage.search.properties, sim::Verdict::inconclusive,
                                       &sim::PropertyResult::verdict);
  for (const std::string& reason :
       {describe_inconclusive(result), is_search_open ? describe_inconclusive(coverage) : "",
        result.estimate ? result.estimate->unchecked : "", coverage.unsearched}) {
    if (cell.unchecked.empty()) cell.unchecked = reason;
  }
  result.jobs.clear();
  cell.result = std::move(result);
  return cell;
}

std::vector<Cell> check_cells(std::size_t count,
                              const std::function<Question(std::size_t)>& make_question,
                              const CellOptions& options, const AnalysisContext& context) {
  SIM_ASSERT(count > 0);
  // Much of a small check is sequential, so each thread takes whole cells. MPI ranks share each.
  const timed::TimedScenario timed(make_question(0).target.value());
  const sim::Workers workers{context.communicator ? 1 : limit_threads(options.search, timed)};
  std::mutex progress_mutex;
  std::atomic<std::size_t> done = 0;
  const auto show_progress = [&](const auto&) {
    const std::lock_guard lock(progress_mutex);
    context.on_progress(fmt::format("checked {} of {} cells", done.load(), count));
  };
  return sim::run_local_batch(workers, count, [&](std::size_t i) -> Cell {
    // The ranks would reach a limit in different cells, so they leave that to the searches.
    if (const auto cause = select_replay_budget(options.search, context).exhausted()) {
      const std::string reason = format_stop_cause(*cause);
      return {.result = {.decision = {.gap = reason}}, .unchecked = reason};
    }
    Question question = make_question(i);
    question.wants = options.wants;
    question.wants.causes = true;  // A rare end says what it needs.
    if (workers.threads > 1) question.search.threads = 1;
    const CheckResult result =
        answer_question(std::move(question), {show_progress, show_progress, context.communicator});
    if (options.on_result) options.on_result(i, result);
    ++done;
    return make_cell(result);
  });
}

}  // namespace slotlab::crash_points
