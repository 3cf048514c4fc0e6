// Asks the user's question of the other method of migration and of the other server, so that a
// report can name one that does less damage.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/check/question.h"

namespace slotlab {

struct Alternative {
  std::string name, option;  // "Valkey 9", "--dialect valkey-9"
  frequency::Estimate estimate = {};
  // Its 95 % interval of damage is wholly lower, and not just because its window is longer.
  bool is_safer = false;
  bool can_hit_all_slots = false;  // It is safer, but a search finds damage to every moving slot.
};

// Returns the alternatives to which the question applies. Together, they get at most as many runs
// as `own`, the estimate for `target`. With `varies_server`, the last get none if a share would be
// too small to show that one is safer. REQUIRES: `own` has runs.
std::vector<Alternative> try_alternatives(const CheckTarget& target, const frequency::Estimate& own,
                                          const AlternativeRequest& request,
                                          const SearchOptions& search,
                                          const AnalysisContext& context);

}  // namespace slotlab
