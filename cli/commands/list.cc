// `slotlab list`: prints the available scenarios, properties, faults, dialects and textbook models.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "cli/report/json_report.h"
#include "cli/report/output.h"
#include "cli/commands/options.h"
#include "cli/commands/command.h"
#include "models/analysis/check/check.h"
#include "models/properties/registry.h"
#include "models/protocol/dialect.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/load.h"
#include "models/scenario/builtin.h"
#include "models/textbook/textbook.h"
#include "sim/base/input_error.h"

namespace slotlab::cli {
namespace {

struct ListOptions {
  std::optional<std::string> topic;  // Default: all topics.
  bool json = false;
};

struct Item {
  std::string name;
  std::string line;
};
using Items = std::vector<Item>;

// Returns the paths of the built-in scenarios and of those under ./scenarios, if it exists.
std::set<std::string> files_that_come_along() {
  const std::vector<std::string> shipped = scenario::shipped_folder("scenarios");
  std::set<std::string> files(shipped.begin(), shipped.end());
  std::error_code error;
  std::filesystem::recursive_directory_iterator it("scenarios", error);
  for (; !error && it != std::filesystem::recursive_directory_iterator(); it.increment(error)) {
    if (it->path().extension() == ".yaml") files.insert(it->path().string());
  }
  return files;
}

Items scenarios() {
  Items items;
  for (const std::string& file : files_that_come_along()) {
    try {
      items.push_back({file, scenario::load_file(file).title});
    } catch (const InputError& broken) {
      items.push_back({file, fmt::format("(cannot be read: {})", broken.what())});
    }
  }
  return items;
}

Items properties() {
  Items items;
  for (const properties::Entry& entry : properties::registry()) {
    items.push_back({std::string(entry.name), fmt::format("{} (typically checked as: {})", entry.sentence,
                                                          modality_word(entry.modality))});
  }
  return items;
}

// Lists faults by their scenario key; see docs/reference/scenario-format.md.
Items faults() {
  Items items;
  for (const scenario::FaultTerms& terms : scenario::all_fault_terms()) {
    items.push_back({std::string(terms.key), std::string(terms.meaning)});
  }
  return items;
}

Items textbook_models() {
  Items items;
  for (const textbook::TextbookModel& model : textbook::textbook_models()) {
    const std::string parameters = model.parameters.empty() ? "" : "/" + model.parameters;
    items.push_back({"textbook:" + model.name + parameters, model.description});
  }
  return items;
}

std::string items_text(const std::string& title, const Items& items) {
  std::size_t columns = 0;
  for (const Item& item : items) columns = std::max(columns, item.name.size());
  std::string text = title + "\n";
  for (const Item& item : items) {
    text += fmt::format("  {:<{}}  {}\n", item.name, columns, item.line);
  }
  return text;
}

Json items_json(const Items& items) {
  Json json = Json::array();
  for (const Item& item : items) json.push_back({{"name", item.name}, {"description", item.line}});
  return json;
}

std::vector<protocol::Dialect> dialects() {
  std::vector<protocol::Dialect> all;
  for (const std::string& name : protocol::dialect_names()) {
    all.push_back(*protocol::dialect_named(name));
  }
  return all;
}

protocol::Rule rule(std::size_t index) { return static_cast<protocol::Rule>(index); }

// Formats one row per version rule and one column per dialect, followed by the description.
std::string dialects_text() {
  const std::vector<protocol::Dialect> all = dialects();
  std::size_t columns = 0;
  for (std::size_t r = 0; r < protocol::kRules; ++r) {
    columns = std::max(columns, protocol::rule_name(rule(r)).size());
  }
  std::string text = fmt::format("rules by dialect\n  {:<{}}", "", columns);
  for (const protocol::Dialect& dialect : all) text += "  " + dialect.name;
  text += "\n";
  for (std::size_t r = 0; r < protocol::kRules; ++r) {
    text += fmt::format("  {:<{}}", protocol::rule_name(rule(r)), columns);
    for (const protocol::Dialect& dialect : all) {
      text += fmt::format("  {:^{}}", dialect.has(rule(r)) ? "x" : "-", dialect.name.size());
    }
    text += fmt::format("  {}\n", protocol::rule_sentence(rule(r)));
  }
  return text;
}

Json dialects_json() {
  const std::vector<protocol::Dialect> all = dialects();
  Json json = Json::array();
  for (std::size_t r = 0; r < protocol::kRules; ++r) {
    Json row{{"rule", protocol::rule_name(rule(r))},
             {"description", protocol::rule_sentence(rule(r))},
             {"decides_ownership", protocol::rule_decides_ownership(rule(r))}};
    for (const protocol::Dialect& dialect : all) row["dialects"][dialect.name] = dialect.has(rule(r));
    json.push_back(row);
  }
  return json;
}

struct Topic {
  const char* name;
  const char* title;
  Items (*items)();
};

constexpr Topic kListed[] = {{"scenarios", "scenarios", scenarios},
                             {"properties", "properties", properties},
                             {"faults", "faults", faults},
                             {"textbook", "textbook models", textbook_models}};

ExitStatus list(const ListOptions& options) {
  const auto wanted = [&](const char* topic) { return !options.topic || options.topic == topic; };
  Json json;
  json["format"] = "slotlab-list/2";
  std::vector<std::string> pages;
  for (const Topic& topic : kListed) {
    if (!wanted(topic.name)) continue;
    const Items items = topic.items();
    json[topic.name] = items_json(items);
    pages.push_back(items_text(topic.title, items));
  }
  if (wanted("dialects")) {
    json["dialects"] = dialects_json();
    // The matrix is wide, so the overview lists only the names.
    pages.push_back(!options.topic
                        ? fmt::format("dialects (slotlab list dialects shows their rules)\n  {}\n",
                                      fmt::join(protocol::dialect_names(), ", "))
                        : dialects_text());
  }
  write_out(options.json ? json_text(json) : fmt::format("{}", fmt::join(pages, "\n")));
  return ExitStatus::as_expected;
}

void declare(CLI::App& verb, ListOptions& options) {
  verb.add_option("TOPIC", options.topic, "Topic to list (default: all)")
      ->check(CLI::IsMember({"scenarios", "properties", "faults", "dialects", "textbook"}));
  add_json(verb, options.json);
}

}  // namespace

void add_list(Program& program) {
  program.add({.name = "list",
               .group = kLook,
               .question = "List scenarios, properties, faults, dialects and models",
               .examples = "  slotlab list properties"},
              declare, list);
}

}  // namespace slotlab::cli
