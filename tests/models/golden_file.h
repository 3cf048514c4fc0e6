// Compares results with a golden file of "key: value" lines in tests/data. A mismatch shows that
// behaviour changed, not which version is correct. After an intended change, review the differences
// and run the test with SLOTLAB_ACCEPT=1 to update the file.
#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>

namespace slotlab {

class GoldenFile {
 public:
  explicit GoldenFile(const std::string& name)
      : file_(std::filesystem::path(SLOTLAB_SOURCE_DIR) / "tests" / "data" / name) {
    std::ifstream in(file_);
    for (std::string line; std::getline(in, line);) {
      const std::size_t colon = line.find(": ");
      if (colon != std::string::npos) entries_[line.substr(0, colon)] = line.substr(colon + 2);
    }
  }
  void expect(const std::string& key, const std::string& actual) {
    if (std::getenv("SLOTLAB_ACCEPT") != nullptr) accept(key, actual);
    EXPECT_EQ(actual, entries_[key]) << key;
  }

 private:
  void accept(const std::string& key, const std::string& actual) {
    entries_[key] = actual;
    std::ofstream out(file_);
    for (const auto& [name, text] : entries_) out << name << ": " << text << '\n';
  }

  std::filesystem::path file_;
  std::map<std::string, std::string> entries_;
};

}  // namespace slotlab
