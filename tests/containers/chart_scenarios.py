"""The life of a release of the Helm chart. Clients write through each ready pod all the time."""
import asyncio
import base64
import json
import random
import tempfile
from collections.abc import Callable
from pathlib import Path

from clients import Login, Target, Writes, ask, http_get, trusting, wait_for_refusal
from container import Container
from helm import Release
from image import Image
from kubernetes import Kubernetes
from kubernetes_store import DOMAIN
from tasks import IS_LONG, Process, expect, until

NAME = "db-fairlead"
PODS = [f"{NAME}-{ordinal}" for ordinal in range(5)]
THREE = PODS[:3]
# Empty nodes create a cluster within about 8 s, if at all. A slow machine weakens this test, but cannot fail it.
LONGER_THAN_CREATION_S = 12

Report = Callable[[str], None]


class Site:
    """A release in a Kubernetes namespace, and its clients."""

    def __init__(self, image: Image, report: Report) -> None:
        self.report = report
        self.kubernetes = Kubernetes(image)
        self.store = self.kubernetes.store
        self.pods = self.kubernetes.pods
        self.release = Release(self.kubernetes, "db")
        self.login = Login(None, None)
        self.writes = Writes(PODS, self.ready_pods, self.login)
        self.cluster_id = ""

    def ready_pods(self) -> dict[str, Target]:
        return {pod.name: Target(pod.address("redis"), pod.host) for pod in self.kubernetes.endpoints(NAME)}

    async def install(self, values: dict[str, str]) -> None:
        await self.release.install(values)
        self.cluster_id = ""
        self.login.password = self.store.data("Secret", f"{NAME}-password")["password"]
        if "tls.source" not in values:
            self.login.tls = trusting(self.store.data("Secret", f"{NAME}-ca")["tls.crt"])

    async def execute(self, pod: str, *words: str) -> str:
        return await self.pods[pod].container.execute(["/bin/fairlead", *words]).output()

    async def status(self, pod: str) -> dict[str, str]:
        """Empty if the node does not answer yet."""
        code, body = await http_get(self.pods[pod].address("web"), "/status.json")
        return dict(json.loads(body)) if code == 200 else {}

    async def expect_cluster(self, step: str, names: list[str]) -> None:
        """These pods are the voters of the same cluster as before, and have all acknowledged writes."""
        async def are_voters() -> bool:
            listing = self.pods[names[0]].container.execute(["/bin/fairlead", "member", "list", "--output=json"])
            members = json.loads(listing.text(0))["members"] if await listing.wait() == 0 else []
            return sorted(one["name"] for one in members) == names and all(one["voter"] for one in members)

        await self.kubernetes.wait_until_ready(names)
        await until(f"the members are the voters {names}", are_voters, period_s=1)
        summary = await self.writes.verify(names)
        for name in names:
            await until(f"{name} tells its status", lambda: self.status(name))
            found = (await self.status(name))["cluster_id"]
            self.cluster_id = self.cluster_id or found
            expect(found == self.cluster_id, f"{name} belongs to the cluster {found}, not to {self.cluster_id}")
        self.report(f"{step}: {summary}")

    async def expect_waiting(self, name: str, reason: str) -> None:
        """The pod is alive and not ready, and gives the reason in its status, its readiness check and its log."""
        async def says_why() -> bool:
            _, checks = await http_get(pod.address("web"), "/readyz?verbose")
            texts = [(await self.status(name)).get("waiting", ""), checks, pod.container.process.text()]
            return all(reason in text for text in texts)

        pod = self.pods[name]
        await until(f'{name} says "{reason}"', says_why, period_s=0.5)
        await self.expect_alive_and_not_ready(name)

    async def expect_alive_and_not_ready(self, name: str) -> None:
        pod = self.pods[name]
        for probe in ("startupProbe", "livenessProbe"):
            await until(f"{name} passes its {probe}", lambda: pod.passes(probe))
        expect(not pod.is_ready and not await pod.passes("readinessProbe"), f"{name} is ready while it waits")

    def expect_empty_volume(self, name: str) -> None:
        volume = self.store.claims / f"data-{name}"
        # A waiting node locks its directory with an empty file, and writes nothing else.
        files = [path.name for path in volume.rglob("*") if path.is_file() and path.name != "lock-process"]
        expect(not files, f"{name} has written {files} while it waits")

    async def lose_volumes(self, names: list[str]) -> None:
        await self.kubernetes.delete_pods(names, is_crash=True)
        for name in names:
            self.store.delete_claim(f"data-{name}")
        await self.kubernetes.reconcile()


async def start_one_by_one(site: Site) -> None:
    *early, last = order = random.sample(THREE, 3)
    site.report(f"the pods start in the order {order}")
    await site.kubernetes.create_pod(early[0])
    await site.expect_waiting(early[0], f"waits for {NAME}-")
    await site.kubernetes.create_pod(early[1])
    for name in early:
        await site.expect_waiting(name, f"waits for {last}")
    await site.kubernetes.create_pod(last)
    await site.expect_cluster("first start", THREE)


async def use_the_service(site: Site) -> None:
    service = Target((site.store.service_addresses[NAME], 7600), f"{NAME}.{DOMAIN}")
    expect(await ask(service, site.login, "SET", "through", "the Service") == "OK", "the Service does not work")
    refusal = await ask(service, Login(None, site.login.tls), "GET", "through")
    expect(str(refusal).startswith("NOAUTH"), f"a client without the password gets {refusal!r}")
    expect("healthy" in await site.execute(PODS[0], "status"), "`fairlead status` does not work in a pod")


async def restart_in_turn(site: Site, values: dict[str, str]) -> None:
    before = {pod.interface.address for pod in site.pods.values()}
    await site.release.upgrade(values)
    expect(not before & {pod.interface.address for pod in site.pods.values()}, "a pod was not replaced")
    await site.expect_cluster("rolling restart", THREE)


async def change_the_secret_and_the_policy(site: Site) -> None:
    """The password changes as docs/server/users.md says. The same rolling restart brings an eviction policy."""
    old, new = Login(site.login.password, site.login.tls), "another-password"
    await site.execute(PODS[0], "cli", "ACL", "SETUSER", "default", f">{new}")
    site.login.password = new
    await site.kubernetes.apply({"kind": "Secret", "metadata": {"name": "another"},
                                 "data": {"password": base64.b64encode(new.encode()).decode()}})
    await restart_in_turn(site, {"password.existingSecret": "another", "config.password-overlap": "2",
                                 "config.maxmemory-policy": "volatile-ttl"})
    for name, pod in site.ready_pods().items():
        await wait_for_refusal(pod, old)
        policy = await ask(pod, site.login, "CONFIG", "GET", "maxmemory-policy")
        expect(policy == ["maxmemory-policy", "volatile-ttl"], f"{name} has {policy}")


async def lose_the_leaders_volume(site: Site) -> None:
    leader = json.loads(await site.execute(PODS[0], "member", "list", "--output=json"))["members"]
    await site.lose_volumes([one["name"] for one in leader if one["leader"]] or [PODS[0]])
    await site.expect_cluster("lost volume", THREE)


async def grow_and_shrink(site: Site) -> None:
    first = dict(site.pods)
    await site.release.upgrade({"replicas": "5"})
    await site.expect_cluster("3 to 5", PODS)
    # By default the chart asks the API server whether pods go, and only then renders the Job as a hook of the upgrade.
    await site.release.upgrade({"replicas": "3", "removeMembers": "always"})
    await site.expect_cluster("5 to 3", THREE)
    expect(site.pods == first, "scaling has restarted a pod")


async def life(image: Image, report: Report) -> None:
    site = Site(image, report)
    await site.install({})
    await start_one_by_one(site)
    await use_the_service(site)
    await change_the_secret_and_the_policy(site)
    await lose_the_leaders_volume(site)
    await grow_and_shrink(site)


async def run_cron_job(site: Site) -> None:
    (cron_job,) = site.store.all("CronJob")
    await site.kubernetes.run_job(f"{NAME}-backup", cron_job["spec"]["jobTemplate"]["spec"])


async def save_backup(site: Site) -> tuple[str, list[str]]:
    """Returns the name of the file, and the writes that it must have."""
    earlier = list(site.writes.acknowledged)
    await run_cron_job(site)
    (file,) = (site.store.claims / f"{NAME}-backups").glob("*.backup*")
    with file.open("rb") as stdin:  # As with `kubectl exec -i`.
        await site.pods[PODS[0]].container.execute(["/bin/fairlead", "backup", "verify", "-"], stdin).output()
    return file.name, earlier


async def lose_a_majority(site: Site) -> None:
    """The empty pods create nothing, neither while the survivor is away nor when it is back."""
    *lost, survivor = THREE
    await site.kubernetes.delete_pods(THREE, is_crash=True)
    for name in lost:
        site.store.delete_claim(f"data-{name}")
        await site.kubernetes.create_pod(name)
    for reason, is_watched in ((f"waits for {survivor}", True), ("fairlead recover", IS_LONG)):
        for name in lost:
            await site.expect_waiting(name, reason)
        await asyncio.sleep(LONGER_THAN_CREATION_S if is_watched else 0)
        for name in lost:
            await site.expect_waiting(name, reason)
            site.expect_empty_volume(name)
        expect(not site.ready_pods(), "a pod is ready without a majority")
        await site.kubernetes.reconcile()
    site.report(f"majority lost: {(await site.status(lost[0]))['waiting']}")


async def look_at_the_survivor(site: Site, survivor: str) -> None:
    """The dry run succeeds, and the volume keeps its cluster."""
    await site.kubernetes.delete_pods(THREE)
    identity = site.store.claims / f"data-{survivor}" / "node" / "identity"
    before = identity.read_bytes()
    await site.release.create_from_template(f"recover.pod={survivor},recover.dryRun=true")
    said = Container.started[-1].process.text()
    expect("all entries up to" in said and identity.read_bytes() == before, f"the dry run says: {said}")


async def restore(site: Site, file: str, saved: list[str]) -> None:
    """Only the volume with the backups is left: the password and the CA are new too."""
    await site.release.uninstall()
    site.writes.acknowledged = saved
    for name in THREE:
        site.store.delete_claim(f"data-{name}")
    for secret in site.store.all("Secret"):
        del site.store.objects["Secret", secret["metadata"]["name"]]
    await site.release.install({"restore.file": file})
    await site.release.uninstall()
    await site.install({"backup.enabled": "true", "createCluster": "never"})
    await site.kubernetes.reconcile()
    await site.expect_cluster(f"restore of {file}", THREE)


async def recover(site: Site, survivor: str) -> None:
    await look_at_the_survivor(site, survivor)
    await site.release.create_from_template(f"recover.pod={survivor}")
    site.cluster_id = ""
    await site.kubernetes.reconcile()
    await site.expect_cluster("recovery from one pod", THREE)


async def remove_former_backups(site: Site, file: str) -> None:
    """The former cluster's last backup stays until the new cluster has one."""
    await site.release.upgrade({"backup.removeCluster": file.split("-")[2]})
    for _ in range(2):
        await run_cron_job(site)
    expect(not (site.store.claims / f"{NAME}-backups" / file).exists(), f"{file} is still there")


async def disaster(image: Image, report: Report) -> None:
    site = Site(image, report)
    await site.install({"backup.enabled": "true"})
    await site.kubernetes.reconcile()
    await site.expect_cluster("first start of all pods at once", THREE)
    file, saved = await save_backup(site)
    await site.expect_cluster(f"backup {file}", THREE)
    await lose_a_majority(site)
    await look_at_the_survivor(site, THREE[-1])
    await restore(site, file, saved)
    await remove_former_backups(site, file)


async def recovery(image: Image, report: Report) -> None:
    site = Site(image, report)
    await site.install({"backup.enabled": "true"})
    await site.kubernetes.reconcile()
    await site.expect_cluster("first start of all pods at once", THREE)
    file, saved = await save_backup(site)
    await site.writes.verify(THREE)  # The survivor has the saved writes. It may lack those of the last moment.
    await lose_a_majority(site)
    site.writes.acknowledged = list(saved)
    await recover(site, THREE[-1])
    with (site.store.claims / f"{NAME}-backups" / file).open("rb") as site.kubernetes.attached_input:
        await restore(site, "-", saved)


async def without_tls(image: Image, report: Report) -> None:
    site = Site(image, report)
    await site.install({"tls.source": "none"})
    await start_one_by_one(site)
    await use_the_service(site)
    await lose_the_leaders_volume(site)
    await grow_and_shrink(site)

    await site.release.upgrade({"replicas": "5"})
    for name in PODS[3:]:
        pod = site.pods[name]
        await until(f"{name} says that it is refused", lambda: "is refused by" in pod.container.process.text())
        await site.expect_alive_and_not_ready(name)
    await site.expect_cluster("removed members wait with their old volumes", THREE)
    await site.lose_volumes(PODS[3:])
    await site.expect_cluster("they join with new volumes", PODS)

    await site.kubernetes.delete_pods(PODS, is_crash=True)
    await site.kubernetes.reconcile()
    await site.expect_cluster("all pods crash, and get new addresses", PODS)


async def own_certificates(image: Image, report: Report) -> None:
    site = Site(image, report)
    directory = Path(tempfile.mkdtemp())
    members = [f"{pod}={pod}.{NAME}-headless.{DOMAIN},{NAME}.{DOMAIN}" for pod in THREE]
    await Process([f"{image.root}/bin/fairlead", "tls", "init", f"--dir={directory}", *members]).output()
    files = {path.name: base64.b64encode(path.read_bytes()).decode() for path in directory.iterdir()
             if path.name != "ca.key"}
    await site.kubernetes.apply({"kind": "Secret", "metadata": {"name": "certificates"}, "data": files})
    site.login.tls = trusting((directory / "ca.crt").read_text())
    await site.install({"tls.source": "files", "tls.existingSecret": "certificates"})
    await start_one_by_one(site)
    await use_the_service(site)
    await lose_the_leaders_volume(site)
