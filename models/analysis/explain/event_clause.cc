#include "models/analysis/explain/event_clause.h"

#include <fmt/format.h>

namespace slotlab::cli {

std::string step_text(const sim::Sentence& sentence) {
  // "operator" is the default name of a scenario's only operator.
  return sentence.from == "operator" ? "step " + sentence.step
                                     : fmt::format("{}'s step {}", sentence.from, sentence.step);
}

std::string clause(const sim::Sentence& sentence, sim::ActionKind kind) {
  if (!sentence.does.empty()) return sentence.from + " " + sentence.does;
  if (sentence.to.empty()) return sentence.text();
  if (!sentence.step.empty()) {
    return fmt::format("{} reaches {}{}", step_text(sentence), sentence.to,
                       kind == sim::ActionKind::lose_reply ? " and its reply is lost" : "");
  }
  if (kind == sim::ActionKind::deliver) {
    return fmt::format("{} receives from {}: {}", sentence.to, sentence.from, sentence.what);
  }
  const std::string& who = sentence.part.empty() ? sentence.from : sentence.part;
  return fmt::format("{} sends {}: {}", who, sentence.to, sentence.what);
}

std::string clause_with_command(const sim::Sentence& sentence, sim::ActionKind kind) {
  const std::string text = clause(sentence, kind);
  return sentence.step.empty() ? text : fmt::format("{} ({})", text, sentence.what);
}

}  // namespace slotlab::cli
