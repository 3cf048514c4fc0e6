#include "tools/cli/commands/step/repl.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <sstream>

#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "sim/base/suggestion.h"
#include "sim/base/text.h"
#include "tools/analysis/check/make_trace.h"
#include "tools/cli/commands/options.h"
#include "tools/cli/commands/step/disabled_events.h"
#include "tools/cli/report/shell_quote.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kMaxListedEvents = 24;  // The `list` command has no limit.
constexpr std::uint64_t kMaxPlayEvents = 100'000;

const std::vector<std::string> kReplCommands = {"take", "list",    "back",  "goto",  "play", "view",
                                                "show", "changed", "trace", "check", "why",  "save",
                                                "mark", "go",      "marks", "help",  "quit"};

constexpr const char* kReplHelp =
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

ReplResult repl_output(std::string text) { return {.text = std::move(text)}; }

ReplResult repl_error(const std::string& message) {
  return {.text = message + "\n", .failed = true};
}

std::string text_after(const std::string& line, const std::string& first) {
  const std::size_t begin = line.find(first) + first.size();
  const std::size_t position = line.find_first_not_of(" \t", begin);
  return position == std::string::npos
             ? ""
             : line.substr(position, line.find_last_not_of(" \t\r") + 1 - position);
}

// Returns a suffix such as ": slot 7 has no owner", or "" if the property gives no detail.
std::string format_violation_suffix(const sim::Property& property, const sim::World& world) {
  const std::string detail = property.explain ? property.explain(world) : "";
  return detail.empty() ? "" : ": " + detail;
}

}  // namespace

Repl::Repl(StepSession& session) : session_(session) {}

std::string Repl::format_action(sim::Action action) const {
  const sim::EventLabel label = session_.world().describe(action);
  // Operator steps also show their number or name in the procedure.
  if (label.step.empty()) return label.text();
  return fmt::format("{}   (step {})", label.text(), label.step);
}

std::string Repl::format_enabled_events(bool all) const {
  const std::vector<sim::Action> enabled = session_.world().enabled_actions();
  if (enabled.empty()) return "no event is enabled\n";
  std::string text = "enabled events:\n";
  const std::size_t shown = all ? enabled.size() : std::min(enabled.size(), kMaxListedEvents);
  for (std::size_t i = 0; i < shown; ++i) {
    text += fmt::format("{:>4}  {}\n", i + 1, format_action(enabled[i]));
  }
  if (shown < enabled.size()) {
    text += fmt::format("      and {} more; use 'list' to see all\n", enabled.size() - shown);
  }
  return text;
}

std::string Repl::format_position() const {
  if (session_.position() == 0) return "initial state\n";
  const TimelineEvent& event = session_.history().events[session_.position() - 1];
  std::string text = fmt::format("event {}: {}\n", session_.position(), event.label.text());
  for (const std::string& line : format_event_changes(event)) text += "    " + line + "\n";
  for (const auto& reply : select_notable_replies(event))
    text += "    " + format_timeline_reply(reply) + "\n";
  for (const sim::Note& note : event.notes) text += "    (" + sim::format_note(note) + ")\n";
  if (session_.history_size() > session_.position()) {
    text += fmt::format("    ({} to redo: goto {})\n",
                        format_count(session_.history_size() - session_.position(), "event"),
                        session_.history_size());
  }
  return text;
}

std::string Repl::format_property_changes(const std::vector<bool>& before) const {
  const std::vector<bool> values = session_.evaluate_properties();
  std::string text;
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (values[i] == before[i]) continue;
    const sim::Property& property = session_.target().properties[i];
    const std::string detail = values[i] ? "" : format_violation_suffix(property, session_.world());
    text +=
        fmt::format("    {} is now {}{}\n", property.name, values[i] ? "true" : "false", detail);
  }
  return text;
}

std::string Repl::format_property_values() const {
  const std::vector<bool> values = session_.evaluate_properties();
  std::string text;
  for (std::size_t i = 0; i < values.size(); ++i) {
    const sim::Property& property = session_.target().properties[i];
    const std::string detail = values[i] ? "" : format_violation_suffix(property, session_.world());
    text += fmt::format("  {:<16} {}{}\n", property.name, values[i] ? "true" : "false", detail);
  }
  return text;
}

std::string Repl::format_banner() const {
  return fmt::format("{}, {}\n{}{}", session_.target().title, session_.target().dialect,
                     format_position(), format_enabled_events(false));
}

ReplResult Repl::take_by_number(const std::string& number) {
  const std::vector<sim::Action> enabled = session_.world().enabled_actions();
  const auto n = read_number<std::uint64_t>(number);
  if (!n || *n < 1 || *n > enabled.size()) {
    return repl_error(enabled.empty() ? "no event is enabled; use 'back' to undo the last one"
                                      : fmt::format("there is no event {}, expected 1 to {}",
                                                    number, enabled.size()));
  }
  return take(enabled[*n - 1]);
}

ReplResult Repl::take(sim::Action action) {
  const std::vector<bool> before = session_.evaluate_properties();
  session_.take(action);
  return repl_output(format_position() + format_property_changes(before) +
                     format_enabled_events(false));
}

// Selects an event by keywords, which are more stable in scripts than list positions. If several
// events match, prefers the one that contains `query` as a substring.
ReplResult Repl::take_by_keywords(const std::string& query) {
  if (query.empty()) return repl_error("expected take KEYWORDS, for example 'take B crashes'");
  std::vector<sim::Action> matches, exact_matches;
  for (const sim::Action action : session_.world().enabled_actions()) {
    std::string text = format_action(action);
    std::replace(text.begin(), text.end(), '(', ' ');
    std::replace(text.begin(), text.end(), ')', ' ');
    if (!matches_keywords(text, query)) continue;
    matches.push_back(action);
    if (text.find(query) != std::string::npos) exact_matches.push_back(action);
  }
  if (exact_matches.size() == 1) return take(exact_matches.front());
  if (matches.size() == 1) return take(matches.front());
  if (matches.empty()) {
    return repl_error(
        fmt::format("no enabled event matches '{0}'; use 'why {0}' for the reason", query));
  }
  std::string list;
  for (const sim::Action action : matches) list += "\n    " + format_action(action);
  return repl_error(fmt::format("{} match '{}'; add keywords to select one:{}",
                                format_count(matches.size(), "enabled event"), query, list));
}

ReplResult Repl::back(const Args& args) {
  const auto n =
      args.size() == 1 ? std::optional<std::uint64_t>(1) : read_number<std::uint64_t>(args[1]);
  if (args.size() > 2 || !n) return repl_error("expected back [N]");
  if (*n > session_.position()) {
    return repl_error(
        fmt::format("only {} can be undone", format_count(session_.position(), "event")));
  }
  session_.go_to(session_.position() - static_cast<std::size_t>(*n));
  return repl_output(format_position() + format_enabled_events(false));
}

ReplResult Repl::go_to(const Args& args) {
  const auto n = args.size() == 2 ? read_number<std::uint64_t>(args[1]) : std::nullopt;
  if (!n) return repl_error("expected goto N");
  if (*n > session_.history_size()) {
    return repl_error(fmt::format("the trace has {}, expected 0 to {}",
                                  format_count(session_.history_size(), "event"),
                                  session_.history_size()));
  }
  session_.go_to(static_cast<std::size_t>(*n));
  return repl_output(format_position() + format_enabled_events(false));
}

ReplResult Repl::play(const Args& args) {
  const bool has_driver = args.size() >= 2 && (args[1] == "timed" || args[1] == "random");
  const std::uint64_t events =
      args.size() >= 3 ? read_number<std::uint64_t>(args[2]).value_or(0) : 0;
  const auto seed =
      args.size() == 4 ? read_number<std::uint64_t>(args[3]) : std::optional<std::uint64_t>(1);
  if (!has_driver || events < 1 || events > kMaxPlayEvents || !seed || args.size() > 4) {
    return repl_error(
        fmt::format("expected play timed N or play random N, with N from 1 to {} and "
                    "an optional seed",
                    kMaxPlayEvents));
  }
  const std::vector<bool> before = session_.evaluate_properties();
  const std::size_t begin = session_.position();
  const std::size_t executed = session_.play(
      args[1] == "timed" ? StepSession::Driver::timed : StepSession::Driver::random, events, *seed);
  std::string text;
  for (std::size_t i = begin; i < session_.position(); ++i) {
    const TimelineEvent& event = session_.history().events[i];
    const std::vector<std::string> changes = format_event_changes(event);
    if (changes.empty()) continue;
    text += fmt::format("{:>4}  {}\n", i + 1, event.label.text());
    for (const std::string& line : changes) text += fmt::format("        {}\n", line);
  }
  text += fmt::format("simulated {}; events without effect are omitted\n",
                      format_count(executed, "event"));
  return repl_output(text + format_property_changes(before) + format_enabled_events(false));
}

// An actor that is down has no local view, so only its status is printed.
ReplResult Repl::view(const Args& args) const {
  if (args.size() > 2) return repl_error("expected view [NODE]");
  if (args.size() == 2) {
    const auto& names = session_.target().system->spec().names;
    if (std::find(names.begin(), names.end(), args[1]) == names.end()) {
      return repl_error(
          fmt::format("unknown actor '{}'{}", args[1], format_name_hint(args[1], names)));
    }
  }
  std::string text, last, down;
  for (const sim::Fact& fact : sim::collect_local_views(session_.world())) {
    if (fact.actor == down || (args.size() == 2 && fact.actor != args[1])) continue;
    if (fact.actor != last) text += fact.actor + "\n";
    last = fact.actor;
    text += "    " + fact.text + "\n";
    if (fact.subject == sim::kStatus && fact.value != sim::kPaused) down = fact.actor;
  }
  return repl_output(text.empty() ? "the local view is empty\n" : text);
}

ReplResult Repl::why(const std::string& query) const {
  if (split_whitespace(query).empty()) {
    return repl_error("expected why KEYWORDS, for example 'why B crashes' or 'why NODE B'");
  }
  std::string text;
  for (const std::string& line : explain_disabled_events(session_, query))
    text += "  " + line + "\n";
  return repl_output(text);
}

ReplResult Repl::save(const Args& args) const {
  if (args.size() != 2) return repl_error("expected save FILE");
  sim::Trace trace = make_empty_trace(session_.target(), "replay");
  for (std::size_t i = 0; i < session_.position(); ++i) {
    trace.events.push_back(sim::make_trace_event(session_.history().events[i].label));
  }
  const std::vector<bool> values = session_.evaluate_properties();
  for (std::size_t i = 0; i < values.size() && trace.property.empty(); ++i) {
    const sim::Property& property = session_.target().properties[i];
    if (property.modality == sim::Modality::always && !values[i]) trace.property = property.name;
  }
  try {
    sim::write_trace(trace, args[1]);
  } catch (const InputError& error) {
    return repl_error(error.what());
  }
  return repl_output(fmt::format("saved {}: slotlab show {}\n",
                                 format_count(trace.events.size(), "event"), shell_quote(args[1])));
}

ReplResult Repl::set_bookmark(const Args& args) {
  if (args.size() != 2) return repl_error("expected mark NAME");
  session_.set_bookmark(args[1]);
  return repl_output(fmt::format("bookmark '{}' set after {}\n", args[1],
                                 format_count(session_.position(), "event")));
}

ReplResult Repl::go_to_bookmark(const Args& args) {
  if (args.size() != 2) return repl_error("expected go NAME");
  if (!session_.go_to_bookmark(args[1])) {
    std::vector<std::string> names;
    for (const auto& [name, position] : session_.bookmarks()) names.push_back(name);
    return repl_error(
        names.empty()
            ? fmt::format("unknown bookmark '{}'; set one with 'mark NAME'", args[1])
            : fmt::format("unknown bookmark '{}'{}", args[1], format_name_hint(args[1], names)));
  }
  return repl_output(format_position() + format_enabled_events(false));
}

ReplResult Repl::execute(const std::string& line) {
  const auto parts = split_whitespace(line);
  const Args args(parts.begin(), parts.end());
  if (args.empty()) return repl_output(format_position() + format_enabled_events(false));
  const std::string& command = args[0];
  if (command.find_first_not_of("0123456789") == std::string::npos) {
    return args.size() == 1 ? take_by_number(command) : repl_error("expected one number");
  }
  if (command == "take") return take_by_keywords(text_after(line, command));
  if (command == "back") return back(args);
  if (command == "goto") return go_to(args);
  if (command == "play") return play(args);
  if (command == "view" || command == "show") return view(args);
  if (command == "why") return why(text_after(line, command));
  if (command == "save") return save(args);
  if (command == "mark") return set_bookmark(args);
  if (command == "go") return go_to_bookmark(args);
  if (std::find(kReplCommands.begin(), kReplCommands.end(), command) != kReplCommands.end() &&
      args.size() > 1) {
    return repl_error(fmt::format("{} takes no arguments", command));
  }
  if (command == "list") return repl_output(format_enabled_events(true));
  if (command == "changed") return repl_output(format_position());
  if (command == "check") return repl_output(format_property_values());
  if (command == "help") return repl_output(kReplHelp);
  if (command == "quit") return {.text = "", .failed = false, .quit = true};
  if (command == "trace") {
    Timeline past = session_.history();
    past.events.resize(session_.position());
    return repl_output(past.events.empty() ? "the trace is empty\n" : format_timeline(past));
  }
  if (command == "marks") {
    std::string text;
    for (const auto& [name, position] : session_.bookmarks()) {
      text += fmt::format("  {}   after {}\n", name, format_count(position, "event"));
    }
    return repl_output(text.empty() ? "no bookmarks\n" : text);
  }
  return repl_error(
      fmt::format("unknown command '{}'{}", command, format_name_hint(command, kReplCommands)));
}

}  // namespace slotlab::cli
