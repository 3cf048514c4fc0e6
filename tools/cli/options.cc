#include "tools/cli/options.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <vector>

#include "models/properties/registry.h"
#include "models/protocol/dialect.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/import.h"
#include "models/scenario/write.h"
#include "sim/base/atomic_file.h"
#include "sim/base/input_error.h"
#include "sim/time/time_text.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/question_text.h"
#include "tools/cli/report/shell_quote.h"

namespace slotlab::cli {
namespace {

// Restricts a CLI11 number parser to plain decimals: alone, it would read "-1" as a huge unsigned
// number and "010" as octal. The error message gives the value and the expected form.
CLI::Validator make_number_validator(const CLI::Validator& parser, const std::string& expected) {
  const auto parse = [parser, expected](std::string& text) -> std::string {
    const std::string input = text;
    const bool is_decimal =
        input == "0" || input.starts_with("0.") || (input[0] >= '1' && input[0] <= '9');
    try {
      if (is_decimal && parser(text).empty()) return "";  // A validator returns its error, or "".
    } catch (const CLI::ValidationError&) {               // Reported below.
    }
    return fmt::format("invalid value '{}'; expected {}", input, expected);
  };
  return CLI::Validator(parse, "");
}

// Lists `choices` in the help and in shell completion, but accepts any value.
CLI::Validator suggest_choices(const std::vector<std::string>& choices) {
  return CLI::Validator([](std::string&) { return std::string(); },
                        CLI::detail::generate_set(choices));
}

// Returns an absolute path without links, "." and "..". The file need not exist.
std::filesystem::path resolve_path(const std::string& path) {
  std::error_code error;
  const auto resolved =
      std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
  return (error ? std::filesystem::path(path) : resolved) / "";  // "a" equals "a/"
}

bool is_same_file(const std::string& a, const std::string& b) {
  std::error_code ignored;
  return resolve_path(a) == resolve_path(b) || std::filesystem::equivalent(a, b, ignored);
}

// Returns the scenario as YAML, with a comment that explains each section.
std::string format_commented_scenario(const scenario::Scenario& scenario) {
  const scenario::YamlComments comments{
      .dialect = "# The server version to model; 'slotlab list' shows the others.\n",
      .cluster =
          "# The nodes, with their slots and the keys in each slot.\n"
          "# Short form: cluster: {masters: 3, replicas: 1}\n",
      .single_operator =
          "# The commands, in order. Node names stand for node IDs.\n"
          "# Each step needs a label of its own, such as 3b.\n"
          "# Short form of the documented steps: operator: {migrate: 0-99, from: A, to: B}\n",
      .faults =
          "# What may go wrong, once each: crash, failover, pause, partition, out-of-memory, abort "
          "or\n"
          "# drop-reply.\n"
          "# For example: - {crash: B, between-steps: [4, 5], restart: never}\n",
      .max_delays = "# How often in a run a link, timer or node may be held back.\n"};
  const std::string omitted = describe_omitted_shards(scenario);
  const std::string text =
      "# Check this file with 'slotlab check FILE'. All keys: docs/reference/scenario-format.md\n" +
      (omitted.empty() ? "" : "# " + omitted + "\n") + scenario::to_yaml(scenario, comments);
  if (!scenario::has_default_checks(scenario)) return text;
  return text +
         "\n# Without 'check', only permanent damage to slots, keys or replies is a failure.\n"
         "# To judge a property as written: check: {always: [slot-has-owner]}\n";
}

}  // namespace

CLI::Validator count_validator(std::uint64_t low, std::uint64_t high) {
  const std::map<std::string, std::uint64_t> units = {
      {"K", 1'000}, {"M", 1'000'000}, {"G", 1'000'000'000}};
  return make_number_validator(CLI::AsNumberWithUnit(units) & CLI::Range(low, high),
                               fmt::format("an integer from {} to {}", low, high));
}

CLI::Validator size_validator() {
  return make_number_validator(
      CLI::AsSizeValue(/*kb_is_1000=*/false) & CLI::Range(std::uint64_t{1}, std::uint64_t{1} << 60),
      "a size such as 512M or 4G, from 1 to 2^60 bytes");
}

CLI::Validator duration_validator() {
  const auto parse = [](std::string& text) -> std::string {
    const auto time = sim::parse_duration(text);
    if (!time || time->us == 0 || *time > sim::seconds(3600 * 100'000)) {
      return fmt::format(
          "invalid value '{}'; expected a duration such as 200ms, 90s, 5m or 2h, from 1us to "
          "100000h",
          text);
    }
    text = fmt::format("{}", static_cast<double>(time->us) / 1e6);
    return "";
  };
  return CLI::Validator(parse, "");
}

unsigned default_thread_count() {
  return static_cast<unsigned>(std::clamp(::sysconf(_SC_NPROCESSORS_ONLN), 1L, 64L));
}

CLI::Option* add_threads(CLI::App& command, unsigned& threads) {
  threads = default_thread_count();
  return add_count(command, "--threads", threads, {.min = 1, .max = 64},
                   "Number of search threads, 1 to 64; does not affect results "
                   "(default: one per CPU)")
      ->group(kExpertGroup);
}

void add_limits(CLI::App& command, SearchOptions& search) {
  add_count(command, "--max-states", search.max_states, {.min = 1}, "Stop after N distinct states")
      ->group(kExpertGroup);
  add_value(command, "--max-memory", "SIZE", search.budget.max_memory_bytes,
            "Memory limit, such as 512M or 4G")
      ->transform(size_validator())
      ->group(kExpertGroup);
  add_time(command, search.budget);
}

CLI::Option* add_duration(CLI::App& command, const char* flag, double& seconds, const char* help) {
  return add_value(command, flag, "TIME", seconds, help)->transform(duration_validator());
}

void add_time(CLI::App& command, sim::Budget& budget) {
  budget.interrupt = &Interrupt::flag();
  add_duration(command, "--max-time", budget.max_seconds, "Time limit, such as 60s, 5m or 2h")
      ->group(kExpertGroup);
}

void add_dialect(CLI::App& command, std::optional<std::string>& dialect, const std::string& help) {
  add_value(command, "--dialect", "NAME", dialect, help)
      ->check(suggest_choices(protocol::version_names()));
}

CLI::Option* add_property(CLI::App& command, std::optional<std::string>& property,
                          const std::string& description) {
  const std::vector<std::string> names =
      properties::list_names(&properties::PropertyInfo::has_predicate);
  return add_value(command, "--property", "PROPERTY", property, description)
      ->check(suggest_choices(names));
}

CLI::Option* add_trace(CLI::App& command, std::optional<std::string>& trace) {
  return add_file_option(command, "--trace", trace,
                         "Save the trace to FILE, for replay with slotlab show");
}

void add_junit(CLI::App& command, std::optional<std::string>& junit) {
  add_file_option(command, "--junit", junit, "Write the results to FILE as JUnit XML");
}

CLI::Option* add_json(CLI::App& command, bool& json) {
  return command.add_flag("--json", json, "Print the result as JSON");
}

void move_to_group(CLI::App& command, const char* group, const std::vector<std::string>& flags) {
  for (const std::string& flag : flags) {
    if (CLI::Option* const option = command.get_option_no_throw(flag)) option->group(group);
  }
}

void require_distinct_files(const CLI::App& command) {
  // A FILE option is an output unless it is listed here, so that a new option is safe by default.
  const std::set<std::string> input_flags = {"--against", "--nodes", "--run", "--server"};
  struct UsedFile {
    std::string path;
    std::string use;  // "an input" or "written by --out"
  };
  std::vector<UsedFile> used_files;
  std::vector<const CLI::Option*> outputs;
  for (const CLI::Option* option : command.get_options()) {
    const std::string type = option->get_type_name();
    if (option->get_positional() || input_flags.contains(option->get_name())) {
      for (const std::string& path : option->results()) used_files.push_back({path, "an input"});
    } else if (option->count() > 0 && (type.starts_with("FILE") || type == "DIR")) {
      outputs.push_back(option);
    }
  }
  for (const CLI::Option* option : outputs) {
    const std::string flag = option->get_name();
    const std::string path = option->results().front();
    if (sim::is_stream(path)) continue;  // Writing to it replaces nothing.
    for (const UsedFile& other : used_files) {
      if (!is_same_file(path, other.path)) continue;
      throw InputError(
          fmt::format("{}: {}: this file is also {}; choose another path", flag, path, other.use));
    }
    used_files.push_back({path, "written by " + flag});
  }
}

void add_fault_options(CLI::App& command, Variation& variation) {
  add_repeatable(command, "--crash", "NODE", variation.crash,
                 "The node crashes and stays down. A,B means one of the two, A+B both at one "
                 "instant, a repeated option both at separate instants, and none no fault");
  add_repeatable(command, "--restart", "NODE", variation.restart,
                 "The node crashes and restarts at any later time; A+B crash together");
  add_repeatable(
      command, "--failover", "NODE", variation.failover,
      "A replica of this master gets CLUSTER FAILOVER, as in one step of a rolling update");
  add_repeatable(command, "--pause", "NODE", variation.pause,
                 "The node stalls for a while; A+B stall together");
  add_repeatable(command, "--partition", "NODE", variation.partition,
                 "The node is cut off for a while; with A,B only the link between these two fails");
  command.add_flag("--abort", variation.abort, "The operator stops and never resumes");
  add_value(command, "--between", "STEPS", variation.between,
            "Faults occur only between these steps, such as 4,5, start,1 or 6,end");
  move_to_group(
      command, "Faults (these replace the scenario's; NODE can be A,B or any)",
      {"--crash", "--restart", "--failover", "--pause", "--partition", "--abort", "--between"});
}

void add_scenario_options(CLI::App& command, Variation& variation,
                          std::optional<std::string>& out) {
  add_value(command, "--order", "STEPS", variation.order,
            "Run only these steps, such as 1,2,3,5,4,6");
  add_count(command, "--masters", variation.masters, {.min = 2, .max = scenario::kMaxSizedMasters},
            "Number of masters (default: 3, and also 5 if no failure is found)");
  add_count(command, "--replicas", variation.replicas, {.min = 0, .max = 3},
            "Replicas per master (default: 1)");
  const auto import_nodes = [&variation](const std::string& file) {
    variation.nodes = scenario::import_cluster(scenario::read_nodes_table(file));
  };
  command
      .add_option_function<std::string>(
          "--nodes", import_nodes,
          "Use your cluster, from the output of CLUSTER NODES (- for standard input)")
      ->type_name("FILE")
      ->excludes("--masters", "--replicas");
  add_value(
      command, "--shard", "NODE", variation.shard,
      "With --nodes, the shard that operations/remove-a-shard removes (default: the last), or "
      "whose slots move during operations/rolling-failover (default: A)");
  add_value(
      command, "--slots", "RANGES", variation.slots,
      "The slots to move, such as 0-99,200 (default: 7); repeats the steps of a file for each");
  add_value(command, "--to", "NODE", variation.to,
            "The master that gets the slots (default: with --slots an empty one, or else the first "
            "that owns none of them)");
  command.add_flag("--atomic", variation.atomic,
                   "Use atomic migration: step 1 starts it, and step 2 waits for its end");
  add_count(command, "--keys", variation.keys, {.min = 1, .max = scenario::kMaxKeys},
            "Keys per slot, of which the search uses a few (default: 3)");
  add_count(command, "--traffic", variation.traffic, {.max = scenario::kMaxTraffic},
            "Commands per second that clients send to the moving slots in the timed runs (default: "
            "1000, or 0 for a file with 'check')")
      ->type_name("RATE");
  add_value(
      command, "--persistence", "KIND", variation.persistence,
      "What a node restarts from: its last snapshot (default), an append-only file, or nothing")
      ->check(CLI::IsMember(kPersistenceNames));
  add_file_option(command, "-o,--out", out, "Also save the scenario to FILE, as a starting point");
  move_to_group(command, "Cluster and procedure",
                {"--order", "--masters", "--replicas", "--nodes", "--shard", "--slots", "--to",
                 "--keys", "--traffic", "--persistence", "--atomic", "--out"});
}

void save_scenario(const std::optional<std::string>& out, const CheckTarget& target,
                   std::optional<std::uint32_t> max_delays) {
  if (!out) return;
  if (!target.scenario) throw InputError("--out: a textbook model has no scenario");
  scenario::Scenario saved = target.whole();
  if (max_delays) saved.max_delays = max_delays;
  write_file("--out", *out, kScenarioFile, format_commented_scenario(saved));
}

std::string format_server_command(const std::string& words, const std::vector<std::string>& servers,
                                  std::optional<sim::Severity> fail_on) {
  std::string text = "slotlab " + words;
  for (const std::string& server : servers) text += " --server " + quote_path(server);
  return fail_on ? fmt::format("{} --fail-on {}", text, severity_name(*fail_on)) : text;
}

}  // namespace slotlab::cli
