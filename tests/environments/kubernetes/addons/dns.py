"""The cluster's DNS server: dns.py ADDRESS

Resolves Services, including headless and ExternalName Services, and the pods of headless Services. It forwards nothing.
"""
import sys
import threading

from dnslib import A, CNAME, PTR, QTYPE, RCODE, RR
from dnslib.server import DNSLogger, DNSServer

from api import mirror

SUFFIX = "svc.cluster.local"

changed = threading.Event()
services = mirror("/api/v1/services", changed)
endpoints = mirror("/api/v1/endpoints", changed)


def hosts():
    """Yields the name and address of each A record. A pod's own name precedes the name of its Service."""
    for key, service in list(services.items()):
        namespace, name = key.split("/")
        domain = f"{name}.{namespace}.{SUFFIX}"
        address = service["spec"].get("clusterIP")
        if address and address != "None":
            yield domain, address
            continue
        for subset in endpoints.get(key, {}).get("subsets") or []:
            for pod in subset.get("addresses") or []:
                if "hostname" in pod:
                    yield f"{pod['hostname']}.{domain}", pod["ip"]
                yield domain, pod["ip"]


def records(name):
    """Returns all records of a name, followed by those of its target if it is an alias."""
    labels = name.split(".")
    if name.endswith(".in-addr.arpa"):
        address = ".".join(reversed(labels[:4]))
        return [RR(name, QTYPE.PTR, rdata=PTR(host)) for host, ip in hosts() if ip == address][:1]
    if ".".join(labels[2:]) == SUFFIX:
        target = services.get(f"{labels[1]}/{labels[0]}", {}).get("spec", {}).get("externalName")
        if target:
            return [RR(name, QTYPE.CNAME, rdata=CNAME(target)), *records(target.rstrip("."))]
    return [RR(name, QTYPE.A, rdata=A(ip)) for host, ip in hosts() if host == name]


class Resolver:
    def resolve(self, request, _):
        response = request.reply()
        found = records(str(request.q.qname).lower().rstrip("."))
        response.add_answer(*[record for record in found if record.rtype in (request.q.qtype, QTYPE.CNAME)])
        if not found:
            response.header.rcode = RCODE.NXDOMAIN
        return response


for tcp in (False, True):
    DNSServer(Resolver(), address=sys.argv[1], tcp=tcp, logger=DNSLogger("error")).start_thread()
threading.Event().wait()
