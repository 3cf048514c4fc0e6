// The part of the state graph that the HTML viewer (cli/web/assets/) displays. It is expanded on
// demand and serialized incrementally as JSON.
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

// Assigns consecutive ids to values in order of first appearance.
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
  // REQUIRES: `target` has a system and outlives the graph.
  explicit PageGraph(const Subject& subject);

  std::size_t start() const { return 0; }
  std::size_t size() const { return states_.size(); }
  std::size_t event_count(std::size_t state) const { return states_[state].events.size(); }
  // Returns the index of `action` among the events of `state`. REQUIRES: `action` is enabled there.
  std::size_t event_of(std::size_t state, sim::Action action) const;
  std::optional<std::size_t> event_saying(std::size_t state, const std::string& sentence) const;
  // Finds a delivery with the same sender, receiver and message type, ignoring the payload.
  std::optional<std::size_t> message_like(std::size_t state, const std::string& sentence) const;
  const std::string& sentence(std::size_t state, std::size_t event) const;
  // Returns the successor state, adding it if it is new.
  std::size_t follow(std::size_t state, std::size_t event);
  // Computes all successors of `state`.
  void look_around(std::size_t state);
  // Expands states in index order, adding at most `max_new_states` states.
  void grow(std::size_t more);

  // Returns the additions and changes since the last call:
  // {"states": [[index, state], ...], "facts": [...], "strings": [...]}.
  Json news();

 private:
  static constexpr std::int64_t kBeyond = -1;  // The successor has not been computed.
  struct Event {
    sim::Action action;
    std::size_t sentence = 0;
    std::string label;  // short text for the sequence diagram
    std::size_t step = 0, to = 0;  // string ids, e.g. of "step 4" and "B"; 0 if absent
    std::int64_t target = kBeyond;
    std::vector<std::size_t> actors;  // the initiator or sender, then the receivers
    std::vector<sim::LinkId> sent, lost;
    std::vector<std::size_t> changes, notes;
  };
  struct State {
    sim::World world;
    std::vector<std::size_t> beliefs;
    std::vector<Event> events;
    std::uint64_t truths = 0;
    std::vector<std::size_t> wrongs;  // string id per property; 0 (empty string) if none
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
  std::deque<State> states_;  // A deque keeps references valid as it grows.
};

}  // namespace slotlab::cli
