// The build defines SLOTLAB_TLS if it finds OpenSSL.
#include "models/backend/live/tls.h"

#include "models/backend/live/connection_error.h"

#ifdef SLOTLAB_TLS
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <climits>

namespace slotlab::backend {
namespace {

[[noreturn]] void fail(const std::string& message) {
  const char* reason = ERR_reason_error_string(ERR_get_error());
  throw ConnectionError("TLS: " + message + (reason == nullptr ? "" : std::string(": ") + reason));
}

int clamp_to_int(std::size_t count) {
  return static_cast<int>(std::min<std::size_t>(count, INT_MAX));
}

}  // namespace

struct Tls::Session {
  std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context{SSL_CTX_new(TLS_client_method()),
                                                            SSL_CTX_free};
  std::unique_ptr<SSL, decltype(&SSL_free)> ssl{nullptr, SSL_free};
};

Tls::Tls(int socket, const TlsFiles& files) : session_(std::make_unique<Session>()) {
  SSL_CTX* context = session_->context.get();
  const bool ca_loaded =
      files.ca_bundle.empty()
          ? SSL_CTX_set_default_verify_paths(context) == 1
          : SSL_CTX_load_verify_locations(context, files.ca_bundle.c_str(), nullptr) == 1;
  if (!ca_loaded) fail("cannot load CA certificates from '" + files.ca_bundle + "'");
  // Like redis-cli, verify the certificate chain but not the host name.
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  if (!files.certificate.empty() &&
      SSL_CTX_use_certificate_chain_file(context, files.certificate.c_str()) != 1) {
    fail("cannot load the client certificate from '" + files.certificate + "'");
  }
  if (!files.key.empty() &&
      SSL_CTX_use_PrivateKey_file(context, files.key.c_str(), SSL_FILETYPE_PEM) != 1) {
    fail("cannot load the certificate's private key from '" + files.key + "'");
  }
  session_->ssl.reset(SSL_new(context));
  SSL_set_fd(session_->ssl.get(), socket);
  if (SSL_connect(session_->ssl.get()) != 1) fail("handshake failed");
}

long Tls::send(const char* bytes, std::size_t count) {
  return SSL_write(session_->ssl.get(), bytes, clamp_to_int(count));
}
long Tls::receive(char* bytes, std::size_t count) {
  return SSL_read(session_->ssl.get(), bytes, clamp_to_int(count));
}

}  // namespace slotlab::backend

#else

namespace slotlab::backend {

struct Tls::Session {};

Tls::Tls(int, const TlsFiles&) {
  throw ConnectionError("TLS: not supported by this build; rebuild with OpenSSL");
}
long Tls::send(const char*, std::size_t) { return 0; }
long Tls::receive(char*, std::size_t) { return 0; }

}  // namespace slotlab::backend

#endif

namespace slotlab::backend {
Tls::~Tls() = default;
}  // namespace slotlab::backend
