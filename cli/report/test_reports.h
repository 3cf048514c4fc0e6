// What `slotlab check` found, for machines that collect test results: JUnit XML and SARIF.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/exit_status.h"
#include "cli/report/json_report.h"

namespace slotlab::cli {

struct TestedCase {
  std::string file;
  std::string dialect;
  ExitStatus status = ExitStatus::as_expected;
  std::string summary;     // what is wrong, in one sentence, if it is not as expected
  std::string text;        // the same as a page
  std::uint32_t line = 0;  // of the file, that it is about; 0: all of it
};

// The times are left out, so that the same results give the same bytes.
std::string junit_xml(const std::vector<TestedCase>& cases);
Json sarif_json(const std::vector<TestedCase>& cases);

}  // namespace slotlab::cli
