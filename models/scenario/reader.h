// Typed access to a Tree. Each accessor returns the requested type or throws an InputError that
// states what was expected and what was found.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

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
  // If `schema` is not null, it records the types requested from this value.
  Value(const Tree& tree, Position at, const std::string& file, std::string label,
        SchemaNode* schema = nullptr)
      : tree_(&tree), at_(at), file_(&file), label_(std::move(label)), schema_(schema) {}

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
  const Tree* tree_;
  Position at_;
  const std::string* file_;
  std::string label_;
  SchemaNode* schema_;
};

class MapReader {
 public:
  MapReader(const Value& value, SchemaNode* schema) : value_(value), schema_(schema) {}
  std::optional<Value> find(std::string_view key) const;
  // ERRORS: throws InputError if the key is missing.
  Value require(std::string_view key) const;
  MapReader open_map_or_empty(std::string_view key) const;  // empty if the key is missing
  // The read functions leave `target` unchanged if the key is missing.
  void read_flag(std::string_view key, bool& target) const {
    if (const auto value = find(key)) target = value->flag();
  }
  template <class Number>
  void read_number(std::string_view key, std::uint64_t min, std::uint64_t max,
                   Number& target) const {
    if (const auto value = find(key)) target = static_cast<Number>(value->number(min, max));
  }
  template <class Number>
  void read_number(std::string_view key, std::uint64_t min, std::uint64_t max,
                   std::optional<Number>& target) const {
    if (find(key)) read_number(key, min, max, target.emplace());
  }
  template <class Enum>  // `names` is indexed by Enum
  void read_choice(std::string_view key, const std::vector<std::string>& names,
                   Enum& target) const {
    if (const auto value = find(key)) target = static_cast<Enum>(value->choice(names));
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
};

}  // namespace slotlab::scenario
