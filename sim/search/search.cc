// The algorithm:
//
//   enqueue the initial states
//   for each level, until the frontier is empty:
//     restart if the assumptions of the space's reductions have been refuted
//     stop if interrupted or out of time or memory
//     expand every frontier state
//     for each successor that is not in the visited set:
//       insert it, evaluate the properties, log its parent and enqueue it
//
// The last three lines are implemented in search_chunk.cc.
#include "sim/search/search.h"

#include <algorithm>
#include <utility>

#include "sim/base/assert.h"

namespace slotlab::sim {

Search::Search(Space& space, const ExploreOptions& options, Ranks& ranks, Checkpoints& checkpoints,
               std::uint32_t round)
    : LevelSearch(space, options, round),
      space_(space),
      ranks_(ranks),
      checkpoints_(checkpoints),
      width_(space.width()),
      keeps_space_(!ranks.one_process() || ranks.rank() == 0),
      sharers_(ranks.one_process() ? ranks.size() : 1),
      current_(width_),
      next_(width_),
      offers_(ranks.size()),
      bits_(ranks.size()),
      answers_(ranks.size()),
      rows_(ranks.size()) {
  SIM_ASSERT(width_ >= 1);
  if (!options.spill_folder.empty()) spill_ = std::make_unique<SpillFile>(options.spill_folder);
  successors_.list_self_loops = false;
  successors_.budget = &budget_;
  // Threads fill their shared cache on demand. Processes must fill theirs in the same order.
  if (!ranks.one_process()) successors_.missing = &missing_;
}

void Search::begin() {
  for (const auto& state : space_.initial()) {
    SIM_ASSERT(state.size() == width_);
    const Fingerprint fingerprint = space_.fingerprint(state);
    const std::uint64_t id = states_;
    note(fingerprint, kNoState);
    if (!mine(id)) continue;
    count(space_.check(state), static_cast<StateId>(id));
    next_.append(state.data());
  }
}

// Assigns the next ID to a state that is known to be new.
void Search::note(const Fingerprint& fingerprint, StateId parent) {
  if (judge(fingerprint) == ranks_.rank()) visit(fingerprint);
  if (mine(states_)) log_.append(fingerprint, parent);
  ++states_;
}

void Search::take_over(const Search& alone) {
  take_counts(alone, ranks_.rank() == 0);
  for (std::uint64_t id = 0; id < alone.states_; ++id) {
    note(alone.log_.fingerprint(id), alone.log_.parent(id));
  }
  first_ = level_end_ = alone.first_;
  std::vector<std::uint32_t> state;
  Cursor cursor;
  for (std::uint64_t id = first_; id < states_; ++id) {
    cursor = load(alone.next_, cursor, 1, state);
    if (mine(id)) next_.append(state.data());
  }
}

void Search::run() {
  if (!spaces_agree()) {
    stopped_by_ = "time";
    return;
  }
  if (restored_) search_level();
  while (stopped_by_.empty()) {
    asks_for_help_ = options_.threads > ranks_.size() && next_.size() >= options_.alone_below;
    if (asks_for_help_) return;
    if (!begin_level()) break;
    if (options_.stop_when_decided && decided(everyones_tallies())) {
      stopped_by_ = "decided";
    } else {
      search_level();
    }
  }
  if (checkpoints_.wanted() && !complete() && stopped_by_ != "decided") save_checkpoint();
  tallies_ = everyones_tallies();
  tallies_of_all_ = true;
  Letter said;
  const std::uint64_t sent = sharers_ > 1 ? 0 : ranks_.sent_bytes();
  const std::uint64_t spilled = spill_ ? spill_->bytes() : 0;
  for (const std::uint64_t bytes : {visited_.bytes(), states_bytes_, sent, spilled}) {
    put(said, bytes);
  }
  states_bytes_ = 0;
  for (const std::string_view text : ranks_.gather(said)) {
    Heard heard(text);
    visited_bytes_ += heard.take<std::uint64_t>();
    const auto states = heard.take<std::uint64_t>();
    states_bytes_ = sharers_ > 1 ? states_bytes_ + states : std::max(states_bytes_, states);
    sent_bytes_ += heard.take<std::uint64_t>();
    spilled_bytes_ += heard.take<std::uint64_t>();
  }
}

// Detects whether the budget interrupted a space's precomputation on some processes only.
bool Search::spaces_agree() const {
  if (ranks_.one_process()) return true;
  Letter said;
  for (const Space::Figure& figure : space_.figures()) put(said, figure.value);
  const std::vector<std::string_view> all = ranks_.gather(said);
  return std::ranges::all_of(all, [&](std::string_view text) { return text == all[0]; });
}

// Calls Space::confirm() once per Space while the other ranks wait.
bool Search::space_refutes() {
  Letter said;
  put(said, keeps_space_ && !space_.confirm(states_, false));
  bool refutes = false;
  for (const std::string_view text : ranks_.gather(said)) refutes |= Heard(text).take<bool>();
  return refutes;
}

bool Search::begin_level() {
  refuted_ = space_refutes();
  if (refuted_) return false;
  ++level_;
  level_first_ = first_;
  level_end_ = states_;
  level_expanded_ = 0;
  current_.clear();
  current_.swap_states(next_);
  cursor_ = Cursor{};
  if (first_ == level_end_) return false;
  level_sizes_.push_back(level_end_ - first_);
  depth_ = level_;
  return true;
}

void Search::search_level() {
  if (level_ == options_.depth_max && first_ != level_end_) {
    stopped_by_ = "depth";
    return;
  }
  while (first_ != level_end_ && stopped_by_.empty()) {
    if (too_many_states()) {
      stopped_by_ = "states";
    } else {
      search_chunk();
    }
  }
  if (states_ != level_end_) depth_ = level_ + 1;
}

// Unpacks `count` states at `cursor` into `states` and returns the advanced cursor.
Search::Cursor Search::load(const PackedQueue& queue, Cursor cursor, std::size_t count,
                            std::vector<std::uint32_t>& states) const {
  states.resize(count * width_);
  std::uint32_t* to = states.data();
  while (count != 0) {
    const PackedBlock& block = queue.block(cursor.block);
    const std::size_t here = std::min(count, block.size() - cursor.first);
    block.load(cursor.first, here, to);
    to += here * width_;
    count -= here;
    cursor.first += here;
    if (cursor.first == block.size()) cursor = {cursor.block + 1, 0};
  }
  return cursor;
}

LevelSearch::Tallies Search::everyones_tallies() const {
  if (tallies_of_all_) return tallies_;
  Letter said;
  put(said, tallies_);
  Tallies all{};
  for (const std::string_view text : ranks_.gather(said)) {
    const auto theirs = Heard(text).take<Tallies>();
    for (std::size_t p = 0; p < all.size(); ++p) {
      all[p].states += theirs[p].states;
      if (theirs[p].first >= all[p].first) continue;
      all[p].first = theirs[p].first;
      all[p].depth = theirs[p].depth;
    }
  }
  return all;
}

// At each step, the state's owner broadcasts its fingerprint and parent.
std::vector<Fingerprint> Search::chain(StateId target) const {
  std::vector<Fingerprint> chain;
  for (StateId id = target; id != kNoState;) {
    Letter said;
    if (mine(id)) {
      put(said, log_.fingerprint(place(id)));
      put(said, log_.parent(place(id)));
    }
    const std::vector<std::string_view> all = ranks_.gather(said);
    Heard heard(all[keeper(id)]);
    chain.push_back(heard.take<Fingerprint>());
    id = heard.take<StateId>();
  }
  std::ranges::reverse(chain);
  return chain;
}

}  // namespace slotlab::sim
