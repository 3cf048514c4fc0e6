"""The entry point. It checks for redis-py before it imports a module that needs that."""

import os
import signal
import sys

from .options import parse_options
from .text import report_paragraphs


def has_redis_py():
    try:
        import redis.crc  # new in 4.1
    except ImportError:
        return False
    return bool(redis.crc)


def main(version):
    """Returns the exit status."""
    options = parse_options(version)
    if not has_redis_py():
        report_paragraphs(
            "This program needs redis-py 4.1 or later, which this Python lacks. Install it:",
            os.fsencode(f"{sys.executable} -m pip install --upgrade redis"),
            "On Debian and Ubuntu, use this instead:", ["sudo apt install python3-redis"],
            file=sys.stderr)
        return 2
    from .repair import Repair

    signal.signal(signal.SIGTERM, signal.default_int_handler)
    return Repair(options).run()
