// Expands one chunk of the frontier and deduplicates its successors. This takes three exchanges:
//
//   queries   each rank's progress, and successor fingerprints, sent to the fingerprint owners
//   replies   which fingerprints are new, and the count per stripe, which determines the new IDs
//   rows      the new states, sent to the state owners
//
// Per-transition work is in expand_one(), build_queries() and process_queries(). Work per new state
// (about one transition in ten) is in build_rows() and store_rows().
#include <algorithm>
#include <bit>
#include <cstring>
#include <numeric>
#include <set>

#include "sim/search/search.h"

namespace slotlab::sim {

namespace {

// Chunk size limits, in states. Large chunks reduce the time spent waiting for the slowest rank.
// Small chunks use less memory, which suits small searches.
constexpr std::uint64_t kMaxChunkPerRank = 16384, kMinChunkSize = 256;
constexpr std::uint64_t kBytesPerChunkState = 512;  // estimate, including its successors
constexpr std::size_t kPrefetchDistance = 12;       // in fingerprints
// A chunk that takes longer is truncated, so that the budget and Ctrl-C are checked several times
// per second even for large models.
constexpr double kChunkSeconds = 0.1;

}  // namespace

// Must return the same value on all ranks.
std::uint64_t Search::chunk_size() const {
  std::uint64_t limit = kMaxChunkPerRank * communicator_.size();
  if (options_.max_states != UINT64_MAX) limit = kStateLimitInterval;
  const std::uint64_t memory = options_.budget.max_memory_bytes;
  if (memory != 0)
    limit = std::min(limit, std::bit_floor(memory / 64 / kBytesPerChunkState | kMinChunkSize));
  return std::min(limit, std::bit_floor(states_ / 16 | kMinChunkSize));
}

void Search::search_chunk() {
  const auto stop_reason = check_limits();
  const std::uint64_t chunk = chunk_size();
  chunk_end_ = std::min(level_end_, first_ + chunk - level_expanded_ % chunk);
  chunk_end_cursor_ =
      load(current_, cursor_, local_index(chunk_end_) - local_index(first_), local_states_);
  const std::vector<BufferReader> queries = expand_chunk(stop_reason);
  if (stopped_by_) return;
  process_queries(queries);
  process_replies(communicator_.exchange(replies_));
  build_rows();
  store_rows(communicator_.exchange(rows_));

  for (const std::uint32_t count : new_counts_) states_ += count;
  level_expanded_ += chunk_end_ - first_;
  first_ = chunk_end_;
  for (std::size_t block = cursor_.block; block < chunk_end_cursor_.block; ++block)
    current_.release(block);
  cursor_ = chunk_end_cursor_;
}

// Expands this rank's part of the chunk and returns the queries received from each rank. Truncates
// the chunk if a rank ends early, and abandons it if any rank has a `stop_reason`.
std::vector<BufferReader> Search::expand_chunk(std::optional<StopCause> stop_reason) {
  candidates_.clear();
  successors_.clear();
  expansion_counts_.resize(local_states_.size() / width_);
  pending_.resize(expansion_counts_.size());
  std::iota(pending_.begin(), pending_.end(), 0);
  bool truncate = stop_reason.has_value();
  for (bool retry = false;; retry = true) {
    const std::uint64_t reached = expand_pending(retry, truncate);
    build_queries(stop_reason, truncate, reached);
    std::uint64_t end = chunk_end_;
    std::set<std::string_view> missing;
    std::vector<BufferReader> queries;
    growing_ranks_ = 0;
    for (const std::string_view buffer : communicator_.exchange(queries_)) {
      BufferReader& in = queries.emplace_back(buffer);
      const auto reason = in.take<std::optional<StopCause>>();
      if (!stopped_by_) stopped_by_ = reason;
      truncate = in.take<bool>() || truncate;
      if (in.take<std::uint64_t>() <= visited_.bytes()) ++growing_ranks_;
      end = std::min(end, in.take<std::uint64_t>());
      for (auto left = in.take<std::uint64_t>(); left != 0; --left)
        missing.insert(in.take_string());
    }
    if (ranks_in_process_ == 1) growing_ranks_ = 1;
    if (stopped_by_ || end == chunk_end_) return queries;
    if (truncate) {
      truncate_chunk(end);
      continue;
    }
    try {
      for (const std::string_view request : missing) {
        budget_.check();
        space_.compute_missing(request);
      }
    } catch (const BudgetExceeded&) {
      truncate = true;  // sent to the other ranks in the next exchange
    }
  }
}

// Expands the pending states. Returns the ID of the first that remains pending, because of a cache
// miss or because `truncate` is set, or chunk_end_ if none remains.
std::uint64_t Search::expand_pending(bool retry, bool& truncate) {
  std::vector<std::uint32_t> batch;
  batch.swap(pending_);
  missing_.clear();
  auto next = batch.begin();
  try {
    const double started = budget_.stopwatch.seconds();
    while (next != batch.end() && !truncate) {
      expand_one(*next++, retry);
      truncate =
          (next - batch.begin()) % 64 == 0 && budget_.stopwatch.seconds() - started > kChunkSeconds;
    }
  } catch (const BudgetExceeded&) {
    --next;
    truncate = true;  // the next check_limits() reports the reason
  }
  pending_.insert(pending_.end(), next, batch.end());
  if (retry) std::ranges::stable_sort(candidates_, {}, &Candidate::parent);
  return pending_.empty() ? chunk_end_ : global_id(local_index(first_) + pending_[0]);
}

// On a `retry`, later states have already been expanded. A hit in recent_ may then come from a
// later parent, so it must not suppress the candidate.
void Search::expand_one(std::uint32_t local, bool retry) {
  const std::size_t missing = missing_.size();
  successors_.entries.clear();
  successors_.self_loops = successors_.lookups = 0;
  space_.expand({local_states_.data() + local * width_, width_},
                log_.fingerprint(local_index(first_) + local), successors_);
  if (missing_.size() != missing) {
    pending_.push_back(local);
    return;
  }
  const std::size_t count = successors_.entries.size();
  expansion_counts_[local] = {static_cast<std::uint32_t>(count + successors_.self_loops),
                              static_cast<std::uint32_t>(successors_.lookups)};
  Candidate* const output = candidates_.prepare(count);
  std::size_t kept = 0;
  for (const Successors::Entry& entry : successors_.entries) {
    if (recent_.test_and_insert(entry.fingerprint) && !retry) continue;
    output[kept++] = {entry.fingerprint, local, entry.first_change, entry.change_count};
  }
  candidates_.commit(kept);
}

// Discards the successors of states from `end` on. recent_ may contain them, so it is reset too.
void Search::truncate_chunk(std::uint64_t end) {
  chunk_end_ = end;
  pending_.clear();
  const std::uint64_t local_count = local_index(end) - local_index(first_);
  chunk_end_cursor_ = load(current_, cursor_, local_count, local_states_);
  expansion_counts_.resize(local_count);
  candidates_.resize(static_cast<std::size_t>(
      std::ranges::lower_bound(candidates_, local_count, {}, &Candidate::parent) -
      candidates_.begin()));
  recent_ = RecentSet();
}

// Builds a query for each rank: this rank's progress, then for each stripe a length-prefixed list
// of the candidate fingerprints that the recipient owns.
void Search::build_queries(std::optional<StopCause> stop_reason, bool truncate,
                           std::uint64_t reached) {
  std::uint64_t transitions = 0;
  std::uint64_t lookups = 0;
  for (const ExpansionCounts& counts : expansion_counts_) {
    transitions += counts.transitions;
    lookups += counts.lookups;
  }
  for (SendBuffer& query : queries_) {
    query.clear();
    put(query, stop_reason);
    put(query, truncate);
    put(query, visited_.bytes());
    put(query, reached);
    put(query, std::uint64_t{missing_.size()});
    for (const std::string& missing : missing_) put_string(query, missing);
    put(query, transitions);
    put(query, lookups);
  }
  if (reached != chunk_end_) return;
  std::vector<std::size_t> begin(queries_.size());
  const Candidate* candidate = candidates_.begin();
  for_each_stripe(first_, chunk_end_, [&](unsigned owner, std::uint64_t, std::uint64_t end) {
    if (owner != communicator_.rank()) return;
    for (std::size_t r = 0; r < begin.size(); ++r) {
      put(queries_[r], std::uint64_t{0});
      begin[r] = queries_[r].size();
    }
    const std::uint64_t parents = local_index(end) - local_index(first_);
    for (; candidate != candidates_.end() && candidate->parent < parents; ++candidate) {
      put(queries_[fingerprint_owner(candidate->fingerprint)], candidate->fingerprint);
    }
    for (std::size_t r = 0; r < begin.size(); ++r) {
      const std::uint64_t count = (queries_[r].size() - begin[r]) / sizeof(Fingerprint);
      std::memcpy(queries_[r].begin() + begin[r] - sizeof(count), &count, sizeof(count));
    }
  });
}

// Inserts the received fingerprints into the visited set in state order. Each reply has the number
// of new fingerprints per stripe, and one "is new" bit per fingerprint that its recipient sent.
void Search::process_queries(std::vector<BufferReader> queries) {
  for (BufferReader& query : queries) {
    transitions_ += query.take<std::uint64_t>();
    lookups_ += query.take<std::uint64_t>();
  }
  new_counts_.clear();
  for (SendBuffer& bits : bits_) bits.clear();
  std::vector<std::size_t> bit_offsets(queries.size());
  for_each_stripe(first_, chunk_end_, [&](unsigned owner, std::uint64_t, std::uint64_t) {
    const auto count = queries[owner].take<std::uint64_t>();
    const std::string_view bytes = queries[owner].take_bytes(count * sizeof(Fingerprint));
    const auto fingerprint = [&](std::size_t i) {
      Fingerprint found;
      std::memcpy(&found, bytes.data() + i * sizeof(found), sizeof(found));
      return found;
    };
    std::size_t bit = bit_offsets[owner];
    bit_offsets[owner] += count;
    bits_[owner].resize(bit_offsets[owner] / 8 + 1);
    char* const bits = bits_[owner].begin();
    std::uint32_t new_count = 0;
    for (std::size_t i = 0; i < count; ++i, ++bit) {
      if (i + kPrefetchDistance < count) visited_.prefetch(fingerprint(i + kPrefetchDistance));
      if (!visit(fingerprint(i))) continue;
      bits[bit / 8] |= static_cast<char>(1 << bit % 8);
      ++new_count;
    }
    new_counts_.push_back(new_count);
  });
  for (std::size_t r = 0; r < replies_.size(); ++r) {
    replies_[r].clear();
    put_object(replies_[r], new_counts_);
    put_bytes(replies_[r], bits_[r].begin(), bits_[r].size());
  }
}

// Determines which local candidates are new, and the total number of new states for each stripe.
void Search::process_replies(const std::vector<std::string_view>& replies) {
  std::vector<const char*> bits;
  std::vector<std::uint32_t> rank_counts;
  std::ranges::fill(new_counts_, 0);
  for (const std::string_view reply : replies) {
    BufferReader reader(reply);
    take_object(reader, rank_counts);
    for (std::size_t i = 0; i < new_counts_.size(); ++i) new_counts_[i] += rank_counts[i];
    bits.push_back(reader.rest());
  }
  new_candidates_.clear();
  std::uint32_t* const new_indices = new_candidates_.prepare(candidates_.size());
  std::size_t kept = 0;
  std::vector<std::size_t> bit_offsets(communicator_.size());
  for (std::uint32_t i = 0; i < candidates_.size(); ++i) {
    const unsigned owner = fingerprint_owner(candidates_[i].fingerprint);
    const std::size_t bit = bit_offsets[owner]++;
    new_indices[kept] = i;
    kept += static_cast<std::size_t>(bits[owner][bit / 8] >> bit % 8 & 1);
  }
  new_candidates_.commit(kept);
}

// Serializes each new state for its owner: fingerprint, parent offset within its stripe, and
// components. Components are copied verbatim between threads and varint-encoded between processes.
void Search::build_rows() {
  for (SendBuffer& row : rows_) row.clear();
  const bool same_process = communicator_.is_single_process();
  std::vector<std::uint32_t> state(width_);
  const std::uint32_t* next_new = new_candidates_.begin();
  std::size_t stripe = 0;
  std::uint64_t id = states_;
  for_each_stripe(first_, chunk_end_, [&](unsigned owner, std::uint64_t first, std::uint64_t) {
    const std::uint64_t end = id + new_counts_[stripe++];
    if (owner != communicator_.rank()) {
      id = end;
      return;
    }
    const std::uint64_t parents = local_index(first) - local_index(first_);
    for (; id != end; ++id) {
      const Candidate& candidate = candidates_[*next_new++];
      const std::uint32_t* const from = local_states_.data() + candidate.parent * width_;
      std::copy(from, from + width_, state.begin());
      for (std::size_t i = 0; i < candidate.change_count; ++i) {
        const ComponentChange& change = successors_.changes[candidate.first_change + i];
        state[change.component] = change.value;
      }
      SendBuffer& row = rows_[state_owner(id)];
      put(row, candidate.fingerprint);
      put_varint(row, static_cast<std::uint32_t>(candidate.parent - parents));
      if (same_process) {
        put_bytes(row, state.data(), width_ * sizeof(std::uint32_t));
      } else {
        for (const std::uint32_t component : state) put_varint(row, component);
      }
    }
  });
}

void Search::store_rows(const std::vector<std::string_view>& rows) {
  std::vector<BufferReader> readers(rows.begin(), rows.end());
  const bool same_process = communicator_.is_single_process();
  std::vector<std::uint32_t> state(width_);
  std::size_t stripe = 0;
  std::uint64_t next = states_;
  for_each_stripe(first_, chunk_end_, [&](unsigned from, std::uint64_t parents, std::uint64_t) {
    const std::uint64_t begin = std::exchange(next, next + new_counts_[stripe++]);
    BufferReader& in = readers[from];
    for_each_stripe(begin, next, [&](unsigned owner, std::uint64_t id, std::uint64_t end) {
      if (owner != communicator_.rank()) return;
      for (; id != end; ++id) {
        const auto fingerprint = in.take<Fingerprint>();
        log_.append(fingerprint, static_cast<StateId>(parents + in.take_varint()));
        if (same_process) {
          in.take_bytes(state.data(), width_ * sizeof(std::uint32_t));
        } else {
          for (std::uint32_t& component : state) component = in.take_varint();
        }
        count(space_.check(state), static_cast<StateId>(id));
        next_.append(state.data());
      }
    });
  });
}

}  // namespace slotlab::sim
