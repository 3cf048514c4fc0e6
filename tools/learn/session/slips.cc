#include "tools/learn/session/slips.h"

#include <fmt/format.h>

#include "models/node/modules.h"
#include "models/scenario/involvement.h"
#include "models/scenario/step_syntax.h"
#include "sim/base/input_error.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::learn {
namespace {

// The commands that change nothing, apart from those that is_query_command() knows.
constexpr std::string_view kHarmlessCommands =
    "ASKING,READONLY,READWRITE,WAIT ...,COMMAND ...,CONFIG GET ...,CLUSTER HELP";

// A command that a level accepts. Its words have the syntax of Level::commands.
struct CommandForm {
  std::string text;
  protocol::Args words = protocol::split_quoted(text).value_or(protocol::Args{text});
  std::string node = {};  // empty: any
  std::optional<std::size_t> step = {};

  std::size_t count_name_words() const {
    return words[0] == "CLUSTER" || words[0] == "CONFIG" ? 2 : 1;
  }
};

std::vector<CommandForm> list_command_forms(const Level& level) {
  std::vector<CommandForm> forms;
  for (const LevelStep& step : level.steps) {
    CommandForm& form = forms.emplace_back(CommandForm{step.line});
    form.step = forms.size() - 1;
    form.node = step.line.substr(0, step.line.find('>'));
    if (form.words.size() > 1) form.words.erase(form.words.begin());
  }
  for (const std::string& pattern : level.commands) forms.push_back({pattern});
  for (const std::string_view pattern : split(kHarmlessCommands, ','))
    forms.push_back({std::string(pattern)});
  return forms;
}

struct Slip {
  enum class Kind : std::uint8_t { command, node, argument, missing_argument, extra_argument };
  Kind kind = Kind::command;
  std::size_t position = 0;  // of the word
};

// Returns the differences of a command from a form, the most telling one first.
std::vector<Slip> list_slips(const CommandForm& form, const scenario::SendAction& sent) {
  using enum Slip::Kind;
  const std::vector<oper::CommandArg>& args = sent.command.args;
  const std::size_t name_length = form.count_name_words();
  std::vector<Slip> slips;
  for (std::size_t i = 0; i < std::max(form.words.size(), args.size()); ++i) {
    if (i >= form.words.size()) {
      slips.push_back({extra_argument, i});
    } else if (form.words[i] == "...") {
      break;
    } else if (i >= args.size()) {
      slips.push_back({i < name_length ? command : missing_argument, i});
    } else if (!form.words[i].starts_with('<') &&
               !equals_ignore_case(form.words[i], args[i].text)) {
      slips.push_back({i < name_length ? command : argument, i});
    }
  }
  if (!form.node.empty() && form.node != sent.node()) slips.push_back({node});
  std::ranges::stable_sort(slips, {}, &Slip::kind);
  return slips;
}

// Whether one more word, at any place after the name, would make the command fit the form.
bool lacks_one_argument(const CommandForm& form, const scenario::SendAction& sent) {
  const std::size_t end = std::min(form.words.size(), sent.command.args.size());
  for (std::size_t i = form.count_name_words(); i < end; ++i) {
    scenario::SendAction longer = sent;
    std::vector<oper::CommandArg>& args = longer.command.args;
    args.emplace(args.begin() + static_cast<std::ptrdiff_t>(i), form.words[i]);
    if (list_slips(form, longer).empty()) return true;
  }
  return false;
}

// Another keyword, such as MIGRATING for IMPORTING, is less likely a slip than two swapped nodes.
std::size_t measure_distance(const CommandForm& form, const scenario::SendAction& sent) {
  constexpr std::size_t kKeyword = 3, kCommand = 10'000;
  std::size_t distance = 0;
  for (const Slip& slip : list_slips(form, sent)) {
    const bool is_keyword = slip.kind == Slip::Kind::argument &&
                            sent.command.args[slip.position].kind == oper::CommandArg::Kind::plain;
    if (slip.kind == Slip::Kind::command) return kCommand;
    distance += is_keyword ? kKeyword : 1;
  }
  return distance;
}

// The server's flag `readonly` marks only the commands that read keys.
bool is_query_command(const oper::PlanCommand& command) {
  const std::string name = to_lower(command.args[0].text);
  const auto* const spec = find_by(node::command_specs(), &node::CommandSpec::name, name);
  return scenario::is_query(command) || (spec != nullptr && spec->has('r'));
}

std::string describe_slip(const Slip& slip, const CommandForm& form,
                          const scenario::SendAction& sent) {
  using enum Slip::Kind;
  const std::string name = form.words[0] + (form.count_name_words() > 1 ? " " + form.words[1] : "");
  const std::string subject = form.step ? fmt::format("step {}", *form.step + 1) : name;
  if (slip.kind == node)
    return fmt::format("{} goes to {}, not to {}", subject, form.node, sent.node());
  if (slip.kind == missing_argument) return subject + " needs more arguments";
  const oper::CommandArg& typed = sent.command.args[slip.position];
  if (slip.kind == extra_argument && form.words.size() == form.count_name_words())
    return subject + " takes no argument; send it alone";
  if (slip.kind == extra_argument)
    return fmt::format("{} must end before {}", subject, quote_input(typed.text));
  const std::string& wanted = form.words[slip.position];
  if (typed.kind == oper::CommandArg::Kind::slot)
    return fmt::format("this level moves slot {}, not {}", wanted, typed.text);
  return fmt::format("{} needs '{}' instead of {}", subject, wanted, quote_input(typed.text));
}

}  // namespace

std::optional<std::size_t> find_level_step(const Level& level, const scenario::SendAction& sent) {
  for (const CommandForm& form : list_command_forms(level)) {
    if (form.step && list_slips(form, sent).empty()) return form.step;
  }
  return std::nullopt;
}

void require_taught(const Level& level, const scenario::SendAction& sent) {
  if (level.goals.empty() || is_query_command(sent.command)) return;
  const std::vector<CommandForm> forms = list_command_forms(level);
  const CommandForm& nearest = *std::ranges::min_element(
      forms, {}, [&](const CommandForm& form) { return measure_distance(form, sent); });
  const std::vector<Slip> slips = list_slips(nearest, sent);
  if (slips.empty()) return;
  const auto reject = [&](const Slip& slip, const CommandForm& form) {
    throw InputError(describe_slip(slip, form, sent) + ". This level accepts: " + form.text);
  };
  for (const CommandForm& form : forms) {
    if (lacks_one_argument(form, sent)) reject({Slip::Kind::missing_argument}, form);
  }
  if (slips.front().kind != Slip::Kind::command) reject(slips.front(), nearest);
  std::vector<std::string> accepted = {"commands that only read"};
  if (!level.steps.empty()) accepted.emplace_back("its steps");
  append_range(accepted, level.commands);
  throw InputError("try that command in the sandbox. This level accepts: " + join(accepted, "; "));
}

std::vector<std::string> list_accepted_words(const Level& level) {
  const bool accepts_all = level.goals.empty();
  std::vector<std::string> words;
  if (accepts_all) words.emplace_back("SET");
  for (const CommandForm& form : list_command_forms(level)) words.push_back(form.words[0]);
  // The page handles all but the first three itself; see console.js.
  words.insert(words.end(), {"GET", "MGET", "PING", "help", "undo", "redo", "reset"});
  if (!accepts_all) words.emplace_back("hint");
  if (!contains(level.hidden, "time"))
    words.insert(words.end(), {"next", "settle", "advance", "deliver", "hold", "release"});
  for (const std::string& move : level.moves) {
    if (!contains(move, '>')) words.push_back(move.substr(0, move.find(' ')));
  }
  if (!accepts_all) return words;
  for (const scenario::StepHelp& control : scenario::list_step_words(scenario::kInSession))
    words.emplace_back(control.name);
  append_range(words, scenario::list_redis_commands());
  return words;
}

}  // namespace slotlab::learn
