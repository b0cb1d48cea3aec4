#!/usr/bin/env python3
"""Measures the CPU cost of open console pages on a running, unsecured node: console.py URL PID [TOPICS_AND_GROUPS_TO_CREATE]"""
import json
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.request import Request, urlopen

SECONDS = 20
url, pid = sys.argv[1:3]


def send(path, body=None):
    request = Request(url + path, body and json.dumps(body).encode(), {'Content-Type': 'application/json'})
    with urlopen(request) as response:
        return json.load(response)


def cpu_seconds():
    with open(f'/proc/{pid}/stat') as stat:
        return sum(map(int, stat.read().rpartition(')')[2].split()[11:13])) / os.sysconf('SC_CLK_TCK')


def make(number):
    send(f'{cluster}/topics', {'topic_name': f'topic-{number}'})
    send(f'{cluster}/consumer-groups/group-{number}/offsets:reset', {'to': 'earliest', 'topics': [f'topic-{number}']})


def follow(view):
    """Returns the mean number of seconds between updates of a view."""
    started_at = time.monotonic()
    with urlopen(f'{url}/live/{view}') as lines:
        for count, _ in enumerate(lines):
            if time.monotonic() - started_at > SECONDS:
                return (time.monotonic() - started_at) / count


def measure(views):
    cpu, started_at = cpu_seconds(), time.monotonic()
    pauses = list(threads.map(follow, views))
    if not views:
        time.sleep(SECONDS)
    share = (cpu_seconds() - cpu) / (time.monotonic() - started_at)
    print(f'{len(views)} pages: the node uses {share:.1%} of a core' + (f', updated every {max(pauses):.1f} s' if views else ''), flush=True)


cluster = '/v3/clusters/' + send('/session')['cluster_id']
with ThreadPoolExecutor(32) as threads:
    list(threads.map(make, range(int(sys.argv[3]) if len(sys.argv) > 3 else 0)))
    pages = ['cluster', 'topics?sort=-size_bytes', 'groups?sort=-lag', 'findings']
    for views in (5 * pages, 5 * pages, pages[1:2], []):  # the first round warms up the JIT compiler
        measure(views)
