// Functions that Slotlab and libc++ need but wasi-libc lacks. Force-included in every source file.
// Most fail with ENOSYS, since the browser provides no processes, threads or file system. The
// memory functions are in tools/cli/wasm/memory.cc.
#pragma once

#include <errno.h>
#include <stddef.h>
#include <sys/types.h>

#ifdef __cplusplus
extern "C" {
#endif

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
static inline int fchmodat(int dirfd, const char* name, mode_t mode, int flags) {
  (void)dirfd;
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
