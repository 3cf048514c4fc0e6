// How a search goes about it. All kinds come to the same verdicts; docs/reductions.md says why.
#pragma once

#include <array>
#include <cstdint>

namespace slotlab::cli {

enum class SearchKind : std::uint8_t {
  exact,  // all that can happen, but for messages that can no longer change anybody
  full,   // every state, for tests and for models whose counts are published
};
// As typed and printed, in the order of the kinds.
inline constexpr std::array<const char*, 2> kSearchKinds = {"exact", "full"};
constexpr const char* word(SearchKind kind) { return kSearchKinds[static_cast<std::size_t>(kind)]; }

}  // namespace slotlab::cli
