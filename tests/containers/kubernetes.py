"""Kubernetes' controllers for one StatefulSet, its Services and Jobs. They act when a scenario calls them."""
import asyncio
import random
from functools import partial
from typing import IO

from image import Image
from kubelet import Pod
from kubernetes_store import DOMAIN, Store, check_object
from name_server import NameServer
from network import Address, Network, forward
from schema import Object
from tasks import IS_LONG, expect, until

DNS_CACHE_S = 30 if IS_LONG else 2  # CoreDNS usually keeps an answer for 30 s.


class Kubernetes:
    def __init__(self, image: Image) -> None:
        self.image = image
        self.store = Store()
        self.network = Network(reuses_addresses=False)
        self.name_server = NameServer(self._resolve, DNS_CACHE_S)
        self.pods: dict[str, Pod] = {}
        self.attached_input: IO[bytes] | None = None  # For a Job that has `stdin: true`.

    def endpoints(self, service: str) -> list[Pod]:
        spec = self.store.objects.get(("Service", service), {}).get("spec")
        return [pod for pod in self.pods.values() if spec and spec["selector"].items() <= pod.labels.items()
                and (spec.get("publishNotReadyAddresses") or (pod.is_ready and not pod.is_terminating))]

    def _resolve(self, name: str) -> list[str]:
        if not name.endswith(f".{DOMAIN}"):
            return []
        host, _, service = name.removesuffix(f".{DOMAIN}").rpartition(".")
        if service in self.store.service_addresses:
            return [] if host else [self.store.service_addresses[service]]
        return [pod.interface.address for pod in self.endpoints(service) if not host or pod.host == name]

    def _choose_endpoint(self, service: str, port: str | int) -> Address | None:
        pods = self.endpoints(service)
        return random.choice(pods).address(port) if pods else None

    async def apply(self, one: Object) -> None:
        """Stores the object. A Job runs to its end; pods of the StatefulSet wait for reconcile."""
        check_object(one)
        kind, name = one["kind"], one["metadata"]["name"]
        self.store.objects[kind, name] = one
        if kind == "PersistentVolumeClaim":
            self.store.create_claim(name)
        elif kind == "Job":
            await self.run_job(name, one["spec"])
        elif kind == "Service" and "clusterIP" not in one["spec"] and name not in self.store.service_addresses:
            address = self.store.service_addresses[name] = self.network.add_virtual_address()
            for port in one["spec"]["ports"]:
                await forward((address, port["port"]), partial(self._choose_endpoint, name, port["targetPort"]))

    async def run_job(self, name: str, spec: Object) -> str:
        pod = Pod(name, spec["template"], self.store, self.network, self.image)
        async with asyncio.timeout(spec.get("activeDeadlineSeconds")):
            return await pod.run_to_completion(self.attached_input)

    @property
    def stateful_set(self) -> Object:
        (only,) = self.store.all("StatefulSet")
        return only

    def wanted_pods(self) -> list[str]:
        return [f"{one['metadata']['name']}-{ordinal}" for one in self.store.all("StatefulSet")
                for ordinal in range(one["spec"]["replicas"])]

    async def create_pod(self, name: str) -> None:
        spec = self.stateful_set["spec"]
        expect(spec["selector"]["matchLabels"].items() <= spec["template"]["metadata"]["labels"].items(),
               "the StatefulSet does not select its own pods")
        claims = {one["metadata"]["name"]: f"{one['metadata']['name']}-{name}" for one in spec["volumeClaimTemplates"]}
        for claim in claims.values():
            self.store.create_claim(claim)
        self.pods[name] = Pod(name, spec["template"], self.store, self.network, self.image, spec["serviceName"], claims)
        await self.pods[name].start()

    async def delete_pods(self, names: list[str], is_crash: bool = False) -> None:
        async def delete(name: str) -> None:
            await self.pods[name].stop(is_crash)
            del self.pods[name]

        await asyncio.gather(*map(delete, names))

    async def wait_until_ready(self, names: list[str]) -> None:
        await until(f"{names} are ready", lambda: all(self.pods[name].is_ready for name in names))

    async def reconcile(self) -> None:
        """Scales in parallel. Then it replaces outdated pods from the last to the first, and waits for each.

        Only the long test also waits for minReadySeconds. Without that time, the nodes have a harder task."""
        wanted = self.wanted_pods()
        await asyncio.gather(self.delete_pods([name for name in self.pods if name not in wanted]),
                             *[self.create_pod(name) for name in wanted if name not in self.pods])
        for name in reversed(wanted):
            if self.pods[name].template != self.stateful_set["spec"]["template"]:
                await self.delete_pods([name])
                await self.create_pod(name)
                await self.wait_until_ready([name])
                await asyncio.sleep(self.stateful_set["spec"].get("minReadySeconds", 0) if IS_LONG else 0)
