#include "models/scenario/fault_correction.h"

#include <fmt/format.h>

#include "models/scenario/fault_syntax.h"
#include "models/scenario/write.h"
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

std::string format_flow_tree(const Tree& tree) {
  if (tree.kind == Tree::Kind::scalar)
    return std::ranges::all_of(tree.text, is_name_character) ? tree.text : format_scalar(tree.text);
  std::vector<std::string> items = map_to_vector(tree.items, format_flow_tree);
  if (tree.kind != Tree::Kind::map) return "[" + join(items, ", ") + "]";
  for (std::size_t i = 0; i < items.size(); ++i) items[i] = tree.keys[i].text + ": " + items[i];
  return "{" + join(items, ", ") + "}";
}

const FaultSyntax* find_fault_kind(std::string_view key) {
  return find_by(fault_syntax_table(), &FaultSyntax::key, key);
}

bool is_recovery_key(const FaultSyntax& syntax, std::string_view key) {
  return !key.empty() && (key == syntax.recovery_name || key == syntax.recovery_key);
}

// Accepts "--crash A,B" as well as {crash: A,B}, in which YAML takes B for a key without a value.
FaultEntries read_fault_entries(const Tree& value) {
  FaultEntries entries;
  const auto add_key = [&](std::string_view key) {
    entries.push_back({to_lower(key.substr(key.starts_with("--") ? 2 : 0))});
  };
  const auto add_items = [&](std::string_view text) {
    for (const std::string_view item : split(text, ',')) entries.back().items.emplace_back(item);
  };
  for (const std::string_view word : split_whitespace(value.text))
    entries.empty() || word.starts_with("--") ? add_key(word) : add_items(word);
  for (std::size_t i = 0; i < value.keys.size(); ++i) {
    const Tree& child = value.items[i];
    if (child.kind == Tree::Kind::null && !entries.empty()) {
      add_items(value.keys[i].text);
      continue;
    }
    add_key(value.keys[i].text);
    if (child.kind == Tree::Kind::scalar) {
      add_items(child.text);
    } else if (child.kind != Tree::Kind::null) {
      entries.back().items = {format_flow_tree(child)};
      if (child.items.size() > 1)
        entries.back().items = map_to_vector(child.items, format_flow_tree);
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
  FaultEntries entries = read_fault_entries(fault);
  if (entries.empty()) return {};
  std::ranges::stable_partition(entries, [](auto& e) { return find_fault_kind(e.key) != nullptr; });
  if (const FaultSyntax* const syntax = find_fault_kind(entries.front().key))
    return {format_correction(*syntax, entries, scenario)};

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
