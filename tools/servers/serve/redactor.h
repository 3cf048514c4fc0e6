// Keeps passwords out of the command log and the session trace: "AUTH abc" becomes "AUTH
// (secret-1)". Equal passwords get equal names, so each AUTH has the same result in a replay.
#pragma once

#include <map>
#include <string>

#include "models/protocol/resp.h"

namespace slotlab::serve {

class Redactor {
 public:
  // Returns the name of a password. The empty password, which disables authentication, is kept.
  std::string redact_password(const std::string& password);

  // Covers AUTH, HELLO, MIGRATE, CONFIG SET and ACL SETUSER. REQUIRES: `args` is not empty.
  protocol::Args redact_command(protocol::Args args);

 private:
  std::string name_password(const std::string& hash);

  std::map<std::string, std::string> names_;  // by the hash, since ACL SETUSER may give only that
};

// Whether the reply can contain a password or its hash, as with CONFIG GET or ACL LIST.
bool may_reveal_secret(const protocol::Args& args, const std::string& reply);

}  // namespace slotlab::serve
