// Decides the first word and the exit status of a check. Nothing else sets or withdraws them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/check/answer/coverage.h"
#include "tools/check/context.h"

namespace slotlab {

// The first word of a report. An expected violation is `fail` too.
enum class Answer : std::uint8_t {
  found,              // A run reaches the goal.
  pass,               // An exhaustive search of the whole scenario has found no failure.
  no_failure_found,   // A bounded search or a sample has found none.
  documented_outage,  // The worst run found has that outcome, in a documented way.
  documented_loss,    // Likewise.
  inconclusive,       // Less than the minimum was searched, or some input was not honoured.
  fail,
};
inline bool is_documented(Answer answer) {
  return answer == Answer::documented_outage || answer == Answer::documented_loss;
}
inline Answer make_documented_answer(OutcomeKind kind) {
  return kind == OutcomeKind::data_loss ? Answer::documented_loss : Answer::documented_outage;
}
const char* answer_name(Answer answer);  // "NO FAILURE FOUND"

struct ExpectedVerdict {
  sim::Verdict verdict = sim::Verdict::holds;
  std::optional<sim::Severity> severity = {};  // nullopt accepts any
  bool may_hold = false;                       // The violation is expected only of another release.
  bool is_optional = false;                    // A goal of a textbook model is only reported.
};

// The scenario's `expect`. A property that it lacks has to hold.
struct Expectation {
  std::map<std::string, ExpectedVerdict> properties = {};
  std::optional<OutcomeKind> outcome = {};  // the worst
  bool is_stated = false;                   // for the properties
};

struct Decision {
  Answer answer = Answer::inconclusive;
  AnalysisStatus status = AnalysisStatus::inconclusive;  // An expected failure has passed.
  bool is_expected = false;                              // The scenario expects this result.

  // The reasons for the status.
  std::vector<std::string> unexpected = {};  // properties whose verdict is not the expected one
  std::vector<std::string> undecided = {};   // those for which a longer search could change that
  std::optional<OutcomeKind> unexpected_outcome = {};
  std::string gap = {};  // the one of the Coverage that has withheld a pass, or ""
};

Decision decide(Endings endings, const Coverage& coverage, const Expectation& expectation);

// Returns the verdict of each checked property, and of any other that a failure violates.
std::vector<sim::PropertyResult> list_verdicts(Endings endings, const Coverage& coverage);

}  // namespace slotlab
