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

class Listed {
 public:
  explicit Listed(const std::string& name)
      : file_(std::filesystem::path(SLOTLAB_SOURCE_DIR) / "tests" / "data" / name) {
    std::ifstream in(file_);
    for (std::string line; std::getline(in, line);) {
      const std::size_t colon = line.find(": ");
      if (colon != std::string::npos) found_[line.substr(0, colon)] = line.substr(colon + 2);
    }
  }
  void expect(const std::string& subject, const std::string& found) {
    if (std::getenv("SLOTLAB_ACCEPT") != nullptr) accept(subject, found);
    EXPECT_EQ(found, found_[subject]) << subject;
  }

 private:
  void accept(const std::string& subject, const std::string& found) {
    found_[subject] = found;
    std::ofstream out(file_);
    for (const auto& [name, text] : found_) out << name << ": " << text << '\n';
  }

  std::filesystem::path file_;
  std::map<std::string, std::string> found_;
};

}  // namespace slotlab
