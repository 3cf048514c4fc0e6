#include "tools/servers/compare/migration_steps.h"

#include <map>

#include "models/node/migration/jobs.h"
#include "sim/base/ranges.h"
#include "tools/cluster/cluster.h"

namespace slotlab::compare {
namespace {

constexpr sim::Duration kHandoffTimeout = sim::seconds(40);
constexpr std::uint8_t kQueryConnection = 255;  // a transcript numbers its connections from 0

using cluster::find_map_value;

}  // namespace

Json MigrationSteps::make_jobs_json(const protocol::Reply& reply) {
  // The reply lists the newest job first, but placeholders are numbered from the oldest.
  for (auto job = reply.items.rbegin(); job != reply.items.rend(); ++job) {
    names_.intern_job(find_map_value(*job, "name").text);  // assigns "#1", "#2" and so on
  }
  Json jobs = Json::array();
  for (const protocol::Reply& job : reply.items) {
    const auto text = [&](const char* name) { return find_map_value(job, name).text; };
    Json& entry = jobs.emplace_back();
    entry["job"] = names_.intern_job(text("name"));
    entry["operation"] = text("operation");
    entry["slots"] = text("slot_ranges");
    if (!text("source_node").empty()) entry["source"] = names_.find_name(text("source_node"));
    if (!text("target_node").empty()) entry["target"] = names_.find_name(text("target_node"));
    entry["state"] = text("state");
    entry["message"] = names_.normalize(text("message"));
  }
  return jobs;
}

protocol::Reply MigrationSteps::query(const std::string& node, std::vector<std::string> args) {
  return cluster_.send(node, std::move(args), kQueryConnection).value_or(protocol::Reply::nil());
}

Json MigrationSteps::query_jobs(const std::string& node) {
  return make_jobs_json(query(node, {"CLUSTER", "GETSLOTMIGRATIONS"}));
}

// If two tasks have the same ID, the newer one is reported.
Json MigrationSteps::query_tasks(const std::string& node) {
  std::map<std::string, Json> tasks;
  if (cluster_.node(node).settings().migrations == node::AtomicMigration::by_target) {  // Redis 8
    const protocol::Reply reply = query(node, {"CLUSTER", "MIGRATION", "STATUS", "ALL"});
    for (const protocol::Reply& task : reply.items) {
      const auto text = [&](const char* name) { return find_map_value(task, name).text; };
      tasks.emplace(names_.normalize(text("id")), text("operation") + " " + text("state"));
    }
  }
  return tasks;
}

bool MigrationSteps::is_satisfied(const scenario::NodeCondition& condition) const {
  using Kind = scenario::NodeCondition::Kind;
  if (cluster_.status(condition.node) != sim::Status::up) return false;  // it could not be queried
  const node::Node& observer = cluster_.node(condition.node);
  const node::NodeState& state = observer.state();
  const auto slot = observer.settings().slots.find_class(condition.slot);  // its model index
  for (const node::Job& job : state.jobs.list) {
    const bool matches = condition.kind == Kind::job_is ? slot && job.slots.has(*slot)
                                                        : protocol::format_job_id(job.id) ==
                                                              names_.expand_task(condition.task);
    if (!matches) continue;
    if (condition.kind == Kind::task_retried) return job.retried;
    const std::string& wanted_state = condition.other;
    return node::state_name(observer.settings().migrations, job) == wanted_state;
  }
  return false;
}

void MigrationSteps::hold(const scenario::SuspendAction& step) {
  const std::map<std::string, std::string> points = {
      {"handoff", "PREVENT-PAUSE"}, {"snapshot", "PREVENT-SNAPSHOT"}, {"trimming", "PREVENT-TRIM"}};
  for (const auto& [point, arg] : points) {
    if (!step.before.empty() && step.before != point) continue;
    query(step.node, {"DEBUG", "SLOTMIGRATION", arg, step.before.empty() ? "0" : "1"});
  }
}

Json MigrationSteps::find_stored_keys(const scenario::StoredKeysAction& step) {
  return filter_to_vector(step.keys, [&](const std::string& key) {
    const auto has_key = [&](const node::Keys& slot) { return slot.contains(key); };
    return std::ranges::any_of(cluster_.node(step.node).state().keys.by_slot(), has_key);
  });
}

void MigrationSteps::run_until_handoff(const std::string& node) {
  hold({.node = node, .before = {}});
  cluster_.advance(kHandoffTimeout,
                   [&] { return node::pauses_writes(cluster_.node(node).state().jobs); });
}

}  // namespace slotlab::compare
