// Words the decision of a check: its first line, and why it has failed or is inconclusive.
#pragma once

#include <string>
#include <vector>

#include "tools/check/question/check.h"

namespace slotlab {

inline constexpr std::uint64_t kMinRunsForPercentage = 20;  // Of fewer, it would claim too much.
// Returns "74 of 100 runs", "all 100 runs" or "2 of only 3 runs".
std::string format_share_of_runs(std::uint64_t count, std::uint64_t runs);
// Whether the timed runs are enough, and alike enough, to say that an ending without any is rare.
bool is_rare(const CheckResult& result, const Ending& ending);

// Returns the sentences after the first word, such as "Outage in 2 of 200 runs."
std::string describe_headline(const CheckResult& result);
// Returns one line for a table of many questions: the headline, and the damage that is told.
std::string describe_answer(const CheckResult& result);

// These return clauses.
std::vector<std::string> list_unmet_expectations(const CheckResult& result);
std::vector<std::string> list_doubts(const CheckResult& result);  // all that it has left open
std::string describe_inconclusive(const Coverage& coverage);      // the main reason of the search
std::string describe_inconclusive(const CheckResult& result);     // "" unless its status is that
std::string describe_dropped_writes(const timed::Estimate& estimate);  // "" if there are none

// Returns the delays of the search that a failure needs, or without one those that it has covered.
std::optional<std::uint32_t> count_delays(const CheckResult& result);
// Whether `one` is worse: a failure, an inconclusive check, a documented loss, a bounded search,
// and last a proof. Of equal answers, that with fewer delays is worse.
bool is_worse(const CheckResult& one, const CheckResult& other);

}  // namespace slotlab
