#include "sim/os/temporary_directory.h"

#include <cstdlib>
#include <string>
#include <system_error>

#include "sim/base/input_error.h"

namespace slotlab::live {

TemporaryFolder::TemporaryFolder() {
  std::string pattern = (std::filesystem::temp_directory_path() / "slotlab-XXXXXX").string();
  if (mkdtemp(pattern.data()) == nullptr) throw InputError("cannot create temporary directory " + pattern);
  path_ = pattern;
}

TemporaryFolder::~TemporaryFolder() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

void TemporaryFolder::clear() const {
  for (const auto& each : std::filesystem::directory_iterator(path_)) {
    std::filesystem::remove_all(each.path());
  }
}

}  // namespace slotlab::live
