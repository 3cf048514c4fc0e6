"""The reasons for stopping, and the formatting of all output."""

from __future__ import annotations

import itertools
import os
import re
import sys
import textwrap

GUIDE = "interrupted-reshard.md"
ESCAPES = {byte: f"\\x{byte:02x}" for byte in range(256)
           if not 32 <= byte < 127 or chr(byte) in '"\\'}


class Stop(Exception):
    """The program cannot continue safely. The arguments are paragraphs that say why.

    A paragraph is a string, or a list of lines that must not be wrapped, such as commands, or the
    bytes of a line with a path, which are printed as they are.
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


def describe_error(error: Exception, password: bytes | None) -> str:
    """Returns the text of a server's error, up to the first word that may come from the password.

    An error can repeat the arguments of AUTH or MIGRATE, and may cut, escape or recode them.
    """
    text, secret = str(error), os.fsdecode(password or b"")
    if not secret:
        return text
    pieces = [secret[start : start + 4] for start in range(max(len(secret) - 3, 1))]
    suspects = ["with args", r"\bAUTH2?\W*['\"`]", r"[^ -~]|\\", *map(re.escape, pieces)]
    match = re.search(rf"\S*?(?:{'|'.join(suspects)})", text)
    return text[: match.start()] + "..." if match else text


def report(text="", file=None, path=b""):
    """Prints a line, which can end with a path. Text from servers must not control the terminal."""
    stream = (file or sys.stdout).buffer
    stream.write(re.sub(r"[^\n -~]", "?", text).encode() + path + b"\n")
    stream.flush()


def format_paragraph(paragraph):
    if isinstance(paragraph, list):
        return "\n".join("    " + line for line in paragraph)
    indent = "   " if re.match(r"\d\. ", paragraph) else ""
    return textwrap.fill(paragraph, 80, subsequent_indent=indent, break_on_hyphens=False,
                         break_long_words=False)


def report_paragraphs(*paragraphs, file=None):
    for number, paragraph in enumerate(paragraphs):
        gap = "\n" if number else ""
        if isinstance(paragraph, bytes):
            report(gap + "    ", file, paragraph)
        else:
            report(gap + format_paragraph(paragraph), file)
