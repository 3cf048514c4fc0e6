// An executable that would ignore LD_PRELOAD.
extern "C" void _start() { __builtin_trap(); }
