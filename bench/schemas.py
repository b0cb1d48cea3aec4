#!/usr/bin/env python3
"""Measures the schema registry's memory and CPU use on a fresh local node: schemas.py PID HTTP_PORT [TOPICS]. Requires wrk and jcmd."""
import http.client
import json
import re
import subprocess
import sys
import time

from machine import cpu_seconds, live_heap_bytes, resident_mib


def run(*command):
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def live_mb(pid):
    return live_heap_bytes(pid) / 1e6


def register(connection, subject, fields):
    """Registers a schema that is unique to the subject."""
    schema = {"type": "record", "name": subject.replace("-", "_"), "namespace": "com.example.shop",
              "fields": [{"name": f"field_{i}", "type": ["null", "string"], "default": None} for i in range(fields)]}
    body = json.dumps({"schema": json.dumps(schema)}).encode()
    connection.request("POST", f"/subjects/{subject}/versions", body, {"Content-Type": "application/json"})
    response = connection.getresponse()
    output = response.read()
    assert response.status == 200, output


def main(pid, port, topics=10_000):
    connection = http.client.HTTPConnection("127.0.0.1", port)
    register(connection, "first-value", 15)
    heap, resident, begin = live_mb(pid), resident_mib(pid)[0], time.monotonic()
    for topic in range(topics):
        register(connection, f"topic{topic}-key", 15)
        register(connection, f"topic{topic}-value", 15)
    print(f"{2 * topics:,} schemas of 1 KB in {time.monotonic() - begin:.0f} s: {live_mb(pid) - heap:.1f} MB more of live heap,",
          f"{resident_mib(pid)[0] - resident:.0f} MiB more resident", flush=True)
    for _ in range(6):  # the first rounds warm up the JIT compiler
        before = cpu_seconds(pid)
        output = run("wrk", "-t1", "-c100", "-d8s", f"http://127.0.0.1:{port}/schemas/ids/1?fetchMaxId=false&subject=first-value")
        assert "Non-2xx" not in output, output
        responses = int(re.search(r"(\d+) requests in", output)[1])
        print(f"GET /schemas/ids/1: {responses / (cpu_seconds(pid) - before):,.0f} per CPU second", flush=True)


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
