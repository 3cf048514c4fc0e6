// Time and memory usage. Implemented in tools/cli/wasm/memory.cc.
#pragma once

#include <sys/time.h>

#define RUSAGE_SELF 0

struct rusage {
  struct timeval ru_utime, ru_stime;
  long ru_maxrss;
};

#ifdef __cplusplus
extern "C"
#endif
    int
    getrusage(int who, struct rusage* usage);
