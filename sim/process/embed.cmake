# Writes OUTPUT, which implements embedded.h from LIBRARY and the system headers of COMPILER.
file(READ ${LIBRARY} bytes HEX)
string(REGEX REPLACE "(................................)" "\\1\n" bytes "${bytes}")
string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," bytes "${bytes}")

execute_process(COMMAND ${COMPILER} -x c++ -E -dM -include sys/syscall.h /dev/null
  OUTPUT_VARIABLE macros COMMAND_ERROR_IS_FATAL ANY)
string(REGEX MATCHALL "__NR_[a-z0-9_]+ [0-9]+" cases "${macros}")
list(SORT cases)
list(TRANSFORM cases REPLACE "__NR_(.+) (.+)" "\n    case \\2: return \"\\1\"")

file(WRITE ${OUTPUT} "#include \"sim/process/embedded.h\"
namespace slotlab::sim::process {
std::span<const unsigned char> guest_library() {
  static const unsigned char kBytes[] = {${bytes}};
  return kBytes;
}
const char* system_call_name(int number) {
  switch (number) {${cases};
    default: return \"unknown\";
  }
}
}
")
