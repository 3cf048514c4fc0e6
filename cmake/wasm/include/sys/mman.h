// Areas of memory as the set of visited states asks for them; see cli/web/wasm/memory.cc.
#pragma once

#include <stddef.h>
#include <sys/types.h>

#define PROT_READ 1
#define PROT_WRITE 2
#define MAP_PRIVATE 2
#define MAP_ANONYMOUS 32
#define MAP_NORESERVE 0x4000
#define MAP_FAILED ((void*)-1)
#define MADV_DONTNEED 4
#define MADV_HUGEPAGE 14

#ifdef __cplusplus
extern "C" {
#endif
void* mmap(void* where, size_t bytes, int protection, int flags, int file, off_t from);
int munmap(void* area, size_t bytes);
static inline int madvise(void* area, size_t bytes, int advice) {
  (void)area;
  (void)bytes;
  (void)advice;
  return 0;
}
#ifdef __cplusplus
}
#endif
