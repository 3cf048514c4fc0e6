// An encrypted connection to a server, where OpenSSL was there when the program was built.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

namespace slotlab::live {

// Files as redis-cli takes them; empty ones are not used.
struct TlsFiles {
  std::string authorities;       // --cacert; else those that the system trusts
  std::string certificate, key;  // --cert, --key: who we are
};

class Tls {
 public:
  // Shakes hands over a connected socket, which stays the caller's.
  // ERRORS: throws ConnectionError if the files or the server's certificate are no good, or if
  // this program cannot do it.
  Tls(int socket, const TlsFiles& files);
  ~Tls();
  Tls(const Tls&) = delete;
  Tls& operator=(const Tls&) = delete;

  // How many bytes went over; 0 or less: none, as with send() and recv().
  long send(const char* bytes, std::size_t count);
  long receive(char* bytes, std::size_t count);

 private:
  struct Session;
  std::unique_ptr<Session> session_;
};

}  // namespace slotlab::live
