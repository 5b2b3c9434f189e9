"""The FastAPI example: three processes of uvicorn, and its class in memory."""
import contextlib
import http.client
import importlib
import json
import os
import shutil
import socket
import subprocess
import sys
import uuid
from datetime import UTC, datetime

import pydantic
import pytest

import fairlead
from support import PATIENCE, ROOT, examples_of, program, wait_for

PORT = 24280
EXAMPLES = ROOT / "examples/python"
OFFER = {"title": "Lamp", "closes_at": "2999-01-01T12:00:00+02:00"}
TLS = ["--tls-ca", "fairlead-tls/ca.crt", "--tls-cert", "fairlead-tls/ops.crt", "--tls-key", "fairlead-tls/ops.key"]


def receive(connection):
    with contextlib.closing(connection):
        response = connection.getresponse()
        return response.status, json.loads(response.read() or "null")


class Server:
    def __init__(self, number):
        self.name, self.admin, self.process = f"n{number}", f"127.0.0.1:{PORT + 3 + number}", None

    def start(self, source, **settings):
        settings |= {"AUCTIONS_NAME": self.name, "AUCTIONS_ADMIN": self.admin, "AUCTIONS_TLS": "fairlead-tls",
                     "AUCTIONS_MEMBERS": ",".join(f"n{n}=127.0.0.1:{PORT + n}" for n in (1, 2, 3))}
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.address = listener.getsockname()
            self.process = subprocess.Popen(
                [sys.executable, "-m", "uvicorn", "auctions_app:app", "--app-dir", source, "--no-access-log",
                 "--fd", str(listener.fileno())], pass_fds=[listener.fileno()], env=os.environ | settings)

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def send(self, method, path, body=None):
        connection = http.client.HTTPConnection(*self.address, timeout=PATIENCE)
        connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
        return connection

    def ask(self, *request):
        """It repeats the request after 503, as the example tells its clients."""
        return wait_for(lambda: (answer := receive(self.send(*request)))[0] != 503 and answer)

    def bid(self, cents):
        return self.ask("POST", "/auctions/lamp/bids", {"bidder": "ada", "cents": cents})

    def probe(self, query=""):
        return receive(self.send("GET", "/ready" + query))[0] == 200


@pytest.fixture
def servers(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    program("tls", "init", "n1", "n2", "n3", "--client", "ops")
    made = [Server(number) for number in (1, 2, 3)]
    yield made
    for server in made:
        server.kill()


@pytest.mark.parametrize("release", ["today", "0.11.0"])
def test_the_service_keeps_its_bids_through_a_failover_and_a_change_of_its_logic(servers, tmp_path, release):
    folder = examples_of(release, tmp_path)
    for server in servers:
        server.start(folder, AUCTIONS_BOOTSTRAP="1")
    wait_for(lambda: all(server.probe() for server in servers))
    for server in servers:
        assert server.ask("PUT", "/auctions/lamp", OFFER) == (
            200, {"offer": OFFER, "status": "open", "bids": [], "revision": 1})
    assert server.ask("PUT", "/auctions/lamp", OFFER | {"title": "Vase"})[0] == 409
    assert server.ask("GET", "/auctions/vase")[0] == 404
    assert server.ask("GET", "/auctions/lamp?after=1&wait=1") == (204, None)
    assert [server.bid(cents)[0] for cents in (0, 100, 100, 199)] == [422, 200, 200, 409]

    name = wait_for(lambda: json.loads(program("status", "--node", server.admin, "-o", "json", *TLS))["leader"])
    second, third, leader = sorted(servers, key=lambda server: server.name == name)
    assert leader.name == name
    poll = third.send("GET", "/auctions/lamp?after=2")
    leader.kill()
    code, auction = second.bid(200)
    if (polled := receive(poll))[0] == 503:  # An election that takes four time-outs ends a waiting read.
        polled = third.ask("GET", "/auctions/lamp?after=2")
    assert code == 200 and polled == (200, auction)

    # A replay with the new step would reject the bids of 200 and 300 cents.
    new = shutil.copytree(folder, tmp_path / "new")
    source = (new / "auctions.py").read_text()
    (new / "auctions.py").write_text(source.replace("CENTS = 100", "CENTS = 500").replace("auctions-1", "auctions-2"))
    leader.start(new)
    wait_for(lambda: leader.probe("?or_standby=true"))
    assert not leader.probe() and third.bid(300)[0] == 200
    for server in (second, third):
        server.process.terminate()
        server.process.wait(PATIENCE)
        server.start(new)
        wait_for(lambda: server.probe("?or_standby=true"))
    for server in servers:
        wait_for(server.probe)
        assert server.bid(400) == (409, {"detail": "bid at least 800 cents"})
    auction = third.bid(800)[1]
    assert auction["offer"] == OFFER and [bid["cents"] for bid in auction["bids"]] == [100, 200, 300, 800]

    second.kill()
    third.kill()
    wait_for(lambda: not leader.probe("?or_standby=true"))
    assert receive(leader.send("GET", "/auctions/lamp?wait=1")) == (503, {"detail": "try again"})


def test_an_auction_closes_at_its_date(monkeypatch):
    monkeypatch.syspath_prepend(EXAMPLES)
    example = importlib.import_module("auctions")
    auctions = fairlead.in_memory(example.Auctions, now=datetime(2999, 1, 1, 9, 59, tzinfo=UTC))
    offer, bid = example.Offer.model_validate_json(json.dumps(OFFER)), example.Bid(bidder="ada", cents=100)
    auctions.create("lamp", offer)
    fairlead.advance(auctions, 59)
    assert auctions.bid("lamp", bid).status is example.Status.OPEN
    fairlead.advance(auctions, 1)
    assert auctions.get("lamp", after=2).status is auctions.create("late", offer).status is example.Status.CLOSED
    assert auctions.bid("lamp", bid).bids == [bid]
    with pytest.raises(example.Conflict, match="closed"):
        auctions.bid("lamp", example.Bid(bidder="bob", cents=900))


def test_a_random_default_of_a_model_is_reported_by_its_factory():
    class Ticket(pydantic.BaseModel):
        id: uuid.UUID = pydantic.Field(default_factory=uuid.uuid4)

    class Desk:
        @fairlead.write
        def draw(self):
            return Ticket().id

    with pytest.raises(AssertionError, match="it calls uuid.uuid4"):
        fairlead.in_memory(Desk).draw()
