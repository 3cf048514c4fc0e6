#include "cli/commands/step/repl.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <sstream>

#include "sim/base/quantities.h"
#include "models/analysis/check/make_trace.h"
#include "cli/commands/step/disabled_events.h"
#include "sim/base/suggestion.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kShownMax = 24;  // The `list` command has no limit.
constexpr std::uint64_t kPlayMax = 100'000;

const std::vector<std::string> kCommands = {"take", "list",    "back",  "goto",  "play", "view",
                                            "show", "changed", "trace", "check", "why",  "save",
                                            "mark", "go",      "marks", "help",  "quit"};

constexpr const char* kHelp =
    "  NUMBER                       Execute the event with this number\n"
    "  take KEYWORDS                Execute the enabled event that matches the keywords\n"
    "  list                         List all enabled events\n"
    "  back [N]                     Undo the last N events (default: 1)\n"
    "  goto N                       Go to the state after event N; later events are kept\n"
    "                               until you execute another event\n"
    "  play timed|random N [SEED]   Simulate N events\n"
    "  view [NODE]                  Print the local view of one or all nodes (alias: show)\n"
    "  changed                      Print the effects of the last event\n"
    "  trace                        Print the trace so far\n"
    "  check                        Evaluate the properties in this state\n"
    "  why KEYWORDS                 Explain why a matching event is not enabled\n"
    "  mark NAME, go NAME, marks    Set a bookmark, go to it, list the bookmarks\n"
    "  save FILE                    Save the trace so far for slotlab show\n"
    "  help, quit\n";

Heard said(std::string text) { return {.text = std::move(text)}; }

Heard wrong(const std::string& why) { return {.text = why + "\n", .wrong = true}; }

std::string rest_of(const std::string& line, const std::string& first) {
  const std::size_t begin = line.find(first) + first.size();
  const std::size_t at = line.find_first_not_of(" \t", begin);
  return at == std::string::npos ? "" : line.substr(at, line.find_last_not_of(" \t\r") + 1 - at);
}

// Returns a suffix such as ": slot 7 has no owner", or "" if the property gives no detail.
std::string why_false(const sim::Property& property, const sim::World& world) {
  const std::string why = property.explain ? property.explain(world) : "";
  return why.empty() ? "" : ": " + why;
}

}  // namespace

Talk::Talk(Session& session) : session_(session) {}

std::string Talk::event_words(sim::Action action) const {
  const sim::Sentence sentence = session_.world().describe(action);
  // Operator steps also show their number or name in the procedure.
  if (sentence.step.empty()) return sentence.text();
  return fmt::format("{}   (step {})", sentence.text(), sentence.step);
}

std::string Talk::choices(bool all) const {
  const std::vector<sim::Action> possible = session_.world().possible();
  if (possible.empty()) return "no event is enabled\n";
  std::string text = "enabled events:\n";
  const std::size_t shown = all ? possible.size() : std::min(possible.size(), kShownMax);
  for (std::size_t i = 0; i < shown; ++i) {
    text += fmt::format("{:>4}  {}\n", i + 1, event_words(possible[i]));
  }
  if (shown < possible.size()) {
    text += fmt::format("      and {} more; use 'list' to see all\n", possible.size() - shown);
  }
  return text;
}

std::string Talk::here() const {
  if (session_.at() == 0) return "initial state\n";
  const TimelineEvent& event = session_.story().events[session_.at() - 1];
  std::string text = fmt::format("event {}: {}\n", session_.at(), event.sentence.text());
  for (const std::string& line : change_lines(event)) text += "    " + line + "\n";
  for (const auto& reply : replies_worth_telling(event)) text += "    " + reply_text(reply) + "\n";
  for (const std::string& line : event.notes) text += "    (" + line + ")\n";
  if (session_.known() > session_.at()) {
    text += fmt::format("    ({} to redo: goto {})\n",
                        counted(session_.known() - session_.at(), "event"), session_.known());
  }
  return text;
}

std::string Talk::changed_properties(const std::vector<bool>& before) const {
  const std::vector<bool> now = session_.truths();
  std::string text;
  for (std::size_t i = 0; i < now.size(); ++i) {
    if (now[i] == before[i]) continue;
    const sim::Property& property = session_.subject().properties[i];
    const std::string why = now[i] ? "" : why_false(property, session_.world());
    text += fmt::format("    {} is now {}{}\n", property.name, now[i] ? "true" : "false", why);
  }
  return text;
}

std::string Talk::properties() const {
  const std::vector<bool> now = session_.truths();
  std::string text;
  for (std::size_t i = 0; i < now.size(); ++i) {
    const sim::Property& property = session_.subject().properties[i];
    const std::string why = now[i] ? "" : why_false(property, session_.world());
    text += fmt::format("  {:<16} {}{}\n", property.name, now[i] ? "true" : "false", why);
  }
  return text;
}

std::string Talk::greeting() const {
  return fmt::format("{}, {}\n{}{}", session_.subject().title, session_.subject().dialect, here(),
                     choices(false));
}

Heard Talk::take_number(const std::string& number) {
  const std::vector<sim::Action> possible = session_.world().possible();
  const auto n = read_number<std::uint64_t>(number);
  if (!n || *n < 1 || *n > possible.size()) {
    return wrong(possible.empty() ? "no event is enabled; use 'back' to undo the last one"
                                  : fmt::format("there is no event {}, expected 1 to {}", number,
                                                possible.size()));
  }
  return take(possible[*n - 1]);
}

Heard Talk::take(sim::Action action) {
  const std::vector<bool> before = session_.truths();
  session_.take(action);
  return said(here() + changed_properties(before) + choices(false));
}

// Selects an event by keywords, which are more stable in scripts than list positions. If several
// events match, prefers the one that contains `query` as a substring.
Heard Talk::take_words(const std::string& words) {
  if (words.empty()) return wrong("expected take KEYWORDS, for example 'take B crashes'");
  std::vector<sim::Action> meant, closer;
  for (const sim::Action action : session_.world().possible()) {
    std::string text = event_words(action);
    std::replace(text.begin(), text.end(), '(', ' ');
    std::replace(text.begin(), text.end(), ')', ' ');
    if (!has_words(text, words)) continue;
    meant.push_back(action);
    if (text.find(words) != std::string::npos) closer.push_back(action);
  }
  if (closer.size() == 1) return take(closer.front());
  if (meant.size() == 1) return take(meant.front());
  if (meant.empty()) {
    return wrong(fmt::format("no enabled event matches '{0}'; use 'why {0}' for the reason", words));
  }
  std::string list;
  for (const sim::Action action : meant) list += "\n    " + event_words(action);
  return wrong(fmt::format("{} match '{}'; add keywords to select one:{}",
                           counted(meant.size(), "enabled event"), words, list));
}

Heard Talk::back(const Words& words) {
  const auto n =
      words.size() == 1 ? std::optional<std::uint64_t>(1) : read_number<std::uint64_t>(words[1]);
  if (words.size() > 2 || !n) return wrong("expected back [N]");
  if (*n > session_.at()) {
    return wrong(fmt::format("only {} can be undone", counted(session_.at(), "event")));
  }
  session_.go_to(session_.at() - static_cast<std::size_t>(*n));
  return said(here() + choices(false));
}

Heard Talk::go_to(const Words& words) {
  const auto n = words.size() == 2 ? read_number<std::uint64_t>(words[1]) : std::nullopt;
  if (!n) return wrong("expected goto N");
  if (*n > session_.known()) {
    return wrong(fmt::format("the trace has {}, expected 0 to {}", counted(session_.known(), "event"),
                             session_.known()));
  }
  session_.go_to(static_cast<std::size_t>(*n));
  return said(here() + choices(false));
}

Heard Talk::play(const Words& words) {
  const bool named = words.size() >= 2 && (words[1] == "timed" || words[1] == "random");
  const std::uint64_t events =
      words.size() >= 3 ? read_number<std::uint64_t>(words[2]).value_or(0) : 0;
  const auto seed =
      words.size() == 4 ? read_number<std::uint64_t>(words[3]) : std::optional<std::uint64_t>(1);
  if (!named || events < 1 || events > kPlayMax || !seed || words.size() > 4) {
    return wrong(
        fmt::format("expected play timed N or play random N, with N from 1 to {} and "
                    "an optional seed",
                    kPlayMax));
  }
  const std::vector<bool> before = session_.truths();
  const std::size_t begin = session_.at();
  const std::size_t taken = session_.play(
      words[1] == "timed" ? Session::Player::timed : Session::Player::random, events, *seed);
  std::string text;
  for (std::size_t i = begin; i < session_.at(); ++i) {
    const TimelineEvent& event = session_.story().events[i];
    const std::vector<std::string> changes = change_lines(event);
    if (changes.empty()) continue;
    text += fmt::format("{:>4}  {}\n", i + 1, event.sentence.text());
    for (const std::string& line : changes) text += fmt::format("        {}\n", line);
  }
  text +=
      fmt::format("simulated {}; events without effect are omitted\n", counted(taken, "event"));
  return said(text + changed_properties(before) + choices(false));
}

// An actor that is down has no local view, so only its status is printed.
Heard Talk::believe(const Words& words) const {
  if (words.size() > 2) return wrong("expected view [NODE]");
  if (words.size() == 2) {
    const auto& names = session_.subject().system->spec().names;
    if (std::find(names.begin(), names.end(), words[1]) == names.end()) {
      return wrong(fmt::format("unknown actor '{}'{}", words[1], suggestion(words[1], names)));
    }
  }
  std::string text, last, down;
  for (const sim::Fact& fact : sim::beliefs_of(session_.world())) {
    if (fact.who == down || (words.size() == 2 && fact.who != words[1])) continue;
    if (fact.who != last) text += fact.who + "\n";
    last = fact.who;
    text += "    " + fact.text + "\n";
    if (fact.subject == sim::kStatus && fact.value != sim::kPaused) down = fact.who;
  }
  return said(text.empty() ? "the local view is empty\n" : text);
}

Heard Talk::why(const std::string& words) const {
  if (split_words(words).empty()) {
    return wrong("expected why KEYWORDS, for example 'why B crashes' or 'why NODE B'");
  }
  std::string text;
  for (const std::string& line : why_not(session_, words)) text += "  " + line + "\n";
  return said(text);
}

Heard Talk::save(const Words& words) const {
  if (words.size() != 2) return wrong("expected save FILE");
  sim::Trace trace = empty_trace(session_.subject(), "replay");
  for (std::size_t i = 0; i < session_.at(); ++i) {
    trace.events.push_back({.at = {}, .sentence = session_.story().events[i].sentence.text()});
  }
  const std::vector<bool> now = session_.truths();
  for (std::size_t i = 0; i < now.size() && trace.property.empty(); ++i) {
    const sim::Property& property = session_.subject().properties[i];
    if (property.modality == sim::Modality::always && !now[i]) trace.property = property.name;
  }
  try {
    sim::write_trace(trace, words[1]);
  } catch (const InputError& error) {
    return wrong(error.what());
  }
  return said(fmt::format("saved {}: slotlab show {}\n", counted(trace.events.size(), "event"),
                          shell_word(words[1])));
}

Heard Talk::mark(const Words& words) {
  if (words.size() != 2) return wrong("expected mark NAME");
  session_.mark(words[1]);
  return said(fmt::format("bookmark '{}' set after {}\n", words[1], counted(session_.at(), "event")));
}

Heard Talk::go_to_mark(const Words& words) {
  if (words.size() != 2) return wrong("expected go NAME");
  if (!session_.go_to_mark(words[1])) {
    std::vector<std::string> names;
    for (const auto& [name, at] : session_.marks()) names.push_back(name);
    return wrong(names.empty() ? fmt::format("unknown bookmark '{}'; set one with 'mark NAME'", words[1])
                               : fmt::format("unknown bookmark '{}'{}", words[1],
                                             suggestion(words[1], names)));
  }
  return said(here() + choices(false));
}

Heard Talk::hear(const std::string& line) {
  const auto parts = split_words(line);
  const Words words(parts.begin(), parts.end());
  if (words.empty()) return said(here() + choices(false));
  const std::string& verb = words[0];
  if (verb.find_first_not_of("0123456789") == std::string::npos) {
    return words.size() == 1 ? take_number(verb) : wrong("expected one number");
  }
  if (verb == "take") return take_words(rest_of(line, verb));
  if (verb == "back") return back(words);
  if (verb == "goto") return go_to(words);
  if (verb == "play") return play(words);
  if (verb == "view" || verb == "show") return believe(words);
  if (verb == "why") return why(rest_of(line, verb));
  if (verb == "save") return save(words);
  if (verb == "mark") return mark(words);
  if (verb == "go") return go_to_mark(words);
  if (std::find(kCommands.begin(), kCommands.end(), verb) != kCommands.end() && words.size() > 1) {
    return wrong(fmt::format("{} takes no arguments", verb));
  }
  if (verb == "list") return said(choices(true));
  if (verb == "changed") return said(here());
  if (verb == "check") return said(properties());
  if (verb == "help") return said(kHelp);
  if (verb == "quit") return {.text = "", .wrong = false, .quit = true};
  if (verb == "trace") {
    Timeline past = session_.story();
    past.events.resize(session_.at());
    return said(past.events.empty() ? "the trace is empty\n" : timeline_text(past));
  }
  if (verb == "marks") {
    std::string text;
    for (const auto& [name, at] : session_.marks()) {
      text += fmt::format("  {}   after {}\n", name, counted(at, "event"));
    }
    return said(text.empty() ? "no bookmarks\n" : text);
  }
  return wrong(fmt::format("unknown command '{}'{}", verb, suggestion(verb, kCommands)));
}

}  // namespace slotlab::cli
