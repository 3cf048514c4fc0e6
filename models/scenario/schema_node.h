// The schema of scenario files, recorded from the types that the loader requests. A test loads all
// scenarios, converts the result to the JSON Schema used by editors, and fails if
// docs/reference/scenario.schema.json is out of date.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace slotlab::scenario {

// The union of the types requested at one path, across all loaded files.
struct SchemaNode {
  bool text = false, flag = false;
  std::optional<std::pair<std::uint64_t, std::uint64_t>> number;  // the widest range
  std::set<std::string> choices;                                  // enumerated values
  bool allow_others = false;                                      // `choices` is incomplete
  std::map<std::string, SchemaNode> keys;                         // fixed keys of a map
  std::set<std::string> required;                                 // subset of `keys`
  std::unique_ptr<SchemaNode> item;                               // list elements
  std::unique_ptr<SchemaNode> additional;  // values of a map with user-chosen keys

  void add_number(std::uint64_t min, std::uint64_t max) {
    const auto [low, high] = number.value_or(std::pair(min, max));
    number = {std::min(low, min), std::max(high, max)};
  }
  // Returns the schema of the map value at `key`.
  SchemaNode& at(const std::string& key) {
    if (const auto known = keys.find(key); known != keys.end()) return known->second;
    if (!additional) additional = std::make_unique<SchemaNode>();
    return *additional;
  }
};

}  // namespace slotlab::scenario
