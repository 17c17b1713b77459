"""Provisions, expands and deletes a directory for each PVC of the classes in storageclasses.yaml."""
import re
import shutil
import threading

from api import ApiError, call, key, mirror, run

PROVISIONER = "storecluster.io/test-directories"
PROVISIONED_BY = "pv.kubernetes.io/provisioned-by"
PATCH = "application/merge-patch+json"


def serve():
    changed = threading.Event()
    claims = mirror("/api/v1/persistentvolumeclaims", changed)
    volumes = mirror("/api/v1/persistentvolumes", changed)
    while True:
        changed.wait(timeout=5)
        changed.clear()
        for step, items in (provision, claims), (expand, claims), (reclaim, volumes):
            for item in list(items.values()):
                try:
                    step(item, volumes)
                except ApiError as error:
                    if error.status not in (404, 409):    # The object was deleted, or the work is done.
                        print(f"{step.__name__} {key(item)}: {error}", flush=True)


def provision(claim, volumes):
    meta, spec = claim["metadata"], claim["spec"]
    name = f"pvc-{meta['uid']}"
    storage_class = spec.get("storageClassName")
    node = (meta.get("annotations") or {}).get("volume.kubernetes.io/selected-node")
    if spec.get("volumeName") or spec.get("selector") or meta.get("deletionTimestamp") or f"/{name}" in volumes:
        return
    if storage_class == "standard":     # All nodes share the machine's disk.
        label, value = "kubernetes.io/os", "linux"
    elif storage_class == "local" and node:
        label, value = "kubernetes.io/hostname", node
    else:
        return
    # As on a new disk, root owns the directory, so a pod with another user needs fsGroup.
    directory = run / "volumes" / name
    directory.mkdir(parents=True, exist_ok=True)
    directory.chmod(0o755)
    call("POST", "/api/v1/persistentvolumes", {
        "apiVersion": "v1", "kind": "PersistentVolume",
        "metadata": {"name": name, "annotations": {PROVISIONED_BY: PROVISIONER}},
        "spec": {
            "storageClassName": storage_class,
            "capacity": {"storage": spec["resources"]["requests"]["storage"]},
            "accessModes": spec["accessModes"],
            "volumeMode": spec.get("volumeMode", "Filesystem"),
            "persistentVolumeReclaimPolicy": "Delete",
            "claimRef": {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "namespace": meta["namespace"],
                         "name": meta["name"], "uid": meta["uid"]},
            # The kubelet applies fsGroup to local volumes, but not to hostPath volumes.
            "local": {"path": str(directory)},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [
                {"key": label, "operator": "In", "values": [value]}]}]}},
        }})
    print(f"provisioned {name} for {key(claim)}", flush=True)


def expand(claim, volumes):
    wanted = claim["spec"]["resources"]["requests"].get("storage")
    status = claim.get("status", {})
    volume = volumes.get(f"/{claim['spec'].get('volumeName')}")
    if (status.get("phase") != "Bound" or not volume or not is_provisioned(volume)
            or size(wanted) <= size(status["capacity"]["storage"])):
        return
    call("PATCH", f"/api/v1/persistentvolumes/{volume['metadata']['name']}",
         {"spec": {"capacity": {"storage": wanted}}}, PATCH)
    call("PATCH", f"/api/v1/namespaces/{claim['metadata']['namespace']}/persistentvolumeclaims/"
         f"{claim['metadata']['name']}/status", {"status": {"capacity": {"storage": wanted}}}, PATCH)


def reclaim(volume, _):
    if (not is_provisioned(volume) or volume.get("status", {}).get("phase") != "Released"
            or volume["spec"]["persistentVolumeReclaimPolicy"] != "Delete"
            or "deletionTimestamp" in volume["metadata"]):
        return
    shutil.rmtree(volume["spec"]["local"]["path"], ignore_errors=True)
    call("DELETE", f"/api/v1/persistentvolumes/{volume['metadata']['name']}")
    print(f"removed {volume['metadata']['name']}", flush=True)


def is_provisioned(volume):
    return (volume["metadata"].get("annotations") or {}).get(PROVISIONED_BY) == PROVISIONER


def size(quantity):
    number, unit = re.fullmatch(r"([0-9.eE+-]*[0-9.])([A-Za-z]*)", quantity).groups()
    powers = {"": 1, "m": 0.001}
    for power, letter in enumerate("kMGTPE", 1):
        powers[letter] = 1000 ** power
        powers[letter.upper() + "i"] = 1024 ** power
    return float(number) * powers[unit]


serve()
