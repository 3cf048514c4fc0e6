// `slotlab play`: writes an interactive HTML page in which the user chooses events and faults. The
// page embeds the WebAssembly engine and works offline.
#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include "cli/web/playground.h"
#include "cli/report/output.h"
#include "cli/commands/options.h"
#include "cli/commands/command.h"
#include "sim/base/input_error.h"

namespace slotlab::cli {
namespace {

struct PlayOptions {
  std::vector<std::string> files;  // the page opens the first and lists the rest in a menu
  std::optional<std::string> dialect;
  std::optional<std::string> out;  // default: standard output
  std::optional<std::string> engine;  // default: from the build or install tree
};

std::string base64(std::string_view bytes) {
  static constexpr std::string_view kDigits =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::string text;
  text.reserve((bytes.size() + 2) / 3 * 4);
  for (std::size_t at = 0; at < bytes.size(); at += 3) {
    std::uint32_t three = 0;
    for (std::size_t i = at; i < at + 3; ++i) {
      three = three << 8 | (i < bytes.size() ? static_cast<std::uint8_t>(bytes[i]) : 0U);
    }
    for (std::size_t digit = 0; digit < 4; ++digit) {
      const bool is_there = at + digit <= bytes.size();
      text += is_there ? kDigits[three >> (18 - 6 * digit) & 63] : '=';
    }
  }
  return text;
}

std::string engine(const PlayOptions& options) {
  std::error_code error;
  const std::filesystem::path program = std::filesystem::read_symlink("/proc/self/exe", error);
  const std::filesystem::path above = program.parent_path().parent_path();
  std::vector<std::filesystem::path> places = {above / "wasm/engine.wasm.gz",
                                               above / "share/slotlab/engine.wasm.gz"};
  if (options.engine) places = {*options.engine};
  for (const std::filesystem::path& place : places) {
    std::ifstream file(place, std::ios::binary);
    const std::string bytes{std::istreambuf_iterator<char>(file), {}};
    if (bytes.starts_with("\x1f\x8b")) return base64(bytes);
    if (!bytes.empty()) {
      throw InputError(
          fmt::format("{}: expected a gzip-compressed WebAssembly module", place.string()));
    }
  }
  throw InputError(
      fmt::format("play: WebAssembly engine not found at '{}'; build it with "
                  "'./dev wasm' or pass --engine FILE",
                  places.front().string()));
}

ExitStatus play(const PlayOptions& options) {
  if (options.out) require_writable("--out", *options.out);
  Json scenarios = Json::array();
  for (const std::string& file : options.files) {
    const Subject subject = load_subject(file, {}, SearchKind::exact);
    if (!subject.system) {
      throw InputError(fmt::format(
          "play: '{}' is a textbook model, which has no nodes to show; expected a scenario", file));
    }
    scenarios.push_back(
        {{"name", file}, {"title", subject.title}, {"text", subject.scenario_text}});
  }
  const std::string text = scenarios.front().at("text").get<std::string>();
  Game game(options.files.front(), text, options.dialect);
  Json data = game.opened();
  data["playground"] = {
      {"name", options.files.front()}, {"text", text}, {"dialect", options.dialect.value_or("")}};
  data["scenarios"] = std::move(scenarios);
  write_result(options.out, page_text(data, engine(options)));
  if (options.out) write_out(fmt::format("{}: open it in a browser\n", *options.out));
  return ExitStatus::as_expected;
}

void declare(CLI::App& verb, PlayOptions& options) {
  verb.add_option("FILE", options.files, "Scenario files; the page opens the first")->required();
  add_out(verb, options.out);
  add_dialect(verb, options.dialect);
  verb.add_option("--engine", options.engine,
                  "WebAssembly engine built by ./dev wasm (default: the installed one)")
      ->type_name("FILE");
}

}  // namespace

void add_play(Program& program) {
  program.add({.name = "play",
               .group = kLook,
               .question = "Generate an interactive page for choosing events and faults",
               .examples = "  slotlab play scenarios/manual/wrong-order.yaml -o play.html\n"
                           "  slotlab play scenarios/lessons/*.yaml -o lessons.html"},
              declare, play);
}

}  // namespace slotlab::cli
