// CLUSTER MIGRATESLOTS, CANCELSLOTMIGRATIONS, GETSLOTMIGRATIONS and FLUSHSLOT, and SYNCSLOTS when
// sent by an ordinary client. SOURCE: Valkey 9.1.0, src/cluster_migrateslots.c.
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "models/node/migration/admission.h"
#include "models/node/migration/commands.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/replies.h"
#include "models/node/serving/keyspace.h"

namespace slotlab::node {
namespace {

// Parses command arguments from left to right and stops at the first error.
struct ArgParser {
  const Context& context;
  const Args& args;
  std::size_t position;
  std::optional<Reply> error = {};

  bool fail(std::string_view text) {
    error = err(text);
    return false;
  }
  bool has(std::string_view keyword) const {
    return position < args.size() && is_keyword(args[position], keyword);
  }
  bool is_number() const {
    return position < args.size() && read_number<std::int64_t>(args[position]).has_value();
  }
  bool check_owner(const SlotRange& range, std::optional<NodeId>& owner) {
    for (Slot slot = range.first; slot <= range.last; ++slot) {
      const NodeId current_owner = find_slot_owner(context, slot);
      if (current_owner == kNoNode) return fail(fmt::format("Slot {} has no node served.", slot));
      if (owner && *owner != current_owner) return fail("Requested slots span multiple shards");
      owner = current_owner;
    }
    return true;
  }

  // Parses ranges up to the first non-numeric argument. On failure, sets `error` and returns false.
  bool read_ranges(std::vector<SlotRange>& ranges, std::optional<NodeId>& owner) {
    for (; is_number(); position += 2) {
      const auto first = protocol::parse_slot(args[position]);
      if (!first) return fail("Invalid or out of range slot");
      if (position + 1 == args.size()) return fail("No end slot for final slot range");
      const auto last = protocol::parse_slot(args[position + 1]);
      if (!last) return fail("Invalid or out of range slot");
      const SlotRange range{*first, *last};
      if (range.first > range.last) {
        return fail(fmt::format("Start slot number {} is greater than end slot number {}.",
                                range.first, range.last));
      }
      if (!check_owner(range, owner)) return false;
      for (const SlotRange& other : ranges) {
        if (range.last < other.first || other.last < range.first) continue;
        return fail(fmt::format("Slot range {}-{} overlaps with previous range {}-{}.", range.first,
                                range.last, other.first, other.last));
      }
      ranges.push_back(range);
    }
    return !ranges.empty() || fail("No slot ranges specified");
  }
};

// SLOTSRANGE a b [a b]... NODE id: one migration.
struct MigrationGroup {
  std::vector<SlotRange> ranges = {};
  SlotSet slots = {};
  NodeId target = kNoNode;
};

bool check_not_migrating(ArgParser& in, const MigrationGroup& group,
                         const std::vector<MigrationGroup>& before) {
  for (const SlotRange& range : group.ranges) {
    for (Slot slot = range.first; slot <= range.last; ++slot) {
      const auto class_index = in.context.settings.slots.find_class(slot);
      const bool busy = std::ranges::any_of(in.context.state.jobs.list, [&](const Job& job) {
        return !job.is_import && !is_finished(job.phase) && job.slots.has(*class_index);
      });
      if (busy) return in.fail(fmt::format("I am already migrating slot {}.", slot));
    }
  }
  const bool overlaps = std::ranges::any_of(
      before, [&](const MigrationGroup& other) { return other.slots.overlaps(group.slots); });
  return !overlaps || in.fail("Slot ranges in migrations overlap");
}

bool read_target(ArgParser& in, MigrationGroup& group) {
  if (!in.has("NODE") || in.position + 1 == in.args.size()) return in.fail("syntax error");
  const std::string& id = in.args[in.position + 1];
  if (id.size() != 40) return in.fail("Invalid node name: " + id);
  group.target = find_known_node(in.context.state, in.context.settings, id);
  if (group.target == kNoNode) return in.fail("Unknown node name: " + id);
  if (group.target == in.context.me()) return in.fail("Target node can not be this node.");
  in.position += 2;
  return true;
}

bool read_group(ArgParser& in, std::vector<MigrationGroup>& groups) {
  if (!in.has("SLOTSRANGE")) return in.fail("syntax error");
  ++in.position;
  MigrationGroup group;
  std::optional<NodeId> owner;
  if (!in.read_ranges(group.ranges, owner)) return false;
  if (*owner != in.context.me()) return in.fail("Slots are not served by this node.");
  group.slots = to_slot_classes(in.context, group.ranges);
  if (!check_not_migrating(in, group, groups) || !read_target(in, group)) return false;
  groups.push_back(std::move(group));
  return true;
}

Reply migrate_slots(Context& context, const Args& args) {
  if (const auto reason = check_migration_allowed(context); !reason.empty()) return err(reason);
  ArgParser in{context, args, 2};
  std::vector<MigrationGroup> groups;
  while (in.position < args.size()) {
    if (!read_group(in, groups)) return *std::move(in.error);
  }
  // The last group is listed as the oldest and begins first.
  for (auto group = groups.rbegin(); group != groups.rend(); ++group) {
    Job job{.id = allocate_job_id(context),
            .source = context.me(),
            .target = group->target,
            .slots = std::move(group->slots)};
    send_snapshot(context, job);
    context.state.jobs.list.insert(context.state.jobs.list.begin(), std::move(job));
  }
  return Reply::ok();
}

Reply cancel_migrations(Context& context, const Args&) {
  bool any = false;
  for (Job& job : context.state.jobs.list) {
    if (job.is_import || is_finished(job.phase)) continue;
    cancel_job(context, job, "by command");
    any = true;
  }
  return any ? Reply::ok() : err("No migrations ongoing");
}

// Unlike FLUSHDB, this does not end an export of the slot, whose target keeps the keys.
// SOURCE: transcripts of Valkey 9.1.0.
Reply flush_slot(Context& context, const Args& args) {
  if (context.my_record().replica) {
    return Reply::error("READONLY You can't write against a read only replica.");
  }
  const auto slot = protocol::parse_slot(args[2]);
  if (!slot) return invalid_slot();
  if (args.size() == 4 && !equals_ignore_case(args[3], "SYNC") &&
      !equals_ignore_case(args[3], "ASYNC")) {
    return err("syntax error");
  }
  if (const auto found = context.settings.slots.find_class(*slot))
    delete_keys_in_slot(context, *found, Trigger::command);
  return Reply::ok();
}

// Times and sizes are not modelled and are reported as 0.
Reply list_migrations(Context& context, const Args&) {
  std::vector<Reply> jobs;
  for (const Job& job : context.state.jobs.list) {
    std::vector<Reply> fields;
    add_field(fields, "name", Reply::bulk(protocol::format_job_id(job.id)));
    add_field(fields, "operation", Reply::bulk(job.is_import ? "IMPORT" : "EXPORT"));
    add_field(fields, "slot_ranges", Reply::bulk(format_ranges(context, job.slots)));
    if (job.peer() != kNoNode) {
      add_field(fields, "target_node", Reply::bulk(context.settings.directory[job.target].id));
      add_field(fields, "source_node", Reply::bulk(context.settings.directory[job.source].id));
    }
    for (const char* time : {"create_time", "last_update_time", "last_ack_time"}) {
      add_field(fields, time, Reply::integer(0));
    }
    add_field(fields, "state",
              Reply::bulk(std::string(state_name(context.settings.migrations, job))));
    add_field(fields, "message", Reply::bulk(job.last_error));
    add_field(fields, "cow_size", Reply::integer(0));
    add_field(fields, "remaining_repl_size", Reply::integer(0));
    jobs.push_back(Reply::array(std::move(fields)));
  }
  return Reply::array(std::move(jobs));
}

// SYNCSLOTS ESTABLISH, which a real source sends to its target. Model nodes use JobMessage instead,
// so this validates the arguments and always returns an error.
Reply establish(Context& context, const Args& args) {
  ArgParser in{context, args, 3};
  std::optional<NodeId> source, owner;
  std::vector<SlotRange> ranges;
  bool has_name = false;
  if (const auto reason = check_migration_allowed(context); !reason.empty()) return err(reason);
  while (in.position < args.size()) {
    if (in.has("SOURCE") && in.position + 1 < args.size()) {
      source = find_known_node(context.state, context.settings, args[in.position + 1]);
      if (*source == kNoNode) return err("Target node does not know the source node");
      if (*source == context.me()) return err("Source node is target node itself");
      in.position += 2;
    } else if (in.has("NAME") && in.position + 1 < args.size()) {
      has_name = true;
      in.position += 2;
    } else if (in.has("SLOTSRANGE")) {
      ++in.position;
      if (!in.read_ranges(ranges, owner)) return *std::move(in.error);
    } else {
      return err("syntax error");
    }
  }
  if (!source || !has_name || ranges.empty()) return err("syntax error");
  const std::string reason = check_import(context, to_slot_classes(context, ranges), *source);
  return reason.empty() ? unmodelled_err("a client acting as the source is not modelled")
                        : err(reason);
}

Reply valkey_syncslots(Context& context, const Args& args) {
  if (is_keyword(args[2], "ESTABLISH")) return establish(context, args);
  for (const char* arg :
       {"ACK", "SNAPSHOT-EOF", "REQUEST-PAUSE", "PAUSED", "REQUEST-FAILOVER", "FAILOVER-GRANTED"}) {
    if (!is_keyword(args[2], arg)) continue;
    return err(
        fmt::format("CLUSTER SYNCSLOTS {} should only be used by slot migration clients", arg));
  }
  return is_keyword(args[2], "CAPA") ? Reply::ok() : err("syntax error");
}

}  // namespace

std::vector<CommandSpec> by_source_commands() {
  constexpr auto k9 = Release::valkey_9;
  return {since(k9, with_args({"cluster|migrateslots", -4, "", migrate_slots}, ArgKind::migration,
                              2, -1)),
          since(k9, {"cluster|cancelslotmigrations", 2, "", cancel_migrations}),
          since(k9, {"cluster|getslotmigrations", 2, "", list_migrations}),
          since(k9, with_args({.name = "cluster|flushslot",
                               .arity = -3,
                               .flags = "w",
                               .run = flush_slot,
                               .max_args = 4},
                              ArgKind::slots, 2, 2)),
          since(k9, with_args({"cluster|syncslots", -3, "", valkey_syncslots}, ArgKind::migration,
                              3, -1))};
}

}  // namespace slotlab::node
