// Ordinary procedures that meet: which ones, between which nodes, at once or one after the other,
// over which order of epochs, beside which client and with which fault. A situation is drawn from a
// number and written as a scenario file, so that everything that reads those can look into it.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "models/protocol/dialect.h"
#include "sim/random/random.h"

namespace slotlab::cli {

enum class Ordinary : std::uint8_t {
  move,              // by the manual's steps
  given_up,          // a move that is begun and closed again, with STABLE at both ends
  reshard,           // a move by the servers' own tool
  fix,               // the same tool on a slot that was left half moved
  failover,          // a replica is asked to take over, with its master's help
  takeover,          // or without
  driven,            // the servers move the slot themselves: Valkey 9, Redis 8
  driven_cancelled,  // and are told to stop
};

struct OrdinaryProcedure {
  Ordinary kind = Ordinary::move;
  std::size_t slot = 0;  // which of kSurveyedSlots
  std::string from, to;  // nodes; of a failover the master and its replica
  bool waits = false;    // for the end of the one before it
  bool operator==(const OrdinaryProcedure&) const = default;
};

struct Situation {
  std::array<int, 3> epochs = {1, 2, 3};      // of A, B and C
  std::vector<OrdinaryProcedure> procedures;  // one to three
  bool client = false;                        // writes and reads a key of the first one's slot
  std::string fault;                          // as under 'faults'; empty: nothing goes wrong
  bool operator==(const Situation&) const = default;
};

// No fault yet.
Situation draw_situation(sim::Random random, const protocol::Dialect& dialect);
std::string draw_fault(sim::Random random);
// Without the operators and clients that are not among those who act.
Situation with_only(const Situation& situation, const std::set<std::string>& acting);

// The scenario file. `violated`: of its properties only this one is checked, and expected to be
// violated; empty: all, and expected to hold.
std::string scenario_text(const Situation& situation, const std::string& dialect,
                          const std::string& violated = {});
// "a move of slot 3300 from A to B, beside it a reshard of slot 12182 from B to C".
std::string told(const Situation& situation);
// "a move + a reshard at once": without the names.
std::string kinds_told(const Situation& situation);

}  // namespace slotlab::cli
