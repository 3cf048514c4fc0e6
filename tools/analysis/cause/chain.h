// The cause of a violation: the recorded reasons that lead to its damage.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/properties/violation.h"
#include "tools/analysis/cause/history.h"

namespace slotlab::cause {

inline constexpr std::size_t kMaxSentences = 4;

struct Chain {
  // The reasons of one node in one event. The first is always a recorded one.
  struct Sentence {
    std::size_t event = 0;
    std::vector<protocol::Reason> reasons = {};
  };
  std::vector<Sentence> sentences = {};  // in the order of time; at most kMaxSentences
  // name_reason() of the reasons that the damage needs, even if they get no sentence, and how they
  // are related, such as "same-source". If this is empty, no reason is known, and the sentences are
  // only the last changes.
  std::set<std::string> kinds = {};
};

// `history` ends where the damage shows. `wrong_read` is the event that has served a wrong value.
Chain find_chain(const History& history, const properties::Violation& violation,
                 std::optional<std::size_t> wrong_read = {});

// Returns the slot whose history find_chain() needs.
protocol::Slot select_slot(const properties::Violation& violation);

std::string describe_chain(const Chain& chain);  // its sentences, without repetitions

// Returns `kinds` as one string, which has no names of nodes, keys or slots.
std::string name_chain(const Chain& chain);

// Returns the number of the finding of docs/findings.md that has this chain, if that page marks the
// finding "yes" or "possible" for the release of `dialect`.
std::optional<int> identify_finding(const Chain& chain, const std::string& dialect);

}  // namespace slotlab::cause
