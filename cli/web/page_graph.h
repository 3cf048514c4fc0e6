// The states that a page shows, by number, and the events that lead from each to the next, with
// what every event changes. It grows where it is asked to, and tells its news as JSON: what the
// page in cli/web/assets/ reads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/report/json_report.h"
#include "models/analysis/check/target.h"
#include "sim/system/world.h"

namespace slotlab::cli {

// Gives each value the number of its first appearance.
template <class Value>
class Numbered {
 public:
  std::size_t number(const Value& value) {
    const auto [at, fresh] = numbers_.try_emplace(value, values_.size());
    if (fresh) values_.push_back(value);
    return at->second;
  }
  std::vector<std::size_t> numbers(const std::vector<Value>& values) {
    std::vector<std::size_t> numbers;
    for (const Value& value : values) numbers.push_back(number(value));
    return numbers;
  }
  const std::vector<Value>& values() const { return values_; }

 private:
  std::map<Value, std::size_t> numbers_;
  std::vector<Value> values_;
};

class PageGraph {
 public:
  // REQUIRES: `subject` has a system and outlives the graph.
  explicit PageGraph(const Subject& subject);

  std::size_t start() const { return 0; }
  std::size_t size() const { return states_.size(); }
  std::size_t event_count(std::size_t state) const { return states_[state].events.size(); }
  // The number of the event within its state. REQUIRES: it is possible there.
  std::size_t event_of(std::size_t state, sim::Action action) const;
  std::optional<std::size_t> event_saying(std::size_t state, const std::string& sentence) const;
  // The arrival of a message of the same kind, from and to the same, whatever it says.
  std::optional<std::size_t> message_like(std::size_t state, const std::string& sentence) const;
  const std::string& sentence(std::size_t state, std::size_t event) const;
  // The state after the event, which is added if it is new.
  std::size_t follow(std::size_t state, std::size_t event);
  // Follows all events of the state.
  void look_around(std::size_t state);
  // Follows the events of all states in the order of their numbers, adding at most `more` states.
  void grow(std::size_t more);

  // {"states": [[number, state], ...], "facts": [...], "strings": [...]}: what is new or has
  // changed since it was last told.
  Json news();

 private:
  static constexpr std::int64_t kBeyond = -1;  // the target of an event that nobody has followed
  struct Event {
    sim::Action action;
    std::size_t sentence = 0;
    std::string label;             // the event beside its arrow, which tells already who is told
    std::size_t step = 0, to = 0;  // "step 4", "B"; or the empty string
    std::int64_t target = kBeyond;
    std::vector<std::size_t> actors;  // those that took part: who acts or sends, then who is told
    std::vector<sim::LinkId> sent, lost;
    std::vector<std::size_t> changes, notes;
  };
  struct State {
    sim::World world;
    std::vector<std::size_t> beliefs;
    std::vector<Event> events;
    std::uint64_t truths = 0;
    std::vector<std::size_t> wrongs;  // by property: what is wrong, 0 (the empty string) if nothing
    bool told = false;
  };

  std::size_t add(const sim::World& world);
  State look_at(const sim::World& world);
  void tell_links(Event& event, const sim::World& before, const sim::World& after) const;
  std::vector<std::size_t> actors_of(sim::Action action, const sim::World::Event& event) const;
  Json json_of(const State& state) const;

  const Subject& subject_;
  Numbered<std::string> strings_;
  Numbered<sim::Fact> facts_;
  std::size_t strings_told_ = 0, facts_told_ = 0;
  std::map<std::string, std::size_t> numbers_;
  std::deque<State> states_;  // a deque: references stay valid while it grows
};

}  // namespace slotlab::cli
