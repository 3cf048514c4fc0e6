"""The files with the destination's copies that were deleted."""

from __future__ import annotations

import contextlib
import os
import tempfile
import time
from typing import Iterator

from .text import Stop, quote, report


class KeyFile:
    """A new file in the working directory, with redis-cli commands that restore keys.

    What is added counts only after commit(). roll_back() leaves whole commands, or no file.
    """

    def __init__(self, prefix: str, purpose: str) -> None:
        self.prefix, self.purpose = prefix, purpose
        self.path, self.size = b"", 0  # the committed bytes
        self.database: int | None = None  # that the end of the file has selected
        self.keys: set[tuple[int, bytes]] = set()  # the database and name of the committed ones
        self.pending: list[tuple[int, bytes]] = []

    @contextlib.contextmanager
    def name_errors(self) -> Iterator[None]:
        try:
            yield
        except OSError as error:
            raise Stop(f"A copy was not deleted, because this file could not be written "
                       f"({error.strerror}):",
                       self.path or os.fsencode(error.filename or self.prefix),
                       "Make room for it, or use another working directory.") from None

    def add(self, database: int, key: bytes, ttl: int, payload: bytes) -> None:
        """`ttl` and `payload` are the replies to PTTL and DUMP."""
        ttl = 0 if ttl == -1 else max(ttl, 1)  # For RESTORE, 0 means no expiry.
        with self.name_errors():
            if not self.path:
                # mkstemp() opens no existing file, and only its owner can read the new one.
                prefix = self.prefix + time.strftime("-%Y%m%d-%H%M%S-")
                descriptor, path = tempfile.mkstemp(".redis", prefix, os.getcwd())
                self.path = os.fsencode(path)
                os.close(descriptor)
            with open(self.path, "a", encoding="ascii") as file:
                file.write(f"SELECT {database}\n" * (database != self.database))
                file.write(f"RESTORE {quote(key)} {ttl} {quote(payload)} REPLACE\n")
        self.database = database
        self.pending.append((database, key))

    def commit(self) -> None:
        if not self.pending:
            return
        with self.name_errors():
            for path in (self.path, os.path.dirname(self.path)):
                descriptor = os.open(path, os.O_RDONLY)
                os.fsync(descriptor)
                os.close(descriptor)
            is_new, self.size = not self.size, os.path.getsize(self.path)
        self.keys.update(self.pending)
        self.pending = []
        if is_new:
            report(f"    saving {self.purpose} in ", path=self.path)

    def roll_back(self) -> None:
        self.pending, self.database = [], None
        if self.size:
            os.truncate(self.path, self.size)
        else:
            self.remove()

    def remove(self) -> None:
        if self.path:
            os.remove(self.path)
            self.path, self.size = b"", 0


class Backup:
    def __init__(self) -> None:
        self.replaced = KeyFile("replaced-keys", "the destination's values")
        # These are needed only if the source fails before it has sent its own copy.
        self.duplicates = KeyFile("duplicate-keys", "equal copies, until the repair is verified,")

    @contextlib.contextmanager
    def save(self) -> Iterator[None]:
        """The copies that the block adds are on disk after it, unless it raises."""
        try:
            yield
            self.duplicates.commit()
            self.replaced.commit()
        except BaseException:
            self.duplicates.roll_back()
            self.replaced.roll_back()
            raise
