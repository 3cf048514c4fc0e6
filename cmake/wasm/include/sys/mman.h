// The subset of <sys/mman.h> that sim/os/memory.cc uses. Implemented in tools/cli/wasm/memory.cc.
#pragma once

#include <stddef.h>
#include <sys/types.h>

#define PROT_READ 1
#define PROT_WRITE 2
#define MAP_PRIVATE 2
#define MAP_ANONYMOUS 32
#define MAP_FAILED ((void*)-1)

#ifdef __cplusplus
extern "C" {
#endif
void* mmap(void* address, size_t bytes, int protection, int flags, int fd, off_t offset);
int munmap(void* address, size_t bytes);
#ifdef __cplusplus
}
#endif
