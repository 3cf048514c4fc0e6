// COMMAND: lists the commands and their key positions. ACL categories, tips and documentation are
// omitted.
// SOURCE: Redis 7.0.15, commandCommand and addReplyCommandInfo in src/server.c.

#include "models/node/commands/command_table.h"
#include "models/node/modules.h"
#include "models/protocol/command_versions.h"
#include "models/protocol/rules.h"

namespace slotlab::node {
namespace {

using WireType = Reply::WireType;

Reply make_map_reply(std::vector<std::pair<std::string_view, Reply>> members) {
  std::vector<Reply> items;
  for (auto& [name, value] : members) add_field(items, name, std::move(value));
  return Reply::array(std::move(items)).as(WireType::map);
}

Reply make_flags_reply(const CommandSpec& spec) {
  std::vector<Reply> flags;
  const auto add = [&](bool has, std::string_view name) {
    if (has) flags.push_back(Reply::status(std::string(name)));
  };
  add(spec.has('w'), "write");
  add(spec.has('r'), "readonly");
  add(spec.has('a'), "asking");
  add(spec.has('c'), "pubsub");
  add(may_have_keys(spec) && spec.arg_kind != ArgKind::keys, "movablekeys");
  return Reply::array(std::move(flags)).as(WireType::set);
}

// Argument positions of the first and last key, and the stride between keys.
struct KeyRange {
  int first = 0, last = 0, step = 0;
};
KeyRange keys_range(const CommandSpec& spec) {
  if (spec.arg_kind == ArgKind::migrate) return {3, 3, 1};
  return spec.arg_kind == ArgKind::keys ? KeyRange{spec.first, spec.last, spec.step} : KeyRange{};
}

Reply key_specs(const CommandSpec& spec) {
  const KeyRange range = keys_range(spec);
  std::vector<Reply> entries;
  if (range.first > 0) {
    const int last = range.last < 0 ? range.last : range.last - range.first;
    entries.push_back(make_map_reply(
        {{"flags", Reply::array({Reply::status(spec.has('w') ? "RW" : "RO")}).as(WireType::set)},
         {"begin_search",
          make_map_reply({{"type", Reply::bulk("index")},
                          {"spec", make_map_reply({{"index", Reply::integer(range.first)}})}})},
         {"find_keys",
          make_map_reply({{"type", Reply::bulk("range")},
                          {"spec", make_map_reply({{"lastkey", Reply::integer(last)},
                                                   {"keystep", Reply::integer(range.step)},
                                                   {"limit", Reply::integer(0)}})}})}}));
  }
  return Reply::array(std::move(entries)).as(WireType::set);
}

// Unmodelled commands are listed too, so that a client routes them and gets the node's error.
bool is_listed(const Context& context, const CommandSpec& spec) {
  return protocol::has_command(context.settings.dialect, spec.name, spec.since);
}

// Builds the COMMAND INFO entry, with nested entries for subcommands.
Reply entry(const Context& context, const CommandSpec& spec) {
  const KeyRange range = keys_range(spec);
  std::vector<Reply> items = {
      Reply::bulk(std::string(spec.name)), Reply::integer(spec.arity), make_flags_reply(spec),
      Reply::integer(range.first),         Reply::integer(range.last), Reply::integer(range.step)};
  if (!context.rule(Rule::subcommands_in_table)) return Reply::array(std::move(items));
  std::vector<Reply> subcommands;
  const std::string prefix = std::string(spec.name) + "|";
  for (const CommandSpec& each : command_specs()) {
    if (each.name.starts_with(prefix) && is_listed(context, each)) {
      subcommands.push_back(entry(context, each));
    }
  }
  const Reply none = Reply::array({}).as(WireType::set);
  items.insert(items.end(), {none, none, key_specs(spec), Reply::array(std::move(subcommands))});
  return Reply::array(std::move(items));
}

std::vector<Reply> all_entries(const Context& context) {
  std::vector<Reply> entries;
  for (const CommandSpec& spec : command_specs()) {
    const bool is_subcommand = spec.name.find('|') != std::string_view::npos;
    if (!is_subcommand && is_listed(context, spec)) entries.push_back(entry(context, spec));
  }
  return entries;
}

Reply command(Context& context, const Args& args) {
  if (args.size() > 1) return run_subcommand(context, args);
  return Reply::array(all_entries(context));
}

Reply command_count(Context& context, const Args&) {
  return Reply::integer(static_cast<std::int64_t>(all_entries(context).size()));
}

Reply command_info(Context& context, const Args& args) {
  if (args.size() == 2) return Reply::array(all_entries(context));
  std::vector<Reply> entries;
  for (std::size_t i = 2; i < args.size(); ++i) {
    const CommandSpec* spec = find_command(context, args[i]);
    entries.push_back(spec == nullptr || !is_listed(context, *spec)
                          ? Reply::nil().as(WireType::null_array)
                          : entry(context, *spec));
  }
  return Reply::array(std::move(entries));
}

Reply get_keys(Context& context, const Args& args) {
  const Args queried(args.begin() + 2, args.end());
  const CommandSpec* spec = find_command(context, queried[0]);
  if (spec != nullptr && spec->has('o') && queried.size() > 1)
    spec = find_subcommand(context, queried);
  if (spec == nullptr) return err("Invalid command specified");
  if (!may_have_keys(*spec) || spec->has('p')) return err("The command has no key arguments");
  if (!has_arity(*spec, queried)) return err("Invalid number of arguments specified for command");
  return Reply::array(map_to_vector(extract_keys(*spec, queried), Reply::bulk));
}

Reply command_docs(Context&, const Args&) { return make_map_reply({}); }

}  // namespace

std::vector<CommandSpec> table_commands() {
  constexpr auto k70 = Release::redis_7_0;
  return {{"command", -1, "o", command},
          {"command|count", 2, "", command_count},
          since(k70, {"command|docs", -2, "", command_docs}),
          {"command|getkeys", -4, "", get_keys},
          {"command|info", -2, "", command_info}};
}

}  // namespace slotlab::node
