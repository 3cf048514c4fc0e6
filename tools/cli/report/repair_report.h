// The result and the files of `slotlab repair`. docs/reference/diagnose.md describes their formats.
#pragma once

#include <optional>
#include <string>

#include "sim/os/append_file.h"
#include "tools/analysis/repair/executor.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {

// Writes the journal, and a file with each losing copy: the copy that a repair deletes when a key
// exists on two nodes. Each file is created by its first record.
// ERRORS: all functions throw InputError if a file cannot be written.
class RepairJournal {
 public:
  explicit RepairJournal(std::string path) : path_(std::move(path)) {}

  void record(const char* event, const Json& fields);
  void record_command(const oper::Request& request);
  void save(const repair::KeyBackup& copy);
  void finish(const repair::RepairResult& result);

  // Both are empty if the file was not written.
  std::string path() const { return journal_ ? path_ : ""; }
  std::string duplicates_path() const;

 private:
  std::string path_;
  std::optional<os::AppendFile> journal_, duplicates_;
};

std::string format_repair_result(const repair::RepairResult& result, const RepairJournal& journal);
// The findings are those that remain. `explain` is as for summarize_diagnosis().
Report summarize_repair(const repair::RepairResult& result, const RepairJournal& journal,
                        bool explain);

}  // namespace slotlab::cli
