#include "tools/check/crash_points/cell.h"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <mutex>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/parallel/batch.h"

namespace slotlab::crash_points {
namespace {

CellOutcome to_end_state(OutcomeKind kind) {
  using enum CellOutcome;
  return std::array{done, unfinished, outage, data_loss}.at(static_cast<std::size_t>(kind));
}

// "No owner" says more than "outage", and replaces it if it is true of each such run.
bool is_only_unowned(const Outcome& outcome) {
  return outcome.kind() == OutcomeKind::outage && !outcome.unowned_slots.empty();
}

std::vector<CellOutcomeCount> count_timed_ends(const timed::Estimate& estimate) {
  const OutcomeCounts counts = estimate.count_outcomes();
  const OutcomeKind usual = find_most_frequent(counts);
  const auto only_unowned = estimate.count([](auto& run) { return is_only_unowned(run.outcome); });
  const auto unowned = estimate.count([](auto& run) { return !run.outcome.unowned_slots.empty(); });
  std::vector<CellOutcomeCount> ends;
  for (const auto& [kind, runs] : counts) {
    // Beside an outage or a loss, it is of no interest that other runs are unfinished.
    const bool is_minor = kind == OutcomeKind::unfinished && estimate.count_damaged() > 0;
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

// Of the search, a cell has only the worst outcome and any slot without an owner, since `check`
// does not look for an outcome that is milder than a known one. A failure is named by its own
// damage, and not by a known risk that the same run has.
std::vector<CellOutcomeCount> list_ends(const CheckResult& result) {
  std::vector<CellOutcomeCount> ends;
  if (result.estimate) ends = count_timed_ends(*result.estimate);
  const Finding* worst = nullptr;
  for (const Finding& each : result.answer.findings) {
    if (worst == nullptr || each.kind() > worst->kind()) worst = &each;
    if (!each.outcome.unowned_slots.empty() &&
        !contains(ends, CellOutcome::no_owner, &CellOutcomeCount::state))
      ends.push_back({CellOutcome::no_owner, 0, each.needs});
  }
  const CellOutcome state = worst ? to_end_state(worst->kind()) : CellOutcome::done;
  const auto is_milder = [&](const CellOutcomeCount& each) { return each.state < state; };
  if (state > CellOutcome::done && std::ranges::all_of(ends, is_milder))
    ends.push_back({state, 0, worst->needs});
  return ends;
}

}  // namespace

Question make_cell_question(CheckTarget target, const SearchOptions& search, std::uint64_t runs) {
  return {.target = std::move(target),
          .search = search,
          .timed_runs = runs == 0 ? TimedRuns::none : TimedRuns::always,
          .runs = runs};
}

Cell make_cell(const CheckResult& result) {
  SIM_ASSERT(result.search && !result.server);
  const SearchResult& search = *result.search;
  Cell cell{.answer = result.answer,
            .estimate = result.estimate ? *result.estimate : timed::Estimate(),
            .ends = list_ends(result),
            .assumptions = search.assumptions};
  for (const std::string& reason :
       {result.answer.unchecked, make_answer(result.target(), search).unchecked,
        cell.estimate.unchecked, result.answer.unsearched}) {
    if (cell.unchecked.empty()) cell.unchecked = reason;
  }
  const std::optional<std::size_t> shown = find_reported_property(search);
  cell.fails_without_fault = shown && search.answer == Answer::fail &&
                             count_faults(*search.search.properties[*shown].run) == 0;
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
      return {.answer = {.unchecked = reason}, .unchecked = reason};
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
