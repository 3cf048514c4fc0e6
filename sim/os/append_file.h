// A file that only grows, for records that must survive a crash of the process or the machine.
#pragma once

#include <string>
#include <string_view>

namespace slotlab::os {

// All functions throw InputError with the path and the cause.
class AppendFile {
 public:
  // Opens or creates a regular file, and restricts its access to the user. Rejects a symbolic link,
  // a file with several hard links, and a file of another user.
  explicit AppendFile(std::string path);
  ~AppendFile();
  AppendFile(const AppendFile&) = delete;
  AppendFile& operator=(const AppendFile&) = delete;

  void append(std::string_view record);  // unbuffered; a partially written record is removed
  void sync();                           // makes the contents and the name durable

 private:
  [[noreturn]] void fail(int error) const;

  std::string path_;
  int descriptor_;
  bool directory_synced_ = false;
};

// Returns the current time in the basic format of ISO 8601: "20260131T235959.123Z".
std::string format_utc_now();

}  // namespace slotlab::os
