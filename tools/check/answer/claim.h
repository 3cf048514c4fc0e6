// What the completed jobs of a check rule out, and what they have only sampled. Every statement of
// a report about coverage is made from these values. See docs/internals/search.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace slotlab {

// The runs of one cluster that were all searched.
struct Claim {
  std::size_t masters = 0, nodes = 0;  // Before any reduction; 0 for a textbook model.
  std::size_t kept_masters = 0, kept_node_count = 0;  // Those of them that the search has.
  std::string kept_nodes = {}, kept_slots = {};       // See CheckTarget.
  std::size_t clients = 0;
  bool has_faults = false;
  // If they do not stand for all: the number of orders of the initial config epochs. Otherwise 0.
  std::size_t epoch_orders = 0;

  std::optional<std::uint64_t> all_states = {};  // Their number, if these are all runs.
  // Otherwise those with up to so many delays from the default schedule, or none.
  std::optional<std::uint32_t> delays = {};
  bool is_limited_by_budget = false;  // The usual bound was tried, but did not fit.
};

// The clusters to which an answer applies.
struct AnswerScope : Claim {
  // If the size is open: the other one that was searched and has nothing worse, or 0.
  std::size_t other_masters = 0;
  std::optional<Claim> larger = {};  // For that size, if it is the larger.
  bool needs_refusal = false;        // The damage needs a full destination, which no fault lists.

  std::vector<std::string> conditions = {};  // of a proof, which its first lines name; as clauses

  // The samples.
  bool has_walks = false, has_added_clients = false, has_added_refusal = false;

  bool needs_more_masters() const { return other_masters > 0 && other_masters < masters; }
};

// Returns "1 delay of messages or timers", for a reader who does not know the term "delay".
std::string describe_delays(std::uint32_t delays);

// Returns "assumes that keys survive a restart", or "" if a proof has no conditions.
std::string describe_conditions(const AnswerScope& scope);

// Returns one sentence on how far the search has looked, or "" if it has completed nothing.
std::string describe_extent(const AnswerScope& scope, bool names_option = true);

// Returns the line "Method" of --verbose: two or three sentences, or "" if nothing was completed
// or sampled.
std::string describe_scope(const AnswerScope& scope);

// Returns the clusters of an all-clear: "5 masters", "3 and 5 masters" or, if `delays` is not the
// bound of both, "3 masters, and on 5 with up to 1 delay".
std::string describe_sizes(const AnswerScope& scope, std::optional<std::uint32_t> delays);

}  // namespace slotlab
