// COMMAND: lists the commands and their key positions. ACL categories, tips and documentation are
// omitted.
// SOURCE: Redis 7.0.15, commandCommand and addReplyCommandInfo in src/server.c.
#include <algorithm>

#include "models/node/commands/command_table.h"
#include "models/node/modules.h"
#include "models/protocol/missing_commands.h"

namespace slotlab::node {
namespace {

using Shape = Reply::Shape;
using Names = CommandRow::Names;

Reply named(std::vector<std::pair<std::string_view, Reply>> members) {
  std::vector<Reply> items;
  for (auto& [name, value] : members) {
    items.push_back(Reply::bulk(std::string(name)));
    items.push_back(std::move(value));
  }
  return Reply::array(std::move(items)).as(Shape::map);
}

Reply flags_of(const CommandRow& row) {
  std::vector<Reply> flags;
  const auto add = [&](bool has, std::string_view name) {
    if (has) flags.push_back(Reply::status(std::string(name)));
  };
  add(row.has('w'), "write");
  add(row.has('r'), "readonly");
  add(row.has('a'), "asking");
  add(row.has('c'), "pubsub");
  add(row.names == Names::migrate, "movablekeys");
  return Reply::array(std::move(flags)).as(Shape::set);
}

// Argument positions of the first and last key, and the stride between keys.
struct Range {
  int first = 0, last = 0, step = 0;
};
Range keys_range(const CommandRow& row) {
  if (row.names == Names::migrate) return {3, 3, 1};
  return row.names == Names::keys ? Range{row.first, row.last, row.step} : Range{};
}

Reply key_specs(const CommandRow& row) {
  const Range range = keys_range(row);
  std::vector<Reply> specs;
  if (range.first > 0) {
    const int last = range.last < 0 ? range.last : range.last - range.first;
    specs.push_back(
        named({{"flags", Reply::array({Reply::status(row.has('w') ? "RW" : "RO")}).as(Shape::set)},
               {"begin_search", named({{"type", Reply::bulk("index")},
                                       {"spec", named({{"index", Reply::integer(range.first)}})}})},
               {"find_keys", named({{"type", Reply::bulk("range")},
                                    {"spec", named({{"lastkey", Reply::integer(last)},
                                                    {"keystep", Reply::integer(range.step)},
                                                    {"limit", Reply::integer(0)}})}})}}));
  }
  return Reply::array(std::move(specs)).as(Shape::set);
}

bool is_served(const Context& context, const CommandRow& row) {
  return !row.has('?') && context.settings.dialect.descends_from(row.since) &&
         !protocol::lacks_command(context.settings.dialect, row.name);
}

// Builds the COMMAND INFO entry, with nested entries for subcommands.
Reply entry(const Context& context, const CommandRow& row) {
  const Range range = keys_range(row);
  std::vector<Reply> items = {
      Reply::bulk(std::string(row.name)), Reply::integer(row.arity),  flags_of(row),
      Reply::integer(range.first),        Reply::integer(range.last), Reply::integer(range.step)};
  if (!context.rule(protocol::Rule::subcommands_in_table)) return Reply::array(std::move(items));
  std::vector<Reply> subcommands;
  const std::string prefix = std::string(row.name) + "|";
  for (const CommandRow& each : command_rows()) {
    if (each.name.starts_with(prefix) && is_served(context, each)) {
      subcommands.push_back(entry(context, each));
    }
  }
  const Reply none = Reply::array({}).as(Shape::set);
  items.insert(items.end(), {none, none, key_specs(row), Reply::array(std::move(subcommands))});
  return Reply::array(std::move(items));
}

std::vector<Reply> all_entries(const Context& context) {
  std::vector<Reply> entries;
  for (const CommandRow& row : command_rows()) {
    const bool is_subcommand = row.name.find('|') != std::string_view::npos;
    if (!is_subcommand && is_served(context, row)) entries.push_back(entry(context, row));
  }
  return entries;
}

Reply command(Context& context, const Words& words) {
  if (words.size() > 1) return run_subcommand(context, words);
  return Reply::array(all_entries(context));
}

Reply command_count(Context& context, const Words&) {
  return Reply::integer(static_cast<std::int64_t>(all_entries(context).size()));
}

Reply command_info(Context& context, const Words& words) {
  if (words.size() == 2) return Reply::array(all_entries(context));
  std::vector<Reply> entries;
  for (std::size_t i = 2; i < words.size(); ++i) {
    const CommandRow* row = find_command(context, words[i]);
    entries.push_back(row == nullptr || !is_served(context, *row) ? Reply::nil().as(Shape::items)
                                                                  : entry(context, *row));
  }
  return Reply::array(std::move(entries));
}

Reply get_keys(Context& context, const Words& words) {
  const Words asked(words.begin() + 2, words.end());
  const CommandRow* row = find_command(context, asked[0]);
  if (row != nullptr && row->has('o') && asked.size() > 1) row = find_subcommand(context, asked);
  if (row == nullptr) return err("Invalid command specified");
  if (!may_have_keys(*row) || row->has('p')) return err("The command has no key arguments");
  if (!has_arity(*row, asked)) return err("Invalid number of arguments specified for command");
  std::vector<Reply> keys;
  for (std::string& key : keys_of(*row, asked)) keys.push_back(Reply::bulk(std::move(key)));
  return Reply::array(std::move(keys));
}

Reply command_docs(Context&, const Words&) { return named({}); }

}  // namespace

std::vector<CommandRow> table_commands() {
  constexpr auto k70 = protocol::Release::redis_7_0;
  return {{"command", -1, "o", command},
          {"command|count", 2, "", command_count},
          since(k70, {"command|docs", -2, "", command_docs}),
          {"command|getkeys", -4, "", get_keys},
          {"command|info", -2, "", command_info}};
}

}  // namespace slotlab::node
