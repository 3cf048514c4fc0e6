// The JSON interface between the web page and a session. The HTTP server and the WebAssembly module
// both expose it. It reads no files. A session is a simulated cluster and the console "lines" that
// have been executed on it, such as "A> GET k" or "crash B".
//
// A request describes its whole session: either "level" (the text of a level file) or "scenario"
// and "name"; optionally "dialect" and the "defaults" of a link or trace; and "lines". The last
// session is cached. The request's "op" is one of the following operations. Braces list keys of the
// response.
//
//   open       executes "lines"; {"info", "entries"}, with one entry for the start and one per
//              line. If a line fails, execution ends there and "stopped" has the error.
//   run        executes the line "input" (on "node", unless it names one) and returns its entry
//   hint       searches for lines that solve the level, with a small budget if "quick" is set;
//              {"result", "lines"}. If the request has the learner's procedure as "text",
//              suggests a change to it instead; {"status", "reason", "advice", "text"}
//   export     returns the session as the text of two files; {"trace", "scenario"}
//   search     checks "scenario"; {"scenario", "lines", "origin", "violation", "causes"}
//   trace      converts the trace file "text" to {"name", "scenario", "dialect", "defaults",
//              "lines"}
//   procedure  model-checks the procedure "text" for the level; {"status", "reason", "extent",
//              "scenario", "lines"}
//   crashes    checks the "cell" with this number in the crash map of "process" and the procedure
//              "text"; {"kind", "last", "answer", "label", "meaning", "share", "runs", "delays",
//              "scenario", "lines"}
//
// An entry has the "line", its visible events as "frames", the resulting "cluster" and the level's
// "progress". A request that fails returns {"error": {"text", "line", "column"}}.
#pragma once

#include <memory>
#include <string>

#include "tools/check/show/run_selection.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

class PageApi {
 public:
  PageApi();
  ~PageApi();

  // Takes and returns JSON text. A bad request gives an "error" response, not an exception.
  std::string handle(const std::string& request);
  // Does the work of handle() on parsed JSON.
  // ERRORS: throws InputError, or a JSON exception for a malformed request.
  Json dispatch(const Json& request);

 private:
  class Attempt;  // a session and the learner's progress in it
  Json open(const Json& request);
  Attempt& restore(const Json& request);  // replays the request's lines, unless they are cached

  std::unique_ptr<Attempt> attempt_;  // the cached session
};

// Each line has the number of the `event` that it selects.
Json story_to_page_json(const std::vector<StoryLine>& story);
// Returns the response of the operation `search` for a run.
Json selected_run_to_page_json(const CheckTarget& target, const show::SelectedRun& run);

}  // namespace slotlab::cli
