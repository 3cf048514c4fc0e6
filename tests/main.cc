// Only this file contains absolute paths, so that checkouts share the other objects in ccache.
#include "tests/main.h"

#include <unistd.h>

#include <cstdio>
#include <cstdlib>

namespace slotlab {
namespace {

// Runs before the static initializers of the tests, which read files.
[[gnu::constructor(101)]] void set_up_environment() {
  if (chdir(SLOTLAB_SOURCE_DIR) != 0) {
    std::perror(SLOTLAB_SOURCE_DIR);
    std::abort();
  }
  // Few random scenarios are small enough for a reference search, so most cases are discarded.
  std::string parameters = "max_discard_ratio=200 ";
  if (const char* seed = std::getenv("SLOTLAB_SEED")) parameters += "seed=" + std::string(seed);
  if (const char* cases = std::getenv("SLOTLAB_CASES")) {
    parameters += " max_success=" + std::string(cases);
  }
  setenv("RC_PARAMS", parameters.c_str(), /*replace=*/0);
}

}  // namespace

std::string test_guest_path() { return SLOTLAB_TEST_GUEST; }

}  // namespace slotlab
