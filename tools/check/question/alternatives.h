// Asks the user's question of the documented steps, of the other method of migration and of the
// other server, so that a report can name one that does less damage.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/check/question/question.h"

namespace slotlab {

struct Alternative {
  std::string name, option;    // "Valkey 9", "--dialect valkey-9"
  std::string title = name;    // of its column
  bool is_documented = false;  // It has the steps of the manual, and no option.
  timed::Estimate estimate = {};
  // Whether its 95 % interval of `measure` is wholly lower, or higher, and not just because one
  // window is longer. If neither is set, no difference was measured.
  bool is_safer = false, is_riskier = false;
  OutcomeKind measure = OutcomeKind::outage;  // See count_damage().
  bool can_hit_all_slots = false;  // It is safer, but a search finds damage to every moving slot.
};

// Counts the runs with at least this outcome. An unfinished one only counts if it fails.
std::uint64_t count_damage(const timed::Estimate& estimate, OutcomeKind least);

// Returns the safer one with the least damage, or else the documented steps, or null.
const Alternative* select_compared(const std::vector<Alternative>& alternatives);

// Returns the alternatives to which the question applies. The documented steps get runs until they
// differ or have as many as `own`, the estimate for `target`. The others share that many. With
// `varies_server`, the last get none if a share would be too small to show that one is safer.
// REQUIRES: `own` has runs.
std::vector<Alternative> try_alternatives(const CheckTarget& target, const timed::Estimate& own,
                                          const AlternativeRequest& request,
                                          const SearchOptions& search,
                                          const AnalysisContext& context);

}  // namespace slotlab
