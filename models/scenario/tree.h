// Parses YAML into a tree with source positions. The tree is built from parser events so that
// unsupported features are rejected before they consume resources: YAML anchors and aliases (which
// can expand a small file to gigabytes), tags, merge keys, deep nesting and multiple documents.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "sim/base/input_error.h"

namespace slotlab::scenario {

inline constexpr std::size_t kMaxFileBytes = 1u << 20;  // 1 MiB
inline constexpr std::size_t kMaxNesting = 16;          // depth of lists and maps
inline constexpr std::size_t kMaxValues = 100000;       // scalars, lists and maps of one file
inline constexpr std::size_t kMaxMapKeys = 1000;        // keys of one map

struct Key {
  std::string text;
  Position at;
};

struct Tree {
  enum class Kind { null, scalar, list, map };
  Kind kind = Kind::null;
  Position at;
  std::string text = {};         // scalar
  bool is_quoted = false;        // scalar written in quotes or as a block
  std::vector<Key> keys = {};    // map: the key of each item
  std::vector<Tree> items = {};  // list, map
  // These two are only for format_yaml().
  bool is_block = false;     // list, map: one item per line
  std::string comment = {};  // at the end of its line

  void add(std::string key, Tree value);  // REQUIRES: this is a map.
};

Tree make_scalar(std::string text, Position at = {});

// The characters that escape sequences may produce. `any` allows control characters such as "\x1b",
// which can occur in recorded server replies.
enum class Escapes { text, any };

// Also accepts JSON, which is a subset of YAML. `file` is the name used in errors.
// ERRORS: throws InputError as decode_text() does, and if the text is too large, is not valid YAML
// or uses an unsupported feature.
Tree parse_tree(std::string_view bytes, const std::string& file, Escapes escapes = Escapes::text);

// Returns the contents of a file or, if it does not exist, of the built-in scenario with that name.
// ERRORS: throws InputError if the file is unreadable or exceeds `max_bytes`. The excess is not
// read.
std::string read_file(const std::string& path, std::size_t max_bytes = kMaxFileBytes);

}  // namespace slotlab::scenario
