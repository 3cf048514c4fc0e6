// SOURCE: Redis 7.0.15, the callers of redactClientCommandArgument, and SENSITIVE_CONFIG.
#include "tools/servers/serve/redactor.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/sha.h>

#include "sim/base/assert.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/cluster/cluster.h"

namespace slotlab::serve {
namespace {

constexpr std::string_view kSecretSettings[] = {"requirepass", "masterauth", "primaryauth",
                                                "tls-key-file-pass", "tls-client-key-file-pass"};

using cluster::is_call_of;

std::string hash_password(const std::string& password) {  // as ACL does
  std::vector<unsigned char> hash(SHA256_DIGEST_LENGTH);
  SHA256(reinterpret_cast<const unsigned char*>(password.data()), password.size(), hash.data());
  return fmt::format("{:02x}", fmt::join(hash, ""));
}

}  // namespace

std::string Redactor::name_password(const std::string& hash) {
  if (hash == hash_password("")) return {};
  return names_.try_emplace(hash, fmt::format("(secret-{})", names_.size() + 1)).first->second;
}

std::string Redactor::redact_password(const std::string& password) {
  return name_password(hash_password(password));
}

protocol::Args Redactor::redact_command(protocol::Args args) {
  SIM_ASSERT(!args.empty());
  const auto is = [&](std::size_t i, std::string_view word) {
    return equals_ignore_case(args[i], word);
  };
  const auto redact = [&](std::size_t i) {
    if (i < args.size()) args[i] = redact_password(args[i]);
  };
  if (is(0, "AUTH")) {  // AUTH [username] password
    const bool has_username = args.size() == 3;
    for (std::size_t i = has_username ? 2 : 1; i < args.size(); ++i) redact(i);
  } else if (is(0, "HELLO")) {  // HELLO version [AUTH username password]
    for (std::size_t i = 1; i < args.size(); ++i) {
      if (is(i, "AUTH")) redact(std::min(i + 2, args.size() - 1));  // even without a username
    }
  } else if (is(0, "MIGRATE")) {  // MIGRATE host port key db timeout [option...]
    constexpr std::size_t kFirstOption = 6;
    for (std::size_t i = kFirstOption; i < args.size() && !is(i, "KEYS"); ++i) {
      if (!is(i, "AUTH") && !is(i, "AUTH2")) continue;
      i += is(i, "AUTH") ? 1U : 2U;  // AUTH password, or AUTH2 username password
      redact(i);
    }
  } else if (is_call_of(args, "CONFIG SET")) {
    for (std::size_t i = 2; i < args.size(); i += 2) {
      if (contains(kSecretSettings, to_lower(args[i]))) redact(i + 1);
    }
  } else if (is_call_of(args, "ACL SETUSER")) {  // ACL SETUSER name [>secret | <secret | #hash]...
    for (std::size_t i = 3; i < args.size(); ++i) {
      if (args[i].find_first_of("><#!") != 0) continue;  // these add or remove a password or a hash
      const char sign = args[i][0];
      const std::string secret = args[i].substr(1);
      const bool is_hash = (sign == '#' || sign == '!') && secret.size() == 64 &&
                           secret.find_first_not_of("0123456789abcdef") == secret.npos;
      args[i] = sign + (is_hash ? hash_password(name_password(secret)) : redact_password(secret));
    }
  }
  return args;
}

bool may_reveal_secret(const protocol::Args& args, const std::string& reply) {
  for (const char* name : {"ACL GENPASS", "ACL GETUSER", "ACL LIST"}) {
    if (is_call_of(args, name)) return true;
  }
  if (!is_call_of(args, "CONFIG GET")) return false;
  return std::ranges::any_of(kSecretSettings, [text = to_lower(reply)](std::string_view name) {
    return text.find(name) != std::string::npos;
  });
}

}  // namespace slotlab::serve
