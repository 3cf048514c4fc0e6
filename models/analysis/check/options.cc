#include "models/analysis/check/options.h"

namespace slotlab {

sim::ExploreOptions explore_options(const SearchOptions& search, std::uint64_t states_max) {
  sim::ExploreOptions explore;
  explore.threads = search.threads;
  explore.budget = search.budget;
  explore.depth_max = search.max_depth.value_or(UINT32_MAX);
  explore.states_max = search.max_states.value_or(states_max);
  explore.spill_folder = search.spill.value_or("");
  explore.checkpoint.resume = search.resume.value_or("");
  explore.checkpoint.file = search.checkpoint.value_or(explore.checkpoint.resume);
  explore.checkpoint.seconds = search.checkpoint_seconds;
  return explore;
}

}  // namespace slotlab
