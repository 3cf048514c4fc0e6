// Error-checked writes to standard output, standard error and files. Reports contain text from
// files and servers, so control characters and CI workflow commands are escaped on both streams.
#pragma once

#include <string>
#include <string_view>

#include "sim/base/atomic_file.h"
#include "sim/trace/trace_keywords.h"

namespace slotlab::cli {

// Writes `text` to standard output, stripping colours unless should_use_colour() is true. If the
// reader has closed the pipe, the remaining text is discarded.
// ERRORS: throws InputError for any other write failure.
void write_out(std::string_view text);
// Writes to standard error and ignores failures.
void write_err(std::string_view text);

// Replaces the current line of standard error. REQUIRES: it is a terminal.
void write_status_line(std::string_view text);

// The kinds of output file, besides sim::kTraceFile. No signature matches another program's files.
inline constexpr sim::FileKind kScenarioFile{"a scenario", "*", /*is_editable=*/true};
inline constexpr sim::FileKind kRecordingFile{"a recorded scenario", "*recorded by slotlab test*",
                                              /*is_editable=*/true};
inline constexpr sim::FileKind kJunitFile{
    "a JUnit report", "<?xml *<testsuites>\n  <testsuite name=\"slotlab\" tests=*"};
inline constexpr sim::FileKind kSarifFile{"a SARIF report",
                                          "{*\"driver\": {\n          \"name\": \"slotlab\",*"};
inline constexpr sim::FileKind kPageFile{
    "a page", "<!doctype html>*<title>Slotlab</title>\n<link rel=\"icon\" href=\"data:,\">*"};
inline constexpr sim::FileKind kDiagramFile{"a diagram",
                                            "---\ntitle: *\n%% slotlab show\nsequenceDiagram\n*"};
inline constexpr sim::FileKind kJsonRunFile{"a run as JSON", "{\n  \"format\": \"slotlab-show*"};
inline constexpr sim::FileKind kTextRunFile{"a run as text", "# slotlab show\n*"};
inline constexpr sim::FileKind kLogFile{"a log", "# slotlab log of *"};

// Applies sim::find_write_error(). Call it for each output before any work, and before any write.
// ERRORS: throws InputError that names `flag` and `path`.
void require_writable(std::string_view flag, const std::string& path, const sim::FileKind& kind);
// Writes a file atomically, without colours. Under MPI, only rank 0 writes.
// ERRORS: throws InputError that names `flag` and `path`.
void write_file(std::string_view flag, const std::string& path, const sim::FileKind& kind,
                std::string_view text);

}  // namespace slotlab::cli
