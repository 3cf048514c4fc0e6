#include "tools/cli/report/job_report.h"

#include <fmt/format.h>

#include <array>
#include <cmath>
#include <limits>

#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/cli/report/layout.h"

namespace slotlab::cli {
namespace {

constexpr std::array kEngineNames = {"timed runs", "level", "exhaustive", "walks", "binaries"};

std::string name_engine(const SearchJob& job) {
  return kEngineNames.at(static_cast<std::size_t>(job.engine));
}

// Says how the job's scenario and runs differ from the question's: "10 nodes, no fault".
std::string describe_job_scope(const JobResult& result) {
  const SearchJob& job = result.job;
  if (!result.target || !result.target->scenario) return "as given";
  const CheckTarget& target = *result.target;
  const std::size_t all = target.whole().nodes.size();
  const std::size_t nodes = job.is_search() ? target.scenario->nodes.size() : all;
  std::vector<std::string> parts = {(nodes < all ? fmt::format("{} of ", nodes) : "") +
                                    format_count(all, "node")};
  if (job.variant.has_more_masters)
    parts.insert(parts.begin(), format_count(target.whole().master_names().size(), "master"));
  if (job.is_search() && !target.kept_slots.empty()) parts.emplace_back("fewer slots or keys");
  if (job.variant.has_refusal) parts.emplace_back("a refused MIGRATE");
  if (job.link_capacity > 0) parts.emplace_back("longer links");
  if (!job.variant.added_command.empty())
    parts.push_back("a client's " + job.variant.added_command.front());
  if (job.max_faults != UINT32_MAX)
    parts.push_back(job.max_faults == 0 ? "no fault"
                                        : "up to " + format_count(job.max_faults, "fault"));
  if (job.variant.check == Variant::Check::termination)
    parts.emplace_back("no fault, to see if the procedure ends");
  if (job.has_brief_delays) parts.emplace_back("only brief delays");
  if (job.simplified_property) parts.emplace_back("to find a simpler run");
  return join(parts, ", ");
}

bool is_complete(const JobResult& result) {
  if (result.estimate) return result.estimate->unchecked.empty();
  if (result.server) return !result.server->has_doubt || !result.server->examples.empty();
  return result.search.is_complete;
}

std::string describe_job_end(const JobResult& result) {
  const SearchRecord& record = result.search;
  std::string text = is_complete(result) ? "complete" : "incomplete";
  if (record.counts.stopped_by == sim::StopCause::decided) text = "found a run";
  const bool is_sample = result.job.is_sparse || result.job.engine == Engine::walks;
  if (is_sample && record.counts.stopped_by != sim::StopCause::decided) text = "a sample";
  if (result.server) return text;
  if (result.estimate) return text + ", " + format_count(result.estimate->runs.size(), "run");
  return text + ", " +
         (result.job.engine == Engine::walks ? format_count(record.walks, "run")
                                             : format_count(record.counts.states, "state"));
}

Json limit_to_json(auto limit) {
  return limit == std::numeric_limits<decltype(limit)>::max() ? Json() : Json(limit);
}

Json job_to_json(const JobResult& result) {
  const SearchJob& job = result.job;
  const SearchRecord& record = result.search;
  Json json = {{"engine", name_engine(job)},
               {"scenario", describe_job_scope(result)},
               {"delays", job.engine == Engine::level ? Json(job.delays) : Json()},
               {"max_work", limit_to_json(job.max_work)},
               {"max_states", limit_to_json(job.max_states)},
               {"required", job.is_required},
               {"complete", is_complete(result)}};
  if (result.estimate) json["runs"] = result.estimate->runs.size();
  if (!job.is_search()) return json;
  const std::optional<sim::StopCause> stop = record.counts.stopped_by;
  json["stopped_by"] = stop ? Json(sim::to_text(*stop)) : Json();
  json["added_command"] = text_or_null(join_with_spaces(job.variant.added_command));
  json["sparse"] = job.is_sparse;
  json["orders"] = record.orders.list.size();
  json["work"] = record.work;
  json[job.engine == Engine::walks ? "runs" : "states"] =
      job.engine == Engine::walks ? record.walks : record.counts.states;
  json["severity"] = severity_or_null(record.find_worst_severity());
  json["seconds"] = std::round(record.counts.seconds * 1e3) / 1e3;
  return json;
}

}  // namespace

std::string format_jobs(JobResults results) {
  std::vector<TableRow> rows;
  for (const JobResult& each : results) {
    const bool is_level = each.job.engine == Engine::level;
    rows.push_back({is_level ? format_count(each.job.delays, "delay") : name_engine(each.job),
                    describe_job_end(each), describe_job_scope(each)});
  }
  return rows.empty() ? "" : format_table(rows, /*indent=*/11).replace(0, 4, "Jobs");
}

Json jobs_to_json(JobResults results) { return map_to_vector(results, job_to_json); }

}  // namespace slotlab::cli
