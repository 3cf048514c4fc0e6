"""The tables that lint.py enforces: layers and restricted interfaces."""

import collections

# Directory -> its entries (subdirectories, or files without their extension), lowest layer first.
# A file may include its own layer and those below it.
LAYERS = {
    "": ["sim", "models", "tools", "tests"],
    "sim": ["base", "time random", "os", "parallel", "system property model", "trace", "search",
            "liveness", "explorer", "drive statespace", "shrink export", "bounded process"],
    "models": ["protocol textbook", "node operator client", "properties", "scenario"],
    "models/node": [
        "client_state job_state replication_state state config served_settings context step_codes "
        "event_identity event_loop lag handlers replies",
        "ownership serving persistence heartbeat replication propagation replication_history "
        "replica_validity blocked_clients handover_hooks",
        "failover migration", "handover",
        "receive heartbeat_timers commands modules before_sleep local_view initial", "node"],
    "tools": ["cluster", "check", "servers", "api learn", "cli"],
    "tools/cluster": ["cluster actor_driver", "call_table", "cause judge model workload", "monitor",
                      "run", "steps"],
    "tools/check": ["context work_budget reduction", "target", "counterexample", "saved search",
                    "explanation", "timed", "answer", "experiment", "question",
                    "crash_points fuzz show"],
    "tools/servers": ["process", "replay serve", "run", "campaign", "confirm test", "compare"],
    "tools/cli": ["exit_status interrupt mpi_context", "report", "web", "options",
                  "check commands without_commands", "program", "main native wasm"],
}
# In these directories, entries of the same layer may not include each other either.
STRICT = ("models", "tools", "tools/cluster", "tools/check", "tools/servers")

# The parts of sim/process that are built only on Linux.
GUEST_SUPPORT = ("sim/process/guest/", "sim/process/guest_pool.cc", "sim/process/launch.cc")

SEARCH = r"(?:r?find\w*|starts_with|ends_with|substr)\("
INPUT = r"(?:reply|result|token|key|tag|value|line|file|stats|assertion|condition)"
OWN_MESSAGE = (r"(?:(?:\.|->)(?:explanation|outcome|cause|summary|headline|excuse|problem|unknown)"
               rf"|\b(?!{INPUT}\b)\w+(?:\.|->)text)")

# `pattern` is an error in sim/, models/ and tools/, except under the paths in `allowed`.
Ban = collections.namedtuple("Ban", "pattern name advice allowed", defaults=[()])
BANS = [
    # Determinism.
    Ban(r"\bstd::unordered_\w+|<unordered_(?:map|set)>", "std::unordered_*",
        "use std::map or std::set"),
    Ban(r"\bboost::unordered_\w+|<boost/unordered", "a hash container", "use std::map",
        ("sim/search/", "sim/liveness/", "sim/statespace/", "sim/bounded/",
         # These two only look up entries, so the order cannot matter.
         "models/node/commands/command_table.cc", "tools/cluster/call_table.h")),
    Ban(r"<random>|\bstd::(?:mt19937\w*|random_device|\w+_distribution)\b|(?<![\w.>])s?rand\s*\(",
        "a library random generator", "use sim/random"),
    Ban(r"<(?:chrono|ctime|time\.h|sys/time\.h)>|\bstd::chrono\b|\bclock_gettime\b", "a wall clock",
        "use sim/time or sim/os", ("sim/os/", "tools/cli/wasm/", *GUEST_SUPPORT)),
    Ban(r"\b(?:sleep|usleep|nanosleep|sleep_for|sleep_until)\s*\(", "sleeping", "use virtual time",
        ("sim/os/",)),
    Ban(r"<thread>|<future>|\bstd::(?:jthread|thread|async)\b|\bthread_local\b", "a thread",
        "use the workers of sim/parallel", ("sim/parallel/", "sim/search/", "sim/os/")),
    Ban(r"\b(?:secure_)?getenv\b", "getenv", "add an option",
        ("tools/cli/report/colour", "tools/cli/mpi_context", "sim/os/child_process")),
    Ban(r"\bsetlocale\b|\bstd::locale\b", "a locale", "use sim/base/text"),
    Ban(r"\bu?intptr_t\b", "an address as a number", "use an index",
        ("sim/parallel/", "sim/search/", "sim/os/", "tools/cli/wasm/")),
    Ban(r"\bcurrent_path\s*\(", "the working directory", "take a path parameter", ("tools/cli/",)),
    # No command may bypass the guards of a search.
    Ban(r"\bsim::explore\s*\(|\bsearch_bounded\s*\(", "a search engine",
        "call search() of tools/check/search", ("sim/", "tools/check/search/engines.cc")),
    # One definition of a failure. Comparisons are permitted; the others name or format severities.
    Ban(r"(?<![=!<>]= )(?<![<>] )(?<![\w:])(?:sim::)?Severity::(?:documented|transient)\b",
        "an assigned severity", "pass the facts to properties::classify()",
        ("sim/", "models/properties/violation.cc", "tools/api/slotlab.cc",
         "tools/cluster/run/execution.cc", "tools/cli/report/", "tools/cli/commands/report/")),
    Ban(r"\bexpects\.(?:push|emplace)_back\b", "adding an expectation",
        "call scenario::add_check()", ("models/scenario/default_checks.cc",)),
    Ban(r"\bdynamic_cast<[\w: ]*Cluster[*&]>", "a downcast of a cluster",
        "add the operation to cluster::Cluster", ("tools/servers/compare/runner.cc",)),
    Ban(r"\bWorkerPool\b|\brun_pinned_workers\b|\ball_gather\b", "a second batch runner",
        "use sim/parallel/batch.h", ("sim/", "tools/cli/wasm/unsupported.cc")),
    # Text is made last. The `text` of a reply, a token or a line is input, and may be searched.
    Ban(rf"{OWN_MESSAGE}(?:\(\))?\.{SEARCH}|\bsplit\w*\(\s*[\w.>-]*?{OWN_MESSAGE}\b"
        r"|\b(?:describe_\w+|explain_\w+|format_(?:violation|with_excuse|excuse))"
        rf"\([^;()]*\)\.{SEARCH}",
        "a search within a message of Slotlab", "add a typed member to the value instead"),
    # Robustness and portability.
    Ban(r"<regex>|\bstd::regex\b", "std::regex", "it overflows the stack on long input"),
    Ban(r"<(?:linux/\w+|malloc|sys/(?:prctl|syscall|epoll|eventfd|signalfd))\.h>|\bMADV_\w+"
        r"|\b(?:malloc_trim|mremap|prctl|pipe2|accept4|close_range|memfd_create|fallocate)\b"
        r"|\b(?:O_TMPFILE|SOCK_CLOEXEC|SOCK_NONBLOCK|RUSAGE_THREAD)\b",
        "a Linux-only call", "wrap it in sim/os", ("sim/os/", *GUEST_SUPPORT)),
    # The library takes values and returns values.
    Ban(r"<CLI/|\bCLI::", "CLI11", "take an options struct", ("tools/cli/",)),
    Ban(r"<iostream>|\bstd::(?:cin|cout|cerr|clog)\b|\bfmt::print\b|(?<![\w.>])(?:f?printf|puts)\("
        r"|\bisatty\b|\bstd(?:in|out|err)\b", "terminal I/O", "return a value", ("tools/cli/",)),
    Ban(r"\bSTD(?:IN|OUT|ERR)_FILENO\b", "a standard descriptor", "take it as a parameter",
        ("tools/cli/", "sim/os/")),
    Ban(r"\bExitStatus\b|\bEXIT_(?:SUCCESS|FAILURE)\b|(?<![\w.>])exit\(", "an exit status",
        "return a slotlab::AnalysisStatus", ("tools/cli/",)),
    Ban(r"<yaml-cpp/", "yaml-cpp", "use a scenario::Scenario", ("models/scenario/",)),
    Ban(r"<boost/graph/", "Boost.Graph", "use sim/liveness", ("sim/liveness/",)),
]

# Like BANS, for the string literals by which a second parser of a format would be recognized.
LITERAL_BANS = [
    Ban(r'"(?:->-|-<-)"', "an arrow of CLUSTER NODES", "use protocol::parse_slot_column()",
        ("models/protocol/nodes_text", "models/node/persistence/nodes_format")),
    Ban(r'"(?:MOVED|ASK) "', "the prefix of a redirection", "use protocol::parse_redirection()",
        ("models/protocol/server_text.cc", "tools/servers/compare/mismatch.cc")),
    Ban(r'\bfind\("\\r\\n"', "a search for the end of a RESP line", "use protocol::scan_token()",
        ("models/protocol/", "tools/servers/serve/cluster_server.cc")),
    Ban(r'[=!]= "(?:restart|resume|heal)"|\? "(?:resume|heal)"', "the name of a recovery",
        "use the table of models/scenario/fault_syntax.h"),
]

# The name of a property may be a string literal only in the registry, the default checks and the
# scenario generators. A textbook model has properties of its own.
PROPERTY_NAME_FILES = ("models/properties/", "models/scenario/default_checks.cc",
                       "tools/check/fuzz/scenario_generator.cc",
                       "tools/servers/compare/walk_generator.cc", "models/textbook/")
# These are also the names of states and keys.
AMBIGUOUS_PROPERTY_NAMES = {"paused", "partitioned", "goal"}
