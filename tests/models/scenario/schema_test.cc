// Generates the JSON Schema from the loader, and compares it with
// docs/reference/scenario.schema.json. Only the descriptions in that file are written by hand.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "models/scenario/fault_syntax.h"
#include "models/scenario/load.h"
#include "models/scenario/tree.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace schema_test {

using Json = nlohmann::ordered_json;

const std::filesystem::path kRoot = ".";

// Adds the descriptions of `from` to the same places of `to`, as far as those exist.
void copy_descriptions(const Json& from, Json& to) {
  if (from.is_array() && to.is_array()) {
    for (std::size_t i = 0; i < std::min(from.size(), to.size()); ++i)
      copy_descriptions(from[i], to[i]);
  }
  if (!from.is_object() || !to.is_object()) return;
  for (const auto& [key, value] : from.items()) {
    if (key == "description" && value.is_string()) {  // A scenario also has a key of this name.
      to[key] = value;
    } else if (to.contains(key)) {
      copy_descriptions(value, to[key]);
    }
  }
}

// Extends `to` to accept everything that `from` accepts.
void merge(SchemaNode& to, const SchemaNode& from) {
  to.text |= from.text;
  to.flag |= from.flag;
  to.allow_others |= from.allow_others;
  to.required.insert(from.required.begin(), from.required.end());
  to.choices.insert(from.choices.begin(), from.choices.end());
  if (from.number) to.add_number(from.number->first, from.number->second);
  for (const auto& [key, value] : from.keys) merge(to.keys[key], value);
  for (const auto part : {&SchemaNode::item, &SchemaNode::additional}) {
    if (from.*part == nullptr) continue;
    if (to.*part == nullptr) to.*part = std::make_unique<SchemaNode>();
    merge(*(to.*part), *(from.*part));
  }
}

// Adds each form of target for each kind of fault, so that a new kind needs no example file.
void add_fault_targets(SchemaNode& schema_node) {
  const std::string start =
      "title: A\ncluster: {masters: 2, replicas: 1}\n"
      "check: {always: [one-owner]}\nexpect: {one-owner: holds}\n"
      "operator: {steps: [{step: 1, to: A, send: PING}]}\nfaults:\n  - ";
  for (const FaultSyntax& syntax : fault_syntax_table()) {
    const char* const list = syntax.targets_operators() ? "[operator]" : "[A, B]";
    for (const char* target : {"any", list, syntax.targets_pairs() ? "[[A], B]" : list}) {
      SchemaNode of_file;
      load_text(start + std::string(syntax.key) + ": " + target + "\n", "fault", &of_file);
      const std::string key(syntax.key);
      merge(schema_node.keys["faults"].item->keys[key], of_file.keys["faults"].item->keys[key]);
    }
  }
}

class SchemaWriter {
 public:
  Json convert(const SchemaNode& schema_node, const std::string& section) {
    Json kinds = Json::array();
    if (schema_node.flag) kinds.push_back({{"type", "boolean"}});
    if (schema_node.number) {
      const auto [min, max] = *schema_node.number;
      kinds.push_back({{"type", "integer"}, {"minimum", min}, {"maximum", max}});
    }
    if (!schema_node.choices.empty()) kinds.push_back({{"enum", schema_node.choices}});
    // An editor may parse an unquoted string as a number.
    if (schema_node.text && (schema_node.choices.empty() || schema_node.allow_others)) {
      kinds.push_back({{"type", {"string", "number"}}});
    }
    if (schema_node.item)
      kinds.push_back({{"type", "array"}, {"items", convert(*schema_node.item, section)}});
    if (schema_node.additional) {
      kinds.push_back({{"type", "object"},
                       {"additionalProperties", convert(*schema_node.additional, section)}});
    }
    if (!schema_node.keys.empty()) kinds.push_back(convert_map(schema_node, section));
    EXPECT_FALSE(kinds.empty()) << "no scenario uses this key of section '" << section << "'";
    return kinds.size() == 1 ? kinds[0] : Json{{"anyOf", kinds}};
  }

 private:
  Json convert_map(const SchemaNode& schema_node, const std::string& section) {
    Json map = {{"type", "object"}, {"additionalProperties", false}};
    for (const auto& [key, value] : schema_node.keys) {
      const std::string child_section =
          section.empty() ? (key == "operators" ? "operator" : key) : section;
      SCOPED_TRACE(key);
      map["properties"][key] = convert(value, child_section);
    }
    if (section.empty()) map["required"] = schema_node.required;
    return map;
  }
};

// The schema only suggests the names of properties, so a new one does not outdate it.
Json remove_property_names(Json schema) {
  if (schema.is_array() && std::count(schema.begin(), schema.end(), "slot-has-owner") > 0)
    return Json::array();
  if (!schema.is_structured()) return schema;
  for (Json& child : schema) child = remove_property_names(child);
  return schema;
}

TEST(ScenarioSchema, MatchesLoader) {
  SchemaNode schema_node;
  for (const char* directory : {"scenarios", "tests/data/format"}) {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(kRoot / directory)) {
      if (entry.path().extension() != ".yaml") continue;
      SchemaNode of_file;  // one form of a section replaces another that is already recorded
      load_text(read_file(entry.path().string()), entry.path().string(), &of_file);
      merge(schema_node, of_file);
    }
  }
  add_fault_targets(schema_node);
  // 'operator' and the entries of 'operators' share one schema.
  merge(schema_node.keys["operator"], *schema_node.keys["operators"].additional);
  schema_node.keys["operators"] = SchemaNode();
  schema_node.keys["operators"].flag = true;  // replaced below
  Json schema = {{"$schema", "http://json-schema.org/draft-07/schema#"},
                 {"title", "Slotlab scenario"}};
  schema.update(SchemaWriter().convert(schema_node, ""));
  schema["properties"]["operators"] = {
      {"type", "object"}, {"additionalProperties", {{"$ref", "#/properties/operator"}}}};
  const auto committed = kRoot / "docs/reference/scenario.schema.json";
  const Json known = Json::parse(read_file(committed.string()));
  copy_descriptions(known, schema);
  if (remove_property_names(known) == remove_property_names(schema)) return;
  std::ofstream("build/scenario.schema.json") << schema.dump(1) << "\n";
  FAIL() << "the schema is out of date; copy "
         << std::filesystem::absolute("build/scenario.schema.json") << " to docs/reference/";
}

}  // namespace schema_test
}  // namespace slotlab::scenario
