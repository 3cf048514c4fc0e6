// Saves and restores a search between chunks. Rank 0 gathers the states and writes them in ID
// order, so a checkpoint can be resumed with any number of ranks. The visited set is not saved but
// rebuilt from the parent log. Full states are saved only for the frontier.
#include <algorithm>
#include <exception>

#include "sim/search/search.h"

namespace slotlab::sim {

namespace {

constexpr std::uint64_t kCheckpointBatchSize = 1 << 14;  // states per exchange

}  // namespace

bool Search::save_checkpoint() {
  bool participated = false;
  bool saved = true;
  if (communicator_.rank() == 0) {
    saved = checkpoints_.save([&](CheckpointWriter& out) {
      participated = true;
      write_states(&out);
    });
  }
  if (!participated) write_states(nullptr);
  return saved;
}

// `out` is null except on rank 0. A write error is rethrown only at the end, because rank 0 must
// keep taking part in the exchanges.
void Search::write_states(CheckpointWriter* out) const {
  std::exception_ptr failure;
  const auto write = [&](const auto& operation) {
    if (out == nullptr || failure) return;
    try {
      operation(*out);
    } catch (...) {
      failure = std::current_exception();
    }
  };
  // Writes one record of size `bytes`, produced by `serialize`, for each state in [from, to).
  const auto write_records = [&](std::uint64_t from, std::uint64_t to, std::size_t bytes,
                                 const auto& serialize) {
    for (std::uint64_t first = from; first != to;) {
      const std::uint64_t end = std::min(to, first + kCheckpointBatchSize);
      std::vector<SendBuffer> outgoing(communicator_.size());
      for (std::uint64_t at = local_index(first); at != local_index(end); ++at)
        serialize(at, outgoing[0]);
      const std::vector<std::string_view> all = communicator_.exchange(outgoing);
      std::vector<BufferReader> readers(all.begin(), all.end());
      write([&](CheckpointWriter& writer) {
        for_each_stripe(first, end, [&](unsigned owner, std::uint64_t begin, std::uint64_t next) {
          const std::string_view states = readers[owner].take_bytes((next - begin) * bytes);
          writer.write_bytes(states.data(), states.size());
        });
      });
      first = end;
    }
  };
  const auto write_queue = [&](const PackedQueue& queue, Cursor cursor, std::uint64_t from,
                               std::uint64_t to) {
    write([&](CheckpointWriter& writer) { writer.write_number(to - from); });
    std::vector<std::uint32_t> state;
    const std::size_t bytes = width_ * sizeof(std::uint32_t);
    write_records(from, to, bytes, [&](std::uint64_t, SendBuffer& outgoing) {
      cursor = load(queue, cursor, 1, state);
      put_bytes(outgoing, state.data(), bytes);
    });
  };

  const HitCounts hit_counts = reduce_counts();
  write([&](CheckpointWriter& writer) {
    save_counts(writer, space_);
    writer.write_number(states_);
  });
  write_records(0, states_, sizeof(Fingerprint) + sizeof(StateId),
                [&](std::uint64_t at, SendBuffer& to) {
                  put(to, log_.fingerprint(at));
                  put(to, log_.parent(at));
                });
  write([&](CheckpointWriter& writer) {
    save_hit_counts(writer, hit_counts);
    writer.write_number(first_);
  });
  write_queue(current_, cursor_, first_, level_end_);
  write_queue(next_, {}, level_end_, states_);
  if (failure) std::rethrow_exception(failure);
}

// Every rank reads the whole file and keeps the states and fingerprints that it owns.
void Search::restore(CheckpointReader& in) {
  restore_counts(in);
  constexpr std::size_t kLogEntryBytes = sizeof(Fingerprint) + sizeof(StateId);
  for (std::uint64_t left = in.read_count(kLogEntryBytes); left != 0; --left) {
    const Fingerprint fingerprint = in.read_number();
    StateId parent = kNoState;
    in.read_bytes(&parent, sizeof(parent));
    if (parent != kNoState && parent >= states_) in.reject("a state comes before its parent");
    register_state(fingerprint, parent);
  }
  restore_hit_counts(in, states_);
  if (communicator_.rank() != 0) hit_counts_ = {};  // counts are summed over all ranks
  first_ = level_first_ = in.read_number_below(kMaxStateCount);
  std::uint64_t id = first_;
  std::vector<std::uint32_t> state(width_);
  for (PackedQueue* const queue : {&current_, &next_}) {
    level_end_ = id;
    for (std::uint64_t left = in.read_count(width_ * sizeof(std::uint32_t)); left != 0;
         --left, ++id) {
      in.read_bytes(state.data(), width_ * sizeof(std::uint32_t));
      if (!space_.is_valid_state(state)) in.reject("a frontier state is not valid in this model");
      if (!is_local(id)) continue;
      if (local_index(id) >= log_.size() ||
          space_.fingerprint(state) != log_.fingerprint(local_index(id))) {
        in.reject("a frontier state does not match its fingerprint");
      }
      queue->append(state.data());
    }
  }
  if (id != states_) in.reject("its frontier does not match its parent log");
  restored_ = true;
}

}  // namespace slotlab::sim
