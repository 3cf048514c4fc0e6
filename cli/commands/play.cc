// `slotlab play`: writes an interactive HTML page in which the user chooses events and faults. The
// page embeds the WebAssembly engine and works offline.
#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "cli/commands/command.h"
#include "cli/commands/options.h"
#include "cli/report/output.h"
#include "cli/web/playground.h"
#include "sim/base/input_error.h"

namespace slotlab::cli {
namespace {

struct PlayOptions {
  std::vector<std::string> files;  // the page opens the first and lists the rest in a menu
  std::optional<std::string> dialect;
  std::optional<std::string> out;     // default: standard output
  std::optional<std::string> engine;  // default: from the build or install tree
};

std::string encode_base64(std::string_view bytes) {
  static constexpr std::string_view kDigits =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::string text;
  text.reserve((bytes.size() + 2) / 3 * 4);
  for (std::size_t offset = 0; offset < bytes.size(); offset += 3) {
    std::uint32_t group = 0;
    for (std::size_t i = offset; i < offset + 3; ++i) {
      group = group << 8 | (i < bytes.size() ? static_cast<std::uint8_t>(bytes[i]) : 0U);
    }
    for (std::size_t digit = 0; digit < 4; ++digit) {
      const bool has_data = offset + digit <= bytes.size();
      text += has_data ? kDigits[group >> (18 - 6 * digit) & 63] : '=';
    }
  }
  return text;
}

std::string load_engine(const PlayOptions& options) {
  std::error_code error;
  const std::filesystem::path program = std::filesystem::read_symlink("/proc/self/exe", error);
  const std::filesystem::path prefix = program.parent_path().parent_path();
  std::vector<std::filesystem::path> candidates = {prefix / "wasm/engine.wasm.gz",
                                                   prefix / "share/slotlab/engine.wasm.gz"};
  if (options.engine) candidates = {*options.engine};
  for (const std::filesystem::path& path : candidates) {
    std::ifstream file(path, std::ios::binary);
    const std::string bytes{std::istreambuf_iterator<char>(file), {}};
    if (bytes.starts_with("\x1f\x8b")) return encode_base64(bytes);
    if (!bytes.empty()) {
      throw InputError(
          fmt::format("{}: expected a gzip-compressed WebAssembly module", path.string()));
    }
  }
  throw InputError(
      fmt::format("play: WebAssembly engine not found at '{}'; build it with "
                  "'./dev wasm' or pass --engine FILE",
                  candidates.front().string()));
}

ExitStatus play(const PlayOptions& options) {
  if (options.out) require_writable("--out", *options.out);
  Json scenarios = Json::array();
  for (const std::string& file : options.files) {
    const CheckTarget target = load_target(file, {}, SearchKind::exact);
    if (!target.system) {
      throw InputError(fmt::format(
          "play: '{}' is a textbook model, which has no nodes to show; expected a scenario", file));
    }
    scenarios.push_back({{"name", file}, {"title", target.title}, {"text", target.scenario_text}});
  }
  const std::string text = scenarios.front().at("text").get<std::string>();
  Playground playground(options.files.front(), text, options.dialect);
  Json data = playground.initial_data();
  data["playground"] = {
      {"name", options.files.front()}, {"text", text}, {"dialect", options.dialect.value_or("")}};
  data["scenarios"] = std::move(scenarios);
  write_result(options.out, render_page(data, load_engine(options)));
  if (options.out) write_out(fmt::format("{}: open it in a browser\n", *options.out));
  return ExitStatus::success;
}

void declare(CLI::App& command, PlayOptions& options) {
  command.add_option("FILE", options.files, "Scenario files; the page opens the first")->required();
  add_out(command, options.out);
  add_dialect(command, options.dialect);
  command
      .add_option("--engine", options.engine,
                  "WebAssembly engine built by ./dev wasm (default: the installed one)")
      ->type_name("FILE");
}

}  // namespace

void add_play(Program& program) {
  program.add({.name = "play",
               .group = kInspectionGroup,
               .description = "Generate an interactive page for choosing events and faults",
               .examples = "  slotlab play scenarios/manual/wrong-order.yaml -o play.html\n"
                           "  slotlab play scenarios/lessons/*.yaml -o lessons.html"},
              declare, play);
}

}  // namespace slotlab::cli
