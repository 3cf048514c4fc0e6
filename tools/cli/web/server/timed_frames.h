// Records a timed run of the model for the page, which cannot replay it event by event.
#pragma once

#include "tools/check/answer/ending.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

struct TimedFrames {
  Json entries;                  // as in page_api.h: the start, and at most 200 with one frame each
  std::vector<StoryLine> story;  // The `moment` of a line is the index of its entry.
};

// REQUIRES: the example is a timed run of the model of `target`, and has been told.
TimedFrames record_frames(const CheckTarget& target, const Example& example);

}  // namespace slotlab::cli
