// Generates the JSON Schema from the loader and the descriptions in
// docs/reference/scenario-format.md, and compares it with docs/scenario.schema.json.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "models/scenario/load.h"
#include "models/scenario/tree.h"
#include "sim/base/text.h"

namespace slotlab::scenario {
namespace {

using Json = nlohmann::ordered_json;

const std::filesystem::path kRoot = SLOTLAB_SOURCE_DIR;

// Returns the key descriptions from the tables of the reference, by section and key.
std::map<std::pair<std::string, std::string>, std::string> meanings() {
  std::map<std::pair<std::string, std::string>, std::string> out;
  const std::string text = read_file((kRoot / "docs/scenario-format.md").string());
  std::string section;
  for (const std::string_view line : split(text, '\n')) {
    if (line.starts_with("## ")) {
      const auto parts = split(line, '`');
      section = parts.size() > 1 ? std::string(parts[1]) : "";
    }
    const auto cells = split(line, '|');
    if (cells.size() < 4 || !line.starts_with("| `")) continue;
    const std::string_view meaning = cells[cells.size() - 2];
    const auto keys = split(cells[1], '`');
    for (std::size_t i = 1; i < keys.size(); i += 2) {
      out.try_emplace({section, std::string(keys[i])}, meaning.substr(1, meaning.size() - 2));
    }
  }
  return out;
}

// Extends `to` to accept everything that `from` accepts.
void merge(Shape& to, const Shape& from) {
  to.text |= from.text;
  to.flag |= from.flag;
  to.other_words |= from.other_words;
  to.words.insert(from.words.begin(), from.words.end());
  if (from.number) to.add_number(from.number->first, from.number->second);
  for (const auto& [key, value] : from.keys) merge(to.keys[key], value);
  for (const auto part : {&Shape::item, &Shape::named}) {
    if (from.*part == nullptr) continue;
    if (to.*part == nullptr) to.*part = std::make_unique<Shape>();
    merge(*(to.*part), *(from.*part));
  }
}

class Schema {
 public:
  Json of(const Shape& shape, const std::string& section) {
    Json kinds = Json::array();
    if (shape.flag) kinds.push_back({{"type", "boolean"}});
    if (shape.number) {
      const auto [min, max] = *shape.number;
      kinds.push_back({{"type", "integer"}, {"minimum", min}, {"maximum", max}});
    }
    if (!shape.words.empty()) kinds.push_back({{"enum", shape.words}});
    // An editor may parse an unquoted string as a number.
    if (shape.text && (shape.words.empty() || shape.other_words)) {
      kinds.push_back({{"type", {"string", "number"}}});
    }
    if (shape.item) kinds.push_back({{"type", "array"}, {"items", of(*shape.item, section)}});
    if (shape.named) {
      kinds.push_back({{"type", "object"}, {"additionalProperties", of(*shape.named, section)}});
    }
    if (!shape.keys.empty()) kinds.push_back(map_of(shape, section));
    EXPECT_FALSE(kinds.empty()) << "no scenario uses this key of section '" << section
                                << "'";
    return kinds.size() == 1 ? kinds[0] : Json{{"anyOf", kinds}};
  }

 private:
  Json map_of(const Shape& shape, const std::string& section) {
    Json map = {{"type", "object"}, {"additionalProperties", false}};
    for (const auto& [key, value] : shape.keys) {
      const std::string below = section.empty() ? (key == "operators" ? "operator" : key) : section;
      SCOPED_TRACE(key);
      Json& json = map["properties"][key] = of(value, below);
      const auto meaning = meanings_.find({section, key});
      if (meaning != meanings_.end()) json["description"] = meaning->second;
    }
    if (section.empty()) map["required"] = shape.needed;
    return map;
  }

  const std::map<std::pair<std::string, std::string>, std::string> meanings_ = meanings();
};

TEST(ScenarioSchema, MatchesLoader) {
  Shape shape;
  for (const char* folder : {"scenarios", "tests/data/format"}) {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(kRoot / folder)) {
      if (entry.path().extension() != ".yaml") continue;
      load_text(read_file(entry.path().string()), entry.path().string(), &shape);
    }
  }
  // 'operator' and the entries of 'operators' share one schema.
  merge(shape.keys["operator"], *shape.keys["operators"].named);
  shape.keys["operators"] = Shape();
  shape.keys["operators"].flag = true;  // replaced below
  Json schema = {{"$schema", "http://json-schema.org/draft-07/schema#"},
                 {"title", "Slotlab scenario"}};
  schema.update(Schema().of(shape, ""));
  schema["properties"]["operators"] = {
      {"type", "object"}, {"additionalProperties", {{"$ref", "#/properties/operator"}}}};
  const std::string now = schema.dump(1) + "\n";
  const auto committed = kRoot / "docs/scenario.schema.json";
  if (std::filesystem::exists(committed) && read_file(committed.string()) == now) return;
  std::ofstream("scenario.schema.json") << now;
  FAIL() << "the schema is out of date; copy " << std::filesystem::absolute("scenario.schema.json")
         << " to docs/";
}

}  // namespace
}  // namespace slotlab::scenario
