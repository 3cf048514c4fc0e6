// statvfs() always fails, since the browser provides no file system.
#pragma once

#include <errno.h>

struct statvfs {
  unsigned long f_frsize, f_blocks, f_bfree, f_bavail;
};
static inline int statvfs(const char* path, struct statvfs* stats) {
  (void)path;
  (void)stats;
  errno = ENOSYS;
  return -1;
}
