// Typed access to a Tree. Each accessor returns the requested type or throws an InputError that
// states what was expected and what was found.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/scenario/defaults.h"
#include "models/scenario/schema_node.h"
#include "models/scenario/tree.h"

namespace slotlab::scenario {

class MapReader;

// Returns "unknown node 'X'; expected 'A' or 'B'", with a hint if one of `known` is close.
std::string format_unknown(std::string_view noun, std::string_view name,
                           const std::vector<std::string>& known);

// A value in a file. `label` identifies it in errors, such as "'max'" or "a step".
class Value {
 public:
  // If `schema` is not null, it records the types requested from this value. For `defaults`, see
  // MapReader::with_defaults().
  Value(const Tree& tree, Position at, const std::string& file, std::string label,
        SchemaNode* schema = nullptr, Defaults* defaults = nullptr)
      : tree_(&tree),
        at_(at),
        file_(&file),
        label_(std::move(label)),
        schema_(schema),
        defaults_(defaults) {}
  // Returns `tree`, which is not in the file, as if it were in the place of this value.
  Value replace_with(const Tree& tree) const {
    return {tree, at_, *file_, label_, nullptr, defaults_};
  }

  Position at() const { return at_; }
  const std::string& label() const { return label_; }
  const std::string& file() const { return *file_; }
  const Tree& tree() const { return *tree_; }
  bool is_scalar() const { return tree_->kind == Tree::Kind::scalar; }
  bool is_list() const { return tree_->kind == Tree::Kind::list; }
  bool is_map() const { return tree_->kind == Tree::Kind::map; }

  // Returns a non-empty scalar.
  std::string text(const std::string& expected = "text") const;
  std::uint64_t number(std::uint64_t min, std::uint64_t max) const;
  bool flag() const;  // true or false
  // Returns the index of the value in `choices`.
  std::size_t choice(const std::vector<std::string>& choices) const;
  // Records `choices` in the schema without validating the value. `allow_others` declares the list
  // incomplete.
  void suggest(const std::vector<std::string>& choices, bool allow_others) const;
  // Treats a scalar as a list of one element. `item` identifies an element in errors.
  std::vector<Value> list_or_one(const std::string& item) const;
  std::vector<Value> list(const std::string& item) const;
  // Reads a map and rejects any key that is not in `keys`.
  MapReader map(const std::vector<std::string>& keys) const;
  // Reads a map with arbitrary keys, such as user-chosen names.
  MapReader open_map() const;

  [[noreturn]] void fail(const std::string& message) const;
  [[noreturn]] void expected(const std::string& expected) const;  // "expected X, found Y"
  std::string found() const;  // "a list of 2", "'abc'", "nothing"

 private:
  friend class MapReader;

  const Tree* tree_;
  Position at_;
  const std::string* file_;
  std::string label_;
  SchemaNode* schema_;
  Defaults* defaults_;
};

class MapReader {
 public:
  MapReader(const Value& value, SchemaNode* schema) : value_(value), schema_(schema) {}
  std::optional<Value> find(std::string_view key) const;
  // Returns a reader for which the value that a missing key leaves is the default "SECTION.KEY".
  MapReader with_defaults(std::string section) const;
  // For a key whose default is `present`. If it is missing, returns any other recorded default.
  std::optional<Value> find(std::string_view key, const std::string& present) const;
  // ERRORS: throws InputError if the key is missing.
  Value require(std::string_view key) const;
  Value find_or_empty(std::string_view key) const;  // an empty map if the key is missing
  MapReader open_map_or_empty(std::string_view key) const { return find_or_empty(key).open_map(); }
  // The read functions take the value of `target` for the default.
  void read_flag(std::string_view key, bool& target) const {
    if (const auto value = find(key, target ? "true" : "false")) target = value->flag();
  }
  template <class Number>
  void read_number(std::string_view key, std::uint64_t min, std::uint64_t max,
                   Number& target) const {
    if (const auto value = find(key, std::to_string(target)))
      target = static_cast<Number>(value->number(min, max));
  }
  template <class Number>
  void read_number(std::string_view key, std::uint64_t min, std::uint64_t max,
                   std::optional<Number>& target) const {
    if (find(key)) read_number(key, min, max, target.emplace());
  }
  template <class Enum>  // `names` is indexed by Enum
  void read_choice(std::string_view key, const std::vector<std::string>& names,
                   Enum& target) const {
    if (const auto value = find(key, names.at(static_cast<std::size_t>(target))))
      target = static_cast<Enum>(value->choice(names));
  }
  std::size_t size() const { return value_.tree().items.size(); }
  const Key& key(std::size_t i) const { return value_.tree().keys[i]; }
  // Returns the value of key `i`, labelled with that key.
  Value item(std::size_t i) const;
  Position at() const { return value_.at(); }
  [[noreturn]] void fail_at_key(std::size_t i, const std::string& message) const;

 private:
  Value value_;
  SchemaNode* schema_;
  std::string section_ = {};  // empty: a missing key has no default, or inherits its value
};

}  // namespace slotlab::scenario
