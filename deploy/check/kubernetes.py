"""The chart: Helm renders it, and its StatefulSet becomes processes."""
from __future__ import annotations

import base64
import re
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped, unused-ignore]
from docker import Image
from fields import Failure, check
from sandbox import IMAGES, STATE, folder, load, run, save, volume
from supervisor import Probe, Process, find

PROBES = ("startupProbe", "livenessProbe", "readinessProbe")


def apply_secret(namespace: str, file: str) -> None:
    secret = yaml.safe_load(Path(file).read_text())
    check(file, secret, "apiVersion=v1 kind=Secret metadata.name data")
    save(STATE / namespace / secret["metadata"]["name"], secret["data"])


def helm(namespace: str, release: str, chart: str, options: list[str], is_upgrade: bool) -> None:
    """An upgrade replaces the pods from the last to the first, each when the one before is ready. Deleted pods keep their volumes."""
    earlier = STATE / namespace / f"{release}.release"
    values, template, running = load(earlier) if is_upgrade else ([], None, [])
    values = values if "--reset-then-reuse-values" in options else []
    values += [word for word in options if word not in ("--wait", "--reset-then-reuse-values")]
    rendered = run("helm", "template", "-n", namespace, release, chart, *values, *["--is-upgrade"] * is_upgrade)
    objects = [each for each in yaml.safe_load_all(rendered) if each]
    check(chart, [{"kind": each["kind"]} for each in objects], "kind=StatefulSet kind=Service", "kind=NetworkPolicy kind=PodDisruptionBudget")
    [stateful_set] = [each for each in objects if each["kind"] == "StatefulSet"]
    spec = stateful_set["spec"]
    # With the policy Parallel, some releases of Kubernetes do not wait for minReadySeconds either.
    check("the StatefulSet", spec, "serviceName replicas podManagementPolicy=Parallel updateStrategy.type=RollingUpdate template.spec"
          " volumeClaimTemplates.metadata.name", "minReadySeconds selector template.metadata volumeClaimTemplates.metadata volumeClaimTemplates.spec")
    services = {each["metadata"]["name"]: each["spec"] for each in objects if each["kind"] == "Service"}
    check("a Service", list(services.values()), "clusterIP=None publishNotReadyAddresses=True", "selector ports")
    if not services[spec["serviceName"]].get("publishNotReadyAddresses"):
        raise Failure("the stand-in resolves the names of pods that are not ready, so it needs publishNotReadyAddresses")
    names = [f"{stateful_set['metadata']['name']}-{index}" for index in reversed(range(spec["replicas"]))]
    save(earlier, (values, spec["template"], names))
    for name in set(running) - set(names):
        find(name).stop()
    for name in names:
        if name in running and spec["template"] == template:
            continue
        if name in running:
            find(name).stop()
        process = pod(namespace, name, spec)
        process.start(f"{name}.{spec['serviceName']}.{namespace}.svc", *(f"{service}.{namespace}.svc" for service in services))
        if name in running:
            process.await_ready()
    for name in names if "--wait" in options else []:
        find(name).await_ready()


def pod(namespace: str, name: str, stateful_set: dict[str, Any]) -> Process:
    spec = stateful_set["template"]["spec"]
    check("the pod", spec, "containers terminationGracePeriodSeconds enableServiceLinks=False automountServiceAccountToken=False"
          " securityContext.runAsUser securityContext.runAsGroup securityContext.fsGroup"
          " volumes.name volumes.emptyDir={} volumes.secret.secretName volumes.secret.defaultMode",
          "affinity topologySpreadConstraints securityContext.runAsNonRoot securityContext.fsGroupChangePolicy securityContext.seccompProfile")
    [container] = spec["containers"]
    probe_fields = ("httpGet.path", "httpGet.port", "periodSeconds", "timeoutSeconds", "failureThreshold")
    check("the container", container, "command args env.name env.value env.valueFrom.fieldRef.fieldPath=metadata.name ports.name ports.containerPort"
          " volumeMounts.name volumeMounts.mountPath volumeMounts.readOnly securityContext.readOnlyRootFilesystem=True"
          " securityContext.allowPrivilegeEscalation=False " + " ".join(f"{kind}.{each}" for kind in PROBES for each in probe_fields),
          "name image imagePullPolicy resources securityContext.capabilities.drop")
    variables = {each["name"]: each.get("value", name) for each in container["env"]}
    image: Image = load(IMAGES / "millrace")
    box = image.sandbox(name, variables)
    box.user, box.group, box.groups = (str(spec["securityContext"][key]) for key in ("runAsUser", "runAsGroup", "fsGroup"))

    # As with fsGroup, a volume belongs to root and to the pod's group.
    sources = {each["metadata"]["name"]: volume(f"{each['metadata']['name']}-{name}") for each in stateful_set["volumeClaimTemplates"]}
    for source in sources.values():
        folder(folder(source, 0o2775) / "lost+found")
    for each in spec["volumes"]:
        source = sources[each["name"]] = folder(box.home / each["name"], 0o2777)
        for key, text in (load(STATE / namespace / each["secret"]["secretName"]) if "secret" in each else {}).items():
            (folder(source / "..data") / key).write_bytes(base64.b64decode(text))
            (source / key).symlink_to(f"..data/{key}")
            (source / key).chmod(each["secret"].get("defaultMode", 0o644) | 0o440)
    for each in container["volumeMounts"]:
        run("chgrp", "-R", box.groups, sources[each["name"]])
        box.mount(sources[each["name"]], each["mountPath"], each.get("readOnly", False))
    if container["securityContext"].get("readOnlyRootFilesystem"):
        box.protect_root()

    def expand(word: str) -> str:
        return re.sub(r"\$\$|\$\(([^)]*)\)", lambda found: "$" if found[1] is None else variables.get(found[1], found[0]), word)

    def probe(given: dict[str, Any]) -> Probe:
        [port] = [each["containerPort"] for each in container["ports"] if each["name"] == given["httpGet"]["port"]]
        command = ["curl", "-fs", "--noproxy", "*", f"http://{box.address}:{port}{given['httpGet']['path']}"]
        return Probe(command, given.get("periodSeconds", 10), given.get("timeoutSeconds", 1), given.get("failureThreshold", 3))

    startup, liveness, readiness = (probe(container[kind]) for kind in PROBES)
    command = [expand(word) for word in container["command"] + container["args"]]
    return Process(name, box, command, spec["terminationGracePeriodSeconds"], startup, liveness, readiness)
