# Requires clang and the flags of the `fuzz` preset. `./dev nightly fuzz` runs it.
add_executable(readers_fuzz EXCLUDE_FROM_ALL readers_fuzz.cc)
target_link_libraries(readers_fuzz PRIVATE slotlab_servers)
target_link_options(readers_fuzz PRIVATE -fsanitize=fuzzer)
