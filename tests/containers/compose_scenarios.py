"""Follows docs/server/compose.md. Clients on the host keep writing through each healthy node's published port."""
import json
from collections.abc import Callable

from clients import Login, Target, Writes, ask, http_get, trusting, wait_for_refusal
from compose_manual import FILE, Manual
from image import Image
from network import GATEWAY
from tasks import expect, until

NODES = [f"fairlead-{number}" for number in range(1, 6)]
THREE = NODES[:3]

Report = Callable[[str], None]


class Site:
    """A directory with the Compose file, and the clients of its cluster."""

    def __init__(self, image: Image, report: Report) -> None:
        self.report = report
        self.manual = Manual(image)
        self.running = self.manual.compose.running
        self.login = Login(None, None)
        self.writes = Writes(NODES, self.healthy_nodes, self.login)

    def published(self, name: str) -> list[int]:
        """The Redis port and the web port."""
        return [int(port["published"]) for port in self.running[name].spec["ports"]]

    def healthy_nodes(self) -> dict[str, Target]:
        return {name: Target((service.spec["ports"][0]["host_ip"], self.published(name)[0]), "localhost")
                for name, service in self.running.items() if service.is_healthy and not service.container.is_stopping}

    async def start(self) -> None:
        await self.manual.follow("Create the secrets")
        self.login.password = (self.manual.directory / "secrets/password").read_text().strip()
        self.login.tls = trusting((self.manual.directory / "secrets/ca.crt").read_text())
        await self.manual.follow("Start the cluster")
        await self.expect_cluster("first start", THREE)

    async def expect_cluster(self, step: str, names: list[str]) -> None:
        async def are_voters() -> bool:
            listing = self.running[names[0]].container.execute(["fairlead", "member", "list", "--output=json"])
            members = json.loads(listing.text(0))["members"] if await listing.wait() == 0 else []
            return sorted(one["name"] for one in members) == names and all(one["voter"] for one in members)

        expect(sorted(self.running) == names, f"these containers run: {sorted(self.running)}")
        await until(f"the members are the voters {names}", are_voters, period_s=1)
        self.report(f"{step}: {await self.writes.verify(names)}")


async def connect_from_the_host(site: Site) -> None:
    nodes, plain = site.healthy_nodes(), Login(site.login.password, None)
    first = nodes[NODES[0]]
    expect(await ask(first, plain, "SET", "without", "TLS") == "OK", "a client without TLS cannot write")
    refusal = await ask(first, Login(None, None), "GET", "without")
    expect(str(refusal).startswith("NOAUTH"), f"a client without the password gets {refusal!r}")
    # With the manual's line in /etc/hosts, each address that a node announces leads to that node's published port.
    replicas = [dict(zip(one[::2], one[1::2])) for one in await ask(first, plain, "SENTINEL", "REPLICAS", "mymaster")]
    leader = await ask(first, plain, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")
    for host, port in [leader, *[(one["ip"], one["port"]) for one in replicas]]:
        expect(host in nodes and nodes[host].address[1] == int(port), f"Sentinel clients are sent to {host}:{port}")
    for name in nodes:
        web = site.published(name)[1]
        await until(f"the web port of {name} answers", lambda: answers(("127.0.0.1", web)))
        expect(all(port.get("host_ip") == "127.0.0.1" for port in site.running[name].spec["ports"])
               and not await answers((GATEWAY, web)), f"{name} publishes a port to other machines")


async def answers(address: tuple[str, int]) -> bool:
    return (await http_get(address, "/livez"))[0] == 200


async def change_the_password(site: Site) -> None:
    """All containers see a file that is overwritten in place, so the new password needs no ACL SETUSER."""
    old, new = Login(site.login.password, site.login.tls), Login("another-password", site.login.tls)
    first = site.healthy_nodes()[NODES[0]]

    async def is_accepted() -> bool:
        return str(await ask(first, new, "DBSIZE")).isdigit()

    await site.manual.run(f"echo {new.password} >secrets/password")
    await until("the new password works", is_accepted)
    expect(str(await ask(first, old, "DBSIZE")).isdigit(), "the old password has no overlap")
    site.login.password = new.password
    expect(await ask(first, new, "ACL", "SETUSER", "default", f"<{old.password}") == "OK", "the revocation fails")
    for node in site.healthy_nodes().values():
        await wait_for_refusal(node, old)
    await site.expect_cluster("new password", THREE)


async def compose(image: Image, report: Report) -> None:
    site = Site(image, report)
    await site.start()
    await connect_from_the_host(site)
    await change_the_password(site)
    await site.manual.follow("Stop the cluster")
    await site.expect_cluster("restart of all nodes", THREE)
    await site.manual.follow("A lost volume")
    await site.expect_cluster("lost volume", THREE)
    await site.manual.follow("Five nodes")
    await site.manual.follow("Change a setting, or upgrade")
    await site.expect_cluster("3 to 5, and a rolling restart", NODES)
    await site.manual.follow("Back to three nodes")
    await site.expect_cluster("5 to 3", THREE)


async def take_the_new_file(site: Site) -> None:
    """The cluster was made with the file of 0.4.0, in a directory that is not called fairlead."""
    await site.manual.run("docker compose down")
    (site.manual.directory / "compose.yaml").write_text(FILE.read_text())
    await site.manual.run("rm .env")
    await site.manual.compose.up([], waits=False)
    for name, service in site.running.items():
        await until(f"{name} refuses to create a cluster",
                    lambda: "--create-cluster auto" in service.container.process.text())
        expect(not await service.passes_check(), f"{name} is healthy on an empty volume")
    await site.manual.run("docker compose down")
    await site.manual.run("echo COMPOSE_PROJECT_NAME=fairlead >>.env")
    await site.manual.run("docker compose up --wait")
    await site.expect_cluster("the new file", THREE)


async def rehearse_a_restore(site: Site) -> None:
    async def addresses() -> set[tuple[str, str]]:
        services = (await site.manual.compose.project())["services"].values()
        return {(port["host_ip"], port["published"]) for service in services for port in service["ports"]}

    saved = list(site.writes.acknowledged)
    await site.manual.follow("Save a backup")
    await site.manual.run("cp backups/*.backup* my.backup")
    await site.writes.verify(THREE)
    await site.manual.run("docker compose down")
    production, taken = site.writes.acknowledged, await addresses()
    site.writes.acknowledged = saved
    await site.manual.follow("Rehearse a restore")
    expect(not taken & await addresses(), "the copy cannot run beside the first cluster")
    await site.manual.follow("Restore a backup")
    await site.expect_cluster("rehearsal", THREE)
    await site.manual.run("docker compose down --volumes")
    site.writes.acknowledged = production
    await site.manual.run("cd ../database")
    await site.manual.run("docker compose up --wait")
    await site.expect_cluster("the first cluster after the rehearsal", THREE)


async def copy_only_the_file(site: Site) -> None:
    """The directory of the manual has the volumes of 0.4.0, and no other directory has."""
    await site.manual.run("docker compose down")
    for name in ("fairlead", "copy"):
        await site.manual.run(f"mkdir ../{name} && cp compose.yaml ../{name}")
        await site.manual.run(f"cd ../{name}")
        volumes = [one["name"] for one in (await site.manual.compose.project())["volumes"].values()]
        expect(volumes == [f"{name}_data-{number}" for number in (1, 2, 3)], f"{name} has the volumes {volumes}")


async def compose_copies(image: Image, report: Report) -> None:
    site = Site(image, report)
    (site.manual.directory / "compose.yaml").write_text("name: fairlead\n" + FILE.read_text())
    await site.start()
    await take_the_new_file(site)
    await rehearse_a_restore(site)
    await copy_only_the_file(site)


async def compose_disaster(image: Image, report: Report) -> None:
    site = Site(image, report)
    await site.manual.run("echo TLS_CLIENTS=required >>.env")
    await site.start()
    await site.manual.follow("Renew the certificates")
    await site.expect_cluster("new certificates", THREE)

    # The survivor has all writes up to this point. Later ones may have reached only the two other nodes.
    kept = list(site.writes.acknowledged)
    await site.writes.verify(THREE)
    await site.manual.run("docker compose stop fairlead-2 fairlead-3")

    async def is_unhealthy() -> bool:
        return not await site.running[NODES[0]].passes_check()

    await until("the node without a majority fails its health check", is_unhealthy)
    site.writes.acknowledged = kept
    await site.manual.follow("Two lost volumes")
    await site.expect_cluster("recovery from one node", THREE)

    saved = list(site.writes.acknowledged)
    await site.manual.follow("Save a backup")
    limit = await site.manual.run("docker compose exec fairlead-1 fairlead cli CONFIG GET backup-max-age")
    expect(str(26 * 3600) in limit, f"a missed backup would cause no warning: {limit}")
    await site.manual.run("cp backups/*.backup* my.backup")
    await site.manual.run("docker compose down")
    site.writes.acknowledged = saved
    await site.manual.follow("Restore a backup")
    await site.expect_cluster("backup and restore", THREE)

    former, = (site.manual.directory / "backups").glob("*.backup*")
    await site.manual.run(f"echo REMOVE_CLUSTER={former.name.split('-')[2]} >>.env")
    for _ in range(2):  # The former cluster's last backup stays until the new cluster has one.
        await site.manual.follow("Save a backup")
    expect(not former.exists(), f"{former.name} is still there")
