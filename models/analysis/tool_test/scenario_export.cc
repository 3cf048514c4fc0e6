#include "models/analysis/tool_test/scenario_export.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <utility>

#include "models/node/modules.h"
#include "models/protocol/key_slot.h"
#include "models/scenario/load.h"
#include "models/scenario/write.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

using live::Words;

constexpr std::array<std::string_view, 15> kQuestions = {"nodes",
                                                         "info",
                                                         "slots",
                                                         "shards",
                                                         "myid",
                                                         "myshardid",
                                                         "links",
                                                         "replicas",
                                                         "slaves",
                                                         "countkeysinslot",
                                                         "getkeysinslot",
                                                         "keyslot",
                                                         "help",
                                                         "count-failure-reports",
                                                         "getslotmigrations"};

bool changes_something(const Words& words) {
  if (same_word(words[0], "CLUSTER")) {
    return words.size() > 1 && std::ranges::find(kQuestions, lower(words[1])) == kQuestions.end();
  }
  const auto rows = node::command_rows();
  return std::ranges::any_of(rows, [&](const node::CommandRow& row) {
    return row.name == lower(words[0]) && row.has('w');
  });
}

// Converts a command such as `MIGRATE B "" 0 5000 REPLACE KEYS k` into a step for the slot of k.
// Returns nullopt for other commands.
std::optional<scenario::MoveSpec> move_of(const std::string& from, const Words& words) {
  if (!same_word(words[0], "MIGRATE") || words.size() < 5) return std::nullopt;
  const auto is = [](std::string_view word) {
    return [word](const std::string& each) { return same_word(each, word); };
  };
  const auto keys = std::ranges::find_if(words, is("KEYS"));
  const std::string& key = words[2].empty() && keys != words.end() ? *(keys + 1) : words[2];
  return scenario::MoveSpec{.slot = {.value = protocol::key_slot(key), .at = {}},
                            .from = {.value = from, .at = {}},
                            .to = {.value = words[1], .at = {}},
                            .replace = std::ranges::any_of(words, is("REPLACE"))};
}

std::vector<scenario::StepSpec> steps_of(const Trial& trial) {
  std::vector<scenario::StepSpec> steps;
  for (std::size_t i = 0; i < trial.first_start; ++i) {
    const TrialCommand& command = trial.commands[i];
    const Words words = live::split_quoted(command.text).value_or(Words{""});
    if (command.reply.empty() || !changes_something(words)) continue;
    scenario::StepSpec step;
    step.label.value = std::to_string(i + 1);
    step.to.value = command.node;
    step.move = move_of(command.node, words);
    // Merge consecutive batches of one slot into one step.
    if (step.move && !steps.empty() && steps.back().move &&
        steps.back().move->slot == step.move->slot && steps.back().move->from == step.move->from &&
        steps.back().move->to == step.move->to) {
      steps.back().move->replace = steps.back().move->replace || step.move->replace;
      continue;
    }
    if (!step.move) {
      step.send.emplace();
      step.send->typed.value = command.text;
    }
    // The program continued after an error reply.
    if (command.reply.starts_with('-') && i + 1 < trial.first_start) {
      step.reaction.on_error = oper::OnError::carry_on;
    }
    steps.push_back(std::move(step));
  }
  return steps;
}

}  // namespace

std::string recorded_scenario(const TrialOptions& options, const Trial& trial) {
  scenario::Scenario scenario = serve::whole_cluster(scenario::load_file(options.file));
  scenario.title = "Commands recorded by slotlab test";
  scenario.teaches = fmt::format("Checks all interleavings of the commands sent by: {}",
                                 fmt::join(options.program, " "));
  scenario.operators.clear();
  scenario::OperatorSpec& program = scenario.operators.emplace_back();
  program.name.value = "program";
  program.may_stop = true;
  program.steps = steps_of(trial);
  if (program.steps.empty()) throw InputError("--record: the program changed nothing");
  const auto ask = [&](const char* property, sim::Modality modality, scenario::Expectation what) {
    scenario::CheckSpec& check = scenario.checks.emplace_back();
    check.property.value = property;
    check.modality = modality;
    scenario::ExpectSpec& expect = scenario.expects.emplace_back();
    expect.check.value = check.name();
    expect.expectation = what;
  };
  for (const char* property : {"slot-has-owner", "one-owner", "no-key-loss"}) {
    ask(property, sim::Modality::always, scenario::Expectation::holds);
  }
  ask("procedure-done", sim::Modality::sometimes, scenario::Expectation::reached);
  const std::string text = scenario::to_yaml(scenario);
  scenario::load_text(text, "--record");  // throws if the result does not load
  return text;
}

}  // namespace slotlab::cli
