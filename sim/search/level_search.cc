#include "sim/search/level_search.h"

#include <algorithm>

namespace slotlab::sim {

namespace {

constexpr double kProgressSeconds = 0.5;

// Reserves part of the memory budget for growth between limit checks and for writing a checkpoint.
Budget while_searching(const ExploreOptions& options) {
  Budget budget = options.budget;
  const std::uint64_t most = budget.memory_max_bytes;
  // Fixed overhead of saving the final checkpoint and reporting counterexamples.
  constexpr std::uint64_t kAtTheEnd = 4 << 20;
  const std::uint64_t kept = options.checkpoint.file.empty() ? 0 : std::min(kAtTheEnd, most / 16);
  budget.memory_max_bytes = most / 64 * 63 - kept;
  return budget;
}

}  // namespace

LevelSearch::LevelSearch(const Space& space, const ExploreOptions& options, std::uint32_t round)
    : options_(options),
      watch_(options.budget.watch),
      budget_(while_searching(options)),
      round_(round),
      progress_at_(watch_.seconds()) {
  for (std::size_t p = 0; p < space.property_count(); ++p) {
    const PropertyBits bit = PropertyBits{1} << p;
    const Modality modality = space.property_modality(p);
    if (modality == Modality::always) always_ |= bit;
    if (modality == Modality::sometimes) sometimes_ |= bit;
    if (modality == Modality::eventually_always || modality == Modality::leads_to) {
      needs_whole_graph_ = !options.skip_long_run;
    }
  }
}

void LevelSearch::count_hits(PropertyBits hits, StateId id) {
  for (std::size_t p = 0; hits != 0; ++p, hits >>= 1) {
    if ((hits & 1) == 0) continue;
    Tally& tally = tallies_[p];
    if (tally.states++ == 0) {
      tally.first = id;
      tally.depth = level_ + 1;
    }
  }
}

bool LevelSearch::decided(const Tallies& tallies) const {
  PropertyBits counted = always_ | sometimes_;
  if (needs_whole_graph_ || counted == 0) return false;
  for (std::size_t p = 0; counted != 0; ++p, counted >>= 1) {
    if ((counted & 1) != 0 && tallies[p].states == 0) return false;
  }
  return true;
}

// Sums the tail of a geometric series with the ratio of the last two level sizes. This tends to
// overestimate, because levels usually shrink at an increasing rate.
std::optional<std::uint64_t> LevelSearch::states_left() const {
  const std::size_t count = level_sizes_.size();
  if (count < 3) return std::nullopt;
  const std::uint64_t before = level_sizes_[count - 2];
  const std::uint64_t last = level_sizes_[count - 1];
  if (last >= before || before >= level_sizes_[count - 3]) return std::nullopt;
  return last * last / (before - last);
}

bool LevelSearch::progress_due() const {
  return options_.progress && watch_.seconds() - progress_at_ >= kProgressSeconds;
}

void LevelSearch::report_progress(std::uint64_t states, std::uint64_t frontier,
                                  std::uint64_t memory_bytes) {
  progress_at_ = watch_.seconds();
  options_.progress({.states = states,
                     .transitions = transitions_,
                     .depth = level_,
                     .frontier = frontier,
                     .memory_bytes = memory_bytes,
                     .seconds = progress_at_,
                     .round = round_});
}

void LevelSearch::take_counts(const LevelSearch& from, bool tallies) {
  if (tallies) tallies_ = from.tallies_;
  transitions_ = from.transitions_;
  lookups_ = from.lookups_;
  level_ = from.level_;
  depth_ = from.depth_;
  level_sizes_ = from.level_sizes_;
  states_bytes_ = from.states_bytes_;
}

void LevelSearch::save_counts(CheckpointWriter& out, const Space& space) const {
  out.text(options_.checkpoint.subject);
  out.number(round_);
  out.number(space.width());
  out.text(space.save());
  for (const std::uint64_t n :
       {transitions_, lookups_, level_expanded_, std::uint64_t{level_}, std::uint64_t{depth_}}) {
    out.number(n);
  }
  out.all(level_sizes_);
}

// The caller has already read the header: model ID, round, state width and the space's tables.
void LevelSearch::restore_counts(CheckpointReader& in) {
  for (std::uint64_t* const n : {&transitions_, &lookups_, &level_expanded_}) *n = in.number();
  level_ = static_cast<std::uint32_t>(in.number_below(UINT32_MAX));
  depth_ = static_cast<std::uint32_t>(in.number_below(UINT32_MAX));
  in.all(level_sizes_);
}

void LevelSearch::save_tallies(CheckpointWriter& out, const Tallies& tallies) {
  for (const Tally& tally : tallies) {
    out.number(tally.states);
    out.number(tally.depth);
    out.number(tally.first);
  }
}

void LevelSearch::restore_tallies(CheckpointReader& in, std::uint64_t states) {
  for (Tally& tally : tallies_) {
    tally.states = in.number();
    tally.depth = static_cast<std::uint32_t>(in.number_below(UINT32_MAX));
    tally.first = static_cast<StateId>(in.number());
    if (tally.states != 0 && tally.first >= states) in.refuse("a property refers to an unknown state");
  }
}

}  // namespace slotlab::sim
