// CLUSTER MIGRATION IMPORT, STATUS and CANCEL, TRIMSLOTS, and SYNCSLOTS when sent by an ordinary
// client.
// SOURCE: Redis 8.6.2, src/cluster_asm.c.
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "models/node/migration/commands.h"
#include "models/node/migration/exchange.h"
#include "models/node/replies.h"

namespace slotlab::node {
namespace {

using protocol::Slot;
using protocol::SlotRange;

Reply wrong_number() { return wrong_number_of_arguments("cluster|migration"); }

// Parses ranges starting at argument `at`, sorts them and merges adjacent ones. Returns an error
// reply if they are invalid.
std::optional<Reply> read_ranges(const Words& words, std::size_t at,
                                 std::vector<SlotRange>& ranges) {
  for (; at + 1 < words.size(); at += 2) {
    const auto first = protocol::read_slot(words[at]);
    const auto last = protocol::read_slot(words[at + 1]);
    if (!first || !last) return err("Invalid or out of range slot");
    ranges.push_back({*first, *last});
  }
  std::ranges::sort(ranges);
  std::vector<SlotRange> joined;
  for (const SlotRange& range : ranges) {
    if (range.first > range.last) {
      return err(fmt::format("start slot number {} is greater than end slot number {}", range.first,
                             range.last));
    }
    if (!joined.empty() && range.first <= joined.back().last) {
      return err(fmt::format("Slot {} specified multiple times", range.first));
    }
    if (!joined.empty() && range.first == joined.back().last + 1) {
      joined.back().last = range.last;
    } else {
      joined.push_back(range);
    }
  }
  ranges = std::move(joined);
  return std::nullopt;
}

bool is_current(const Job& job) { return !is_over(job.phase) && job.phase != JobPhase::followed; }

std::optional<Reply> check_owners(const Context& context, const std::vector<SlotRange>& ranges,
                                  const SlotSet& slots) {
  std::optional<NodeId> owner;
  for (const SlotRange& range : ranges) {
    const bool overlaps = std::ranges::any_of(context.state.jobs.list, [&](const Job& job) {
      return job.imports && is_current(job) && job.slots.overlaps(classes_of(context, {range}));
    });
    if (overlaps) {
      return err(
          fmt::format("overlapping import exists for slot range: {}-{}", range.first, range.last));
    }
    for (std::uint32_t slot = range.first; slot <= range.last; ++slot) {
      const auto in = context.settings.slots.of(static_cast<Slot>(slot));
      const NodeId own = in ? context.state.config.owner[*in] : kNoNode;
      if (own == kNoNode) return err(fmt::format("slot has no owner: {}", slot));
      if (owner && *owner != own) return err("slots belong to different source nodes");
      owner = own;
    }
  }
  if (owner_of_all(context.state, slots) != context.me()) return std::nullopt;
  return err("this node is already the owner of the slot range");
}

Reply import(Context& context, const Words& words) {
  if (words.size() % 2 == 0) return wrong_number();
  std::vector<SlotRange> ranges;
  if (auto wrong = read_ranges(words, 3, ranges)) return *std::move(wrong);
  if (context.my_record().replica) return err("slot migration not allowed on replica.");
  if (any_slot_open(context.state)) {
    return err("all slot states must be STABLE to start a slot migration task.");
  }
  SlotSet slots = classes_of(context, ranges);
  if (auto wrong = check_owners(context, ranges, slots)) return *std::move(wrong);
  std::vector<Job>& list = context.state.jobs.list;
  for (Job& job : list) {
    if (!is_current(job)) continue;
    if (job.phase != JobPhase::broken) return err("another ASM task is already in progress");
    cancel(context, job, "new import requested");
  }
  trim(context, slots);  // keys left by an earlier import
  const JobId id = next_job(context);
  list.insert(list.begin(), Job{.id = id,
                                .imports = true,
                                .source = owner_of_all(context.state, slots),
                                .target = context.me(),
                                .slots = std::move(slots),
                                .phase = JobPhase::waits});
  begin_import(context, list.front());
  return Reply::bulk(protocol::job_name(id));
}

// Timestamps are not modelled: 1 means set and -1 means unset.
Reply task_reply(const Context& context, const Job& job) {
  const bool begun = job.phase != JobPhase::waits || job.attempt != 0;
  const bool paused = !job.imports && job.phase == JobPhase::done;
  const auto node = [&](NodeId id) { return Reply::bulk(context.settings.directory[id].id); };
  std::vector<Reply> fields;
  const auto add = [&](const char* name, Reply value) {
    fields.push_back(Reply::bulk(name));
    fields.push_back(std::move(value));
  };
  add("id", Reply::bulk(protocol::job_name(job.id)));
  add("slots", Reply::bulk(ranges_text(context, job.slots)));
  add("source", node(job.source));
  add("dest", node(job.target));
  add("operation", Reply::bulk(job.imports ? "import" : "migrate"));
  add("state", Reply::bulk(std::string(state_name(context.settings.migrations, job))));
  add("last_error", Reply::bulk(job.why));
  add("retries", Reply::integer(job.retried ? 1 : 0));
  add("create_time", Reply::integer(1));
  add("start_time", Reply::integer(begun ? 1 : -1));
  add("end_time", Reply::integer(is_over(job.phase) ? 1 : -1));
  add("write_pause_ms", Reply::integer(paused ? 1 : 0));
  return Reply::array(std::move(fields));
}

// Runs STATUS or CANCEL with "ID id" or "ALL". If an ID was reused after a cancellation, selects
// the newer task.
Reply about_tasks(Context& context, const Words& words) {
  const bool all = same_word(words[3], "ALL");
  if (!all && !same_word(words[3], "ID")) return err("unknown argument");
  if (words.size() != (all ? 4u : 5u)) return wrong_number();
  const bool cancels = same_word(words[2], "CANCEL");
  std::vector<Reply> tasks;
  for (Job& job : context.state.jobs.list) {
    if (job.phase == JobPhase::followed) continue;
    if (!all && protocol::job_name(job.id) != words[4]) continue;
    if (cancels && is_over(job.phase)) continue;
    if (cancels) cancel(context, job, "user request");
    tasks.push_back(task_reply(context, job));
    if (!all) break;
  }
  return cancels ? Reply::integer(static_cast<std::int64_t>(tasks.size()))
                 : Reply::array(std::move(tasks));
}

Reply migration(Context& context, const Words& words) {
  if (same_word(words[2], "IMPORT")) return import(context, words);
  const bool known = same_word(words[2], "STATUS") || same_word(words[2], "CANCEL");
  return known ? about_tasks(context, words) : err("unknown argument");
}

// A real master sends TRIMSLOTS to its replicas. The model replicates one deletion per key.
Reply trim_slots(Context& context, const Words& words) {
  if (!same_word(words[1], "RANGES")) return err("missing ranges argument");
  const auto count = read_number<std::int64_t>(words[2]);
  if (!count || *count < 1 || words.size() != 3 + 2 * static_cast<std::size_t>(*count)) {
    return err("invalid number of ranges");
  }
  std::vector<SlotRange> ranges;
  if (auto wrong = read_ranges(words, 3, ranges)) return *std::move(wrong);
  for (const SlotRange& range : ranges) {
    for (std::uint32_t slot = range.first; slot <= range.last; ++slot) {
      const auto in = context.settings.slots.of(static_cast<Slot>(slot));
      if (!in || context.state.config.owner[*in] != context.me()) continue;
      return err(fmt::format("the slot {} is served by this node", slot));
    }
  }
  drop_keys(context, classes_of(context, ranges));
  return Reply::ok();
}

Reply refuse_target(Context&, const Words&) {
  return err("CLUSTER SYNCSLOTS subcommands are only allowed for internal clients");
}

}  // namespace

std::vector<CommandRow> by_target_commands() {
  using Names = CommandRow::Names;
  constexpr auto k8 = protocol::Release::redis_8;
  return {since(k8, naming({"cluster|migration", -4, "", migration}, Names::migration, 2, -1)),
          since(k8, {"cluster|syncslots", -3, "", refuse_target}),
          since(k8, naming({"trimslots", -5, "w", trim_slots}, Names::migration, 3, -1))};
}

}  // namespace slotlab::node
