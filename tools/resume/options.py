"""The command line. It does not need redis-py, so that --help and --version always work."""

import argparse
import getpass
import os
import re
import ssl

from .text import GUIDE
from .views import parse_slots

DESCRIPTION = f"""\
Finish the slot moves that an interrupted reshard has left in a Redis or Valkey
cluster. Without --apply, only print what was found, and the plan.

Read {GUIDE} first: it says what you must check yourself. It is
in docs/howto of Slotlab's source, and installed in
share/doc/slotlab/docs/howto."""
STATUSES = """\
exit status:
  0  the plan was printed or, with --apply, the cluster was verified
  1  it stopped halfway; you can run it again
  2  it changed nothing, and names an obstacle
  3  the cluster was verified, but values were replaced; the old ones are saved"""


def parse_address(text):
    """The error does not repeat the text, which can be a URL with a password."""
    match = re.fullmatch(r"\[?([^@/]+?)]?:(\d+)", text)
    if not match or not 0 < int(match[2]) < 65536:
        raise ValueError("the address of a node must be HOST:PORT")
    return match[1], int(match[2])


def parse_timeout(text):
    if not re.fullmatch(r"[1-9][0-9]{0,8}", text):
        raise argparse.ArgumentTypeError(f"'{text}' is not a positive number of milliseconds")
    return int(text)


def make_tls_context(options):
    """Like redis-cli, verifies the chain of a certificate but not its host name."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    if options.insecure:
        context.verify_mode = ssl.CERT_NONE
    elif options.cacert or options.cacertdir:
        context.load_verify_locations(options.cacert, options.cacertdir)
    else:
        context.load_default_certs()
    if options.cert:
        context.load_cert_chain(options.cert, options.key)
    return context


def parse_options(version):
    parser = argparse.ArgumentParser("slotlab-resume", description=DESCRIPTION, epilog=STATUSES,
                                     allow_abbrev=False, add_help=False,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("node", metavar="HOST:PORT", help="any running node of the cluster")
    add("--help", action="help", help="print this help")  # In redis-cli, -h is the host.
    add("--version", action="version", version=f"%(prog)s {version}", help="print the version")
    add("--apply", action="store_true", help="send the commands")
    add("--slot", action="append", default=[], metavar="N[-M]",
        help="a slot or a range whose move the views do not determine")
    add("--to", action="append", default=[], metavar="NODE",
        help="address or ID of its destination's present master; the pair can be repeated")
    add("--gone", action="append", default=[], metavar="NODE",
        help="address or ID of a replaced master whose process has ended, and that will never "
             "start again with its nodes.conf; can be repeated")
    add("--timeout", type=parse_timeout, metavar="MS",
        help="milliseconds for which MIGRATE waits for the destination (default: half of "
             "cluster-node-timeout, or 1000 if CONFIG GET is not available)")
    add = parser.add_argument_group("as in redis-cli").add_argument
    add("--user", help="ACL user name")
    add("-a", "--pass", dest="password", help="password (default: REDISCLI_AUTH or VALKEYCLI_AUTH)",
        default=os.environ.get("REDISCLI_AUTH") or os.environ.get("VALKEYCLI_AUTH") or None)
    add("--askpass", action="store_true", help="read the password from the terminal")
    add("--tls", action="store_true", help="connect with TLS")
    add("--cacert", metavar="FILE", help="trusted certificates (default: those of the system)")
    add("--cacertdir", metavar="DIR", help="directory of trusted certificates")
    add("--cert", metavar="FILE", help="client certificate")
    add("--key", metavar="FILE", help="its private key")
    add("--sni", metavar="HOST", help="server name indication")
    add("--insecure", action="store_true", help="do not verify the servers' certificates")
    options, unknown = parser.parse_known_args()
    if unknown:  # Only the name of an option is certain not to be a password.
        names = re.findall(r"(?<!\S)--[a-z-]+", unknown[0])
        parser.error(f"unrecognized argument {''.join(names)}" if names else
                     "unrecognized argument; give the node as one word, HOST:PORT")
    if len(options.slot) != len(options.to):
        parser.error("each --slot needs one --to")
    if options.askpass:
        try:
            options.password = getpass.getpass()
        except EOFError:
            parser.error("--askpass has got no password")
    if options.user and options.password is None:
        parser.error("--user needs a password")
    options.password = options.password and os.fsencode(options.password)  # It need not be UTF-8.
    for name in ("cacert", "cacertdir", "cert", "key", "sni", "insecure"):
        if getattr(options, name) and not options.tls:
            parser.error(f"--{name} needs --tls")
    if options.key and not options.cert:
        parser.error("--key needs --cert")
    try:
        options.node, options.slot = parse_address(options.node), [*map(parse_slots, options.slot)]
        options.tls_context = make_tls_context(options) if options.tls else None
    except OSError as error:
        parser.error(f"cannot load --cacert, --cert or --key: {error}")
    except ValueError as error:
        parser.error(str(error))
    return options
