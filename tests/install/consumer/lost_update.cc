// A custom model, checked using only the installed package. Two processes increment a shared
// counter without a lock: each reads it, adds one and writes it back.
#include <array>
#include <cstdint>
#include <cstdio>
#include <string>
#include <vector>

#include "sim/explorer.h"
#include "sim/search/model_space.h"

namespace sim = slotlab::sim;

class LostUpdate {
 public:
  enum Step : std::uint32_t { ready, has_read, is_done };
  struct Process {
    Step step = ready;
    std::uint32_t read = 0;
    bool operator==(const Process&) const = default;
  };
  struct State {
    std::uint32_t counter = 0;
    std::array<Process, 2> processes{};
    bool operator==(const State&) const = default;
  };

  explicit LostUpdate(std::uint32_t initial) : initial_(initial) {}

  std::vector<State> initial_states() const { return {State{initial_, {}}}; }

  // Either process can take its next step. Action 2 * i is a read by process i, and 2 * i + 1 is a
  // write.
  template <class Emit>
  void successors(const State& now, Emit&& emit) const {
    for (std::uint32_t i = 0; i < now.processes.size(); ++i) {
      if (now.processes[i].step == is_done) continue;
      State next = now;
      Process& process = next.processes[i];
      if (process.step == ready) {
        process = {has_read, now.counter};
      } else {
        next.counter = process.read + 1;
        process = {is_done, 0};  // reset the dead variable to reduce the state count
      }
      emit(sim::Action{2 * i + now.processes[i].step}, next);
    }
  }

  std::string describe(const State&, sim::Action action) const {
    const bool reads = action.bits % 2 == 0;
    return "process " + std::to_string(action.bits / 2 + 1) + (reads ? " reads" : " writes");
  }

  std::vector<sim::StateProperty<State>> properties() const {
    const auto done = [](const State& s) {
      return s.processes[0].step == is_done && s.processes[1].step == is_done;
    };
    const std::uint32_t expected = initial_ + 2;
    return {sim::always<State>(
                "nothing-lost", [=](const State& s) { return !done(s) || s.counter == expected; },
                [](const State& s) { return "both wrote " + std::to_string(s.counter); }),
            sim::sometimes<State>("all-done", done)};
  }

 private:
  std::uint32_t initial_;
};

int main() {
  const LostUpdate model(5);
  sim::ModelSpace<LostUpdate> space(model);
  const sim::ExploreResult result = sim::explore(space, {});
  std::printf("%llu states\n", static_cast<unsigned long long>(result.states));
  for (const sim::PropertyResult& property : result.properties) {
    const bool holds = property.verdict == sim::Verdict::holds;
    std::printf("%s: %s%s\n", property.name.c_str(), holds ? "holds" : "VIOLATED, ",
                property.explanation.c_str());
    if (holds || !property.run) continue;
    LostUpdate::State state = model.initial_states()[property.run->initial];
    for (const sim::Action action : property.run->actions) {
      const LostUpdate::State before = state;
      std::printf("  %s\n", model.describe(before, action).c_str());
      model.successors(before, [&](sim::Action enabled, const LostUpdate::State& next) {
        if (enabled == action) state = next;
      });
    }
  }
  return 0;
}
