#include "cli/commands/options.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>
#include <vector>

#include "models/scenario/aliases.h"
#include "sim/base/suggestion.h"
#include "models/properties/registry.h"
#include "models/protocol/dialect.h"
#include "sim/base/input_error.h"

namespace slotlab::cli {
namespace {

constexpr const char* kLarge = "Large searches";

// Wraps a CLI11 number parser. CLI11 wraps "-1" around and reads "010" as octal, so both are
// rejected here. The error message gives the invalid value and the expected form.
CLI::Validator number(const CLI::Validator& reader, const std::string& expected) {
  const auto read = [reader, expected](std::string& text) -> std::string {
    const std::string typed = text;
    const bool plain = typed == "0" || (typed[0] >= '1' && typed[0] <= '9');
    try {
      if (plain && reader(text).empty()) return "";
    } catch (const CLI::ValidationError&) {
    }
    return fmt::format("invalid value '{}'; expected {}", typed, expected);
  };
  return CLI::Validator(read, "");
}

unsigned processors() {
  return static_cast<unsigned>(std::clamp(::sysconf(_SC_NPROCESSORS_ONLN), 1L, 64L));
}

bool is_same_file(const std::string& a, const std::string& b) {
  std::error_code ignored;
  return std::filesystem::path(a).lexically_normal() ==
             std::filesystem::path(b).lexically_normal() ||
         std::filesystem::equivalent(a, b, ignored);
}

}  // namespace

CLI::Validator count_from(std::uint64_t low, std::uint64_t high) {
  const std::map<std::string, std::uint64_t> units = {
      {"K", 1'000}, {"M", 1'000'000}, {"G", 1'000'000'000}};
  return number(CLI::AsNumberWithUnit(units) & CLI::Range(low, high),
                fmt::format("an integer from {} to {}", low, high));
}

CLI::Validator size_in_bytes() {
  return number(CLI::AsSizeValue(false) & CLI::Range(std::uint64_t{1}, std::uint64_t{1} << 60),
                "a size such as 512M or 4G");
}

CLI::Validator time_in_seconds() {
  const std::map<std::string, double> units = {
      {"ms", 0.001}, {"s", 1}, {"m", 60}, {"min", 60}, {"h", 3600}};
  return number(
      CLI::AsNumberWithUnit(units, CLI::AsNumberWithUnit::UNIT_REQUIRED) & CLI::Range(0.001, 1e9),
      "a duration such as 200ms, 90s, 5m or 2h");
}

CLI::Validator such_as(const std::vector<std::string>& words) {
  return CLI::Validator([](std::string&) { return std::string(); },
                        CLI::detail::generate_set(words));
}

void add_threads(CLI::App& verb, unsigned& threads) {
  threads = processors();
  verb.add_option("--threads", threads,
                  "Number of search threads, 1 to 64; does not affect results "
                  "(default: one per CPU)")
      ->type_name("N")
      ->transform(count_from(1, 64))
      ->group(kLarge);
}

void add_search_kind(CLI::App& verb, SearchOptions& search) {
  const auto take = [&search](const std::string& typed) {
    const auto at = std::ranges::find(kSearchKinds, typed);
    search.kind = static_cast<SearchKind>(at - kSearchKinds.begin());
  };
  verb.add_option_function<std::string>(
          "--search", take,
          "Search with state-space reductions (exact) or without (full); verdicts are equal "
          "(default: exact, full for textbook models)")
      ->type_name("KIND")
      ->check(CLI::IsMember(std::vector<std::string>(kSearchKinds.begin(), kSearchKinds.end())))
      ->group(kLarge);
}

void add_limits(CLI::App& verb, SearchOptions& search) {
  verb.add_option("--max-depth", search.max_depth, "Limit the search depth to N events")
      ->type_name("N")
      ->transform(count_from(0, UINT32_MAX - 1))
      ->group(kLarge);
  verb.add_option("--max-states", search.max_states, "Stop after N distinct states")
      ->type_name("N")
      ->transform(count_from(1))
      ->group(kLarge);
  verb.add_option("--max-memory", search.budget.memory_max_bytes,
                  "Memory limit, such as 512M or 4G")
      ->type_name("SIZE")
      ->transform(size_in_bytes())
      ->group(kLarge);
  add_time(verb, search.budget);
}

void add_time(CLI::App& verb, sim::Budget& budget) {
  budget.interrupt = &Interrupt::flag();
  verb.add_option("--max-time", budget.seconds_max, "Time limit, such as 60s, 5m or 2h")
      ->type_name("TIME")
      ->transform(time_in_seconds())
      ->group(kLarge);
}

void add_checkpoints(CLI::App& verb, SearchOptions& search) {
  verb.add_option("--spill", search.spill,
                  "Spill the search frontier to a temporary file in DIR when memory is low")
      ->type_name("DIR")
      ->needs("--max-memory")
      ->group(kLarge);
  verb.add_option("--resume", search.resume,
                  "Resume from a checkpoint, and update it unless --checkpoint is given")
      ->type_name("FILE")
      ->group(kLarge);
  verb.add_option("--checkpoint", search.checkpoint,
                  "Save the search to FILE periodically, at a limit and on Ctrl-C")
      ->type_name("FILE")
      ->group(kLarge);
  verb.add_option("--checkpoint-every", search.checkpoint_seconds,
                  "Checkpoint interval (default: 60s)")
      ->type_name("TIME")
      ->transform(time_in_seconds())
      ->needs("--checkpoint")
      ->group(kLarge);
}

void add_dialect(CLI::App& verb, std::optional<std::string>& dialect) {
  const auto store = [&dialect](const std::string& name) {
    dialect = scenario::resolve_dialect_name(name);
  };
  verb.add_option_function<std::string>("--dialect", store, "Server version to model (default: from the scenario)")
      ->type_name("NAME")
      ->check(such_as(protocol::version_names()));
}

void add_property(CLI::App& verb, const std::string& flag, std::optional<std::string>& property,
                  const std::string& what) {
  std::vector<std::string> names;
  for (const properties::Entry& entry : properties::registry()) names.emplace_back(entry.name);
  verb.add_option(flag, property, what)->type_name("PROPERTY")->check(such_as(names));
}

void add_trace(CLI::App& verb, std::optional<std::string>& trace) {
  verb.add_option("--trace", trace, "Save the trace to FILE, for replay with slotlab show")
      ->type_name("FILE");
}

void add_out(CLI::App& verb, std::optional<std::string>& out) {
  verb.add_option("-o,--out", out, "Write to FILE instead of standard output")->type_name("FILE");
}

void add_json(CLI::App& verb, bool& json) {
  verb.add_flag("--json", json, "Print the result as JSON (docs/reference/json.md)");
}

void require_apart(const CLI::App& verb) {
  std::vector<std::pair<std::string, std::string>> known;  // (usage, path)
  for (const CLI::Option* option : verb.get_options()) {
    if (!option->get_positional()) continue;
    for (const std::string& path : option->results()) known.emplace_back("is also an input", path);
  }
  for (const char* flag : {"--trace", "--checkpoint", "--out", "--junit", "--sarif"}) {
    const CLI::Option* const option = verb.get_option_no_throw(flag);
    if (option == nullptr || option->count() == 0) continue;
    const std::string path = option->results().front();
    for (const auto& [what, other] : known) {
      if (!is_same_file(path, other)) continue;
      throw InputError(fmt::format("{}: {}: this file {}; choose another path", flag, path, what));
    }
    known.emplace_back(fmt::format("is also written by {}", flag), path);
  }
}

std::string shell_word(const std::string& word) {
  constexpr std::string_view kPlain =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789@%+=:,./-_";
  if (!word.empty() && word.find_first_not_of(kPlain) == std::string::npos) return word;
  std::string quoted = "'";
  for (const char c : word) {
    if (c == '\'') {
      quoted += "'\\''";
    } else {
      quoted += c;
    }
  }
  return quoted + "'";
}

}  // namespace slotlab::cli
