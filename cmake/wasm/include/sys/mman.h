// The subset of <sys/mman.h> that the visited set uses. Implemented in cli/wasm/memory.cc.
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
void* mmap(void* address, size_t bytes, int protection, int flags, int fd, off_t offset);
int munmap(void* address, size_t bytes);
static inline int madvise(void* address, size_t bytes, int advice) {
  (void)address;
  (void)bytes;
  (void)advice;
  return 0;
}
#ifdef __cplusplus
}
#endif
