#include "models/node/commands/command_table.h"

#include <algorithm>

#include <boost/unordered/unordered_flat_map.hpp>
#include "models/node/handover_hooks.h"
#include "models/node/modules.h"
#include "models/protocol/command_versions.h"
#include "models/protocol/rules.h"

namespace slotlab::node {
namespace {

// Lengths are cheaper to compare than text.
using SpecsByName = boost::unordered_flat_map<std::string_view, std::vector<const CommandSpec*>>;

const SpecsByName& specs_by_name() {
  static const SpecsByName kSpecs = [] {
    SpecsByName specs;
    for (const CommandSpec& spec : command_specs()) specs[spec.name].push_back(&spec);
    return specs;
  }();
  return kSpecs;
}

// REQUIRES: `name` is lower case.
const CommandSpec* find_spec(const Context& context, std::string_view name) {
  const auto* const versions = find_or_null(specs_by_name(), name);
  if (versions == nullptr) return nullptr;
  for (const CommandSpec* spec : *versions) {
    if (protocol::has_command(context.settings.dialect, name, spec->since)) return spec;
  }
  return nullptr;
}

Reply unknown_subcommand(const Context& context, const Args& args) {
  return err(format_dialect_text(context, ServerString::unknown_subcommand,
                                 {std::string_view(args[1]).substr(0, 128), to_upper(args[0])}));
}

// Returns the release's error reply for an unknown subcommand or a wrong argument count.
std::optional<Reply> check_subcommand(const Context& context, const CommandSpec* spec,
                                      const Args& args) {
  if (spec == nullptr) return unknown_subcommand(context, args);
  const bool odd = spec->arg_kind == ArgKind::ranges && args.size() % 2 != 0;
  const bool violates_arity = !has_arity(*spec, args) || odd;
  const bool too_many =
      spec->max_args != 0 && args.size() > static_cast<std::size_t>(spec->max_args);
  if (!violates_arity && !too_many) return std::nullopt;
  if (!violates_arity || !context.rule(Rule::subcommands_in_table)) {
    return unknown_subcommand(context, args);
  }
  return wrong_number_of_arguments(spec->name);
}

// Returns the key argument of MIGRATE or, if that is empty, the arguments after KEYS.
std::vector<std::string> extract_migrate_keys(const Args& args) {
  for (std::size_t i = 6; i < args.size() && args[3].empty(); ++i) {
    const std::string arg = to_lower(args[i]);
    if (arg == "auth") {
      i += 1;
    } else if (arg == "auth2") {
      i += 2;
    } else if (arg == "keys") {
      return {args.begin() + static_cast<std::ptrdiff_t>(i) + 1, args.end()};
    }
  }
  return {args[3]};
}

// An invalid count yields no keys. SOURCE: Redis 7.0.15, genericGetKeys in src/db.c.
std::vector<std::string> extract_counted_keys(const CommandSpec& spec, const Args& args) {
  const auto first = args.begin() + spec.first + 1;
  const auto count = read_number<std::int32_t>(first[-1]);
  if (!count || *count < 1 || *count > args.end() - first) return {};
  std::vector<std::string> keys(first, first + *count);
  if (spec.last != 0) keys.insert(keys.begin(), args.begin()[spec.last]);
  return keys;
}

// SOURCE: Redis 7.0.15, xreadGetKeys in src/db.c.
std::vector<std::string> extract_stream_keys(const Args& args) {
  for (std::size_t i = 1; i < args.size(); ++i) {
    if (equals_ignore_case(args[i], "STREAMS")) {
      const auto first = args.begin() + static_cast<std::ptrdiff_t>(i) + 1;
      return {first, first + (args.end() - first) / 2};
    }
    if (equals_ignore_case(args[i], "GROUP")) i += 2;
  }
  return {};
}

}  // namespace

const CommandSpec* find_command(const Context& context, std::string_view name) {
  const bool subcommand = name.find('|') != std::string_view::npos;
  return subcommand ? nullptr : find_spec(context, to_lower(name));
}

const CommandSpec* find_subcommand(const Context& context, const Args& args) {
  return find_spec(context, to_lower(args[0]) + "|" + to_lower(args[1]));
}

bool has_arity(const CommandSpec& spec, const Args& args) {
  const int count = static_cast<int>(args.size());
  return spec.arity < 0 ? count >= -spec.arity : count == spec.arity;
}

std::optional<Reply> check_subcommand_args(const Context& context, const Args& args) {
  return check_subcommand(context, find_subcommand(context, args), args);
}

Reply run_subcommand(Context& context, const Args& args) {
  const CommandSpec* spec = find_subcommand(context, args);
  if (auto rejection = check_subcommand(context, spec, args)) return *std::move(rejection);
  if (context.uses_handover()) {
    if (auto reply = handover::intercept(context, spec->name, args)) return *std::move(reply);
  }
  return spec->run(context, args);
}

std::vector<std::string> extract_keys(const CommandSpec& spec, const Args& args) {
  if (spec.arg_kind == ArgKind::migrate) return extract_migrate_keys(args);
  if (spec.arg_kind == ArgKind::counted_keys) return extract_counted_keys(spec, args);
  if (spec.arg_kind == ArgKind::stream_keys) return extract_stream_keys(args);
  std::vector<std::string> keys;
  if (spec.arg_kind != ArgKind::keys) return keys;
  const int count = static_cast<int>(args.size());
  const int last = spec.last < 0 ? count + spec.last : spec.last;
  keys.reserve(args.size() - 1);
  for (int i = spec.first; i <= last && i < count; i += spec.step) {
    keys.push_back(args[static_cast<std::size_t>(i)]);
  }
  return keys;
}

bool may_have_keys(const CommandSpec& spec) {
  return spec.arg_kind == ArgKind::keys || spec.arg_kind == ArgKind::migrate ||
         spec.arg_kind == ArgKind::counted_keys || spec.arg_kind == ArgKind::stream_keys;
}

RoutedRequest make_request(const CommandSpec& spec, const Args& args) {
  return {.keys = extract_keys(spec, args),
          .write = spec.has('w'),
          .has_queued_writes = false,
          .readonly_flag = spec.has('r'),
          .asking_flag = spec.has('a'),
          .migrate = spec.arg_kind == ArgKind::migrate,
          .pubsubshard = spec.has('p')};
}

RoutedRequest make_exec_request(const Context& context, const std::vector<Args>& queue) {
  RoutedRequest all;
  for (const Args& args : queue) {
    const CommandSpec* spec = find_command(context, args[0]);
    if (spec == nullptr) continue;
    for (std::string& key : extract_keys(*spec, args)) all.keys.push_back(std::move(key));
    all.has_queued_writes = all.has_queued_writes || spec->has('w');
  }
  return all;
}

}  // namespace slotlab::node
