"""A Redis client and an HTTP client, and the writes that go on during a scenario."""
import asyncio
import itertools
import ssl
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from network import Address
from tasks import IS_LONG, PATIENCE_S, background, expect, until

WRITE_PERIOD_S = 0.05 if IS_LONG else 0.25
REPLY_TIMEOUT_S = 6  # A node without a leader refuses a command after 4 s.


class Refusal(Exception):
    """An error reply."""


NO_REPLY = (OSError, EOFError, asyncio.TimeoutError)


@dataclass(frozen=True)
class Target:
    address: Address
    host: str  # The name that the certificate must have.


@dataclass
class Login:
    password: str | None
    tls: ssl.SSLContext | None


def trusting(ca: str) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=ca)
    return context


class Connection:
    """Connects when it is first used, and again after an error."""

    def __init__(self, target: Target, login: Login) -> None:
        self.target = target
        self.login = login
        self.streams: tuple[asyncio.StreamReader, asyncio.StreamWriter] | None = None

    def close(self) -> None:
        if self.streams:
            self.streams[1].transport.abort()
        self.streams = None

    async def call(self, *words: str) -> Any:
        try:
            async with asyncio.timeout(REPLY_TIMEOUT_S):
                return await self._call(*words)
        except (Refusal, *NO_REPLY):
            self.close()
            raise

    async def _call(self, *words: str) -> Any:
        if not self.streams:
            host = self.target.host if self.login.tls else None
            self.streams = await asyncio.open_connection(*self.target.address, ssl=self.login.tls, server_hostname=host)
            if self.login.password:
                await self._call("AUTH", self.login.password)
        self.streams[1].write((f"*{len(words)}\r\n" + "".join(f"${len(one)}\r\n{one}\r\n" for one in words)).encode())
        return await read_reply(self.streams[0])


async def read_reply(reader: asyncio.StreamReader) -> Any:
    line = (await reader.readuntil(b"\r\n")).decode()
    kind, rest = line[0], line[1:-2]
    if kind == "-":
        raise Refusal(rest)
    if kind in "$*" and rest == "-1":
        return None
    if kind == "$":
        return (await reader.readexactly(int(rest) + 2))[:-2].decode()
    if kind == "*":
        return [await read_reply(reader) for _ in range(int(rest))]
    return rest


async def ask(target: Target, login: Login, *words: str) -> Any:
    """Repeats a command that is safe to repeat until it gets a lasting answer. An error is returned as a Refusal."""
    connection = Connection(target, login)
    deadline = asyncio.get_running_loop().time() + PATIENCE_S
    while True:
        try:
            return await connection.call(*words)
        except (Refusal, *NO_REPLY) as error:
            if isinstance(error, Refusal) and not str(error).startswith(("CLUSTERDOWN", "TRYAGAIN", "TIMEOUT")):
                return error
            is_lasting = isinstance(error, ssl.SSLCertVerificationError) or asyncio.get_running_loop().time() > deadline
            expect(not is_lasting, f"{target.host} does not answer {words[0]}: {error!r}")
        finally:
            connection.close()
        await asyncio.sleep(0.5)


async def wait_for_refusal(target: Target, login: Login) -> None:
    async def is_refused() -> bool:
        return str(await ask(target, login, "DBSIZE")).startswith("WRONGPASS")

    await until(f"{target.host} refuses the password", is_refused)


async def http_get(address: Address, path: str, timeout_s: float = REPLY_TIMEOUT_S) -> tuple[int, str]:
    """Returns the status and the body. The status is 0 if there was no answer."""
    async def get() -> tuple[int, str]:
        reader, writer = await asyncio.open_connection(*address)
        try:
            writer.write(f"GET {path} HTTP/1.1\r\nHost: {address[0]}:{address[1]}\r\n"
                         "Connection: close\r\n\r\n".encode())
            head = await reader.readuntil(b"\r\n\r\n")
            return int(head.split()[1]), (await reader.read()).decode()
        finally:
            writer.close()

    try:
        async with asyncio.timeout(timeout_s):
            return await get()
    except NO_REPLY:
        return 0, ""


class Writes:
    """Writes new keys through each node while it is ready, and remembers those that were acknowledged."""

    def __init__(self, names: list[str], ready_nodes: Callable[[], dict[str, Target]], login: Login) -> None:
        self.ready_nodes = ready_nodes
        self.login = login
        self.numbers = itertools.count()
        self.acknowledged: list[str] = []
        self.counts = dict.fromkeys(names, 0)
        self.failed_count = 0
        for name in names:
            background(self._write_through(name))

    async def _write_through(self, name: str) -> None:
        connection = None
        while True:
            await asyncio.sleep(WRITE_PERIOD_S)
            target = self.ready_nodes().get(name)
            if connection and connection.target != target:
                connection.close()
                connection = None
            if target:
                connection = connection or Connection(target, self.login)
                key = f"key-{next(self.numbers)}"
                try:
                    expect(await connection.call("SET", key, f"value of {key}") == "OK", "SET has a strange reply")
                    self.acknowledged.append(key)
                    self.counts[name] += 1
                except (Refusal, *NO_REPLY):
                    self.failed_count += 1

    async def verify(self, names: list[str]) -> str:
        """Each of these nodes must acknowledge another write, and have all acknowledged ones. Returns a summary."""
        before = dict(self.counts)
        await until(f"{names} acknowledge writes", lambda: all(self.counts[name] > before[name] for name in names))
        keys = list(self.acknowledged)
        for name in names:
            await until(f"{name} is ready", lambda: name in self.ready_nodes())
            values = await ask(self.ready_nodes()[name], self.login, "MGET", *keys)
            expect(isinstance(values, list), f"{name} answers MGET with {values!r}")
            lost = [key for key, value in zip(keys, values, strict=True) if value != f"value of {key}"]
            expect(not lost, f"{name} lacks {len(lost)} of {len(keys)} acknowledged writes, such as {lost[:3]}")
        failed_count, self.failed_count = self.failed_count, 0
        return f"{len(names)} nodes have all {len(keys)} acknowledged writes; {failed_count} attempts failed"
