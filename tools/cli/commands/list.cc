// `slotlab list`: prints the available scenarios, properties, faults, dialects and textbook models.
#include <fmt/ranges.h>

#include "models/properties/registry.h"
#include "models/protocol/dialect.h"
#include "models/scenario/builtin.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/load.h"
#include "models/textbook/textbook.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/cli/options.h"
#include "tools/cli/report/json_report.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/output.h"

namespace slotlab::cli {
namespace {

struct ListOptions {
  std::optional<std::string> topic;  // Default: scenarios and versions; with `all`, every topic.
  bool all = false;
  bool json = false;

  bool includes(const char* name) const { return !topic || topic == name; }
};

struct Item {
  std::string name;
  std::string description;
};
using Items = std::vector<Item>;

std::string format_items(const std::string& title, const Items& items) {
  std::vector<TableRow> rows;
  for (const Item& item : items) rows.push_back({item.name, item.description});
  return title + ":\n" + format_table(rows, /*indent=*/2);
}

std::string format_featured_scenarios() {
  Items items;
  for (const char* name :
       {"demo/wrong-order", "demo/right-order", "demo/unannounced-claim", "demo/undone-failover",
        "operations/add-a-shard", "operations/remove-a-shard", "operations/rolling-failover",
        "operations/zone-loss", "redirections/moved-ask-tryagain", "epochs/collision",
        "epochs/collision-loses-a-slot", "network/split-brain", "atomic/one-command-and-a-crash",
        "failover/guarded", "findings/two-reshards-at-once", "findings/fix-deletes-keys"}) {
    items.push_back({name, scenario::load_file(name).title});
  }
  const std::string total = std::to_string(scenario::builtin_scenarios().size());
  return format_items("Scenarios for slotlab check NAME (--all lists all " + total + ")", items);
}

Items list_scenarios() {
  return map_to_vector(scenario::builtin_scenarios(), [](const auto& builtin) {
    const std::string name(builtin.name);
    return Item{name, scenario::load_text(builtin.text, name).title};
  });
}

std::string describe_usage(const properties::PropertyInfo& entry) {
  std::vector<std::string> commands;
  if ((entry.backends & properties::kModel) != 0) commands.emplace_back("check");
  if ((entry.backends & properties::kServerFuzz) != 0) commands.emplace_back("check --server");
  if ((entry.backends & properties::kToolTest) != 0) commands.emplace_back("test");
  const bool is_about_whole_run = !entry.has_predicate();
  if (is_about_whole_run) return fmt::format("built into: {}", fmt::join(commands, ", "));
  return fmt::format("typically checked as: {}; in: {}", sim::modality_name(entry.modality),
                     fmt::join(commands, ", "));
}

Items list_properties() {
  return map_to_vector(properties::registry(), [](const properties::PropertyInfo& entry) {
    return Item{std::string(entry.name),
                fmt::format("{} ({})", entry.description, describe_usage(entry))};
  });
}

// Lists faults by their scenario key; see docs/reference/scenario-format.md.
Items list_faults() {
  return map_to_vector(scenario::fault_syntax_table(), [](const scenario::FaultSyntax& syntax) {
    return Item{std::string(syntax.key), std::string(syntax.description)};
  });
}

Items list_textbook_models() {
  return map_to_vector(textbook::textbook_models(), [](const textbook::TextbookModel& model) {
    const std::string parameters = model.parameters.empty() ? "" : "/" + model.parameters;
    return Item{"textbook:" + model.name + parameters, model.description};
  });
}

// Formats a column per dialect and two rows per rule: where it applies, then its description.
std::string format_dialect_matrix() {
  const std::vector<std::string> dialects = protocol::dialect_names();
  std::vector<TableRow> rows = {TableRow{"rule"}};
  append_range(rows.front(), dialects);
  for (const protocol::Rule rule : protocol::list_rules()) {
    TableRow& row = rows.emplace_back();
    row.emplace_back(protocol::rule_name(rule));
    for (const std::string& name : dialects) {
      row.emplace_back(protocol::find_dialect(name)->has(rule) ? "yes" : "-");
    }
    rows.push_back({"", std::string(protocol::rule_description(rule))});
  }
  return "Version-specific server rules:\n" + format_table(rows, /*indent=*/2) +
         "The dialect handover is valkey-9 with the proposed rules. No server implements it.\n";
}

std::string format_dialect_names() {
  return fmt::format(
      "Server versions (compare them with slotlab list dialects):\n  {}\n"
      "  handover (a proposal that no server implements)\n",
      fmt::join(protocol::dialect_names(), ", "));
}

Json dialects_to_json() {
  std::vector<std::string> dialects = protocol::dialect_names();
  dialects.emplace_back(protocol::kHandoverDialect);
  Json json = Json::array();
  for (const protocol::Rule rule : protocol::list_rules()) {
    Json row{{"rule", protocol::rule_name(rule)},
             {"description", protocol::rule_description(rule)},
             {"decides_ownership", protocol::rule_affects_ownership(rule)}};
    for (const std::string& name : dialects)
      row["dialects"][name] = protocol::find_dialect(name)->has(rule);
    json.push_back(row);
  }
  return json;
}

struct Topic {
  const char* name;
  const char* title;
  Items (*items)();
};

constexpr Topic kTopics[] = {
    {"scenarios", "Scenarios", list_scenarios},
    {"properties", "Properties", list_properties},
    {"faults", "Faults", list_faults},
    {"textbook", "Textbook models (examples, some with published state counts)",
     list_textbook_models}};

Json topics_to_json(const ListOptions& options) {
  Json json = {{"format", "slotlab-list/2"}};
  for (const Topic& topic : kTopics) {
    if (!options.includes(topic.name)) continue;
    for (const Item& item : topic.items())
      json[topic.name].push_back({{"name", item.name}, {"description", item.description}});
  }
  if (options.includes("dialects")) json["dialects"] = dialects_to_json();
  return json;
}

std::string format_topics(const ListOptions& options) {
  if (options.topic == "dialects") return format_dialect_matrix();
  if (options.includes("scenarios") && !options.all) {
    if (options.topic) return format_featured_scenarios();
    return format_featured_scenarios() + "\n" + format_dialect_names() +
           "\nOther topics: slotlab list properties, faults or textbook\n";
  }
  std::vector<std::string> sections;
  for (const Topic& topic : kTopics) {
    if (options.includes(topic.name)) sections.push_back(format_items(topic.title, topic.items()));
  }
  if (!options.topic) sections.push_back(format_dialect_names());  // The matrix would be too long.
  return join(sections, "\n");
}

ExitStatus list(const ListOptions& options) {
  write_out(options.json ? format_json(topics_to_json(options)) : format_topics(options));
  return ExitStatus::success;
}

void declare(CLI::App& command, ListOptions& options) {
  command
      .add_option("TOPIC", options.topic, "Topic to list (default: scenarios and server versions)")
      ->check(CLI::IsMember({"scenarios", "properties", "faults", "dialects", "textbook"}));
  command.add_flag("--all", options.all, "List every scenario and, without TOPIC, every topic");
  add_json(command, options.json);
}

}  // namespace

void add_list(CommandRegistry& program) {
  program.add({.name = "list",
               .group = kLearnGroup,
               .description = "List scenarios, properties, faults and server versions",
               .examples = "  slotlab list\n  slotlab list properties"},
              declare, list);
}

}  // namespace slotlab::cli
