// Tokenizes a command and classifies its arguments using the node's command table.
#include "models/scenario/command_parser.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/node/modules.h"
#include "models/protocol/key_slot.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {

namespace {

using oper::CommandArg;
using protocol::Slot;
using protocol::SlotRange;

struct CommandToken {
  std::string text;
  bool verbatim = false;  // single-quoted
};

bool is_id(const std::string& text) {
  return text.size() == 40 && text.find_first_not_of("0123456789abcdef") == std::string::npos;
}

// Splits at whitespace. Text in single or double quotes forms one token.
std::vector<CommandToken> tokenize_command(const Value& value, const std::string& line) {
  std::vector<CommandToken> tokens;
  for (std::size_t i = 0; i < line.size();) {
    if (line[i] == ' ' || line[i] == '\t' || line[i] == '\n') {
      ++i;
    } else if (line[i] == '\'' || line[i] == '"') {
      const std::size_t end = line.find(line[i], i + 1);
      if (end == std::string::npos) value.fail("unterminated quote in the command");
      tokens.push_back({line.substr(i + 1, end - i - 1), line[i] == '\''});
      i = end + 1;
    } else {
      const std::size_t end = std::min(line.find_first_of(" \t\n", i), line.size());
      tokens.push_back({line.substr(i, end - i), false});
      i = end;
    }
  }
  return tokens;
}

class CommandParser {
 public:
  CommandParser(const Value& value, const std::vector<std::string>& nodes, bool allows_unknown)
      : value_(value),
        nodes_(nodes),
        allows_unknown_(allows_unknown),
        tokens_(tokenize_command(value, value.text("a command"))) {
    out_.command_text = {.value = value.text(), .at = value.at()};
    for (CommandToken& token : tokens_) {
      // A script expands placeholders such as <A.id> when it sends the command.
      if (allows_unknown && !token.verbatim) check_placeholders(value, token.text, nodes);
      if (allows_unknown && token.text.starts_with('<') && token.text.ends_with('>')) {
        token.verbatim = true;
      }
      if (allows_unknown && !token.verbatim) reject_transcript_notation(token.text);
      out_.args.emplace_back(token.text);
    }
  }

  oper::PlanCommand parse() {
    if (tokens_.empty()) value_.expected("a command");
    if (tokens_.size() > 1000) value_.fail("the command has more than 1000 arguments");
    if (!allows_unknown_ && equals_ignore_case(tokens_[0].text, "SHUTDOWN")) {
      value_.fail(
          "SHUTDOWN is no step of an operator; stop the node with a fault such as "
          "'faults: [{crash: NODE, restart: never, after-step: STEP}]'");
    }
    const node::CommandSpec* spec = find_command(0, "", "command");
    if (spec != nullptr && spec->name == "cluster") {
      if (tokens_.size() < 2) value_.fail("CLUSTER needs a subcommand, such as CLUSTER NODES");
      spec = find_command(1, "cluster|", "subcommand of CLUSTER");
    }
    if (spec != nullptr) parse_arguments(*spec);
    return std::move(out_);
  }

 private:
  // A server would get this text as it is, and two builds would agree in their errors.
  void reject_transcript_notation(const std::string& text) const {
    if (!text.starts_with('%') && !text.starts_with('@')) return;
    for (const std::string& node : nodes_) {
      if (text == "@" + node)
        value_.fail(fmt::format("{} is no placeholder; write <{}.id>", quote_input(text), node));
      if (!text.starts_with("%" + node + ".ip") && !text.starts_with("%" + node + ".port"))
        continue;
      value_.fail(fmt::format("{0} is no placeholder; write <{1}.host> or <{1}.port>",
                              quote_input(text), node));
    }
  }

  // Parses the arguments that the command table declares as nodes, slots or keys.
  void parse_arguments(const node::CommandSpec& spec) {
    using ArgKind = node::CommandSpec::ArgKind;
    switch (spec.arg_kind) {
      case ArgKind::none:
      case ArgKind::counted_keys:  // no modelled command has these two kinds
      case ArgKind::stream_keys:
        return;
      case ArgKind::setslot:
        return parse_setslot();
      case ArgKind::migrate:
        if (tokens_.size() > 1) resolve_node(1, CommandArg::Kind::node_address);
        return parse_migrate_keys();
      case ArgKind::migration:
        return parse_migration(static_cast<std::size_t>(spec.first));
      case ArgKind::address:
        // A node name replaces both the host and the port.
        if (tokens_.size() == 3) resolve_node(2, CommandArg::Kind::node_address);
        return;
      case ArgKind::keys:
      case ArgKind::slots:
      case ArgKind::ranges:
      case ArgKind::nodes:
        break;
    }
    const auto count = static_cast<int>(tokens_.size());
    const int end = std::min(count, spec.last < 0 ? count + spec.last + 1 : spec.last + 1);
    for (int pos = spec.first; pos < end; pos += spec.step) {
      const auto i = static_cast<std::size_t>(pos);
      if (spec.arg_kind == ArgKind::keys) add_key_slot(i);
      if (spec.arg_kind == ArgKind::slots) add_slot(i);
      if (spec.arg_kind == ArgKind::ranges && pos + 1 < end) add_slot_range(i);
      if (spec.arg_kind == ArgKind::nodes) resolve_node(i, CommandArg::Kind::node_id);
    }
  }

  void parse_setslot() {
    static const std::vector<std::string> kActions = {"MIGRATING", "IMPORTING", "STABLE", "NODE"};
    if (tokens_.size() < 4) {
      value_.fail("CLUSTER SETSLOT needs a slot and an action: " + format_alternatives(kActions));
    }
    add_slot(2);
    const std::string action = to_upper(tokens_[3].text);
    if (!tokens_[3].verbatim && !contains(kActions, action)) {
      fail_unknown(3, "action of SETSLOT", kActions);
    }
    if (action == "STABLE" || (tokens_[3].verbatim && tokens_.size() < 5)) return;
    if (tokens_.size() < 5) value_.fail(fmt::format("SETSLOT {} needs a node", action));
    resolve_node(4, CommandArg::Kind::node_id);
  }

  // Two consecutive numbers are a slot range, and NODE or SOURCE is followed by a node. Other
  // tokens are skipped.
  void parse_migration(std::size_t i) {
    const auto is_number = [&](std::size_t pos) {
      return pos < tokens_.size() && read_number<std::int64_t>(tokens_[pos].text).has_value();
    };
    while (i < tokens_.size()) {
      const std::string word = to_upper(tokens_[i].text);
      if (is_number(i) && is_number(i + 1)) {
        add_slot_range(i);
        i += 2;
      } else if ((word == "NODE" || word == "SOURCE") && i + 1 < tokens_.size()) {
        resolve_node(i + 1, CommandArg::Kind::node_id);
        i += 2;
      } else {
        ++i;
      }
    }
  }

  // Looks up `prefix` plus token `i` in the command table. Commands that are not modelled count as
  // unknown. An unknown token yields nullptr if it is single-quoted and an error otherwise.
  const node::CommandSpec* find_command(std::size_t i, const std::string& prefix,
                                        const char* noun) {
    std::vector<std::string> candidates;
    for (const node::CommandSpec& spec : node::command_specs()) {
      if (spec.has('?') || !spec.name.starts_with(prefix)) continue;
      const std::string_view name = spec.name.substr(prefix.size());
      if (name.find('|') != std::string_view::npos) continue;
      candidates.push_back(to_upper(name));
      if (candidates.back() == to_upper(tokens_[i].text)) return &spec;
    }
    if (!tokens_[i].verbatim && !allows_unknown_) fail_unknown(i, noun, candidates);
    return nullptr;
  }

  [[noreturn]] void fail_unknown(std::size_t i, const char* noun,
                                 const std::vector<std::string>& candidates) const {
    const std::string hint = did_you_mean(tokens_[i].text, candidates);
    value_.fail(fmt::format("{} is not a supported {}{}", quote_input(tokens_[i].text), noun,
                            hint.empty() ? "; expected " + format_alternatives(candidates) : hint));
  }

  void add_slot(std::size_t i) {
    if (tokens_[i].verbatim) return;
    const Slot slot = parse_slot(value_, tokens_[i].text);
    out_.args[i].kind = CommandArg::Kind::slot;
    out_.slots.push_back({slot, slot});
  }

  void add_slot_range(std::size_t i) {
    if (tokens_[i].verbatim || tokens_[i + 1].verbatim) return;
    const SlotRange range{parse_slot(value_, tokens_[i].text),
                          parse_slot(value_, tokens_[i + 1].text)};
    if (range.first > range.last) {
      value_.fail(fmt::format("the range {} {} ends before it begins", range.first, range.last));
    }
    out_.args[i].kind = out_.args[i + 1].kind = CommandArg::Kind::slot;
    out_.slots.push_back(range);
  }

  void resolve_node(std::size_t i, CommandArg::Kind kind) {
    const std::string& name = tokens_[i].text;
    if (tokens_[i].verbatim || is_id(name)) return;
    // MIGRATE and MEET also accept a literal host and port.
    const bool is_host =
        kind == CommandArg::Kind::node_address && i + 1 < tokens_.size() && contains(name, '.');
    if (contains(nodes_, name)) {
      out_.args[i].kind = kind;
    } else if (!is_host) {
      value_.fail(format_unknown("node", name, nodes_));
    }
  }

  void add_key_slot(std::size_t i) {
    const Slot slot = protocol::key_slot(tokens_[i].text);
    out_.args[i].kind = CommandArg::Kind::key;
    out_.slots.push_back({slot, slot});
  }

  // Syntax: MIGRATE node key db timeout ... If the key is empty, the keys follow KEYS.
  void parse_migrate_keys() {
    const std::size_t shift = tokens_.size() > 1 && tokens_[1].text.find('.') != std::string::npos;
    if (tokens_.size() <= 2 + shift) return;
    if (!tokens_[2 + shift].text.empty()) add_key_slot(2 + shift);
    bool after = false;
    for (std::size_t i = 5 + shift; i < tokens_.size(); ++i) {
      if (after) add_key_slot(i);
      after = after || to_upper(tokens_[i].text) == "KEYS";
    }
  }

  const Value& value_;
  const std::vector<std::string>& nodes_;
  bool allows_unknown_;
  std::vector<CommandToken> tokens_;
  oper::PlanCommand out_;
};

}  // namespace

void check_placeholders(const Value& value, std::string_view text,
                        const std::vector<std::string>& nodes) {
  for (const std::string_view part : split(text, '>')) {
    const std::size_t start = part.rfind('<');
    const std::size_t dot = part.find('.', start);
    if (dot == part.npos || part.data() + part.size() == text.data() + text.size()) continue;
    const std::string_view name = part.substr(start + 1, dot - start - 1);
    const std::string_view field = part.substr(dot + 1);
    const bool is_field = field == "id" || field == "host" || field == "port" || field == "old.id";
    if (is_field == contains(nodes, name)) continue;
    value.fail(
        fmt::format("unknown placeholder {}; expected a node, then .id, .host, .port or "
                    ".old.id",
                    quote_input(std::string(part.substr(start)) + ">")));
  }
}

oper::PlanCommand parse_command(const Value& value, const std::vector<std::string>& nodes,
                                bool allows_unknown) {
  return CommandParser(value, nodes, allows_unknown).parse();
}

Slot parse_slot(const Value& value, const std::string& token) {
  if (const auto slot = protocol::parse_slot(token)) return *slot;
  value.fail(
      fmt::format("{}: {} is not a slot; slots are 0 to 16383", value.label(), quote_input(token)));
}

}  // namespace slotlab::scenario
