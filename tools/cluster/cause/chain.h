// The cause of a violation: the recorded reasons that lead to its damage.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "models/properties/outcome.h"
#include "models/properties/violation.h"
#include "tools/cluster/cause/history.h"

namespace slotlab::cause {

inline constexpr std::size_t kMaxSentences = 6;

// How much a sentence matters. The damage needs its faults and the essential reasons. The others
// get a sentence if there is room.
enum class Weight { fault, essential, useful, detail };

struct Chain {
  // The reasons of one node in one event. The first is always a recorded one. There are
  // none for a fault that no reason mentions.
  struct Sentence {
    std::size_t event = 0;
    std::vector<protocol::Reason> reasons = {};
    Weight weight = Weight::detail;
  };
  std::vector<Sentence> sentences = {};  // in the order of time; at most kMaxSentences
  // name_reason() of the reasons that the damage needs, even if they get no sentence, and how they
  // are related, such as "same-source". If this is empty, no reason is known, and the sentences are
  // only the last changes.
  std::set<std::string> kinds = {};
};

// `history` ends where the damage shows. `wrong_read` is the event that has served a wrong value.
Chain find_chain(const ReasonLog& history, const properties::Violation& violation,
                 std::optional<std::size_t> wrong_read = {});

// Returns why these slots have no owner or are refused, if `outcome` has that besides the damage
// that is `explained`. `history` is that of a whole run.
std::vector<Chain::Sentence> explain_slot_damage(const ReasonLog& history,
                                                 const properties::Outcome& outcome,
                                                 const properties::Violation& explained,
                                                 protocol::SlotRange slots);

// Returns why no replica has replaced each master that stays down, whether or not that master has
// the damaged slot. `history` is that of a whole run.
std::vector<Chain::Sentence> explain_missing_failovers(const ReasonLog& history,
                                                       protocol::Slot slot);

// Returns the sentences of `chain`, the end of each atomic migration, each replica's first and last
// promotion, and why each master that an election replaces has been marked as failed. `history` is
// that of a whole run.
std::vector<Chain::Sentence> add_failovers(const ReasonLog& history, const Chain& chain);

// Returns the replicas that, according to the chain, are not elected for lack of a majority.
std::vector<std::string> list_minority_replicas(const Chain& chain);

// Returns the slot whose history find_chain() needs.
protocol::Slot select_slot(const properties::Violation& violation);

// Returns at most kMaxSentences in the order of time, with one for each node and event.
std::vector<Chain::Sentence> select_sentences(std::vector<Chain::Sentence> all);

std::vector<std::string> describe_chain(const Chain& chain);  // without repetitions

// Returns `kinds` as one string, which has no names of nodes, keys or slots.
std::string name_chain(const Chain& chain);

// Returns the number of the finding of docs/findings.md that has this chain, if that page marks the
// finding "yes" or "possible" for the release of `dialect`.
std::optional<int> identify_finding(const Chain& chain, const std::string& dialect);
// Returns its workaround, and where that is documented, as a sentence, or "" without a finding.
std::string describe_workaround(std::optional<int> finding);

}  // namespace slotlab::cause
