// The page that `check` prints for people: verdicts, why one is violated, the shortest run, what
// was searched, and the command that brings it all back.
#pragma once

#include <string>

#include "models/analysis/check/check.h"

namespace slotlab::cli {

struct ReportParts {
  std::string because;   // lines that explain the violation; empty: there are none
  std::string why;       // the command that explains it, if `because` does not
  std::string again;     // the commands that bring the run back
  std::string farther;   // the command that goes on where the search was given up
  bool verbose = false;  // with all bounds, settings and figures of the search
};

std::string report_text(const Subject& subject, const Judgement& judgement,
                        const ReportParts& parts);
// One line per property, followed by the assumptions.
std::string verdicts_text(const Subject& subject, const Judgement& judgement);
// "the shortest run to ...", and its events; empty if no violation has a run.
std::string violation_text(const Judgement& judgement);

}  // namespace slotlab::cli
