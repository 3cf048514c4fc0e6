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
constexpr std::uint64_t kWide = 16384, kNarrow = 256;
constexpr std::uint64_t kStateRoom = 512;  // estimate, including its successors
constexpr std::size_t kAhead = 12;  // in fingerprints
// A chunk that takes longer is truncated, so that the budget and Ctrl-C are checked several times
// per second even for large models.
constexpr double kChunkSeconds = 0.1;

}  // namespace

// Must return the same value on all ranks.
std::uint64_t Search::chunk_size() const {
  std::uint64_t most = kWide * ranks_.size();
  if (options_.states_max != UINT64_MAX) most = kBoundEvery;
  const std::uint64_t memory = options_.budget.memory_max_bytes;
  if (memory != 0) most = std::min(most, std::bit_floor(memory / 64 / kStateRoom | kNarrow));
  return std::min(most, std::bit_floor(states_ / 16 | kNarrow));
}

void Search::search_chunk() {
  const char* const spent = look_around();
  const std::uint64_t chunk = chunk_size();
  chunk_end_ = std::min(level_end_, first_ + chunk - level_expanded_ % chunk);
  after_ = load(current_, cursor_, place(chunk_end_) - place(first_), own_states_);
  save_next_ = ranks_.rank() == 0 && checkpoints_.due();
  const std::vector<Heard> offers = expand_chunk(spent);
  if (!stopped_by_.empty()) return;
  accept(offers);
  number_children(ranks_.exchange(answers_));
  make_rows();
  take_rows(ranks_.exchange(rows_));

  for (const std::uint32_t count : children_) states_ += count;
  level_expanded_ += chunk_end_ - first_;
  first_ = chunk_end_;
  for (std::size_t block = cursor_.block; block < after_.block; ++block) current_.release(block);
  cursor_ = after_;
  if (save_next_) save_checkpoint();
}

// Expands this rank's part of the chunk and returns the queries received from each rank. Truncates
// the chunk if a rank ends early, and abandons it if any rank has a `stop_reason`.
std::vector<Heard> Search::expand_chunk(const char* spent) {
  candidates_.clear();
  successors_.clear();
  counted_.resize(own_states_.size() / width_);
  waiting_.resize(counted_.size());
  std::iota(waiting_.begin(), waiting_.end(), 0);
  bool ends = spent != nullptr;
  for (bool again = false;; again = true) {
    const std::uint64_t reached = expand_waiting(again, ends);
    make_offers(spent, ends, reached);
    std::uint64_t end = chunk_end_;
    std::set<std::string_view> missing;
    std::vector<Heard> offers;
    growing_ = 0;
    for (const std::string_view text : ranks_.exchange(offers_)) {
      Heard& in = offers.emplace_back(text);
      const std::string_view reason = in.take_text();
      if (stopped_by_.empty()) stopped_by_ = reason;
      ends = in.take<bool>() || ends;
      save_next_ = in.take<bool>() || save_next_;
      if (in.take<std::uint64_t>() <= visited_.bytes()) ++growing_;
      end = std::min(end, in.take<std::uint64_t>());
      for (auto left = in.take<std::uint64_t>(); left != 0; --left) missing.insert(in.take_text());
    }
    if (sharers_ == 1) growing_ = 1;
    if (!stopped_by_.empty() || end == chunk_end_) return offers;
    if (ends) {
      cut_chunk(end);
      continue;
    }
    try {
      for (const std::string_view what : missing) {
        budget_.check();
        space_.learn(what);
      }
    } catch (const Spent&) {
      ends = true;  // sent to the other ranks in the next exchange
    }
  }
}

// Expands the pending states. Returns the ID of the first that remains pending, because of a cache
// miss or because `truncate` is set, or chunk_end_ if none remains.
std::uint64_t Search::expand_waiting(bool again, bool& ends) {
  std::vector<std::uint32_t> tried;
  tried.swap(waiting_);
  missing_.clear();
  auto next = tried.begin();
  try {
    const double started = watch_.seconds();
    while (next != tried.end() && !ends) {
      expand_one(*next++, again);
      ends = (next - tried.begin()) % 64 == 0 && watch_.seconds() - started > kChunkSeconds;
    }
  } catch (const Spent&) {
    --next;
    ends = true;  // the next check_limits() reports the reason
  }
  waiting_.insert(waiting_.end(), next, tried.end());
  if (again) std::ranges::stable_sort(candidates_, {}, &Candidate::parent);
  return waiting_.empty() ? chunk_end_ : number(place(first_) + waiting_[0]);
}

// On a `retry`, later states have already been expanded. A hit in recent_ may then come from a
// later parent, so it must not suppress the candidate.
void Search::expand_one(std::uint32_t own, bool again) {
  const std::size_t missing = missing_.size();
  successors_.entries.clear();
  successors_.self_loops = successors_.lookups = 0;
  space_.expand({own_states_.data() + own * width_, width_}, log_.fingerprint(place(first_) + own),
                successors_);
  if (missing_.size() != missing) {
    waiting_.push_back(own);
    return;
  }
  const std::size_t count = successors_.entries.size();
  counted_[own] = {static_cast<std::uint32_t>(count + successors_.self_loops),
                   static_cast<std::uint32_t>(successors_.lookups)};
  Candidate* const room = candidates_.room(count);
  std::size_t kept = 0;
  for (const Successors::Entry& entry : successors_.entries) {
    if (recent_.meet(entry.fingerprint) && !again) continue;
    room[kept++] = {entry.fingerprint, own, entry.first_change, entry.change_count};
  }
  candidates_.grow_by(kept);
}

// Discards the successors of states from `end` on. recent_ may contain them, so it is reset too.
void Search::cut_chunk(std::uint64_t end) {
  chunk_end_ = end;
  waiting_.clear();
  const std::uint64_t own = place(end) - place(first_);
  after_ = load(current_, cursor_, own, own_states_);
  counted_.resize(own);
  candidates_.resize(static_cast<std::size_t>(
      std::ranges::lower_bound(candidates_, own, {}, &Candidate::parent) - candidates_.begin()));
  recent_ = RecentSet();
}

// Builds a query for each rank: this rank's progress, then for each stripe a length-prefixed list
// of the candidate fingerprints that the recipient owns.
void Search::make_offers(const char* spent, bool ends, std::uint64_t reached) {
  std::uint64_t transitions = 0;
  std::uint64_t lookups = 0;
  for (const Counted& counted : counted_) {
    transitions += counted.transitions;
    lookups += counted.lookups;
  }
  for (Letter& offer : offers_) {
    offer.clear();
    put_text(offer, spent == nullptr ? "" : spent);
    put(offer, ends);
    put(offer, save_next_);
    put(offer, visited_.bytes());
    put(offer, reached);
    put(offer, std::uint64_t{missing_.size()});
    for (const std::string& missing : missing_) put_text(offer, missing);
    put(offer, transitions);
    put(offer, lookups);
  }
  if (reached != chunk_end_) return;
  std::vector<std::size_t> begin(offers_.size());
  const Candidate* candidate = candidates_.begin();
  each_stripe(first_, chunk_end_, [&](unsigned keeper, std::uint64_t, std::uint64_t end) {
    if (keeper != ranks_.rank()) return;
    for (std::size_t r = 0; r < begin.size(); ++r) {
      put(offers_[r], std::uint64_t{0});
      begin[r] = offers_[r].size();
    }
    const std::uint64_t parents = place(end) - place(first_);
    for (; candidate != candidates_.end() && candidate->parent < parents; ++candidate) {
      put(offers_[judge(candidate->fingerprint)], candidate->fingerprint);
    }
    for (std::size_t r = 0; r < begin.size(); ++r) {
      const std::uint64_t count = (offers_[r].size() - begin[r]) / sizeof(Fingerprint);
      std::memcpy(offers_[r].begin() + begin[r] - sizeof(count), &count, sizeof(count));
    }
  });
}

// Inserts the received fingerprints into the visited set in state order. Each reply has the number
// of new fingerprints per stripe, and one "is new" bit per fingerprint that its recipient sent.
void Search::accept(std::vector<Heard> offers) {
  for (Heard& offer : offers) {
    transitions_ += offer.take<std::uint64_t>();
    lookups_ += offer.take<std::uint64_t>();
  }
  children_.clear();
  for (Letter& bits : bits_) bits.clear();
  std::vector<std::size_t> judged(offers.size());
  each_stripe(first_, chunk_end_, [&](unsigned keeper, std::uint64_t, std::uint64_t) {
    const auto count = offers[keeper].take<std::uint64_t>();
    const std::string_view bytes = offers[keeper].take_bytes(count * sizeof(Fingerprint));
    const auto fingerprint = [&](std::size_t i) {
      Fingerprint found;
      std::memcpy(&found, bytes.data() + i * sizeof(found), sizeof(found));
      return found;
    };
    std::size_t bit = judged[keeper];
    judged[keeper] += count;
    bits_[keeper].resize(judged[keeper] / 8 + 1);
    char* const bits = bits_[keeper].begin();
    std::uint32_t fresh = 0;
    for (std::size_t i = 0; i < count; ++i, ++bit) {
      if (i + kAhead < count) visited_.prefetch(fingerprint(i + kAhead));
      if (!visit(fingerprint(i))) continue;
      bits[bit / 8] |= static_cast<char>(1 << bit % 8);
      ++fresh;
    }
    children_.push_back(fresh);
  });
  for (std::size_t r = 0; r < answers_.size(); ++r) {
    answers_[r].clear();
    put_all(answers_[r], children_);
    put_bytes(answers_[r], bits_[r].begin(), bits_[r].size());
  }
}

// Determines which local candidates are new, and the total number of new states for each stripe.
void Search::number_children(const std::vector<std::string_view>& answers) {
  std::vector<const char*> bits;
  std::vector<std::uint32_t> fresh_there;
  std::ranges::fill(children_, 0);
  for (const std::string_view answer : answers) {
    Heard heard(answer);
    heard.take_all(fresh_there);
    for (std::size_t i = 0; i < children_.size(); ++i) children_[i] += fresh_there[i];
    bits.push_back(heard.rest());
  }
  fresh_.clear();
  std::uint32_t* const fresh = fresh_.room(candidates_.size());
  std::size_t kept = 0;
  std::vector<std::size_t> judged(ranks_.size());
  for (std::uint32_t i = 0; i < candidates_.size(); ++i) {
    const unsigned judge = this->judge(candidates_[i].fingerprint);
    const std::size_t bit = judged[judge]++;
    fresh[kept] = i;
    kept += static_cast<std::size_t>(bits[judge][bit / 8] >> bit % 8 & 1);
  }
  fresh_.grow_by(kept);
}

// Serializes each new state for its owner: fingerprint, parent offset within its stripe, and
// components. Components are copied verbatim between threads and varint-encoded between processes.
void Search::make_rows() {
  for (Letter& row : rows_) row.clear();
  const bool near = ranks_.one_process();
  std::vector<std::uint32_t> state(width_);
  const std::uint32_t* fresh = fresh_.begin();
  std::size_t stripe = 0;
  std::uint64_t id = states_;
  each_stripe(first_, chunk_end_, [&](unsigned keeper, std::uint64_t first, std::uint64_t) {
    const std::uint64_t end = id + children_[stripe++];
    if (keeper != ranks_.rank()) {
      id = end;
      return;
    }
    const std::uint64_t parents = place(first) - place(first_);
    for (; id != end; ++id) {
      const Candidate& candidate = candidates_[*fresh++];
      const std::uint32_t* const from = own_states_.data() + candidate.parent * width_;
      std::copy(from, from + width_, state.begin());
      for (std::size_t i = 0; i < candidate.change_count; ++i) {
        const Change& change = successors_.changes[candidate.first_change + i];
        state[change.component] = change.value;
      }
      Letter& row = rows_[this->keeper(id)];
      put(row, candidate.fingerprint);
      put_short(row, static_cast<std::uint32_t>(candidate.parent - parents));
      if (near) {
        put_bytes(row, state.data(), width_ * sizeof(std::uint32_t));
      } else {
        for (const std::uint32_t component : state) put_short(row, component);
      }
    }
  });
}

void Search::take_rows(const std::vector<std::string_view>& rows) {
  std::vector<Heard> heard(rows.begin(), rows.end());
  const bool near = ranks_.one_process();
  std::vector<std::uint32_t> state(width_);
  std::size_t stripe = 0;
  std::uint64_t next = states_;
  each_stripe(first_, chunk_end_, [&](unsigned from, std::uint64_t parents, std::uint64_t) {
    const std::uint64_t begin = std::exchange(next, next + children_[stripe++]);
    Heard& in = heard[from];
    each_stripe(begin, next, [&](unsigned keeper, std::uint64_t id, std::uint64_t end) {
      if (keeper != ranks_.rank()) return;
      for (; id != end; ++id) {
        const auto fingerprint = in.take<Fingerprint>();
        log_.append(fingerprint, static_cast<StateId>(parents + in.take_short()));
        if (near) {
          in.take_bytes(state.data(), width_ * sizeof(std::uint32_t));
        } else {
          for (std::uint32_t& component : state) component = in.take_short();
        }
        count(space_.check(state), static_cast<StateId>(id));
        next_.append(state.data());
      }
    });
  });
}

}  // namespace slotlab::sim
