"""Runs one member of a replicated class, until SIGTERM or Ctrl-C. Other processes call it with fairlead.connect()."""
import argparse
import functools
import logging
import pkgutil
import resource
import signal
import sys
from typing import Any

from . import TLS, Error, Replica

# The options of Replica that may be left out: the type of the value, its name, and the help.
OPTIONS = {
    "socket": (str, "PATH", "the Unix socket for fairlead.connect(); only this user may open it"),
    "socket_group": (str, "GROUP", "lets this group open the socket too"),
    "admin": (str, "HOST:PORT", "the admin port, for the program `fairlead`"),
    "listen": (str, "HOST:PORT", "the address to listen on, if not the one in --members"),
    "tls_cert": (str, "FILE", "this member's certificate"),
    "tls_key": (str, "FILE", "its private key"),
    "tls_ca": (str, "FILE", "the certificate of the cluster's CA"),
    "application": (str, "NAME", "the application's name, if not that of the class"),
    "version": (int, "N", "the application's version"),
    "release": (str, "NAME", "this release's name; a member with another name stands by until a majority has it"),
    "build": (str, "TEXT", "identifies the code, such as by its commit, in place of the hash of its source"),
    "election_timeout": (float, "SECONDS", "the time without a leader before an election"),
    "bootstrap_delay": (float, "SECONDS", "how long all members must be empty before they create a cluster"),
    "open_timeout": (float, "SECONDS", "how long to wait for a directory, port or socket that is in use"),
    "log_size_max": (int, "BYTES", "the limit of the log"),
    "queue_size_max": (int, "BYTES", "the limit of the calls that wait"),
}


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser("python -m fairlead", description=__doc__, argument_default=argparse.SUPPRESS,
                                     allow_abbrev=False)
    add = parser.add_argument
    add("target", metavar="MODULE:CLASS", help="the class, or a functools.partial with its constructor's arguments")
    add("--directory", required=True, metavar="PATH", help="this member's data directory")
    add("--name", required=True, help="this member's name")
    add("--members", required=True, metavar="NAME=HOST:PORT,...", help="the names and addresses of all members")
    for option, (kind, value, text) in OPTIONS.items():
        add("--" + option.replace("_", "-"), type=kind, metavar=value, help=text)
    add("--insecure", action="store_true", help="allows addresses outside loopback without TLS")
    add("--never-bootstraps", action="store_true", help="with an empty directory, only joins an existing cluster")
    add("--learner", action="store_true", help="joins as a learner, which does not vote")
    add("--never-polls", action="store_true", help="turns busy polling off")
    add("--no-stops-if-results-differ", dest="stops_if_results_differ", action="store_false",
        help="only reports a failed trial, or a write that raises differently than it did for its caller")
    add("--log-level", choices=("error", "warning", "info", "debug"), default="info", help="the default is info")
    return parser


def _open(target: str, options: dict[str, Any]) -> Replica[Any]:
    tls = [options.pop(option, "") for option in ("tls_cert", "tls_key", "tls_ca")]
    if any(tls) and not all(tls):
        sys.exit("fairlead: TLS needs all of --tls-cert, --tls-key and --tls-ca")
    module, _, name = target.partition(":")
    if not all(word.isidentifier() for word in f"{module}.{name}".split(".")):
        sys.exit(f"fairlead: {target!r} is not of the form MODULE:CLASS, such as shop.state:Stock")
    try:
        found = pkgutil.resolve_name(target)
    except (ImportError, AttributeError) as error:
        sys.exit(f"fairlead: cannot load {target} from the working directory or PYTHONPATH: {error}")
    if isinstance(found, functools.partial):
        options |= {"args": found.args, "kwargs": found.keywords}
        found = found.func
    if not isinstance(found, type):
        sys.exit(f"fairlead: {target} is neither a class nor a functools.partial of a class")
    try:
        return Replica(found, tls=TLS(*tls) if all(tls) else None, **options)
    except (Error, OSError, TypeError, ValueError) as error:
        logging.debug("the cause of the next line", exc_info=True)
        sys.exit(f"fairlead: {error}")


def main() -> None:
    options = vars(_parser().parse_args())
    logging.basicConfig(level=options.pop("log_level").upper(), format="%(asctime)s %(levelname)s %(message)s")
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    try:
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        replica = _open(options.pop("target"), options)
        status = replica.status()
        while True:
            status = replica.next_status(status)
    except Error as error:
        sys.exit(f"fairlead: the member has stopped: {error}")
    except KeyboardInterrupt:  # The interpreter's exit closes the replica. A second signal ends the process at once.
        for number in (signal.SIGTERM, signal.SIGINT):
            signal.signal(number, signal.SIG_DFL)


if __name__ == "__main__":
    main()
