// Prints the answer for FILE DIALECT DELAYS RUNS MAX_STATES, and exits like `slotlab check`.
#include <slotlab.h>

#include <iostream>
#include <string>

int main(int argc, char** argv) {
  if (argc != 6) return 2;
  const auto report =
      slotlab::check(slotlab::Scenario::from_file(argv[1]), {.dialect = argv[2],
                                                             .max_states = std::stoull(argv[5]),
                                                             .max_delays = std::stoi(argv[3]),
                                                             .runs = std::stoull(argv[4])});
  std::cout << report.answer << '\n' << report.timed_runs << '\n' << report.damaged_runs << '\n';
  if (report.passed()) return 0;
  return report.status == slotlab::Report::Status::failed ? 1 : 3;
}
