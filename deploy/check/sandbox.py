"""A place for commands: a root directory, a network namespace, a host name, a user and an environment."""
from __future__ import annotations

import itertools
import os
import pickle
import subprocess
import tempfile
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

IMAGES = Path("/run/standin/images")
STATE = Path("/run/standin/state")
HOSTS = STATE / "hosts"
# The only addition to the environment of the files: three brokers with small heaps fit on any machine.
DEFAULTS = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "MILLRACE_JAVA_OPTS": "-Xms256m -Xmx256m"}


def run(*command: object) -> str:
    return subprocess.run([str(word) for word in command], check=True, stdout=subprocess.PIPE, stdin=subprocess.DEVNULL, text=True).stdout


def save(file: Path, value: object) -> None:
    file.write_bytes(pickle.dumps(value))


def load(file: Path) -> Any:
    return pickle.loads(file.read_bytes())


def folder(path: Path, mode: int = 0o755) -> Path:
    path.mkdir(parents=True, exist_ok=True)
    path.chmod(mode)
    return path


def volume(name: str) -> Path:
    """Returns the place of a volume, which is on a disk and outlasts its containers."""
    return Path(os.environ["STANDIN_VOLUMES"], name)


def debian() -> Path:
    """Returns the layer that stands in for a base image. It hides all of this machine but /usr and /etc."""
    layer = IMAGES / "debian"
    if not layer.exists():
        hidden = [each.name for each in Path("/").iterdir() if each.is_dir() and not each.is_symlink() and each.name not in ("usr", "etc")]
        for name in [*hidden, "usr/local"]:
            os.setxattr(folder(layer / name, 0o1777 if name == "tmp" else 0o755), "trusted.overlay.opaque", b"y")
        for name in ("usr/local/bin", "var/lib", "var/log"):
            folder(layer / name)
        (folder(layer / "etc") / "nsswitch.conf").write_text("passwd: files\ngroup: files\nhosts: files\n")
    return layer


def publish_names() -> None:
    """Writes the hosts file, which stands in for DNS. It has a fixed size, so that one write replaces it."""
    lines = ["127.0.0.1 localhost", *(file.read_text() for file in STATE.glob("*.names"))]
    with HOSTS.open("r+" if HOSTS.exists() else "w") as file:
        file.write("\n".join(lines).ljust(4000) + "\n")


@dataclass
class Sandbox:
    home: Path
    root: Path
    address: str
    user: str = "0"
    group: str = "0"
    groups: str = ""
    directory: str = "/"
    environment: dict[str, str] = field(default_factory=dict)

    @staticmethod
    def create(host: str, layers: list[Path]) -> Sandbox:
        """Each sandbox has a new address on the bridge `lan`. `layers` are above the base, the highest first."""
        number = next(n for n in itertools.count(2) if not Path(f"/run/netns/box{n}").exists())
        home, net = Path(tempfile.mkdtemp(prefix=f"{host}.", dir=IMAGES.parent)), f"box{number}"
        box = Sandbox(home, folder(home / "root"), f"10.0.0.{number}")
        run("ip", "netns", "add", net)
        (home / "net").symlink_to(f"/run/netns/{net}")
        run("ip", "link", "add", net, "master", "lan", "up", "type", "veth", "peer", "name", "eth0", "netns", net)
        for change in (f"addr add {box.address}/24 dev eth0", "link set eth0 up", "link set lo up"):
            run("ip", "-n", net, *change.split())
        (home / "uts").touch()
        run("unshare", f"--uts={home}/uts", "hostname", host)
        lower = ":".join(map(str, [*layers, debian(), "/"]))
        run("mount", "-t", "overlay", "-o", f"lowerdir={lower},upperdir={folder(home / 'upper')},workdir={folder(home / 'work')}", "root", box.root)
        publish_names()
        for source, target in ((Path("/proc"), "/proc"), (Path("/dev"), "/dev"), (HOSTS, "/etc/hosts")):
            box.mount(source, target)
        return box

    def path(self, inside: str) -> Path:
        return self.root / inside.lstrip("/")

    def mount(self, source: Path, target: str, is_read_only: bool = False) -> None:
        if source.is_dir():
            self.path(target).mkdir(parents=True, exist_ok=True)
        run("mount", "--bind", "-o", "ro" if is_read_only else "rw", source, self.path(target))

    def protect_root(self) -> None:
        run("mount", "-o", "remount,bind,ro", self.root)

    def command(self, words: list[str]) -> list[str]:
        """Returns the command line that runs `words` inside, without capabilities unless the user is root."""
        user = next(line.split(":") for line in self.path("/etc/passwd").read_text().splitlines() if self.user in line.split(":")[0:3:2])
        variables = [f"{name}={value}" for name, value in {"HOME": user[5], **DEFAULTS, **self.environment}.items()]
        return ["nsenter", f"--net={self.home}/net", f"--uts={self.home}/uts", "chroot", str(self.root),
                "setpriv", "--no-new-privs", f"--reuid={self.user}", f"--regid={self.group}", f"--groups={self.groups or self.group}",
                "env", "-i", "-C", self.directory, *variables, *words]
