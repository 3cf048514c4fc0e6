#include "sim/search/level_search.h"

namespace slotlab::sim {

namespace {

constexpr double kProgressSeconds = 0.5;

// Reserves part of the memory budget for growth between limit checks.
Budget make_search_budget(const ExploreOptions& options) {
  Budget budget = options.budget;
  budget.max_memory_bytes = budget.max_memory_bytes / 64 * 63;
  return budget;
}

}  // namespace

LevelSearch::LevelSearch(const Space& space, const ExploreOptions& options, std::uint32_t round)
    : options_(options),
      stopwatch_(options.budget.stopwatch),
      budget_(make_search_budget(options)),
      round_(round),
      progress_at_(stopwatch_.seconds()) {
  for (std::size_t p = 0; p < space.property_count(); ++p) {
    const PropertyBits bit = PropertyBits{1} << p;
    const Modality modality = space.property_modality(p);
    if (modality == Modality::always) always_ |= bit;
    if (modality == Modality::sometimes) sometimes_ |= bit;
    if (modality == Modality::eventually_always || modality == Modality::leads_to) {
      needs_whole_graph_ = true;
    }
  }
}

void LevelSearch::count_hits(PropertyBits hits, StateId id) {
  for (std::size_t p = 0; hits != 0; ++p, hits >>= 1) {
    if ((hits & 1) == 0) continue;
    HitCount& hit_count = hit_counts_[p];
    if (hit_count.states++ == 0) {
      hit_count.first = id;
      hit_count.depth = level_ + 1;
    }
  }
}

bool LevelSearch::is_decided(const HitCounts& hit_counts) const {
  PropertyBits counted = always_ | sometimes_;
  if (needs_whole_graph_ || counted == 0) return false;
  for (std::size_t p = 0; counted != 0; ++p, counted >>= 1) {
    if ((counted & 1) != 0 && hit_counts[p].states == 0) return false;
  }
  return true;
}

// Sums the tail of a geometric series with the ratio of the last two level sizes. This tends to
// overestimate, because levels usually shrink at an increasing rate.
std::optional<std::uint64_t> LevelSearch::estimate_states_left() const {
  const std::size_t count = level_sizes_.size();
  if (count < 3) return std::nullopt;
  const std::uint64_t before = level_sizes_[count - 2];
  const std::uint64_t last = level_sizes_[count - 1];
  if (last >= before || before >= level_sizes_[count - 3]) return std::nullopt;
  return last * last / (before - last);
}

bool LevelSearch::is_progress_due() const {
  return options_.progress && stopwatch_.seconds() - progress_at_ >= kProgressSeconds;
}

void LevelSearch::report_progress(std::uint64_t states, std::uint64_t frontier,
                                  std::uint64_t memory_bytes) {
  progress_at_ = stopwatch_.seconds();
  options_.progress({.states = states,
                     .depth = level_,
                     .frontier = frontier,
                     .memory_bytes = memory_bytes,
                     .seconds = progress_at_,
                     .round = round_});
}

void LevelSearch::copy_counts(const LevelSearch& from, bool with_hits) {
  if (with_hits) hit_counts_ = from.hit_counts_;
  transitions_ = from.transitions_;
  lookups_ = from.lookups_;
  level_ = from.level_;
  depth_ = from.depth_;
  level_sizes_ = from.level_sizes_;
  states_bytes_ = from.states_bytes_;
}

}  // namespace slotlab::sim
