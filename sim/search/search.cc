// The algorithm:
//
//   enqueue the initial states
//   for each level, until the frontier is empty:
//     stop if interrupted or out of time or memory
//     expand every frontier state
//     for each successor that is not in the visited set:
//       insert it, evaluate the properties, log its parent and enqueue it
//
// The last three lines are implemented in search_chunk.cc.
#include "sim/search/search.h"

#include "sim/base/assert.h"

namespace slotlab::sim {

Search::Search(Space& space, const ExploreOptions& options, Communicator& communicator,
               std::uint32_t round)
    : space_(space),
      communicator_(communicator),
      width_(space.width()),
      ranks_in_process_(communicator.is_single_process() ? communicator.size() : 1),
      options_(options),
      budget_(options.budget),
      round_(round),
      always_(space.select_properties(Modality::always)),
      sometimes_(space.select_properties(Modality::sometimes)),
      current_(width_),
      next_(width_),
      queries_(communicator.size()),
      bits_(communicator.size()),
      replies_(communicator.size()),
      rows_(communicator.size()) {
  SIM_ASSERT(width_ >= 1);
  // Reserve part of the memory budget for growth between limit checks.
  budget_.max_memory_bytes = budget_.max_memory_bytes / 64 * 63;
  successors_.list_self_loops = false;
  successors_.budget = &budget_;
  // Threads fill their shared cache on demand. Processes must fill theirs in the same order.
  if (!communicator.is_single_process()) successors_.missing = &missing_;
}

void Search::begin() {
  for (const auto& state : space_.initial()) {
    SIM_ASSERT(state.size() == width_);
    const Fingerprint fingerprint = space_.fingerprint(state);
    const std::uint64_t id = states_;
    register_state(fingerprint, kNoState);
    if (!is_local(id)) continue;
    count(space_.check(state), static_cast<StateId>(id));
    next_.append(state.data());
  }
}

// Assigns the next ID to a state that is known to be new.
void Search::register_state(Fingerprint fingerprint, StateId parent) {
  if (fingerprint_owner(fingerprint) == communicator_.rank()) visit(fingerprint);
  if (is_local(states_)) log_.append(fingerprint, parent);
  ++states_;
}

void Search::continue_from(const Search& serial) {
  if (communicator_.rank() == 0) hit_counts_ = serial.hit_counts_;  // summed over all ranks
  transitions_ = serial.transitions_;
  lookups_ = serial.lookups_;
  level_ = serial.level_;
  depth_ = serial.depth_;
  level_sizes_ = serial.level_sizes_;
  states_bytes_ = serial.states_bytes_;
  for (std::uint64_t id = 0; id < serial.states_; ++id) {
    register_state(serial.log_.fingerprint(id), serial.log_.parent(id));
  }
  first_ = level_end_ = serial.first_;
  std::vector<std::uint32_t> state;
  Cursor cursor;
  for (std::uint64_t id = first_; id < states_; ++id) {
    cursor = load(serial.next_, cursor, 1, state);
    if (is_local(id)) next_.append(state.data());
  }
}

void Search::run() {
  while (!stopped_by_) {
    needs_workers_ =
        options_.threads > communicator_.size() && next_.size() >= options_.parallel_threshold;
    if (needs_workers_) return;
    if (!begin_level()) break;
    if (options_.stop_when_decided && is_decided(reduce_counts())) {
      stopped_by_ = StopCause::decided;
    } else {
      search_level();
    }
  }
  hit_counts_ = reduce_counts();
  SendBuffer outgoing;
  const std::uint64_t sent = ranks_in_process_ > 1 ? 0 : communicator_.sent_bytes();
  for (const std::uint64_t bytes : {visited_.bytes(), states_bytes_, sent}) {
    put(outgoing, bytes);
  }
  states_bytes_ = 0;
  for (const std::string_view buffer : communicator_.all_gather(outgoing)) {
    BufferReader reader(buffer);
    visited_bytes_ += reader.take<std::uint64_t>();
    const auto states = reader.take<std::uint64_t>();
    states_bytes_ =
        ranks_in_process_ > 1 ? states_bytes_ + states : std::max(states_bytes_, states);
    sent_bytes_ += reader.take<std::uint64_t>();
  }
}

bool Search::begin_level() {
  ++level_;
  level_end_ = states_;
  level_expanded_ = 0;
  current_.take_states(next_);
  cursor_ = Cursor{};
  if (first_ == level_end_) return false;
  level_sizes_.push_back(level_end_ - first_);
  depth_ = level_;
  return true;
}

void Search::search_level() {
  if (level_ == options_.max_depth) stopped_by_ = StopCause::depth;
  while (first_ != level_end_ && !stopped_by_) {
    if (is_state_limit_reached()) {
      stopped_by_ = StopCause::states;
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
    const std::size_t batch = std::min(count, block.size() - cursor.first);
    block.load(cursor.first, batch, to);
    to += batch * width_;
    count -= batch;
    cursor.first += batch;
    if (cursor.first == block.size()) cursor = {cursor.block + 1, 0};
  }
  return cursor;
}

void Search::count_hits(PropertyBits hits, StateId id) {
  for (std::size_t p = 0; hits != 0; ++p, hits >>= 1) {
    if ((hits & 1) == 0) continue;
    HitCount& hit_count = hit_counts_[p];
    if (hit_count.states++ == 0) {
      hit_count.first = id;
      hit_count.depth = level_ + 1;
    }
  }
}

// A liveness property has no hits, so it is never decided early.
bool Search::is_decided(const HitCounts& hit_counts) const {
  for (std::size_t p = 0; p < space_.property_count(); ++p) {
    if (hit_counts[p].states == 0) return false;
  }
  return space_.property_count() > 0;
}

HitCounts Search::reduce_counts() const {
  SendBuffer outgoing;
  put(outgoing, hit_counts_);
  HitCounts all{};
  for (const std::string_view buffer : communicator_.all_gather(outgoing)) {
    const auto rank_counts = BufferReader(buffer).take<HitCounts>();
    for (std::size_t p = 0; p < all.size(); ++p) {
      all[p].states += rank_counts[p].states;
      if (rank_counts[p].first >= all[p].first) continue;
      all[p].first = rank_counts[p].first;
      all[p].depth = rank_counts[p].depth;
    }
  }
  return all;
}

// At each step, the state's owner broadcasts its fingerprint and parent.
std::vector<Fingerprint> Search::trace_parents(StateId target) const {
  std::vector<Fingerprint> path;
  for (StateId id = target; id != kNoState;) {
    SendBuffer outgoing;
    if (is_local(id)) {
      put(outgoing, log_.fingerprint(local_index(id)));
      put(outgoing, log_.parent(local_index(id)));
    }
    const std::vector<std::string_view> all = communicator_.all_gather(outgoing);
    BufferReader reader(all[state_owner(id)]);
    path.push_back(reader.take<Fingerprint>());
    id = reader.take<StateId>();
  }
  std::ranges::reverse(path);
  return path;
}

}  // namespace slotlab::sim
