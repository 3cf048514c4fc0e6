// Type checks and their error messages.
#include "models/scenario/reader.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/scenario/aliases.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

// Resolves `name` only if that yields one of `allowed`, so that errors quote the input as written.
std::string resolve_among(AliasKind kind, std::string_view name,
                          const std::vector<std::string>& allowed) {
  const std::string canonical = resolve_alias(kind, name);
  return std::ranges::find(allowed, canonical) != allowed.end() ? canonical : std::string(name);
}

}  // namespace

void Value::fail(const std::string& message) const { throw InputError(*file_, at_, message); }

void Value::expected(const std::string& expected) const {
  fail(fmt::format("{}: expected {}, found {}", what_, expected, found()));
}

std::string Value::found() const {
  switch (tree_->kind) {
    case Tree::Kind::nothing:
      return "nothing";
    case Tree::Kind::scalar:
      return in_quotes(tree_->text);
    case Tree::Kind::list:
      return fmt::format("a list of {}", tree_->items.size());
    case Tree::Kind::map:
      return tree_->keys.empty() ? "an empty map"
                                 : "a map with key " + in_quotes(tree_->keys[0].text);
  }
  return "";
}

std::string Value::text(const std::string& wanted) const {
  if (shape_ != nullptr) shape_->text = true;
  if (!is_scalar() || tree_->text.empty()) expected(wanted);
  return tree_->text;
}

std::uint64_t Value::number(std::uint64_t min, std::uint64_t max) const {
  if (shape_ != nullptr) shape_->add_number(min, max);
  const std::string wanted = fmt::format("an integer from {} to {}", min, max);
  if (!is_scalar() || tree_->is_quoted) expected(wanted);
  const auto n = read_number<std::uint64_t>(tree_->text);
  if (!n || *n < min || *n > max) expected(wanted);
  return *n;
}

bool Value::flag() const {
  if (shape_ != nullptr) shape_->flag = true;
  if (is_scalar() && !tree_->is_quoted) {
    const std::string canonical = resolve_alias(AliasKind::value, tree_->text);
    if (canonical == "true") return true;
    if (canonical == "false") return false;
  }
  expected("true or false");
}

void Value::suggest(const std::vector<std::string>& words, bool others) const {
  if (shape_ == nullptr) return;
  shape_->words.insert(words.begin(), words.end());
  shape_->other_words |= others;
}

std::size_t Value::choice(const std::vector<std::string>& words) const {
  suggest(words, false);
  if (!is_scalar()) expected(one_of(words));
  const auto at = std::ranges::find(words, resolve_among(AliasKind::value, tree_->text, words));
  if (at != words.end()) return static_cast<std::size_t>(at - words.begin());
  fail(fmt::format("{}: expected {}, found {}{}", what_, one_of(words), found(),
                   did_you_mean(tree_->text, words)));
}

std::vector<Value> Value::list(const std::string& item) const {
  if (!is_list()) expected("a list");
  if (shape_ != nullptr && !shape_->item) shape_->item = std::make_unique<Shape>();
  Shape* const shape = shape_ == nullptr ? nullptr : shape_->item.get();
  std::vector<Value> out;
  for (const Tree& each : tree_->items) out.emplace_back(each, each.at, *file_, item, shape);
  return out;
}

std::vector<Value> Value::list_or_one(const std::string& item) const {
  if (is_list()) return list(item);
  if (is_map()) expected("a name or a list of names");
  return {*this};
}

MapReader Value::map(const std::vector<std::string>& keys) const {
  if (!is_map()) expected("a map with keys such as " + one_of({keys.front()}));
  if (shape_ != nullptr) {
    shape_->named.reset();  // discard what an earlier open_map() recorded
    for (const std::string& key : keys) shape_->keys.try_emplace(key);
  }
  MapReader reader = open_map().resolve_keys(
      [&](std::string_view key) { return resolve_among(AliasKind::key, key, keys); });
  for (std::size_t i = 0; i < reader.size(); ++i) {
    const std::string& key = reader.key(i).text;
    if (std::find(keys.begin(), keys.end(), key) != keys.end()) continue;
    reader.fail_at_key(i, fmt::format("{}: unknown key {}; expected {}{}", what_, in_quotes(key),
                                      one_of(keys), did_you_mean(key, keys)));
  }
  return reader;
}

MapReader Value::open_map() const {
  if (!is_map()) expected("a map");
  return MapReader(*tree_, *this, shape_);
}

MapReader MapReader::resolve_keys(
    const std::function<std::string(std::string_view)>& resolve) const {
  MapReader resolved = *this;
  for (std::size_t i = 0; i < size(); ++i) {
    resolved.keys_[i].text = resolve(keys_[i].text);
    for (std::size_t j = 0; j < i; ++j) {
      if (resolved.keys_[j].text != resolved.keys_[i].text) continue;
      fail_at_key(i, fmt::format("duplicate key {}; first defined on line {} as {}",
                                 in_quotes(keys_[i].text), keys_[j].at.line,
                                 in_quotes(keys_[j].text)));
    }
  }
  return resolved;
}

std::optional<Value> MapReader::find(std::string_view key) const {
  for (std::size_t i = 0; i < size(); ++i) {
    if (keys_[i].text == key) return item(i);
  }
  return std::nullopt;
}

Value MapReader::need(std::string_view key) const {
  if (shape_ != nullptr) shape_->needed.emplace(key);
  if (auto value = find(key)) return *value;
  value_.fail(fmt::format("{}: key '{}' is missing", value_.what(), key));
}

Value MapReader::item(std::size_t i) const {
  const Tree& value = tree_->items[i];
  const Position at = value.kind == Tree::Kind::nothing ? keys_[i].at : value.at;
  const std::string& key = keys_[i].text;
  return Value(value, at, value_.file(), in_quotes(key),
               shape_ == nullptr ? nullptr : &shape_->at(key));
}

void MapReader::fail_at_key(std::size_t i, const std::string& message) const {
  throw InputError(value_.file(), keys_[i].at, message);
}

}  // namespace slotlab::scenario
