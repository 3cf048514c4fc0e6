// TLS for client connections. Available only in builds with OpenSSL.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

namespace slotlab::backend {

// File paths, as in the redis-cli options. Empty paths are ignored.
struct TlsFiles {
  std::string ca_bundle;         // --cacert; default: the system trust store
  std::string certificate, key;  // --cert and --key, for mutual TLS
};

class Tls {
 public:
  // Performs the handshake on a connected socket, which the caller continues to own.
  // ERRORS: throws ConnectionError if a file or the server's certificate is invalid, or if the
  // build has no TLS support.
  Tls(int socket, const TlsFiles& files);
  ~Tls();
  Tls(const Tls&) = delete;
  Tls& operator=(const Tls&) = delete;

  // Both return the number of bytes transferred, or 0 or less on failure, like send() and recv().
  long send(const char* bytes, std::size_t count);
  long receive(char* bytes, std::size_t count);

 private:
  struct Session;
  std::unique_ptr<Session> session_;
};

}  // namespace slotlab::backend
