// Each process cycles through the phases below. A process may stay idle forever, so raising the
// flag is in no fairness class. All its other steps are in one class per process.
//
//   idle --raise flag--> flagged --yield turn--> waiting --enter--> critical --lower flag--> idle
#include "models/textbook/peterson.h"

#include <fmt/format.h>

#include <string>
#include <vector>

#include "sim/search/model_space.h"

namespace slotlab::textbook {

namespace {

using sim::Action;

enum class Phase : std::uint8_t { idle, flagged, waiting, critical };

struct PetersonState {
  Phase phase[2] = {Phase::idle, Phase::idle};
  std::uint8_t flags = 0;  // bit p: process p wants the lock
  std::uint8_t turn = 0;   // the process that goes first if both want it
  bool operator==(const PetersonState&) const = default;
};

class Peterson {
 public:
  using State = PetersonState;

  std::vector<State> initial_states() const { return {State{}}; }

  // Action 2 * phase + p: process p leaves that phase.
  template <class Emit>
  void successors(const State& now, Emit&& emit) const {
    for (std::uint8_t p = 0; p < 2; ++p) {
      State next = now;
      const auto bit = static_cast<std::uint8_t>(1u << p);
      const Action action{2 * static_cast<std::uint64_t>(now.phase[p]) + p};
      switch (now.phase[p]) {
        case Phase::idle:
          next.phase[p] = Phase::flagged;
          next.flags = static_cast<std::uint8_t>(now.flags | bit);
          break;
        case Phase::flagged:
          next.phase[p] = Phase::waiting;
          next.turn = static_cast<std::uint8_t>(1 - p);
          break;
        case Phase::waiting:
          // Enter only if the other process's flag is down or it has yielded the turn.
          if ((now.flags & ~bit) != 0 && now.turn != p) continue;
          next.phase[p] = Phase::critical;
          break;
        case Phase::critical:
          next.phase[p] = Phase::idle;
          next.flags = static_cast<std::uint8_t>(now.flags & ~bit);
          break;
      }
      emit(action, next);
    }
  }

  std::uint16_t fairness(Action action) const {
    const bool is_idle = static_cast<Phase>(action.bits / 2) == Phase::idle;
    return is_idle ? sim::kUnfair : static_cast<std::uint16_t>(action.bits % 2);
  }

  std::string describe(const State& now, Action action) const {
    const std::uint64_t p = action.bits % 2;
    // Indexed by Phase.
    constexpr const char* kActions[] = {"raises its flag", "yields the turn",
                                        "enters the critical section",
                                        "leaves and lowers its flag"};
    return fmt::format("process {} {}", p + 1, kActions[static_cast<std::size_t>(now.phase[p])]);
  }

  std::vector<sim::StateProperty<State>> properties() const {
    const auto at = [](unsigned p, Phase phase) {
      return [p, phase](const State& s) { return s.phase[p] == phase; };
    };
    const auto both = [](Phase phase) {
      return [phase](const State& s) { return s.phase[0] == phase && s.phase[1] == phase; };
    };
    return {
        sim::always<State>(
            "mutual-exclusion", [both](const State& s) { return !both(Phase::critical)(s); },
            [](const State&) { return "both processes are in the critical section"; }),
        sim::sometimes<State>("both-wait", both(Phase::waiting)),
        sim::leads_to<State>("process-1-gets-in", at(0, Phase::waiting), at(0, Phase::critical)),
        sim::leads_to<State>("process-2-gets-in", at(1, Phase::waiting), at(1, Phase::critical)),
    };
  }
};

}  // namespace

std::unique_ptr<sim::Space> make_peterson_space() {
  return std::make_unique<sim::ModelSpace<Peterson>>(Peterson{});
}

}  // namespace slotlab::textbook
