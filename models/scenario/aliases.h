// Legacy spellings of scenario keys, values, property names, rule names and goal keywords. They are
// accepted on input and never written. Callers resolve an alias only where the format expects a
// keyword, so user-chosen names of nodes, operators, steps and data keys are unaffected.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace slotlab::scenario {

enum class AliasKind : std::uint8_t { key, value, property, rule, goal };

struct Alias {
  AliasKind kind;
  std::string_view legacy;
  std::string_view canonical;
};

std::span<const Alias> aliases();

// The functions below return the canonical spelling, or their input if it contains no alias.

std::string resolve_alias(AliasKind kind, std::string_view name);

// Resolves a property name, or both sides of "P leads to Q".
std::string resolve_property_name(std::string_view name);

// Resolves the rule names in a dialect such as "redis-7.0+rule-a-rule-b".
std::string resolve_dialect_name(std::string_view name);

// Resolves a keyword or property name in a goal. Pass this to properties::parse_goal().
std::string resolve_goal_word(std::string_view name);

}  // namespace slotlab::scenario
