// MigrateCore is a minimal model of migrating one hash slot. It has an admin actor and N masters
// that gossip slot ownership with config epochs. It is small enough for other model checkers to
// count its states exactly, so it validates and benchmarks our checker and its reductions.
//
// The admin runs six steps. It assigns the slot either on the destination first, as the Redis
// manual prescribes ("right"), or on the source first ("wrong").
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "sim/statespace/system_space.h"

namespace slotlab::textbook {

enum class InitialEpochs : std::uint8_t { distinct, ab_equal, bc_equal, all_equal };

struct MigrateCore {
  std::uint8_t nodes = 3;  // 3..8 masters: A, B, C, ...
  bool right_order = true;
  std::uint8_t max_crashes = 0;       // 0..1
  std::uint8_t max_admin_aborts = 0;  // 0..1
  InitialEpochs epochs = InitialEpochs::distinct;
  bool collision = true;       // resolve config epoch collisions
  bool importing_pins = true;  // an importing node ignores slot claims in heartbeats
  bool bump = true;            // finishing an import bumps the config epoch
  bool fair_admin = false;     // the admin's steps are weakly fair
  bool safety_only = false;    // omit the liveness property, which needs the full state graph
  bool drop_inert = false;
};

// Builds the state space with these properties, in order: some node owns the slot (always), two
// nodes claim it with equal epochs (sometimes; a finding rather than an error), and all nodes agree
// on the owner (eventually always).
std::unique_ptr<sim::SystemSpace> make_migrate_core(const MigrateCore& parameters);

// Parses NODES-ORDER-CRASHES-ABORTS[-OPTION...], such as "3-right-1-1" or
// "4-wrong-0-0-ab-equal-no-bump". The options, in any order, are distinct | ab-equal | bc-equal |
// all-equal, no-collision, no-importing-pins, no-bump, fair-admin and safety.
// ERRORS: throws InputError naming the invalid part and the expected value.
MigrateCore parse_migrate_core(std::string_view text);

// Parses `parameters` and builds the state space. Used by make_textbook_space().
std::unique_ptr<sim::Space> make_migrate_core_space(std::string_view parameters,
                                                    bool drop_inert = false);

}  // namespace slotlab::textbook
