"""Installs, upgrades and uninstalls what `helm template` renders. Without an API server, `lookup` finds nothing."""
import tempfile

import yaml

from image import ROOT
from kubernetes import Kubernetes
from kubernetes_store import NAMESPACE, check_object
from schema import Object
from tasks import Process, expect

CHART = ROOT / "contrib/helm/fairlead"
IMPLEMENTED_HOOKS = {"pre-install", "pre-upgrade", "pre-rollback"}
TEXTS = {"backup.removeCluster"}  # These values may consist of digits.


def annotation(one: Object, name: str) -> str:
    return str(one["metadata"].get("annotations", {}).get(name, ""))


def hooks(one: Object) -> set[str]:
    return set(annotation(one, "helm.sh/hook").split(",")) - {""}


class Release:
    def __init__(self, kubernetes: Kubernetes, name: str) -> None:
        self.kubernetes = kubernetes
        self.name = name
        self.values: dict[str, str] = {}
        self.objects: list[Object] = []

    async def _render(self, *options: str) -> list[Object]:
        settings = [f"--set{'-string' * (key in TEXTS)}={key}={value}" for key, value in self.values.items()]
        command = ["helm", "template", self.name, str(CHART), f"--namespace={NAMESPACE}", *options, *settings]
        text = await Process(["env", "-u", "KUBECONFIG", f"HOME={tempfile.gettempdir()}", *command]).output()
        objects = [one for one in yaml.load_all(text, getattr(yaml, "CSafeLoader", yaml.SafeLoader)) if one]
        for one in objects:
            check_object(one)
            expect(hooks(one) <= IMPLEMENTED_HOOKS, f"the runner does not implement the hooks {hooks(one)}")
        return objects

    async def _apply(self, objects: list[Object], hook: str) -> None:
        for one in [one for one in objects if hook in hooks(one)]:
            await self.kubernetes.apply(one)
        self._forget_objects()
        self.objects = [one for one in objects if not hooks(one)]
        for one in sorted(self.objects, key=lambda one: bool(one["kind"] == "Job")):
            # With an API server, the chart finds its Secrets, and does not make new ones.
            if one["kind"] != "Secret" or ("Secret", one["metadata"]["name"]) not in self.kubernetes.store.objects:
                await self.kubernetes.apply(one)

    def _forget_objects(self) -> None:
        for one in self.objects:
            if annotation(one, "helm.sh/resource-policy") != "keep":
                del self.kubernetes.store.objects[one["kind"], one["metadata"]["name"]]
        self.objects = []

    async def install(self, values: dict[str, str]) -> None:
        """Creates no pod of the StatefulSet, so that the scenario can choose their order."""
        self.values = {"image.repository": "localhost/fairlead"} | values
        await self._apply(await self._render(), "pre-install")

    async def upgrade(self, values: dict[str, str]) -> None:
        self.values |= values
        await self._apply(await self._render("--is-upgrade"), "pre-upgrade")
        await self.kubernetes.reconcile()

    async def create_from_template(self, setting: str) -> None:
        """`helm template --set SETTING | kubectl create`: the objects do not belong to the release."""
        for one in await self._render(f"--set={setting}"):
            await self.kubernetes.apply(one)

    async def uninstall(self) -> None:
        self._forget_objects()
        await self.kubernetes.reconcile()
