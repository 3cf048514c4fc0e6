// CLUSTER MIGRATESLOTS, CANCELSLOTMIGRATIONS and GETSLOTMIGRATIONS, and SYNCSLOTS when sent by an
// ordinary client.
// SOURCE: Valkey 9.1.0, src/cluster_migrateslots.c.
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

// Parses command arguments from left to right and stops at the first error.
struct Reader {
  const Context& context;
  const Words& words;
  std::size_t at;
  std::optional<Reply> error = {};

  bool fail(std::string_view text) {
    error = err(text);
    return false;
  }
  bool has(std::string_view keyword) const {
    return at < words.size() && same_word(words[at], keyword);
  }
  bool is_number() const {
    return at < words.size() && read_number<std::int64_t>(words[at]).has_value();
  }
  NodeId owner_of(std::uint32_t slot) const {
    const auto in = context.settings.slots.of(static_cast<Slot>(slot));
    return in ? context.state.config.owner[*in] : kNoNode;
  }
  bool check_owner(const SlotRange& range, std::optional<NodeId>& owner) {
    for (std::uint32_t slot = range.first; slot <= range.last; ++slot) {
      const NodeId own = owner_of(slot);
      if (own == kNoNode) return fail(fmt::format("Slot {} has no node served.", slot));
      if (owner && *owner != own) return fail("Requested slots span multiple shards");
      owner = own;
    }
    return true;
  }

  // Parses ranges up to the first non-numeric argument. On failure, sets `error` and returns false.
  bool read_ranges(std::vector<SlotRange>& ranges, std::optional<NodeId>& owner) {
    for (; is_number(); at += 2) {
      const auto first = protocol::read_slot(words[at]);
      if (!first) return fail("Invalid or out of range slot");
      if (at + 1 == words.size()) return fail("No end slot for final slot range");
      const auto last = protocol::read_slot(words[at + 1]);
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
struct Group {
  std::vector<SlotRange> ranges = {};
  SlotSet slots = {};
  NodeId target = kNoNode;
};

bool check_free(Reader& in, const Group& group, const std::vector<Group>& before) {
  for (const SlotRange& range : group.ranges) {
    for (std::uint32_t slot = range.first; slot <= range.last; ++slot) {
      const auto of = in.context.settings.slots.of(static_cast<Slot>(slot));
      const bool busy = std::ranges::any_of(in.context.state.jobs.list, [&](const Job& job) {
        return !job.imports && !is_over(job.phase) && job.slots.has(*of);
      });
      if (busy) return in.fail(fmt::format("I am already migrating slot {}.", slot));
    }
  }
  const bool again = std::ranges::any_of(
      before, [&](const Group& other) { return other.slots.overlaps(group.slots); });
  return !again || in.fail("Slot ranges in migrations overlap");
}

bool read_target(Reader& in, Group& group) {
  if (!in.has("NODE") || in.at + 1 == in.words.size()) return in.fail("syntax error");
  const std::string& id = in.words[in.at + 1];
  if (id.size() != 40) return in.fail("Invalid node name: " + id);
  group.target = known_node(in.context.state, in.context.settings, id);
  if (group.target == kNoNode) return in.fail("Unknown node name: " + id);
  if (group.target == in.context.me()) return in.fail("Target node can not be this node.");
  in.at += 2;
  return true;
}

bool read_group(Reader& in, std::vector<Group>& groups) {
  if (!in.has("SLOTSRANGE")) return in.fail("syntax error");
  ++in.at;
  Group group;
  std::optional<NodeId> owner;
  if (!in.read_ranges(group.ranges, owner)) return false;
  if (*owner != in.context.me()) return in.fail("Slots are not served by this node.");
  group.slots = classes_of(in.context, group.ranges);
  if (!check_free(in, group, groups) || !read_target(in, group)) return false;
  groups.push_back(std::move(group));
  return true;
}

std::optional<Reply> refuse_by_state(const Context& context) {
  const NodeState& state = context.state;
  if (state.config.nodes.at(context.me()).replica) {
    return err("Slot migration can only be used on primary nodes.");
  }
  const auto marked = [](NodeId node) { return node != kNoNode; };
  if (std::ranges::any_of(state.config.importing_from, marked)) {
    return err("Slots are being manually imported");
  }
  if (any_slot_open(state)) return err("Slots are being manually migrated");
  return std::nullopt;
}

Reply migrate_slots(Context& context, const Words& words) {
  if (auto refused = refuse_by_state(context)) return *std::move(refused);
  Reader in{context, words, 2};
  std::vector<Group> groups;
  while (in.at < words.size()) {
    if (!read_group(in, groups)) return *std::move(in.error);
  }
  // The last group is listed as the oldest and begins first.
  for (auto group = groups.rbegin(); group != groups.rend(); ++group) {
    Job job{.id = next_job(context),
            .source = context.me(),
            .target = group->target,
            .slots = std::move(group->slots)};
    send_copy(context, job);
    context.state.jobs.list.insert(context.state.jobs.list.begin(), std::move(job));
  }
  return Reply::ok();
}

Reply cancel_migrations(Context& context, const Words&) {
  bool any = false;
  for (Job& job : context.state.jobs.list) {
    if (job.imports || is_over(job.phase)) continue;
    cancel(context, job, "by command");
    any = true;
  }
  return any ? Reply::ok() : err("No migrations ongoing");
}

// Times and sizes are not modelled and are reported as 0.
Reply list_migrations(Context& context, const Words&) {
  std::vector<Reply> jobs;
  for (const Job& job : context.state.jobs.list) {
    std::vector<Reply> fields;
    const auto add = [&](const char* name, Reply value) {
      fields.push_back(Reply::bulk(name));
      fields.push_back(std::move(value));
    };
    add("name", Reply::bulk(protocol::job_name(job.id)));
    add("operation", Reply::bulk(job.imports ? "IMPORT" : "EXPORT"));
    add("slot_ranges", Reply::bulk(ranges_text(context, job.slots)));
    if (job.peer() != kNoNode) {
      add("target_node", Reply::bulk(context.settings.directory[job.target].id));
      add("source_node", Reply::bulk(context.settings.directory[job.source].id));
    }
    for (const char* time : {"create_time", "last_update_time", "last_ack_time"}) {
      add(time, Reply::integer(0));
    }
    add("state", Reply::bulk(std::string(state_name(context.settings.migrations, job))));
    add("message", Reply::bulk(job.why));
    add("cow_size", Reply::integer(0));
    add("remaining_repl_size", Reply::integer(0));
    jobs.push_back(Reply::array(std::move(fields)));
  }
  return Reply::array(std::move(jobs));
}

// SYNCSLOTS ESTABLISH, which a real source sends to its target. Model nodes use JobMessage instead,
// so this validates the arguments and always returns an error.
Reply establish(Context& context, const Words& words) {
  Reader in{context, words, 3};
  std::optional<NodeId> source, owner;
  std::vector<SlotRange> ranges;
  bool named = false;
  if (auto refused = refuse_by_state(context)) return *std::move(refused);
  while (in.at < words.size()) {
    if (in.has("SOURCE") && in.at + 1 < words.size()) {
      source = known_node(context.state, context.settings, words[in.at + 1]);
      if (*source == kNoNode) return err("Target node does not know the source node");
      if (*source == context.me()) return err("Source node is target node itself");
      in.at += 2;
    } else if (in.has("NAME") && in.at + 1 < words.size()) {
      named = true;
      in.at += 2;
    } else if (in.has("SLOTSRANGE")) {
      ++in.at;
      if (!in.read_ranges(ranges, owner)) return *std::move(in.error);
    } else {
      return err("syntax error");
    }
  }
  if (!source || !named || ranges.empty()) return err("syntax error");
  const std::string why = why_no_import(context, classes_of(context, ranges), *source);
  return err(why.empty() ? "a client acting as the source is not modelled" : why);
}

Reply refuse_source(Context& context, const Words& words) {
  if (same_word(words[2], "ESTABLISH")) return establish(context, words);
  for (const char* word :
       {"ACK", "SNAPSHOT-EOF", "REQUEST-PAUSE", "PAUSED", "REQUEST-FAILOVER", "FAILOVER-GRANTED"}) {
    if (!same_word(words[2], word)) continue;
    return err(
        fmt::format("CLUSTER SYNCSLOTS {} should only be used by slot migration clients", word));
  }
  return same_word(words[2], "CAPA") ? Reply::ok() : err("syntax error");
}

}  // namespace

std::vector<CommandRow> by_source_commands() {
  using Names = CommandRow::Names;
  constexpr auto k9 = protocol::Release::valkey_9;
  return {
      since(k9, naming({"cluster|migrateslots", -4, "", migrate_slots}, Names::migration, 2, -1)),
      since(k9, {"cluster|cancelslotmigrations", 2, "", cancel_migrations}),
      since(k9, {"cluster|getslotmigrations", 2, "", list_migrations}),
      since(k9, {"cluster|syncslots", -3, "", refuse_source})};
}

}  // namespace slotlab::node
