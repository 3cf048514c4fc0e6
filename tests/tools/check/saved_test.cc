// Tests that scenarios and traces are read as they were written, with all their defaults.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <boost/locale/encoding_utf.hpp>
#include <nlohmann/json.hpp>
#include <set>

#include "models/protocol/key_slot.h"
#include "models/scenario/load.h"
#include "models/scenario/tree.h"
#include "models/scenario/write.h"
#include "sim/base/text.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/fuzz/scenario_generator.h"
#include "tools/check/saved/migration.h"
#include "tools/check/saved/trace_file.h"
#include "tools/learn/session/session.h"

namespace slotlab {
namespace saved_test {

// Between them, these two have each kind of section, and state no default.
const std::vector<std::string> kScenarios = {R"(title: t
cluster: {masters: 3}
operators:
  own: {steps: [{step: keys, migrate-keys: 7, from: A, to: B}]}
  repair: {tool: fix 8.0}
  balance: {tool: rebalance 8.0}
clients: {sessions: {a: {program: [GET k]}, b: {program: [GET k], policy: {resends: true}}}}
faults: [{crash: A}, {partition: [A, B]}, {delay: [A, B]}]
)",
                                             R"(title: t
cluster: {A: {slots: [0-16383]}, B: {}}
timed-runs: {keys: 5}
script: [{migrate: 7, to: B}, {crash: A, for: 1s}, {workload: string, tags: a}]
)"};

std::string generate_awkward_text() {
  const auto piece = rc::gen::element<std::u32string>(
      U"a", U" ", U":", U": ", U" #", U"-", U"- ", U"'", U"\"", U"\\", U"\\x7f", U"{", U"}", U"[",
      U"]", U",", U"?", U"&", U"*", U"!", U"|", U">", U"%", U"@", U"`", U"~", U"null", U"true",
      U"007", U"---", U"...", U"\t", U"\n", U"\u00e9", U"\u0085", U"\u00a0", U"\u2028", U"\ufeff",
      U"\ufffe", U"\ufdd0", U"\U0001f600", U"\U0010ffff");
  std::u32string text;
  for (int count = *rc::gen::resize(100, rc::gen::inRange(1, 5)); count > 0; --count)
    text += *rc::gen::resize(100, piece);
  return boost::locale::conv::utf_to_utf<char>(text);
}

scenario::Scenario generate_awkward_scenario() {
  const auto seed = *rc::gen::resize(100, rc::gen::arbitrary<std::uint64_t>());
  scenario::Scenario made = fuzz::make_scenario(fuzz::generate_scenario(seed, "valkey-9", true));
  made = scenario::load_text(scenario::to_yaml(made), "generated");
  made.title = generate_awkward_text();
  made.description = generate_awkward_text();
  for (scenario::NodeSpec& node : made.nodes) {
    for (scenario::KeysInSlot& keys : node.keys) {
      const std::string tag = protocol::find_hash_tag({keys.slot.value, keys.slot.value});
      keys.names.push_back({"{" + tag + "}" + node.name.value + generate_awkward_text()});
    }
  }
  for (scenario::OperatorSpec& op : made.operators) {
    for (oper::PlanStep& step : op.steps) step.ignored_errors = {generate_awkward_text()};
  }
  return made;
}

RC_GTEST_PROP(SavedFiles, HaveTheSameValuesWhenTheyAreRead, ()) {
  const scenario::Scenario scenario = generate_awkward_scenario();
  const std::string text = scenario::to_yaml(scenario);
  RC_LOG() << text;
  RC_ASSERT(scenario::load_text(text, "written") == scenario);

  learn::Session session({.name = generate_awkward_text(), .text = text});
  session.execute(session.parse("step of first"));
  const sim::Trace written = session.export_trace();
  const sim::Trace read = parse_trace_file(format_trace_file(written), "written.trace");
  RC_ASSERT(read.scenario_path == written.scenario_path);
  RC_ASSERT(read.events == written.events);
  RC_ASSERT(scenario::load_text(read.scenario_text, "embedded", read.defaults) ==
            scenario::load_text(written.scenario_text, "embedded"));
  RC_ASSERT(!follow_trace(*load_trace_target(read, SearchKind::full).space, read).difference);
}

// Returns a value that the key accepts instead.
std::string choose_other_value(const std::string& value) {
  static const std::map<std::string, std::string> kOthers = {
      {"true", "false"},       {"snapshot", "true"},    {"false", "true"}, {"anytime", "never"},
      {"merged", "ping-pong"}, {"stop", "continue"},    {"wait", "skip"},  {"none", "all"},
      {"careful", "redisc"},   {"redis-8", "valkey-9"}, {"1", "2"}};
  if (const std::string* other = find_or_null(kOthers, value)) return *other;
  return value.ends_with('s') ? "7ms" : "1";
}

TEST(RecordedDefaults, EachTakesThePlaceOfThePresentOne) {
  std::map<std::string, bool> has_effect;
  for (const std::string& text : kScenarios) {
    const scenario::Scenario plain = scenario::load_text(text, "t");
    const std::string all = scenario::list_defaults(text, "t");
    EXPECT_EQ(scenario::load_text(text, "t", all), plain);
    for (const std::string_view entry : split_whitespace(all)) {
      const std::vector<std::string_view> parts = split(entry, '=');
      const std::string name(parts[0]),
          other = name + "=" + choose_other_value(std::string(parts[1]));
      try {
        has_effect[name] |= scenario::load_text(text, "t", other) != plain;
      } catch (const InputError& error) {  // It does not suit the rest, or it was not understood.
        has_effect[name] |= !error.message().starts_with("the default");
      }
    }
  }
  for (const auto& [name, effect] : has_effect) EXPECT_TRUE(effect) << name;
}

void collect_keys_with_default(const nlohmann::json& schema, std::set<std::string>& keys) {
  for (const auto& [key, value] : schema.items()) {
    if (!value.is_structured()) continue;
    const bool has_text = value.contains("description") && value["description"].is_string();
    if (has_text &&
        value["description"].get<std::string>().find("he default is") != std::string::npos)
      keys.insert(key);
    collect_keys_with_default(value, keys);
  }
}

TEST(RecordedDefaults, AreAllThatTheManualStates) {
  std::set<std::string> keys;
  collect_keys_with_default(
      nlohmann::json::parse(scenario::read_file("docs/reference/scenario.schema.json")), keys);
  ASSERT_GT(keys.size(), 30u);
  const std::string all = scenario::list_defaults(kScenarios[0], "t") + " " +
                          scenario::list_defaults(kScenarios[1], "t");
  std::erase_if(keys, [&](const auto& key) { return all.find("." + key + "=") != all.npos; });
  // The policy is recorded as "extends". The others stand for "all", "equal" and "local".
  EXPECT_EQ(keys, (std::set<std::string>{"ip", "policy", "seed-nodes", "weights"}));
}

TEST(RecordedDefaults, OfFormat2HaveNoUnknownName) {
  const std::string_view old = get_unrecorded_defaults();
  const std::string used = scenario::list_defaults(kScenarios[0], "t", old) + " " +
                           scenario::list_defaults(kScenarios[1], "t", old);
  const std::vector<std::string_view> entries = split_whitespace(used);
  for (const std::string_view entry : split_whitespace(old))
    EXPECT_TRUE(contains(entries, entry)) << entry;
}

}  // namespace saved_test
}  // namespace slotlab
