// CLUSTER MIGRATION IMPORT, STATUS and CANCEL, TRIMSLOTS, and SYNCSLOTS when sent by an ordinary
// client.
// SOURCE: Redis 8.6.2, src/cluster_asm.c.
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "models/node/migration/admission.h"
#include "models/node/migration/commands.h"
#include "models/node/migration/exchange.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/replies.h"

namespace slotlab::node {
namespace {

Reply migration_arity_error() { return wrong_number_of_arguments("cluster|migration"); }

// Parses ranges starting at argument `at`, sorts them and merges adjacent ones. Returns an error
// reply if they are invalid.
std::optional<Reply> read_ranges(const Args& args, std::size_t at, std::vector<SlotRange>& ranges) {
  for (; at + 1 < args.size(); at += 2) {
    const auto first = protocol::parse_slot(args[at]);
    const auto last = protocol::parse_slot(args[at + 1]);
    if (!first || !last) return invalid_slot();
    ranges.push_back({*first, *last});
  }
  std::ranges::sort(ranges);
  std::vector<SlotRange> merged;
  for (const SlotRange& range : ranges) {
    if (range.first > range.last) {
      return err(fmt::format("start slot number {} is greater than end slot number {}", range.first,
                             range.last));
    }
    if (!merged.empty() && range.first <= merged.back().last) {
      return err(fmt::format("Slot {} specified multiple times", range.first));
    }
    if (!merged.empty() && range.first == merged.back().last + 1) {
      merged.back().last = range.last;
    } else {
      merged.push_back(range);
    }
  }
  ranges = std::move(merged);
  return std::nullopt;
}

bool is_current(const Job& job) {
  return !is_finished(job.phase) && job.phase != JobPhase::replicated;
}

std::optional<Reply> check_owners(const Context& context, const std::vector<SlotRange>& ranges,
                                  const SlotSet& slots) {
  std::optional<NodeId> owner;
  for (const SlotRange& range : ranges) {
    const bool overlaps = std::ranges::any_of(context.state.jobs.list, [&](const Job& job) {
      return job.is_import && is_current(job) &&
             job.slots.overlaps(to_slot_classes(context, {range}));
    });
    if (overlaps) {
      return err(
          fmt::format("overlapping import exists for slot range: {}-{}", range.first, range.last));
    }
    for (Slot slot = range.first; slot <= range.last; ++slot) {
      const NodeId current_owner = find_slot_owner(context, slot);
      if (current_owner == kNoNode) return err(fmt::format("slot has no owner: {}", slot));
      if (owner && *owner != current_owner) return err("slots belong to different source nodes");
      owner = current_owner;
    }
  }
  if (find_common_owner(context.state, slots) != context.me()) return std::nullopt;
  return err("this node is already the owner of the slot range");
}

Reply import(Context& context, const Args& args) {
  if (args.size() % 2 == 0) return migration_arity_error();
  std::vector<SlotRange> ranges;
  if (auto rejection = read_ranges(args, 3, ranges)) return *std::move(rejection);
  // check_owners() checks the slots, range by range.
  if (const auto reason = check_task_slots(context, {}); !reason.empty()) return err(reason);
  SlotSet slots = to_slot_classes(context, ranges);
  if (auto rejection = check_owners(context, ranges, slots)) return *std::move(rejection);
  std::vector<Job>& list = context.state.jobs.list;
  for (Job& job : list) {
    if (!is_current(job)) continue;
    if (job.phase != JobPhase::retry_pending) return err("another ASM task is already in progress");
    cancel_job(context, job, "new import requested");
  }
  trim_leftover_keys(context, slots);
  const JobId id = allocate_job_id(context);
  list.insert(list.begin(), Job{.id = id,
                                .is_import = true,
                                .source = find_common_owner(context.state, slots),
                                .target = context.me(),
                                .slots = std::move(slots),
                                .phase = JobPhase::pending});
  begin_import(context, list.front());
  return Reply::bulk(protocol::format_job_id(id));
}

// Timestamps are not modelled: 1 means set and -1 means unset.
Reply task_reply(const Context& context, const Job& job) {
  const bool started = job.phase != JobPhase::pending || job.attempt != 0;
  const bool paused = !job.is_import && job.phase == JobPhase::done;
  const auto node = [&](NodeId id) { return Reply::bulk(context.settings.directory[id].id); };
  std::vector<Reply> fields;
  add_field(fields, "id", Reply::bulk(protocol::format_job_id(job.id)));
  add_field(fields, "slots", Reply::bulk(format_ranges(context, job.slots)));
  add_field(fields, "source", node(job.source));
  add_field(fields, "dest", node(job.target));
  add_field(fields, "operation", Reply::bulk(job.is_import ? "import" : "migrate"));
  add_field(fields, "state",
            Reply::bulk(std::string(state_name(context.settings.migrations, job))));
  add_field(fields, "last_error", Reply::bulk(job.last_error));
  add_field(fields, "retries", Reply::integer(job.retried ? 1 : 0));
  add_field(fields, "create_time", Reply::integer(1));
  add_field(fields, "start_time", Reply::integer(started ? 1 : -1));
  add_field(fields, "end_time", Reply::integer(is_finished(job.phase) ? 1 : -1));
  add_field(fields, "write_pause_ms", Reply::integer(paused ? 1 : 0));
  return Reply::array(std::move(fields));
}

// Runs STATUS or CANCEL with "ID id" or "ALL". If an ID was reused after a cancellation, selects
// the newer task.
Reply status_or_cancel(Context& context, const Args& args) {
  const bool all = is_keyword(args[3], "ALL");
  if (!all && !is_keyword(args[3], "ID")) return err("unknown argument");
  if (args.size() != (all ? 4u : 5u)) return migration_arity_error();
  const bool cancels = is_keyword(args[2], "CANCEL");
  std::vector<Reply> tasks;
  for (Job& job : context.state.jobs.list) {
    if (job.phase == JobPhase::replicated || job.peer() == kNoNode) continue;  // its master's
    if (!all && protocol::format_job_id(job.id) != args[4]) continue;
    if (cancels && is_finished(job.phase)) continue;
    if (cancels) cancel_job(context, job, "user request");
    tasks.push_back(task_reply(context, job));
    if (!all) break;
  }
  return cancels ? Reply::integer(static_cast<std::int64_t>(tasks.size()))
                 : Reply::array(std::move(tasks));
}

Reply migration(Context& context, const Args& args) {
  if (is_keyword(args[2], "IMPORT")) return import(context, args);
  const bool known = is_keyword(args[2], "STATUS") || is_keyword(args[2], "CANCEL");
  return known ? status_or_cancel(context, args) : err("unknown argument");
}

// A real master sends TRIMSLOTS to its replicas. The model replicates one deletion per slot.
Reply trim_slots(Context& context, const Args& args) {
  if (!is_keyword(args[1], "RANGES")) return err("missing ranges argument");
  const auto count = read_number<std::int64_t>(args[2]);
  if (!count || *count < 1 || args.size() != 3 + 2 * static_cast<std::size_t>(*count)) {
    return err("invalid number of ranges");
  }
  std::vector<SlotRange> ranges;
  if (auto rejection = read_ranges(args, 3, ranges)) return *std::move(rejection);
  for (const SlotRange& range : ranges) {
    for (Slot slot = range.first; slot <= range.last; ++slot) {
      const std::optional<SlotClass> index = context.settings.slots.find_class(slot);
      const bool is_importing = index && context.config().importing_from[*index] != kNoNode;
      if (find_slot_owner(context, slot) != context.me() && !is_importing) continue;
      return err(fmt::format("the slot {} is served by this node", slot));
    }
  }
  drop_keys(context, to_slot_classes(context, ranges));
  return Reply::ok();
}

Reply redis_syncslots(Context&, const Args&) {
  return err("CLUSTER SYNCSLOTS subcommands are only allowed for internal clients");
}

}  // namespace

std::vector<CommandSpec> by_target_commands() {
  constexpr auto k8 = Release::redis_8;
  return {since(k8, with_args({"cluster|migration", -4, "", migration}, ArgKind::migration, 2, -1)),
          since(k8, {"cluster|syncslots", -3, "", redis_syncslots}),
          since(k8, with_args({"trimslots", -5, "w", trim_slots}, ArgKind::migration, 3, -1))};
}

}  // namespace slotlab::node
