// What Slotlab and its C++ library ask of Linux and wasi-libc does not have. Included before
// anything else. A page has no processes, no second thread and no disk, so most answers are "not
// here"; what concerns memory is in cli/web/wasm/memory.cc.
#pragma once

#include <errno.h>
#include <stddef.h>
#include <sys/types.h>

#ifdef __cplusplus
extern "C" {
#endif

static inline int malloc_trim(size_t kept) {
  (void)kept;
  return 0;
}
static inline int mkostemp(char* name, int flags) {
  (void)name;
  (void)flags;
  errno = ENOSYS;
  return -1;
}
static inline int fchmod(int file, mode_t mode) {
  (void)file;
  (void)mode;
  errno = ENOSYS;
  return -1;
}
static inline int fchmodat(int folder, const char* name, mode_t mode, int flags) {
  (void)folder;
  (void)name;
  (void)flags;
  return fchmod(-1, mode);
}
static inline char* realpath(const char* path, char* resolved) {
  (void)path;
  (void)resolved;
  errno = ENOSYS;
  return NULL;
}

#ifdef __cplusplus
}
#endif

#define DT_SOCK 12
