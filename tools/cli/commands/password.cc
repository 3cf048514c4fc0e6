#include "tools/cli/commands/password.h"

#include <unistd.h>

#include <cstdlib>

namespace slotlab::cli {

std::string read_password(bool prompt) {
  const char* found = prompt ? getpass("Password: ") : std::getenv("REDISCLI_AUTH");
  return found == nullptr ? "" : found;
}

}  // namespace slotlab::cli
