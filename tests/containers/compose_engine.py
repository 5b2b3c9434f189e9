"""Does with the output of `docker-compose config` what Compose and its engine would do. It contacts no engine."""
import asyncio
import json
import os
import random
import re
import shutil
import signal
import tempfile
import time
from functools import partial
from pathlib import Path
from typing import IO

from compose_fields import check_project
from container import Container, Mount, Settings
from image import Image
from name_server import NameServer
from network import Address, Interface, Network, forward
from schema import Object
from tasks import IS_LONG, Process, background, expect, until

HASTY_CHECK_S = 1


def seconds(duration: str) -> float:
    expect(re.fullmatch(r"(\d+[hms])+", duration), f"the runner cannot read the duration {duration}")
    return sum(int(count) * {"h": 3600, "m": 60, "s": 1}[unit] for count, unit in re.findall(r"(\d+)(.)", duration))


class Service:
    """The running container of a service, with its health check and its published ports."""

    def __init__(self, spec: Object, container: Container) -> None:
        self.spec = spec
        self.container = container
        self.is_healthy = False
        self.listeners: list[asyncio.Server] = []
        background(container.expect_no_exit())
        self.checking = background(self._follow_health())

    async def publish_ports(self) -> None:
        def inside(port: int) -> Address:
            return self.container.interface.address, port

        for port in self.spec.get("ports", []):
            outside = (port.get("host_ip", "0.0.0.0"), int(port["published"]))
            self.listeners.append(await forward(outside, partial(inside, port["target"])))

    async def passes_check(self) -> bool:
        kind, *words = self.spec["healthcheck"]["test"]
        process = self.container.execute(words if kind == "CMD" else ["/bin/sh", "-c", *words])
        return await process.wait(seconds(self.spec["healthcheck"]["timeout"])) == 0

    async def _follow_health(self) -> None:
        """To save time, the check runs more often until its first success."""
        check, began = self.spec["healthcheck"], time.monotonic()
        while not self.is_healthy:
            await asyncio.sleep(seconds(check["interval"]) if IS_LONG else HASTY_CHECK_S)
            self.is_healthy = await self.passes_check()
            expect(time.monotonic() - began < seconds(check["start_period"]), "`up --wait` would report a failure")
        failed_count = 0
        while True:
            await asyncio.sleep(seconds(check["interval"]))
            failed_count = 0 if await self.passes_check() else failed_count + 1
            self.is_healthy = failed_count < check["retries"]

    async def stop(self) -> None:
        """The ports stay published until the container has ended."""
        self.checking.cancel()
        await self.container.stop(signal.Signals[self.spec.get("stop_signal", "SIGTERM")],
                                  seconds(self.spec.get("stop_grace_period", "10s")))
        for listener in self.listeners:
            listener.close()


class Compose:
    def __init__(self, image: Image, directory: Path) -> None:
        self.image = image
        self.directory = directory
        self.volumes = Path(tempfile.mkdtemp())
        self.network = Network(reuses_addresses=True)
        self.running: dict[str, Service] = {}
        self.name_server = NameServer(self._resolve, cache_s=0)
        self.projects: dict[tuple[str, ...], Object] = {}

    def _resolve(self, name: str) -> list[str]:
        return [self.running[name].container.interface.address] if name in self.running else []

    def run_without_engine(self, command: list[str]) -> Process:
        variables = {"PATH": os.environ["PATH"], "HOME": str(self.directory),
                     "DOCKER_HOST": f"unix://{self.directory}/no-engine"}
        return Process(command, cwd=self.directory, env=variables)

    async def project(self, *options: str) -> Object:
        files = [self.directory / name for name in (".env", "compose.yaml")]
        key = (str(self.directory), *[file.read_text() for file in files if file.exists()], *options)
        if key not in self.projects:
            config = self.run_without_engine(["docker-compose", *options, "config", "--format=json"])
            self.projects[key] = json.loads(await config.output())
            expect(not config.text(1), f"docker-compose warns: {config.text(1)}")
            check_project(self.projects[key])
        return self.projects[key]

    def _mounts(self, project: Object, spec: Object) -> list[Mount]:
        """A secret is a bind mount of the host's file, with the owner and the mode that it has there."""
        mounts = [Mount(Path(project["secrets"][one["source"]]["file"]),
                        os.path.join("/run/secrets", one.get("target", one["source"])), is_read_only=True)
                  for one in spec.get("secrets", [])]
        for one in spec.get("volumes", []):
            source = Path(one["source"])
            if one["type"] == "volume":
                source = self.volumes / project["volumes"][one["source"]]["name"]
                if not source.exists():
                    self.image.fill_volume(source, one["target"])
            mounts.append(Mount(source, one["target"], one.get("read_only", False)))
        return mounts

    def _create(self, project: Object, spec: Object, stdin: IO[bytes] | None = None) -> Container:
        command = (spec["entrypoint"] or self.image.entrypoint) + (spec["command"] or self.image.command)
        user, group = map(int, spec.get("user", self.image.user).split(":"))
        files = spec.get("ulimits", {}).get("nofile")
        settings = Settings(os.urandom(6).hex(), command, spec.get("environment", {}), user, group,
                            self._mounts(project, spec), "options ndots:0",
                            open_files=(files["soft"], files["hard"]) if files else None)
        return Container(self.image, settings, Interface() if "network_mode" in spec else self.network.attach(), stdin)

    async def up(self, names: list[str], waits: bool = True) -> None:
        """Starts the services that do not run, and at the same time replaces those that have changed."""
        async def converge(name: str) -> None:
            spec = project["services"][name]
            if name in self.running and self.running[name].spec != spec:
                await self.stop([name])
            if name not in self.running:
                self.running[name] = Service(spec, self._create(project, spec))
                await self.running[name].publish_ports()
            await until(f"{name} is healthy", lambda: self.running[name].is_healthy or not waits)

        project = await self.project()
        chosen = names or list(project["services"])
        # Docker uses addresses again, and has no fixed order. So a node often gets the address that another one had.
        await asyncio.gather(*map(converge, random.sample(chosen, len(chosen))))

    async def stop(self, names: list[str]) -> None:
        async def stop_one(name: str) -> None:
            await self.running[name].stop()
            self.network.remove(self.running.pop(name).container.interface)

        chosen = names or (await self.project())["services"]
        await asyncio.gather(*[stop_one(name) for name in chosen if name in self.running])

    async def run(self, name: str, command: list[str], user: str | None, stdin: IO[bytes] | None) -> str:
        """`run --rm`: another container of the service, without its ports and its name in the network."""
        project = await self.project("--profile=*")
        spec = project["services"][name] | ({"command": command} if command else {}) | ({"user": user} if user else {})
        container = self._create(project, spec, stdin)
        output = await container.process.output()
        self.network.remove(container.interface)
        return output

    def remove_volume(self, name: str) -> None:
        mounted = [mount.source for service in self.running.values() for mount in service.container.mounts]
        expect(self.volumes / name not in mounted, f"the volume {name} is in use")
        shutil.rmtree(self.volumes / name)
