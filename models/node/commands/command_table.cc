// Command lookup and argument validation.
#include "models/node/commands/command_table.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/node/modules.h"
#include "models/protocol/missing_commands.h"

namespace slotlab::node {
namespace {

using protocol::Rule;
using protocol::Text;
using Names = CommandRow::Names;

const std::vector<const CommandRow*>& rows_by_name() {
  static const std::vector<const CommandRow*> kSorted = [] {
    std::vector<const CommandRow*> rows;
    for (const CommandRow& row : command_rows()) rows.push_back(&row);
    std::ranges::stable_sort(rows, {}, &CommandRow::name);
    return rows;
  }();
  return kSorted;
}

// REQUIRES: `name` is lower case.
const CommandRow* row_named(const Context& context, std::string_view name) {
  if (protocol::lacks_command(context.settings.dialect, name)) return nullptr;
  for (const CommandRow* row :
       std::ranges::equal_range(rows_by_name(), name, {}, &CommandRow::name)) {
    if (context.settings.dialect.descends_from(row->since)) return row;
  }
  return nullptr;
}

Reply unknown_subcommand(const Context& context, const Words& words) {
  return err(say(context, Text::unknown_subcommand,
                 {std::string_view(words[1]).substr(0, 128), upper(words[0])}));
}

// Returns the release's error reply for an unknown subcommand or a wrong argument count.
std::optional<Reply> check_subcommand(const Context& context, const CommandRow* row,
                                      const Words& words) {
  if (row == nullptr) return unknown_subcommand(context, words);
  const bool odd = row->names == Names::ranges && words.size() % 2 != 0;
  const bool by_table = !has_arity(*row, words) || odd;
  const bool too_many = row->most != 0 && words.size() > static_cast<std::size_t>(row->most);
  if (!by_table && !too_many) return std::nullopt;
  if (!by_table || !context.rule(Rule::subcommands_in_table)) {
    return unknown_subcommand(context, words);
  }
  return wrong_number_of_arguments(row->name);
}

// Returns the key argument of MIGRATE or, if that is empty, the arguments after KEYS.
std::vector<std::string> migrate_keys(const Words& words) {
  for (std::size_t i = 6; i < words.size() && words[3].empty(); ++i) {
    const std::string word = lower(words[i]);
    if (word == "auth") {
      i += 1;
    } else if (word == "auth2") {
      i += 2;
    } else if (word == "keys") {
      return {words.begin() + static_cast<std::ptrdiff_t>(i) + 1, words.end()};
    }
  }
  return {words[3]};
}

}  // namespace

const CommandRow* find_command(const Context& context, std::string_view name) {
  const bool subcommand = name.find('|') != std::string_view::npos;
  return subcommand ? nullptr : row_named(context, lower(name));
}

const CommandRow* find_subcommand(const Context& context, const Words& words) {
  return row_named(context, lower(words[0]) + "|" + lower(words[1]));
}

bool has_arity(const CommandRow& row, const Words& words) {
  const int count = static_cast<int>(words.size());
  return row.arity < 0 ? count >= -row.arity : count == row.arity;
}

std::optional<Reply> check_subcommand_words(const Context& context, const Words& words) {
  return check_subcommand(context, find_subcommand(context, words), words);
}

Reply run_subcommand(Context& context, const Words& words) {
  const CommandRow* row = find_subcommand(context, words);
  if (auto refused = check_subcommand(context, row, words)) return *std::move(refused);
  return row->run(context, words);
}

std::vector<std::string> keys_of(const CommandRow& row, const Words& words) {
  if (row.names == Names::migrate) return migrate_keys(words);
  std::vector<std::string> keys;
  if (row.names != Names::keys) return keys;
  const int count = static_cast<int>(words.size());
  const int last = row.last < 0 ? count + row.last : row.last;
  for (int i = row.first; i <= last && i < count; i += row.step) {
    keys.push_back(words[static_cast<std::size_t>(i)]);
  }
  return keys;
}

bool may_have_keys(const CommandRow& row) {
  return row.names == Names::keys || row.names == Names::migrate;
}

RoutedRequest request_of(const CommandRow& row, const Words& words) {
  return {.keys = keys_of(row, words),
          .write = row.has('w'),
          .writes_inside = false,
          .readonly_flag = row.has('r'),
          .asking_flag = row.has('a'),
          .migrate = row.names == Names::migrate,
          .pubsubshard = row.has('p')};
}

RoutedRequest request_of_queue(const Context& context, const std::vector<Words>& queue) {
  RoutedRequest all;
  for (const Words& words : queue) {
    const CommandRow* row = find_command(context, words[0]);
    if (row == nullptr) continue;
    for (std::string& key : keys_of(*row, words)) all.keys.push_back(std::move(key));
    all.writes_inside = all.writes_inside || row->has('w');
  }
  return all;
}

}  // namespace slotlab::node
