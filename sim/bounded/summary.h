// Describes the runs that a bounded search (bounded_search.h) has covered.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

namespace slotlab::sim {

inline constexpr std::uint32_t kMaxDelays = 100;

// The parts of a system that a search exercised.
struct SearchCoverage {
  std::vector<std::uint64_t> injected;   // by fault rule: the number of runs with that fault
  std::vector<std::uint32_t> max_phase;  // by actor: its greatest phase(), or 0 for a server

  void add(const SearchCoverage& other);
  auto members() { return std::tie(injected, max_phase); }  // see sim/parallel/wire.h
};

struct BoundedSummary {
  // Entry k is the number of distinct states with up to k delays. Lists complete levels only.
  std::vector<std::uint64_t> level_states;
  std::uint64_t walks = 0;            // completed
  std::uint64_t unsettled_walks = 0;  // No state repeats in them, so liveness is not checked.
  std::uint64_t work = 0;             // of levels and walks; see BoundedOptions
};

// Returns "with 0 delays" or "with up to 2 delays". REQUIRES: level 0 is complete.
std::string format_delay_bound(const BoundedSummary& summary);

}  // namespace slotlab::sim
