// The scenarios that a check derives from that of its question.
#pragma once

#include "tools/check/target/target.h"

namespace slotlab {

// The default is the scenario of the question, with its reductions.
struct Variant {
  enum class Check : std::uint8_t {
    asked,        // the properties of the question
    termination,  // whether the operators end in the runs without faults; see below
  };
  // With two more shards, the masters that a migration does not involve are a majority, and can
  // elect a replica that has heard from neither the source nor the destination.
  bool has_more_masters = false;
  bool has_refusal = false;         // see add_refusal()
  bool is_whole = false;            // It has all nodes and, if they fit, all slots and keys.
  client::Args added_command = {};  // if not empty, see add_probe()
  Check check = Check::asked;

  bool operator==(const Variant&) const = default;
};

// The properties of Check::termination, by their index.
inline constexpr std::size_t kAlwaysTerminates = 0, kAlwaysDone = 1, kSometimesDone = 2;

// Returns the variant of `asked`, whose links hold `link_capacity` messages unless that is 0. With
// `is_unreduced`, further masters are not reduced either.
// REQUIRES: `asked` is a scenario, or the variant is the default. With `has_refusal`, add_refusal()
// applies to it.
CheckTarget make_variant_target(const CheckTarget& asked, const Variant& variant,
                                bool is_unreduced = false, std::uint16_t link_capacity = 0);

}  // namespace slotlab
