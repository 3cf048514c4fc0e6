// Registers the commands of this directory, in the order of `slotlab --help`.
#include "tools/cli/options.h"

namespace slotlab::cli {

void add_other_commands(CommandRegistry& program) {
  for (const auto add : {add_crash_points, add_fuzz, add_show, add_compare, add_test, add_serve,
                         add_learn, add_step, add_list, add_route}) {
    add(program);
  }
}

}  // namespace slotlab::cli
