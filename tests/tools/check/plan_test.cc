// The jobs that choose_next_job() asks for. docs/internals/search.md states the expected order.
#include "tools/check/question/plan.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "tools/check/question/check.h"
#include "tools/check/target/variant.h"

namespace slotlab {
namespace plan_test {

using properties::Violation;
using Lines = std::vector<std::string>;
using testing::Contains, testing::ElementsAre, testing::HasSubstr, testing::Not;
// Returns the result of a job. Its `job` and its `target` are already set.
using Runner = std::function<JobResult(JobResult)>;

Question ask(const Variation& variation, std::optional<std::uint32_t> delays = {}) {
  Question question{.target = load_varied_target({}, variation, "valkey-9", {})};
  question.search.max_delays = delays;
  question.search.threads = 1;
  return prepare_question(std::move(question));
}

std::string describe(const SearchJob& job) {
  if (job.engine == Engine::timed_runs) return "timed runs";
  if (job.engine != Engine::level) return job.engine == Engine::walks ? "walks" : "exhaustive";
  const Variant& variant = job.variant;
  return fmt::format("level {}{}{}{}{}{}{}{}", job.delays, job.is_required ? ", required" : "",
                     job.has_brief_delays ? ", brief" : "", job.is_sparse ? ", sparse" : "",
                     job.simplified_property ? ", simpler" : "",
                     variant.has_refusal ? ", refusal" : "",
                     variant.check == Variant::Check::termination ? ", termination" : "",
                     variant.added_command.empty() ? "" : ", client " + variant.added_command[0]);
}

// `timed_failure` is the outcome of each timed run.
std::vector<JobResult> follow_plan(const Question& question, const Runner& search,
                                   OutcomeKind timed_failure = OutcomeKind::done) {
  timed::Estimate estimate{.runs = std::vector<timed::OrdinaryRun>(10)};
  for (timed::OrdinaryRun& run : estimate.runs) {
    run.failure = run.outcome.permanent = timed_failure;
    if (timed_failure != OutcomeKind::done) {
      run.violation = {.property = "slot-has-owner", .kind = Violation::Kind::still_violated};
      run.outcome.unowned_slots = {{7, 7}};
    }
    count_run(make_timed_ending(estimate.scenario, run), estimate.endings);
  }
  std::vector<JobResult> results;
  while (const std::optional<SearchJob> job = choose_next_job(question, results)) {
    JobResult result{*job, std::make_shared<const CheckTarget>(
                               make_variant_target(*question.target, job->variant))};
    if (!job->is_search()) result.estimate = std::make_shared<const timed::Estimate>(estimate);
    results.push_back(job->is_search() ? search(std::move(result)) : std::move(result));
  }
  return results;
}

Lines list_jobs(const std::vector<JobResult>& results) {
  return map_to_vector(results, [](const JobResult& each) { return describe(each.job); });
}

// Finds nothing. Level N needs work[N], and other jobs fit no budget.
Runner pretend_levels(const std::vector<std::uint64_t>& work) {
  return [work](JobResult result) {
    const SearchJob& job = result.job;
    const bool is_known = job.engine == Engine::level && job.delays < work.size();
    result.search.is_complete = is_known && work[job.delays] <= job.max_work;
    result.search.work = result.search.is_complete ? work[job.delays] : job.max_work;
    result.search.orders = list_epoch_orders(*result.target, /*is_for_proof=*/false);
    for (const sim::Property& property : result.target->properties)
      result.search.properties.push_back({property.name, property.modality});
    return result;
  };
}

Runner search_really(const Question& question) {
  return [&question](JobResult result) {
    result.search = run_search_job(*result.target, result.job, question.search, {});
    return result;
  };
}

Lines list_main_jobs(const Question& question, const std::vector<std::uint64_t>& work) {
  return filter_to_vector(list_jobs(follow_plan(question, pretend_levels(work))), [](auto& line) {
    return line.find("client") == line.npos && line.find("refusal") == line.npos;
  });
}

const Variation kCrashOfC{.crash = {"C"}, .masters = 3};
const Variation kCrashOfB{.crash = {"B"}, .masters = 3};

TEST(Plan, TriesAProofOnlyAfterSmallLevels) {
  EXPECT_THAT(list_main_jobs(ask(kCrashOfC), {10, 100, 1000}),
              ElementsAre("timed runs", "level 0", "level 1", "exhaustive", "walks"));
  EXPECT_THAT(list_main_jobs(ask(kCrashOfC), {10'000, 500'000}),
              ElementsAre("timed runs", "level 0", "level 1", "walks"));
}

TEST(Plan, SamplesALevelThatDoesNotFit) {
  EXPECT_THAT(list_main_jobs(ask(kCrashOfC), {10}),
              ElementsAre("timed runs", "level 0", "level 1", "level 1, sparse", "walks"));
}

TEST(Plan, RequiresLevelZeroAfterTheSamples) {
  EXPECT_THAT(
      list_main_jobs(ask(kCrashOfC), {}),
      ElementsAre("timed runs", "level 0", "level 1, sparse", "walks", "level 0, required"));
}

TEST(Plan, KeepsMostOfTheBudgetForLevelZero) {
  std::uint64_t work = 0;
  for (const JobResult& each : follow_plan(ask(kCrashOfB), pretend_levels({})))
    work += each.job.is_required ? 0 : each.search.work;
  EXPECT_LE(work, 2 * kWorkShare);  // The timed runs have a share, and level 0 is still to come.
}

TEST(Plan, SearchesOnlyLevelZeroAfterAnOversizedRun) {
  const Question question = ask({.crash = {"C"}, .masters = 3, .slots = "0-999", .keys = 2000});
  EXPECT_THAT(list_main_jobs(question, {10, 100}), ElementsAre("timed runs", "level 0"));
  // Some losses need no delay, but a client.
  EXPECT_THAT(list_jobs(follow_plan(question, pretend_levels({10, 100}))),
              Contains("level 0, client SET"));
}

TEST(Plan, RequiresEachLevelThatTheUserAsksFor) {
  EXPECT_THAT(
      list_main_jobs(ask(kCrashOfC, 2), {10, 100, UINT32_MAX}),
      ElementsAre("timed runs", "level 0, required", "level 1, required", "level 2, required"));
}

TEST(Plan, EndsAtAnInterrupt) {
  const auto interrupt = [search = pretend_levels({})](JobResult result) {
    result.search.counts.stopped_by = sim::StopCause::interrupt;
    return search(std::move(result));
  };
  EXPECT_THAT(list_jobs(follow_plan(ask(kCrashOfC), interrupt)),
              ElementsAre("timed runs", "level 0"));
}

TEST(Plan, FindsEachOutcomeInOnePass) {
  const Question question = ask(kCrashOfB);
  const std::vector<JobResult> results = follow_plan(question, search_really(question));
  const Failures failures = list_failures(question, results);
  EXPECT_TRUE(failures.contains(OutcomeKind::outage) && failures.contains(OutcomeKind::data_loss));
  EXPECT_THAT(list_jobs(results),
              ElementsAre("timed runs", "level 0", "level 1", "level 1, brief"));
}

// Only the last job does, which looks for a run that needs less than one that is already known.
TEST(Plan, DoesNotDependOnTheTimedRuns) {
  const auto list_searches = [](const Question& question, const Runner& search, OutcomeKind timed) {
    std::vector<JobResult> results = follow_plan(question, search, timed);
    if (results.back().job.has_brief_delays) results.pop_back();
    return map_to_vector(results, [](const JobResult& each) {
      const SearchJob& job = each.job;
      return std::tuple(describe(job), job.max_work, job.min_work, job.max_faults, job.stop_at,
                        job.ignored_properties);
    });
  };
  const Question passing = ask(kCrashOfC), failing = ask(kCrashOfB);
  for (const auto& [question, search] :
       {std::pair(&passing, pretend_levels({10, 100})), {&failing, search_really(failing)}}) {
    const auto expected = list_searches(*question, search, OutcomeKind::done);
    for (const OutcomeKind failure : {OutcomeKind::outage, OutcomeKind::data_loss})
      EXPECT_EQ(list_searches(*question, search, failure), expected);
  }
}

TEST(Plan, JudgesTheEndsOfEachVariantOfTheQuestion) {
  const std::vector<JobResult> results = follow_plan(ask(kCrashOfC), pretend_levels({10, 100}));
  EXPECT_THAT(list_jobs(results), Contains(HasSubstr("client DEL")));
  EXPECT_THAT(list_jobs(results), Not(Contains(HasSubstr("termination"))));
  for (const JobResult& each : results) EXPECT_TRUE(each.target->judges_ends) << describe(each.job);
}

// Only a bug of the search leads here, so the timed runs are made up.
TEST(Verdict, ReportsATimedRunThatContradictsAProof) {
  const Question question = ask({.crash = {"none"}, .masters = 2, .replicas = 0});
  const auto decide = [&](OutcomeKind timed) {
    return make_result(question, follow_plan(question, search_really(question), timed), {});
  };
  EXPECT_EQ(decide(OutcomeKind::done).decision.answer, Answer::pass);
  const CheckResult result = decide(OutcomeKind::outage);
  EXPECT_EQ(result.decision.answer, Answer::fail);
  EXPECT_EQ(result.contradiction, run::Departure::none);
  EXPECT_FALSE(contains(result.verdicts(), sim::Verdict::holds, &sim::PropertyResult::verdict));
}

}  // namespace plan_test
}  // namespace slotlab
