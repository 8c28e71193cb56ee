"""The unit, on a machine that has the files of the Debian package."""
from __future__ import annotations

import re
import shlex
from dataclasses import replace
from pathlib import Path

from docker import seconds
from fields import check
from sandbox import STATE, Sandbox, folder, load, run, save, volume
from supervisor import Process

MACHINE = STATE / "machine"
DIRECTORIES = {"StateDirectory": "/var/lib", "RuntimeDirectory": "/run", "LogsDirectory": "/var/log"}


def install(deploy: Path, archive: str) -> str:
    """Puts the files where release.sh puts them in the package, runs its postinst, and returns the machine's address."""
    machine = Sandbox.create("machine", [])
    run("tar", "-xzf", archive, "--strip-components=1", "-C", folder(machine.path("/usr/lib/millrace")))
    run("ln", "-sf", "../lib/millrace/millrace", machine.path("/usr/bin/millrace"))
    run("install", "-m644", deploy / "conf/millrace.yaml", deploy / "systemd/environment", folder(machine.path("/etc/millrace")))
    run("install", "-Dm644", "-t", machine.path("/usr/lib/systemd/system"), deploy / "systemd/millrace.service")
    run(*machine.command(["sh", "-c", (deploy / "debian/postinst").read_text(), "postinst", "configure"]))
    save(MACHINE, machine)
    return machine.address


def pairs(file: Path) -> list[tuple[str, str]]:
    return re.findall(r"(?m)^(\w+)=(.*)", file.read_text())


def start(name: str) -> None:
    machine: Sandbox = load(MACHINE)
    lines = pairs(machine.path(f"/usr/lib/systemd/system/{name}.service"))
    check("the unit", [{key: value} for key, value in lines],
          "Type=exec User Group Environment EnvironmentFile ExecStart TimeoutStopSec SuccessExitStatus WorkingDirectory UMask"
          " StateDirectory StateDirectoryMode RuntimeDirectory LogsDirectory NoNewPrivileges=yes CapabilityBoundingSet="
          " ProtectSystem=strict ProtectHome=yes PrivateTmp=yes",
          "Description Documentation After Wants WantedBy StartLimitIntervalSec Restart RestartSec RestartPreventExitStatus LimitNOFILE TasksMax"
          " OOMScoreAdjust PrivateDevices ProtectClock ProtectControlGroups ProtectHostname ProtectKernelLogs ProtectKernelModules"
          " ProtectKernelTunables RestrictAddressFamilies RestrictNamespaces RestrictRealtime RestrictSUIDSGID LockPersonality"
          " SystemCallArchitectures SystemCallFilter SystemCallErrorNumber")
    unit = dict(lines)
    variables = dict(pair.split("=", 1) for key, value in lines if key == "Environment" for pair in shlex.split(value))
    variables.update(pairs(machine.path(unit["EnvironmentFile"].lstrip("-"))))
    box = replace(machine, root=folder(machine.home / name), user=unit["User"], group=unit["Group"],
                  directory=unit["WorkingDirectory"], environment=variables)
    for key, parent in DIRECTORIES.items():
        machine.mount(folder(volume(key), int(unit.get(f"{key}Mode", "755"), 8)), f"{parent}/{unit[key]}")
        run(*machine.command(["chown", f"{box.user}:{box.group}", f"{parent}/{unit[key]}"]))
    run("mount", "--rbind", machine.root, box.root)
    box.mount(folder(machine.home / "tmp", 0o1777), "/tmp")
    box.protect_root()
    exits = (0, *map(int, unit["SuccessExitStatus"].split()))
    Process(name, box, shlex.split(unit["ExecStart"]), seconds(unit["TimeoutStopSec"]), umask=int(unit["UMask"], 8), clean_exits=exits).start()
