// Tokenizes a command and classifies its arguments using the node's command table.
#include "models/scenario/command_parser.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "models/node/modules.h"
#include "models/protocol/key_slot.h"
#include "sim/base/text.h"

namespace slotlab::scenario {

namespace {

using protocol::Slot;
using protocol::SlotRange;

struct Word {
  std::string text;
  bool verbatim = false;  // single-quoted
};

bool is_id(const std::string& text) {
  return text.size() == 40 && text.find_first_not_of("0123456789abcdef") == std::string::npos;
}

// Splits at whitespace. Text in single or double quotes forms one token.
std::vector<Word> split(const Value& value, const std::string& line) {
  std::vector<Word> words;
  for (std::size_t i = 0; i < line.size();) {
    if (line[i] == ' ' || line[i] == '\t' || line[i] == '\n') {
      ++i;
    } else if (line[i] == '\'' || line[i] == '"') {
      const std::size_t end = line.find(line[i], i + 1);
      if (end == std::string::npos) value.fail("unterminated quote in the command");
      words.push_back({line.substr(i + 1, end - i - 1), line[i] == '\''});
      i = end + 1;
    } else {
      const std::size_t end = std::min(line.find_first_of(" \t\n", i), line.size());
      words.push_back({line.substr(i, end - i), false});
      i = end;
    }
  }
  return words;
}

class CommandParser {
 public:
  CommandParser(const Value& value, const std::vector<std::string>& nodes)
      : value_(value), nodes_(nodes), words_(split(value, value.text("a command"))) {
    out_.typed = {.value = value.text(), .at = value.at()};
    for (const Word& word : words_) {
      out_.words.push_back({.kind = CommandWord::Kind::plain, .text = word.text});
    }
  }

  CommandSpec parse() {
    if (words_.empty()) value_.expected("a command");
    if (words_.size() > 1000) value_.fail("the command has more than 1000 arguments");
    const node::CommandRow* row = known(0, "", "command");
    if (row != nullptr && row->name == "cluster") {
      if (words_.size() < 2) value_.fail("CLUSTER needs a subcommand, such as CLUSTER NODES");
      row = known(1, "cluster|", "subcommand of CLUSTER");
    }
    if (row != nullptr) name_things(*row);
    return std::move(out_);
  }

 private:
  // Parses the arguments that the command table declares as nodes, slots or keys.
  void name_things(const node::CommandRow& row) {
    using Names = node::CommandRow::Names;
    switch (row.names) {
      case Names::nothing:
        return;
      case Names::setslot:
        return setslot();
      case Names::migrate:
        if (words_.size() > 1) node(1, CommandWord::Kind::node_address);
        return migrate_keys();
      case Names::migration:
        return migration(static_cast<std::size_t>(row.first));
      case Names::address:
        // A node name replaces both the host and the port.
        if (words_.size() == 3) node(2, CommandWord::Kind::node_address);
        return;
      case Names::keys:
      case Names::slots:
      case Names::ranges:
      case Names::nodes:
        break;
    }
    const auto count = static_cast<int>(words_.size());
    const int end = std::min(count, row.last < 0 ? count + row.last + 1 : row.last + 1);
    for (int at = row.first; at < end; at += row.step) {
      const auto i = static_cast<std::size_t>(at);
      if (row.names == Names::keys) key(i);
      if (row.names == Names::slots) add_slot(i);
      if (row.names == Names::ranges && at + 1 < end) slots(i);
      if (row.names == Names::nodes) node(i, CommandWord::Kind::node_id);
    }
  }

  void setslot() {
    static const std::vector<std::string> kActions = {"MIGRATING", "IMPORTING", "STABLE", "NODE"};
    if (words_.size() < 4) {
      value_.fail("CLUSTER SETSLOT needs a slot and an action: " + one_of(kActions));
    }
    add_slot(2);
    const std::string action = upper(words_[3].text);
    if (!words_[3].verbatim && std::ranges::find(kActions, action) == kActions.end()) {
      unknown(3, "action of SETSLOT", kActions);
    }
    if (action == "STABLE") return;
    if (words_.size() < 5) value_.fail(fmt::format("SETSLOT {} needs a node", action));
    node(4, CommandWord::Kind::node_id);
  }

  // Two consecutive numbers are a slot range, and NODE is followed by a node. Other tokens are
  // skipped.
  void migration(std::size_t i) {
    const auto is_number = [&](std::size_t at) {
      return at < words_.size() && read_number<std::int64_t>(words_[at].text).has_value();
    };
    while (i < words_.size()) {
      if (is_number(i) && is_number(i + 1)) {
        slots(i);
        i += 2;
      } else if (upper(words_[i].text) == "NODE" && i + 1 < words_.size()) {
        node(i + 1, CommandWord::Kind::node_id);
        i += 2;
      } else {
        ++i;
      }
    }
  }

  // Looks up `prefix` plus token `i` in the command table. Commands that are not modelled count as
  // unknown. An unknown token yields nullptr if it is single-quoted and an error otherwise.
  const node::CommandRow* known(std::size_t i, const std::string& prefix, const char* what) {
    std::vector<std::string> others;
    for (const node::CommandRow& row : node::command_rows()) {
      if (row.has('?') || !row.name.starts_with(prefix)) continue;
      const std::string_view name = row.name.substr(prefix.size());
      if (name.find('|') != std::string_view::npos) continue;
      others.push_back(upper(name));
      if (others.back() == upper(words_[i].text)) return &row;
    }
    if (!words_[i].verbatim) unknown(i, what, others);
    return nullptr;
  }

  [[noreturn]] void unknown(std::size_t i, const char* what,
                            const std::vector<std::string>& others) const {
    const std::string hint = did_you_mean(words_[i].text, others);
    value_.fail(fmt::format("{} is not a supported {}{}", in_quotes(words_[i].text),
                            what, hint.empty() ? "; expected " + one_of(others) : hint));
  }

  void add_slot(std::size_t i) {
    if (words_[i].verbatim) return;
    const Slot slot = parse_slot(value_, words_[i].text);
    out_.slots.push_back({slot, slot});
  }

  void slots(std::size_t i) {
    if (words_[i].verbatim || words_[i + 1].verbatim) return;
    const SlotRange range{parse_slot(value_, words_[i].text),
                          parse_slot(value_, words_[i + 1].text)};
    if (range.first > range.last) {
      value_.fail(fmt::format("the range {} {} ends before it begins", range.first, range.last));
    }
    out_.slots.push_back(range);
  }

  void node(std::size_t i, CommandWord::Kind kind) {
    const std::string& name = words_[i].text;
    if (words_[i].verbatim || is_id(name)) return;
    if (std::find(nodes_.begin(), nodes_.end(), name) == nodes_.end()) {
      // MIGRATE and MEET also accept a literal host and port.
      if (kind == CommandWord::Kind::node_address && i + 1 < words_.size() &&
          name.find('.') != std::string::npos) {
        return;
      }
      value_.fail(fmt::format("unknown node {}; expected {}{}", in_quotes(name),
                              one_of(nodes_), did_you_mean(name, nodes_)));
    }
    out_.words[i].kind = kind;
  }

  void key(std::size_t i) {
    const Slot slot = protocol::key_slot(words_[i].text);
    out_.slots.push_back({slot, slot});
  }

  // Syntax: MIGRATE node key db timeout ... If the key is empty, the keys follow KEYS.
  void migrate_keys() {
    const std::size_t shift = words_.size() > 1 && words_[1].text.find('.') != std::string::npos;
    if (words_.size() <= 2 + shift) return;
    if (!words_[2 + shift].text.empty()) key(2 + shift);
    bool after = false;
    for (std::size_t i = 5 + shift; i < words_.size(); ++i) {
      if (after) key(i);
      after = after || upper(words_[i].text) == "KEYS";
    }
  }

  const Value& value_;
  const std::vector<std::string>& nodes_;
  std::vector<Word> words_;
  CommandSpec out_;
};

}  // namespace

CommandSpec parse_command(const Value& value, const std::vector<std::string>& nodes) {
  return CommandParser(value, nodes).parse();
}

Slot parse_slot(const Value& value, const std::string& word) {
  const auto slot = protocol::read_slot(word);
  if (!slot) {
    value.fail(
        fmt::format("{}: {} is not a slot; slots are 0 to 16383", value.what(), in_quotes(word)));
  }
  return *slot;
}

}  // namespace slotlab::scenario
