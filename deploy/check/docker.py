"""The Dockerfile and the compose file."""
from __future__ import annotations

import json
import re
import shlex
import subprocess
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from fields import Failure, check
from sandbox import IMAGES, STATE, Sandbox, folder, load, run, save, volume
from supervisor import Probe, Process


@dataclass
class Image:
    layer: Path
    user: list[str] = field(default_factory=lambda: ["0", "0"])
    environment: dict[str, str] = field(default_factory=dict)
    fields: dict[str, Any] = field(default_factory=dict)

    def sandbox(self, host: str, environment: dict[str, str]) -> Sandbox:
        box = Sandbox.create(host, [self.layer])
        box.user, box.group = self.user
        box.environment = {**self.environment, **environment}
        return box


def seconds(text: str) -> int:
    parts = re.fullmatch(r"(?:(\d+)m)?(?:(\d+)s)?", text)
    if not parts:
        raise Failure(f"'{text}' is no duration in minutes and seconds")
    return 60 * int(parts[1] or 0) + int(parts[2] or 0)


def build(tag: str, dockerfile: Path, context: Path) -> None:
    """Runs the instructions of a Dockerfile, once for each tag."""
    if (IMAGES / tag).exists():
        return
    stages: dict[str, Sandbox] = {}
    for line in re.findall(r"(?m)^[^#\n].*", dockerfile.read_text().replace("\\\n", "")):
        match line.split():
            case ["FROM", "debian:12-slim", *name]:
                box = stages["".join(name[1:])] = Sandbox.create("build", [])
                image = Image(box.home / "upper")
            case ["COPY", stage, source, target] if stage.startswith("--from="):
                run("cp", "-aT", stages[stage.removeprefix("--from=")].path(source), box.path(target))
            case ["COPY", pattern, target]:
                run("cp", *context.glob(pattern), box.path(target))
            case ["RUN", *_] if image.user == ["0", "0"]:
                run(*box.command(["sh", "-c", line.removeprefix("RUN")]))
            case ["USER", user]:
                image.user = user.split(":")
            case ["ENV", *_]:
                image.environment.update(pair.partition("=")[::2] for pair in shlex.split(line)[1:])
            case ["ENTRYPOINT" | "CMD" as name, *_]:
                image.fields[name.lower().replace("cmd", "command")] = json.loads(line.removeprefix(name))
            case ["HEALTHCHECK", *_]:
                options, test = line.split(" CMD ", 1)
                image.fields["healthcheck"] = {"test": ["CMD", *json.loads(test)], **dict(re.findall(r"--(\S+)=(\S+)", options))}
            case ["EXPOSE" | "VOLUME", *_]:
                pass  # Ignored: the first only describes, and each container here names its volume.
            case _:
                raise Failure(f"{dockerfile} has an instruction that the stand-in does not know: {line}")
    run("umount", "--recursive", box.root)
    save(IMAGES / tag, image)


def container(name: str, service: dict[str, Any]) -> Process:
    """Prepares a container. `service` has the form that `docker-compose config` prints."""
    image: Image = load(IMAGES / service["image"])
    box = image.sandbox(name, service.get("environment", {}))
    for each in service["volumes"]:
        if not volume(each["source"]).exists():  # A new volume is a copy of the image's folder, with its owner.
            run("cp", "-aT", box.path(each["target"]), folder(volume(each["source"])))
        box.mount(volume(each["source"]), each["target"], each.get("read_only", False))
    for port in service.get("ports", []):
        forward = ["socat", f"TCP-LISTEN:{port['published']},bind={port['host_ip']},fork,reuseaddr", f"TCP:{box.address}:{port['target']}"]
        proxy = subprocess.Popen(forward, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        (STATE / f"{proxy.pid}.proxy").touch()
    entrypoint = service.get("entrypoint")
    command = (entrypoint or image.fields["entrypoint"]) + (service.get("command") or ([] if entrypoint else image.fields["command"]))
    health = {**image.fields["healthcheck"], **service.get("healthcheck", {})}
    check(f"the health check of {name}", health, "test interval timeout start-period")
    if health["test"][0] != "CMD":
        raise Failure(f"the health check of {name} is {health['test'][0]}, and the stand-in knows only CMD")
    test, period, timeout = box.command(health["test"][1:]), seconds(health["interval"]), seconds(health["timeout"])
    # Docker's default is three retries. Before the first success, failures in the start period do not count.
    startup = Probe(test, period, timeout, seconds(health["start-period"]) // period + 3)
    return Process(name, box, command, seconds(service.get("stop_grace_period", "10s")), startup, Probe(test, period, timeout, 3))


def run_detached(words: list[str]) -> None:
    *options, image = words
    service: dict[str, Any] = {"image": image, "environment": {}, "ports": [], "volumes": []}
    for option, value in zip(options[::2], options[1::2], strict=True):
        match option, re.split("[:=]", value):
            case "--name", [name]:
                service["name"] = name
            case "-e", [variable, text]:
                service["environment"][variable] = text
            case "-p", [host, published, target]:
                service["ports"].append({"host_ip": host, "published": published, "target": target})
            case "-v", [source, target]:
                service["volumes"].append({"source": source, "target": target})
            case _:
                raise Failure(f"the stand-in does not know: docker run {option} {value}")
    container(service["name"], service).start()


def compose_up(file: str, must_wait: bool) -> None:
    project = json.loads(run("docker-compose", "-f", file, "config", "--format", "json"))
    check(file, {key: value for key, value in project.items() if not key.startswith("x-")}, "services", "name networks.default volumes")
    services = project["services"]
    first = {name for service in services.values() for name in service.get("depends_on", {})}
    started = []
    for name, service in sorted(services.items(), key=lambda each: each[0] not in first):
        check(f"the service {name}", {**service, "depends_on": list(service.get("depends_on", {}).values())},
              "image build.context build.dockerfile entrypoint command environment healthcheck.test stop_grace_period"
              " depends_on.condition=service_completed_successfully depends_on.required=True"
              " ports.host_ip ports.published ports.target ports.mode=ingress ports.protocol=tcp"
              " volumes.source volumes.target volumes.read_only volumes.type=volume volumes.volume={}", "restart ulimits")
        context = Path(service["build"]["context"])
        build(service["image"], context / service["build"]["dockerfile"], context)
        process = container(name, service)
        if name in first:
            run(*process.box.command(process.command))
        else:
            process.start()
            started.append(process)
    for process in started if must_wait else []:
        process.await_ready()
