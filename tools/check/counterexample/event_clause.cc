#include "tools/check/counterexample/event_clause.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "models/operator/plan.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab {

std::string format_operator_step(const sim::EventLabel& label) {
  // "operator" is the default name of a scenario's only operator.
  const std::string step = "step " + oper::quote_label(label.step);
  return label.from == "operator" || label.step.starts_with(label.from) ? step
                                                                        : label.from + "'s " + step;
}

std::string format_event_clause(const sim::EventLabel& label, sim::ActionKind kind) {
  if (!label.summary.empty()) return label.from + " " + label.summary;  // "A sends B a heartbeat"
  if (label.to.empty()) return label.text();                            // no receiver: "B crashes"
  if (!label.step.empty()) {                                            // an operator's command
    return fmt::format("{} reaches {}{}", format_operator_step(label), label.to,
                       kind == sim::ActionKind::drop_reply ? " and its reply is lost" : "");
  }
  if (kind == sim::ActionKind::deliver) {
    return fmt::format("{} receives \"{}\" from {}", label.to, label.description, label.from);
  }
  // All clients are one actor, and `instance` names the one that sends.
  const std::string& sender = label.instance.empty() ? label.from : label.instance;
  return fmt::format("{} sends \"{}\" to {}", sender, label.description, label.to);
}

std::string make_sentence(std::string clause) {
  // Only these first words are capitalized. Any other may be the name of a node, key or command.
  static const auto kWords = split_whitespace(
      "a acknowledged add after all also among an any at because both client clients commands data "
      "documented done every for gossip if in incomplete interrupted it its keys memory messages "
      "migration neither no nothing of on only operator outage read replaced replica replication "
      "run send slot slots start step steps the there they this time two unaware undocumented "
      "unfinished unmodified up use wait when with");
  if (contains(kWords, clause.substr(0, clause.find_first_of(" :")))) {
    clause[0] = static_cast<char>(clause[0] - 'a' + 'A');
  }
  return clause.ends_with('.') || clause.ends_with(".\"") ? clause : clause + ".";
}

std::string abbreviate_command(const std::vector<std::string>& args) {
  static const std::set<std::string_view> kWithSubcommand = {"FAILOVER", "MIGRATION", "SETSLOT"};
  std::vector<std::string> words = map_to_vector(args, to_upper);
  const bool is_cluster_command = words.size() > 1 && words[0] == "CLUSTER";
  if (is_cluster_command) words.erase(words.begin());
  if (words.empty()) return {};
  if (words[0] == "CONFIG") return join_with_spaces(words);  // The operands say what it does.
  // An operand may be spelled like a subcommand, so only its position identifies one.
  const std::size_t next = words[0] == "SETSLOT" ? 2 : 1;  // SETSLOT has the slot first
  const bool has_subcommand =
      is_cluster_command && kWithSubcommand.contains(words[0]) && next < words.size();
  return has_subcommand ? fmt::format("{} {}", words[0], words[next]) : words[0];
}

}  // namespace slotlab
