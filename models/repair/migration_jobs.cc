// SOURCE: Valkey 9.1.0, src/cluster_migrateslots.c; Redis 8.6.2, src/cluster_asm.c.
#include "models/repair/migration_jobs.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <string_view>

#include "models/protocol/dialect.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kIdLength = 40;

bool is_id(std::string_view text) {
  return text.size() == kIdLength &&
         text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

bool is_field(std::string_view text) {
  constexpr std::array<std::string_view, 18> kFields = {
      "operation", "slot_ranges",         "target_node",   "source_node", "create_time",
      "state",     "last_update_time",    "last_ack_time", "message",     "cow_size",
      "slots",     "remaining_repl_size", "source",        "dest",        "last_error",
      "retries",   "start_time",          "end_time"};
  return text == "write_pause_ms" || std::ranges::find(kFields, text) != kFields.end();
}

// Parses "100-110 200-200". Skips tokens that are not ranges.
std::vector<protocol::SlotRange> ranges_of(std::string_view text) {
  std::vector<protocol::SlotRange> ranges;
  for (const std::string_view word : split_words(text)) {
    // Valkey prints both bounds even if they are equal.
    const auto dash = word.find('-');
    const bool alone = dash != word.npos && word.substr(0, dash) == word.substr(dash + 1);
    const auto range = protocol::read_slots(alone ? word.substr(0, dash) : word);
    if (range) ranges.push_back(*range);
  }
  return ranges;
}

void take(std::string_view field, const std::string& value, Job& job) {
  if (field == "operation") job.imports = same_word(value, "import");
  if (field == "slot_ranges" || field == "slots") job.slots = ranges_of(value);
  if (field == "source_node" || field == "source") job.source = value;
  if (field == "target_node" || field == "dest") job.target = value;
  if (field == "state") job.state = value;
  if (field == "message" || field == "last_error") job.why = value;
}

// Redis retries a failed task; Valkey does not.
bool is_over(const Job& job) {
  constexpr std::array<std::string_view, 4> kEnds = {"success", "completed", "canceled",
                                                     "cancelled"};
  return std::ranges::find(kEnds, job.state) != kEnds.end() ||
         (job.state == "failed" && !job.by_target);
}

// Describes the job's state as a verb phrase.
std::string how(const Job& job) {
  if (job.state == "failed") {
    const std::string why = job.why.empty() ? "" : ": " + job.why;
    return job.imports ? "fails and restarts every second" + why
                       : "has failed, and SETSLOT is refused for these slots until it is "
                         "cancelled" +
                             why;
  }
  constexpr std::array<std::pair<std::string_view, std::string_view>, 10> kStates = {{
      {"none", "waits for the target to delete old keys, or for the end of a CLIENT PAUSE"},
      {"connecting", "is connecting: check that the source and the target reach each other"},
      {"waiting-to-snapshot", "waits for the end of a BGSAVE or BGREWRITEAOF at the source"},
      {"wait-bgsave-start", "waits for the end of a BGSAVE or BGREWRITEAOF at the source"},
      {"waiting-to-pause",
       "cannot catch up with client writes: reduce them, or "
       "raise slot-migration-max-failover-repl-bytes at the source"},
      {"failover-paused", "is in its handover phase"},
      {"failover-granted", "is in its handover phase"},
      {"handoff", "is in its handover phase"},
      {"stream-eof", "is in its handover phase"},
      {"takeover", "is in its handover phase"},
  }};
  const auto at = std::ranges::find(kStates, std::string_view(job.state),
                                    [](const auto& each) { return each.first; });
  return at == kStates.end() ? "is in state " + job.state : std::string(at->second);
}

}  // namespace

std::vector<std::string> question_for_jobs(const std::string& dialect) {
  const protocol::Dialect rules = protocol::dialect_named(dialect).value();
  if (rules.descends_from(protocol::Release::valkey_9)) return {"CLUSTER", "GETSLOTMIGRATIONS"};
  if (rules.descends_from(protocol::Release::redis_8))
    return {"CLUSTER", "MIGRATION", "STATUS", "ALL"};
  return {};
}

std::vector<Job> jobs_in(const std::vector<std::string>& texts) {
  std::vector<Job> jobs;
  for (std::size_t i = 0; i + 1 < texts.size(); ++i) {
    const bool by_target = texts[i] == "id";
    if ((!by_target && texts[i] != "name") || !is_id(texts[i + 1])) continue;
    Job job{.id = texts[i + 1], .by_target = by_target};
    for (i += 2; i + 1 < texts.size() && is_field(texts[i]); i += 2) {
      take(texts[i], texts[i + 1], job);
    }
    --i;
    if (!job.slots.empty() && !job.state.empty()) jobs.push_back(std::move(job));
  }
  return jobs;
}

std::vector<Move> moves_under_way(const std::vector<Job>& jobs) {
  // Skip the entries of replicas, which list their masters' jobs without node ids.
  std::map<std::string, std::vector<const Job*>> by_id;
  for (const Job& job : jobs) {
    if (is_id(job.source) && is_id(job.target)) by_id[job.id].push_back(&job);
  }
  std::vector<Move> moves;
  for (const auto& [id, ends] : by_id) {
    std::optional<Move> move;
    for (const Job* job : ends) {
      if (is_over(*job)) continue;
      // Prefer the entry of the coordinating node.
      const bool better = !move || job->imports == job->by_target;
      const std::string told = how(*job);
      const bool hands_over = told.ends_with("handover phase") || (move && move->hands_over);
      if (better) move = Move{.job = *job, .how = told};
      move->hands_over = hands_over;
      if (hands_over) move->how = "is in its handover phase";
    }
    if (move) moves.push_back(*std::move(move));
  }
  return moves;
}

}  // namespace slotlab::cli
