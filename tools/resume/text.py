"""The reasons for stopping, and the formatting of all output."""

import itertools
import re
import textwrap

GUIDE = "interrupted-reshard.md"
ESCAPES = {byte: f"\\x{byte:02x}" for byte in range(256)
           if not 32 <= byte < 127 or chr(byte) in '"\\'}


class Stop(Exception):
    """The program cannot continue safely. The arguments are paragraphs that say why.

    A paragraph is a string, or a list of lines that must not be wrapped, such as commands.
    """

    def __init__(self, *paragraphs, is_master_down=False):
        super().__init__(*paragraphs)
        self.is_master_down = is_master_down  # The advice of dead_masters.py must follow.


def quote(data):
    """Returns bytes as an argument for redis-cli."""
    return '"' + data.decode("latin-1").translate(ESCAPES) + '"'


def format_key(database, key):
    return quote(key) + (f" in database {database}" if database else "")


def format_count(count, noun):
    return f"{count:,} {noun}{'' if count == 1 else 's'}"


def format_slots(slots):
    """Returns "slot 7" or "slots 0-5, 7"."""
    slots, ranges = sorted(slots), []
    for _, group in itertools.groupby(enumerate(slots), lambda pair: pair[1] - pair[0]):
        first, *rest = (slot for _, slot in group)
        ranges.append(f"{first}-{rest[-1]}" if rest else str(first))
    return ("slot " if len(slots) == 1 else "slots ") + ", ".join(ranges)


def report(text="", file=None):
    """Prints a line. Text from the servers must not control the terminal."""
    print(re.sub(r"[^\n -~]", "?", text), file=file, flush=True)


def format_paragraph(paragraph):
    if isinstance(paragraph, list):
        return "\n".join("    " + line for line in paragraph)
    indent = "   " if re.match(r"\d\. ", paragraph) else ""
    return textwrap.fill(paragraph, 80, subsequent_indent=indent, break_on_hyphens=False,
                         break_long_words=False)


def report_paragraphs(*paragraphs, file=None):
    report("\n\n".join(map(format_paragraph, paragraphs)), file)
