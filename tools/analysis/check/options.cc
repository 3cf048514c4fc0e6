#include "tools/analysis/check/options.h"

namespace slotlab {

sim::ExploreOptions make_explore_options(const SearchOptions& search,
                                         std::uint64_t default_max_states) {
  sim::ExploreOptions explore;
  explore.threads = search.threads;
  explore.budget = search.budget;
  explore.max_depth = search.max_depth.value_or(UINT32_MAX);
  explore.max_states = search.max_states.value_or(default_max_states);
  return explore;
}

}  // namespace slotlab
