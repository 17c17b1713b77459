"""Writes numbered keys until it is killed, and prints "put KEY" for each acknowledged write.

Usage: writer.py PREFIX HOST PORT
"""

import itertools
import sys
import time

import etcd3

prefix, host, port = sys.argv[1:]
client = etcd3.client(host=host, port=int(port), timeout=5)
for number in itertools.count():
    try:
        client.put(f"{prefix}{number}", "x")
        print(f"put {prefix}{number}", flush=True)
    except etcd3.exceptions.Etcd3Exception:
        time.sleep(0.1)
