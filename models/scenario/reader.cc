#include "models/scenario/reader.h"

#include <fmt/format.h>

#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {

std::string format_unknown(std::string_view noun, std::string_view name,
                           const std::vector<std::string>& known) {
  return fmt::format("unknown {} {}; expected {}{}", noun, quote_input(name),
                     format_alternatives(known), did_you_mean(name, known));
}

void Value::fail(const std::string& message) const { throw InputError(*file_, at_, message); }

void Value::expected(const std::string& expected) const {
  fail(fmt::format("{}: expected {}, found {}", label_, expected, found()));
}

std::string Value::found() const {
  switch (tree_->kind) {
    case Tree::Kind::null:
      return "nothing";
    case Tree::Kind::scalar:
      return quote_input(tree_->text);
    case Tree::Kind::list:
      return fmt::format("a list of {}", tree_->items.size());
    case Tree::Kind::map:
      return tree_->keys.empty() ? "an empty map"
                                 : "a map with key " + quote_input(tree_->keys[0].text);
  }
  return "";
}

std::string Value::text(const std::string& expectation) const {
  if (schema_ != nullptr) schema_->text = true;
  if (!is_scalar() || tree_->text.empty()) expected(expectation);
  return tree_->text;
}

std::uint64_t Value::number(std::uint64_t min, std::uint64_t max) const {
  if (schema_ != nullptr) schema_->add_number(min, max);
  const std::string expectation = fmt::format("an integer from {} to {}", min, max);
  if (!is_scalar()) expected(expectation);
  if (tree_->is_quoted) expected(expectation + " without quotes");
  const auto n = read_number<std::uint64_t>(tree_->text);
  if (!n || *n < min || *n > max) expected(expectation);
  return *n;
}

bool Value::flag() const {
  if (schema_ != nullptr) schema_->flag = true;
  if (is_scalar() && !tree_->is_quoted) {
    if (tree_->text == "true") return true;
    if (tree_->text == "false") return false;
  }
  expected("true or false");
}

void Value::suggest(const std::vector<std::string>& choices, bool allow_others) const {
  if (schema_ == nullptr) return;
  schema_->choices.insert(choices.begin(), choices.end());
  schema_->allow_others |= allow_others;
}

std::size_t Value::choice(const std::vector<std::string>& choices) const {
  suggest(choices, false);
  if (!is_scalar()) expected(format_alternatives(choices));
  if (const auto index = find_index(choices, tree_->text)) return *index;
  fail(fmt::format("{}: expected {}, found {}{}", label_, format_alternatives(choices), found(),
                   did_you_mean(tree_->text, choices)));
}

std::vector<Value> Value::list(const std::string& item) const {
  if (!is_list()) expected("a list");
  if (schema_ != nullptr && !schema_->item) schema_->item = std::make_unique<SchemaNode>();
  SchemaNode* const schema = schema_ == nullptr ? nullptr : schema_->item.get();
  const auto make_value = [&](const Tree& each) {
    return Value(each, each.at, *file_, item, schema, defaults_);
  };
  return map_to_vector(tree_->items, make_value);
}

std::vector<Value> Value::list_or_one(const std::string& item) const {
  if (is_list()) return list(item);
  if (is_map()) expected("a name or a list of names");
  return {*this};
}

MapReader Value::map(const std::vector<std::string>& keys) const {
  if (!is_map()) expected("a map with keys such as " + format_alternatives({keys.front()}));
  if (schema_ != nullptr) {
    schema_->additional.reset();  // discard what an earlier open_map() recorded
    for (const std::string& key : keys) schema_->keys.try_emplace(key);
  }
  MapReader reader = open_map();
  for (std::size_t i = 0; i < reader.size(); ++i) {
    const std::string& key = reader.key(i).text;
    if (!contains(keys, key))
      reader.fail_at_key(i, label_ + ": " + format_unknown("key", key, keys));
  }
  return reader;
}

MapReader Value::open_map() const {
  if (!is_map()) expected("a map");
  return MapReader(*this, schema_);
}

std::optional<Value> MapReader::find(std::string_view key) const {
  const auto index = find_index(value_.tree().keys, key, &Key::text);
  return index ? std::optional(item(*index)) : std::nullopt;
}

MapReader MapReader::with_defaults(std::string section) const {
  MapReader reader = *this;
  reader.section_ = std::move(section);
  return reader;
}

std::optional<Value> MapReader::find(std::string_view key, const std::string& present) const {
  std::optional<Value> stated = find(key);
  if (stated || section_.empty() || value_.defaults_ == nullptr) return stated;
  const std::string name = fmt::format("{}.{}", section_, key);
  const Tree* const recorded = value_.defaults_->use(name, present);
  if (recorded == nullptr) return std::nullopt;
  return Value(*recorded, {}, value_.file(), "the default " + quote_input(name));
}

Value MapReader::require(std::string_view key) const {
  if (schema_ != nullptr) schema_->required.emplace(key);
  if (auto value = find(key)) return *value;
  value_.fail(fmt::format("{}: key '{}' is missing", value_.label(), key));
}

Value MapReader::find_or_empty(std::string_view key) const {
  static const Tree kEmptyMap = {.kind = Tree::Kind::map, .at = {}};
  return find(key).value_or(value_.replace_with(kEmptyMap));
}

Value MapReader::item(std::size_t i) const {
  const Tree& value = value_.tree().items[i];
  const Position at = value.kind == Tree::Kind::null ? key(i).at : value.at;
  const std::string& name = key(i).text;
  return Value(value, at, value_.file(), quote_input(name),
               schema_ == nullptr ? nullptr : &schema_->at(name), value_.defaults_);
}

void MapReader::fail_at_key(std::size_t i, const std::string& message) const {
  throw InputError(value_.file(), key(i).at, message);
}

}  // namespace slotlab::scenario
