#include "models/scenario/fault_correction.h"

#include <fmt/format.h>

#include "models/scenario/fault_syntax.h"
#include "models/scenario/tree_text.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

// A key with its value. Each item is YAML, and several items are written as a list.
struct FaultEntry {
  std::string key;
  std::vector<std::string> items = {};

  bool is(std::string_view value) const { return items.size() == 1 && items.front() == value; }
};
using FaultEntries = std::vector<FaultEntry>;

std::string format_items(const std::vector<std::string>& items) {
  return items.size() == 1 ? items.front() : "[" + join(items, ", ") + "]";
}

const FaultSyntax* find_fault_kind(std::string_view key) {
  return find_by(fault_syntax_table(), &FaultSyntax::key, key);
}

bool is_recovery_key(const FaultSyntax& syntax, std::string_view key) {
  return !key.empty() && (key == syntax.recovery_name || key == syntax.recovery_key);
}

FaultEntry make_entry(std::string_view key) {
  return {to_lower(key.substr(key.starts_with("--") ? 2 : 0))};
}

void add_items(FaultEntry& entry, std::string_view list) {  // of "A,B"
  for (const std::string_view item : split(list, ',')) entry.items.emplace_back(item);
}

// Reads options such as "--crash A,B --restart".
FaultEntries read_option_entries(std::string_view text) {
  FaultEntries entries;
  for (const std::string_view word : split_whitespace(text)) {
    if (entries.empty() || word.starts_with("--")) {
      entries.push_back(make_entry(word));
    } else {
      add_items(entries.back(), word);
    }
  }
  return entries;
}

// In {crash: A,B}, YAML takes B for a key without a value.
FaultEntries read_map_entries(const Tree& map) {
  FaultEntries entries;
  for (std::size_t i = 0; i < map.keys.size(); ++i) {
    const Tree& value = map.items[i];
    if (value.kind == Tree::Kind::null && !entries.empty()) {
      add_items(entries.back(), map.keys[i].text);
      continue;
    }
    FaultEntry& entry = entries.emplace_back(make_entry(map.keys[i].text));
    if (value.kind == Tree::Kind::scalar) {
      add_items(entry, value.text);
    } else if (value.kind != Tree::Kind::map && value.items.size() > 1) {
      entry.items = map_to_vector(value.items, format_yaml);
    } else if (value.kind != Tree::Kind::null) {
      entry.items = {format_yaml(value)};
    }
  }
  return entries;
}

// The command line has "start" and "end" for a window that is open on one side.
void correct_window(FaultEntry& entry) {
  if ((entry.key != "between" && entry.key != "between-steps") || entry.items.size() != 2) return;
  if (entry.items.front() == "start") {
    entry = {"before-step", {entry.items.back()}};
  } else if (entry.items.back() == "end") {
    entry = {"after-step", {entry.items.front()}};
  } else {
    entry.key = "between-steps";
  }
}

// The command line needs no operator for --abort, and only one side for --partition.
void correct_target(FaultEntry& entry, const FaultSyntax& syntax, const Scenario& scenario) {
  if (entry.items.empty() || entry.is("true")) entry.items = {"any"};
  if (!syntax.targets_pairs() || entry.items.size() != 1) return;
  std::vector<std::string> others = scenario.node_names();
  if (std::erase(others, entry.items.front()) > 0) entry.items.push_back(format_items(others));
}

// Returns the fault `syntax` with these entries, of which the first has its target.
std::string format_correction(const FaultSyntax& syntax, FaultEntries entries,
                              const Scenario& scenario) {
  const FaultEntry target = entries.front();
  correct_target(entries.front(), syntax, scenario);
  std::vector<std::string> parts;
  for (FaultEntry& entry : entries) {
    correct_window(entry);
    if (is_recovery_key(syntax, entry.key)) {
      // In {crash: B, restart: B} and "--crash B --restart true", the restart may occur at any
      // time.
      if (entry.items == target.items || entry.is("true")) entry.items = {"anytime"};
      if (entry.is("false")) entry.items = {"never"};
      if (!syntax.recovery_key.empty()) {
        entry.key = syntax.recovery_key;
      } else if (entry.is("anytime")) {
        continue;  // This kind of fault always ends.
      }
    }
    parts.push_back(entry.key + ": " + format_items(entry.items));
  }
  return "{" + join(parts, ", ") + "}";
}

}  // namespace

std::vector<std::string> list_faults_with_key(std::string_view key) {
  std::vector<std::string> kinds;
  for (const FaultSyntax& syntax : fault_syntax_table()) {
    if (is_recovery_key(syntax, key) || (!key.empty() && contains(syntax.option_keys, key)))
      kinds.emplace_back(syntax.key);
  }
  return kinds;
}

std::vector<std::string> list_fault_corrections(const Tree& fault, const Scenario& scenario) {
  FaultEntries entries =
      fault.kind == Tree::Kind::map ? read_map_entries(fault) : read_option_entries(fault.text);
  if (entries.empty()) return {};
  std::ranges::stable_partition(entries, [](auto& e) { return find_fault_kind(e.key) != nullptr; });
  if (const FaultSyntax* const syntax = find_fault_kind(entries.front().key))
    return {format_correction(*syntax, entries, scenario)};

  // No key is a kind of fault, so try each kind that has one of the keys as an option.
  std::vector<std::string> forms;
  const auto add_form = [&](const FaultEntry& kind, FaultEntries options) {
    options.insert(options.begin(), kind);
    forms.push_back(format_correction(*find_fault_kind(kind.key), options, scenario));
  };
  for (std::size_t i = 0; i < entries.size(); ++i) {
    for (const std::string& kind : list_faults_with_key(entries[i].key)) {
      // The value is a target, as in {restart: B}, or that of the option, as in {restart: never}.
      FaultEntries options = entries;
      options[i].items = {"true"};
      add_form({kind, entries[i].items}, options);
      add_form({kind, {"any"}}, entries);
    }
  }
  add_form({"crash", {"any"}}, entries);  // as for --between alone
  return forms;
}

}  // namespace slotlab::scenario
