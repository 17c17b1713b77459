"""A minimal client for the API server of the cluster in KUBE_RUN."""
import http.client
import json
import os
import pathlib
import ssl
import threading
import time

run, port = pathlib.Path(os.environ["KUBE_RUN"]), int(os.environ["KUBE_PORT"])

tls = ssl.create_default_context(cafile=run / "pki/ca.crt")
tls.load_cert_chain(run / "pki/admin.crt", run / "pki/admin.key")


class ApiError(Exception):
    def __init__(self, status, body):
        super().__init__(f"{status}: {body[:300]!r}")
        self.status = status


def call(method, path, body=None, content_type="application/json"):
    connection = http.client.HTTPSConnection("127.0.0.1", port, context=tls, timeout=30)
    try:
        connection.request(method, path, json.dumps(body) if body is not None else None,
                           {"Content-Type": content_type, "Accept": "application/json"})
        response = connection.getresponse()
        data = response.read()
        if response.status >= 300:
            raise ApiError(response.status, data)
        return json.loads(data)
    finally:
        connection.close()


def follow(path, store, changed):
    """Keeps `store`, keyed by NAMESPACE/NAME, equal to the collection at `path`, and sets `changed` on changes."""
    while True:
        try:
            listing = call("GET", path)
            # The store is never emptied, because readers would briefly miss objects that exist.
            listed = {key(item): item for item in listing["items"]}
            store.update(listed)
            for name in store.keys() - listed.keys():
                del store[name]
            changed.set()
            version = listing["metadata"]["resourceVersion"]
            connection = http.client.HTTPSConnection("127.0.0.1", port, context=tls, timeout=330)
            connection.request("GET", f"{path}?watch=1&timeoutSeconds=300&resourceVersion={version}")
            for line in connection.getresponse():
                event = json.loads(line)
                if event["type"] == "ERROR":
                    break
                if event["type"] == "DELETED":
                    store.pop(key(event["object"]), None)
                else:
                    store[key(event["object"])] = event["object"]
                changed.set()
            connection.close()
        except Exception as error:    # The API server may be restarting.
            print(f"{path}: {error!r}", flush=True)
            time.sleep(0.5)


def key(item):
    return f"{item['metadata'].get('namespace', '')}/{item['metadata']['name']}"


def mirror(path, changed):
    """Returns a dictionary that follows the collection at `path`."""
    store = {}
    threading.Thread(target=follow, args=(path, store, changed), daemon=True).start()
    return store
