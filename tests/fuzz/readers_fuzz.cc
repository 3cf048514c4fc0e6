// libFuzzer targets for the file parsers and the RESP parsers.
//   readers_fuzz READER [libFuzzer options] [DIRECTORY...]
// For any input, a parser must either report an error with its location, or return a value that
// survives a round trip through text. `./dev nightly fuzz` runs all targets.
#include <algorithm>
#include <cstdint>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "models/protocol/reply_reader.h"
#include "models/protocol/resp.h"
#include "models/scenario/import.h"
#include "models/scenario/load.h"
#include "models/scenario/write.h"
#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/trace/trace.h"
#include "tools/servers/compare/transcript.h"

namespace slotlab {
namespace {

const std::string kFile = "the file";  // file name in error messages

// Returns the result of `read`, or nullopt if it throws InputError. Asserts that the error names
// the file and a valid line. An unexpected end of input may be reported one line past the last.
template <class Read>
auto try_parse(std::string_view text, const Read& read) -> std::optional<decltype(read())> {
  try {
    return read();
  } catch (const InputError& error) {
    const auto lines = static_cast<std::size_t>(std::ranges::count(text, '\n')) + 2;
    SIM_ASSERT(std::string_view(error.what()).starts_with(kFile + ":"), error.what());
    SIM_ASSERT(error.at().line <= lines, error.what());
    return std::nullopt;
  }
}

void fuzz_scenario(std::string_view text) {
  const auto read = try_parse(text, [&] { return scenario::load_text(text, kFile); });
  if (read) SIM_ASSERT(scenario::load_text(scenario::to_yaml(*read), kFile) == *read);
}

void fuzz_trace(std::string_view text) {
  auto read = try_parse(text, [&] { return sim::parse_trace(text, kFile); });
  if (!read) return;
  read->is_edited = false;  // The writer adds the missing hash.
  SIM_ASSERT(sim::parse_trace(sim::format_trace(*read), kFile) == *read);
}

void fuzz_nodes(std::string_view text) {
  const auto read = try_parse(text, [&] {
    return scenario::import_tables({{kFile, protocol::parse_nodes_text(text, kFile)}},
                                   {.dialect = "redis-7.0"});
  });
  if (!read) return;
  const scenario::Scenario loaded = scenario::load_text(scenario::to_yaml(*read), kFile);
  SIM_ASSERT(loaded.nodes == read->nodes && loaded.views == read->views);
}

void fuzz_transcript(std::string_view text) {
  const auto read = try_parse(text, [&] { return compare::parse_transcript(text, kFile); });
  if (!read) return;
  const auto to_json = [](std::string_view source) {
    return compare::tree_to_json(scenario::parse_tree(source, kFile, scenario::Escapes::any));
  };
  const std::string written = compare::format_json_line(to_json(text));
  SIM_ASSERT(to_json(written) == to_json(text));
  SIM_ASSERT(compare::parse_transcript(written, kFile).cluster == read->cluster);
}

// RESP requests must parse to the same commands however the input is split into chunks.
void fuzz_requests(std::string_view text) {
  const auto read = [&](std::size_t chunk_size) {
    protocol::RequestReader reader;
    std::vector<protocol::Args> commands;
    try {
      for (std::size_t at = 0; at < text.size(); at += chunk_size) {
        reader.feed(text.substr(at, chunk_size));
        while (auto args = reader.next()) commands.push_back(std::move(*args));
      }
    } catch (const protocol::ProtocolError& error) {
      commands.push_back({"refused", error.what()});
    }
    return commands;
  };
  const auto whole = read(text.size());
  SIM_ASSERT(whole == read(1) && whole == read(text.size() / 3 + 1));
  for (const protocol::Args& args : whole) {
    std::string bytes;
    protocol::append_request(bytes, args);
    protocol::RequestReader reader;
    reader.feed(bytes);
    SIM_ASSERT(args.empty() || reader.next() == args);
  }
}

// RESP replies must parse to the same values however the input is split into chunks, and survive a
// round trip.
void fuzz_replies(std::string_view text) {
  const auto read = [](std::string_view bytes, std::size_t chunk_size) {
    protocol::ReplyReader reader;
    std::string encoded, failure;
    try {
      for (std::size_t at = 0; at < bytes.size(); at += chunk_size) {
        reader.feed(bytes.substr(at, chunk_size));
        while (const auto reply = reader.next()) protocol::append_reply(encoded, *reply, 2);
      }
    } catch (const protocol::ProtocolError& error) {
      failure = error.what();
    }
    return std::pair(encoded, failure);
  };
  const auto whole = read(text, text.size());
  SIM_ASSERT(whole == read(text, 1) && whole == read(text, text.size() / 3 + 1));
  SIM_ASSERT(whole.first.size() <= text.size());
  SIM_ASSERT(read(whole.first, text.size()) == std::pair(whole.first, std::string()));
}

struct Reader {
  std::string_view name;
  void (*read)(std::string_view text);
};
constexpr Reader kReaders[] = {{"scenario", fuzz_scenario}, {"trace", fuzz_trace},
                               {"nodes", fuzz_nodes},       {"transcript", fuzz_transcript},
                               {"requests", fuzz_requests}, {"replies", fuzz_replies}};
const Reader* selected_reader = nullptr;

}  // namespace
}  // namespace slotlab

// Removes the READER argument and leaves the other arguments to libFuzzer.
extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv) {
  using namespace slotlab;
  const std::string_view name = *argc > 1 ? (*argv)[1] : "";
  selected_reader = std::ranges::find(kReaders, name, &Reader::name);
  if (selected_reader == std::end(kReaders)) {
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
  slotlab::selected_reader->read({reinterpret_cast<const char*>(data), size});
  return 0;
}
