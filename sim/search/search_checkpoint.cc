// Saves and restores a search between chunks. Rank 0 gathers the states and writes them in ID
// order, so a checkpoint can be resumed with any number of ranks. The visited set is not saved but
// rebuilt from the parent log. Full states are saved only for the frontier.
#include <algorithm>
#include <exception>

#include "sim/search/search.h"

namespace slotlab::sim {

namespace {

constexpr std::uint64_t kTold = 1 << 14;  // states per exchange

}  // namespace

bool Search::save_checkpoint() {
  bool told = false;
  bool saved = true;
  if (ranks_.rank() == 0) {
    saved = checkpoints_.save([&](CheckpointWriter& out) {
      told = true;
      tell_states(&out);
    });
  }
  if (!told) tell_states(nullptr);
  return saved;
}

// `out` is null except on rank 0. A write error is rethrown only at the end, because rank 0 must
// keep taking part in the exchanges.
void Search::tell_states(CheckpointWriter* out) const {
  std::exception_ptr failed;
  const auto write = [&](const auto& what) {
    if (out == nullptr || failed) return;
    try {
      what(*out);
    } catch (...) {
      failed = std::current_exception();
    }
  };
  // Writes one record of size `bytes`, produced by `serialize`, for each state in [from, to).
  const auto tell = [&](std::uint64_t from, std::uint64_t to, std::size_t bytes, const auto& say) {
    for (std::uint64_t first = from; first != to;) {
      const std::uint64_t end = std::min(to, first + kTold);
      std::vector<Letter> said(ranks_.size());
      for (std::uint64_t at = place(first); at != place(end); ++at) say(at, said[0]);
      const std::vector<std::string_view> all = ranks_.exchange(said);
      std::vector<Heard> heard(all.begin(), all.end());
      write([&](CheckpointWriter& to_file) {
        each_stripe(first, end, [&](unsigned keeper, std::uint64_t begin, std::uint64_t next) {
          const std::string_view states = heard[keeper].take_bytes((next - begin) * bytes);
          to_file.bytes(states.data(), states.size());
        });
      });
      first = end;
    }
  };
  const auto tell_queue = [&](const PackedQueue& queue, Cursor cursor, std::uint64_t from,
                              std::uint64_t to) {
    write([&](CheckpointWriter& to_file) { to_file.number(to - from); });
    std::vector<std::uint32_t> state;
    const std::size_t bytes = width_ * sizeof(std::uint32_t);
    tell(from, to, bytes, [&](std::uint64_t, Letter& said) {
      cursor = load(queue, cursor, 1, state);
      put_bytes(said, state.data(), bytes);
    });
  };

  const Tallies tallies = everyones_tallies();
  write([&](CheckpointWriter& to_file) {
    save_counts(to_file, space_);
    to_file.number(states_);
  });
  tell(0, states_, sizeof(Fingerprint) + sizeof(StateId), [&](std::uint64_t at, Letter& to) {
    put(to, log_.fingerprint(at));
    put(to, log_.parent(at));
  });
  write([&](CheckpointWriter& to_file) {
    save_tallies(to_file, tallies);
    to_file.number(first_);
  });
  tell_queue(current_, cursor_, first_, level_end_);
  tell_queue(next_, {}, level_end_, states_);
  if (failed) std::rethrow_exception(failed);
}

// Every rank reads the whole file and keeps the states and fingerprints that it owns.
void Search::restore(CheckpointReader& in) {
  restore_counts(in);
  constexpr std::size_t kLogged = sizeof(Fingerprint) + sizeof(StateId);
  for (std::uint64_t left = in.count(kLogged); left != 0; --left) {
    const Fingerprint fingerprint = in.number();
    StateId parent = kNoState;
    in.bytes(&parent, sizeof(parent));
    if (parent != kNoState && parent >= states_) in.refuse("a state comes before its parent");
    note(fingerprint, parent);
  }
  restore_tallies(in, states_);
  if (ranks_.rank() != 0) tallies_ = {};  // counts are summed over all ranks
  first_ = level_first_ = in.number_below(kStatesMax);
  std::uint64_t id = first_;
  std::vector<std::uint32_t> state(width_);
  for (PackedQueue* const queue : {&current_, &next_}) {
    level_end_ = id;
    for (std::uint64_t left = in.count(width_ * sizeof(std::uint32_t)); left != 0; --left, ++id) {
      in.bytes(state.data(), width_ * sizeof(std::uint32_t));
      if (!space_.knows(state)) in.refuse("a frontier state is not valid in this model");
      if (!mine(id)) continue;
      if (place(id) >= log_.size() || space_.fingerprint(state) != log_.fingerprint(place(id))) {
        in.refuse("a frontier state does not match its fingerprint");
      }
      queue->append(state.data());
    }
  }
  if (id != states_) in.refuse("its frontier does not match its parent log");
  restored_ = true;
}

}  // namespace slotlab::sim
