// SOURCE: Valkey 9.1.0, src/cluster_migrateslots.c; Redis 8.6.2, src/cluster_asm.c.
#include "tools/analysis/repair/evidence/migration_jobs.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <string_view>

#include "models/protocol/dialect.h"
#include "sim/base/text.h"

namespace slotlab::repair {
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
std::vector<protocol::SlotRange> parse_slot_ranges(std::string_view text) {
  std::vector<protocol::SlotRange> ranges;
  for (const std::string_view token : split_whitespace(text)) {
    const auto range = protocol::parse_slot_range(token);
    if (range) ranges.push_back(*range);
  }
  return ranges;
}

void set_job_field(std::string_view field, const std::string& value, MigrationJob& job) {
  if (field == "operation") job.imports = equals_ignore_case(value, "import");
  if (field == "slot_ranges" || field == "slots") job.slots = parse_slot_ranges(value);
  if (field == "source_node" || field == "source") job.source = value;
  if (field == "target_node" || field == "dest") job.target = value;
  if (field == "state") job.state = value;
  if (field == "message" || field == "last_error") job.error = value;
}

// Redis retries a failed task; Valkey does not.
bool is_finished(const MigrationJob& job) {
  constexpr std::array<std::string_view, 4> kFinalStates = {"success", "completed", "canceled",
                                                            "cancelled"};
  return std::ranges::find(kFinalStates, job.state) != kFinalStates.end() ||
         (job.state == "failed" && !job.target_driven);
}

bool is_in_handover(const MigrationJob& job) {
  constexpr std::array<std::string_view, 5> kHandoverStates = {
      "failover-paused", "failover-granted", "handoff", "stream-eof", "takeover"};
  return std::ranges::find(kHandoverStates, job.state) != kHandoverStates.end();
}

// Returns the text that follows "the migration" in a report.
std::string describe_job_state(const MigrationJob& job) {
  if (job.state == "failed") {
    const std::string error = job.error.empty() ? "" : ": " + job.error;
    return job.imports ? "fails and restarts every second" + error
                       : "has failed, and SETSLOT is refused for these slots until it is "
                         "cancelled" +
                             error;
  }
  constexpr std::array<std::pair<std::string_view, std::string_view>, 5> kStates = {{
      {"none", "waits for the target to delete old keys, or for the end of a CLIENT PAUSE"},
      {"connecting", "is connecting: check that the source and the target reach each other"},
      {"waiting-to-snapshot", "waits for the end of a BGSAVE or BGREWRITEAOF at the source"},
      {"wait-bgsave-start", "waits for the end of a BGSAVE or BGREWRITEAOF at the source"},
      {"waiting-to-pause",
       "cannot catch up with client writes: reduce them, or "
       "raise slot-migration-max-failover-repl-bytes at the source"},
  }};
  const auto it = std::ranges::find(kStates, std::string_view(job.state),
                                    [](const auto& each) { return each.first; });
  return it == kStates.end() ? "is in state " + job.state : std::string(it->second);
}

}  // namespace

std::vector<std::string> make_job_query(const std::string& dialect) {
  const protocol::Dialect rules = protocol::find_dialect(dialect).value();
  if (rules.descends_from(protocol::Release::valkey_9)) return {"CLUSTER", "GETSLOTMIGRATIONS"};
  if (rules.descends_from(protocol::Release::redis_8))
    return {"CLUSTER", "MIGRATION", "STATUS", "ALL"};
  return {};
}

std::vector<MigrationJob> parse_jobs(const std::vector<std::string>& values) {
  std::vector<MigrationJob> jobs;
  for (std::size_t i = 0; i + 1 < values.size(); ++i) {
    const bool target_driven = values[i] == "id";
    if ((!target_driven && values[i] != "name") || !is_id(values[i + 1])) continue;
    MigrationJob job{.id = values[i + 1], .target_driven = target_driven};
    for (i += 2; i + 1 < values.size() && is_field(values[i]); i += 2) {
      set_job_field(values[i], values[i + 1], job);
    }
    --i;
    if (!job.slots.empty() && !job.state.empty()) jobs.push_back(std::move(job));
  }
  return jobs;
}

std::vector<ActiveMigration> find_active_migrations(const std::vector<MigrationJob>& jobs) {
  // Skip the entries of replicas, which list their masters' jobs without node ids.
  std::map<std::string, std::vector<const MigrationJob*>> by_id;
  for (const MigrationJob& job : jobs) {
    if (is_id(job.source) && is_id(job.target)) by_id[job.id].push_back(&job);
  }
  std::vector<ActiveMigration> migrations;
  for (const auto& [id, entries] : by_id) {
    std::optional<ActiveMigration> migration;
    for (const MigrationJob* job : entries) {
      if (is_finished(*job)) continue;
      // Prefer the entry of the coordinating node.
      const bool preferred = !migration || job->imports == job->target_driven;
      const std::string description = describe_job_state(*job);
      const bool in_handover = is_in_handover(*job) || (migration && migration->in_handover);
      if (preferred) migration = ActiveMigration{.job = *job, .description = description};
      migration->in_handover = in_handover;
      if (in_handover) migration->description = "is in its handover phase";
    }
    if (migration) migrations.push_back(*std::move(migration));
  }
  return migrations;
}

}  // namespace slotlab::repair
