// libFuzzer targets for the file parsers and the RESP request parser.
//   readers_fuzz READER [libFuzzer options] [DIRECTORY...]
// For any input, a parser must either report an error with its location, or return a value that
// survives a round trip through text. `./dev fuzz` runs all targets.
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include "models/repair/migration_jobs.h"
#include "models/repair/pasted_output.h"
#include "models/analysis/conformance/transcript.h"
#include "models/protocol/resp.h"
#include "cli/report/itf.h"
#include "models/scenario/import.h"
#include "models/scenario/load.h"
#include "models/scenario/write.h"
#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/behaviour/system_space.h"
#include "sim/explorer.h"
#include "sim/search/checkpoint_file.h"
#include "sim/trace/trace.h"
#include "tests/sim/toy_actors.h"

namespace slotlab {
namespace {

const std::string kFile = "the file";  // file name in error messages

// Returns the result of `read`, or nullopt if it throws InputError. Asserts that the error names
// the file and a valid line. An unexpected end of input may be reported one line past the last.
template <class Read>
auto read_or_refuse(std::string_view text, const Read& read) -> std::optional<decltype(read())> {
  try {
    return read();
  } catch (const InputError& error) {
    const auto lines = static_cast<std::size_t>(std::ranges::count(text, '\n')) + 2;
    SIM_ASSERT(std::string_view(error.what()).starts_with(kFile + ":"), error.what());
    SIM_ASSERT(error.at().line <= lines, error.what());
    return std::nullopt;
  }
}

void scenario_file(std::string_view text) {
  const auto read = read_or_refuse(text, [&] { return scenario::load_text(text, kFile); });
  if (read) SIM_ASSERT(scenario::load_text(scenario::to_yaml(*read), kFile) == *read);
}

void trace(std::string_view text) {
  const auto read = read_or_refuse(text, [&] { return sim::parse_trace(text, kFile); });
  if (read) SIM_ASSERT(sim::parse_trace(sim::print_trace(*read), kFile) == *read);
}

void itf(std::string_view text) {
  const auto read = read_or_refuse(text, [&] { return cli::trace_of_itf(text, kFile); });
  if (read) SIM_ASSERT(sim::parse_trace(sim::print_trace(*read), kFile) == *read);
}

// The input is a sequence of CLUSTER NODES dumps separated by empty lines.
void dumps(std::string_view text) {
  std::vector<scenario::NodesDump> files;
  for (std::size_t begin = 0, end = 0; end != std::string_view::npos; begin = end + 2) {
    end = text.find("\n\n", begin);
    files.push_back({kFile, std::string(text.substr(begin, end - begin))});
  }
  const auto read =
      read_or_refuse(text, [&] { return scenario::import_dumps(files, {.dialect = "redis-7.0"}); });
  if (read) {
    SIM_ASSERT(scenario::load_text(scenario::imported_text(*read), kFile) == read->scenario);
  }
}

// The parser for pasted terminal output must accept any text and return only well-formed results.
void pasted(std::string_view text) {
  cli::Pasted out;
  cli::read_pasted({kFile, std::string(text)}, out);
  const auto lines = static_cast<std::size_t>(std::ranges::count(text, '\n')) + 1;
  for (const cli::TellsOfKeys& each : out.keys) {
    SIM_ASSERT(each.line >= 1 && each.line <= lines && each.count && each.slot < protocol::kSlots);
    SIM_ASSERT(!each.all_named || each.names.size() == *each.count);
  }
  for (const cli::Move& move : cli::moves_under_way(cli::jobs_in(out.texts))) {
    SIM_ASSERT(!move.how.empty() && !move.job.slots.empty());
  }
}

void transcript(std::string_view text) {
  const auto read = read_or_refuse(text, [&] { return conform::parse_transcript(text, kFile); });
  if (!read) return;
  const auto again = conform::parse_transcript(conform::spaced_text(read->json), kFile);
  SIM_ASSERT(again.json == read->json && again.cluster == read->cluster);
}

// Holds valid checkpoints of two small searches, and a temporary directory for corrupted copies.
class Checkpoints {
 public:
  Checkpoints() {
    search({.depth_max = 4, .checkpoint = {.file = path("searching")}});
    search({.checkpoint = {.file = path("liveness"), .seconds = 0}});
    for (const char* const name : {"searching", "liveness"}) {
      std::ifstream file(path(name), std::ios::binary);
      const std::string all{std::istreambuf_iterator<char>(file), {}};
      const std::size_t first = all.find('\n') + 1;
      genuine_.push_back(all.substr(first, all.size() - first - kDigestBytes));
    }
  }
  ~Checkpoints() { std::filesystem::remove_all(folder_); }

  // Corrupts a valid checkpoint, recomputes its digest and resumes the search from it. Random bytes
  // would never pass the digest check. Each three bytes of `changes` are a little-endian offset and
  // a new value. A leftover byte gives the number of bytes to truncate.
  void read_changed(std::string_view changes) {
    const std::string& genuine = genuine_[changes.size() / 3 % genuine_.size()];
    std::string bytes = genuine;
    for (; changes.size() >= 3; changes.remove_prefix(3)) {
      const auto low = static_cast<std::uint8_t>(changes[0]);
      const auto high = static_cast<std::uint8_t>(changes[1]);
      bytes[(low + std::size_t{high} * 256) % bytes.size()] = changes[2];
    }
    if (!changes.empty()) bytes.resize(bytes.size() - static_cast<std::uint8_t>(changes[0]));
    sim::CheckpointWriter out(path("changed"));
    out.bytes(bytes.data(), bytes.size());
    out.commit();
    try {
      search({.states_max = 1000, .checkpoint = {.resume = path("changed")}});
    } catch (const InputError&) {
      SIM_ASSERT(bytes != genuine);
    } catch (const sim::InternalError&) {
      // The checkpoint has a path to a nonexistent state. Only memory safety is required here.
      SIM_ASSERT(bytes != genuine);
    }
  }

 private:
  static constexpr std::size_t kDigestBytes = 16;

  std::string path(const char* name) const { return folder_ / name; }
  static void search(const sim::ExploreOptions& options) {
    using namespace sim::toys;
    static const auto system = make_system(ping_pong_spec({.serves = 3}));
    const auto returned = [](const sim::SystemView& view) {
      return as<Player>(view, 0).returned() == 3;
    };
    sim::SystemSpace space(system, {{.name = "all returned",
                                     .modality = sim::Modality::eventually_always,
                                     .holds = returned,
                                     .then = nullptr,
                                     .explain = nullptr}});
    sim::explore(space, options);
  }

  const std::filesystem::path folder_ = [] {
    const auto all = std::filesystem::temp_directory_path();
    const auto own = all / ("slotlab-fuzz-" + std::to_string(getpid()));
    std::filesystem::create_directories(own);
    return own;
  }();
  std::vector<std::string> genuine_;
};

void checkpoint(std::string_view text) {
  static Checkpoints checkpoints;
  checkpoints.read_changed(text);
}

// RESP requests must parse to the same commands however the input is split into chunks.
void requests(std::string_view text) {
  const auto read = [&](std::size_t piece) {
    live::RequestReader reader;
    std::vector<live::Words> commands;
    try {
      for (std::size_t at = 0; at < text.size(); at += piece) {
        reader.feed(text.substr(at, piece));
        while (auto words = reader.next()) commands.push_back(std::move(*words));
      }
    } catch (const live::ProtocolError& error) {
      commands.push_back({"refused", error.what()});
    }
    return commands;
  };
  const auto whole = read(text.size());
  SIM_ASSERT(whole == read(1) && whole == read(text.size() / 3 + 1));
  for (const live::Words& words : whole) {
    std::string bytes;
    live::append_request(bytes, words);
    live::RequestReader reader;
    reader.feed(bytes);
    SIM_ASSERT(words.empty() || reader.next() == words);
  }
}

struct Reader {
  std::string_view name;
  void (*read)(std::string_view text);
};
constexpr Reader kReaders[] = {{"scenario", scenario_file},
                               {"trace", trace},
                               {"itf", itf},
                               {"dumps", dumps},
                               {"pasted", pasted},
                               {"transcript", transcript},
                               {"checkpoint", checkpoint},
                               {"requests", requests}};
const Reader* chosen = nullptr;

}  // namespace
}  // namespace slotlab

// Removes the READER argument and leaves the other arguments to libFuzzer.
extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv) {
  using namespace slotlab;
  const std::string_view name = *argc > 1 ? (*argv)[1] : "";
  chosen = std::ranges::find(kReaders, name, &Reader::name);
  if (chosen == std::end(kReaders)) {
    std::cerr << "usage: readers_fuzz READER [libFuzzer options] [DIRECTORY...]\nreaders:";
    for (const Reader& reader : kReaders) std::cerr << ' ' << reader.name;
    std::cerr << '\n';
    std::exit(2);
  }
  (*argv)[1] = (*argv)[0];
  ++*argv;
  --*argc;
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  slotlab::chosen->read({reinterpret_cast<const char*>(data), size});
  return 0;
}
