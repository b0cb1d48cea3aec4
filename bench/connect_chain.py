#!/usr/bin/env python3
"""Measures the results in docs/guides/connect.md. On a new node, follow examples/database-to-search up to `connect install`, then run
bench/connect_chain.py PIPELINES [ROWS [options of `connect start` ...]]"""
import json
import os
import random
import statistics
import subprocess
import sys
import time
import urllib.error
import urllib.request

import machine

SEARCH = 'http://127.0.0.1:%s/products/_count?ignore_unavailable=true&q=' % os.environ.get('SEARCH_PORT', 9200)
STARTS, CHANGES, PATIENCE_S = 3, 15, 90


def connect(*arguments):
    return json.loads(subprocess.check_output(['bin/milena', 'connect', *arguments, '--output', 'json']))


def found(word):
    try:
        return json.load(urllib.request.urlopen(SEARCH + 'name:' + word))['count']
    except urllib.error.HTTPError:  # while the index is being created
        return 0


def seconds_until_found(statement, word, count, pause_s):
    """Returns the seconds from sending the statement until a search finds `count` documents that contain the word."""
    started_at = time.monotonic()
    subprocess.check_call(['examples/database-to-search/services', 'sql', statement])
    while found(word) < count:
        if time.monotonic() - started_at > PATIENCE_S:
            sys.exit('timed out waiting for the search to find: ' + word)
        time.sleep(pause_s)
    return time.monotonic() - started_at


def insert(rows, pause_s):
    word = 'w%d' % random.getrandbits(48)
    statement = "INSERT INTO products (prod_name, price) SELECT CONCAT('%s ', seq), seq FROM seq_1_to_%d" % (word, rows)
    return seconds_until_found(statement, word, rows, pause_s)


def start(options):
    started_at = time.monotonic()
    pid = connect('start', '--daemon', *options)['pid']
    print('start: %.1f s, %.2f CPU s, %.0f MiB' % (time.monotonic() - started_at, machine.cpu_seconds(pid), machine.resident_mib(pid)[0]))
    return pid


def main(pipelines, rows=100_000, *options):
    for _ in range(STARTS - 1):
        start(options)
        connect('stop')
    pid = start(options)
    try:
        connect('apply', pipelines)
        insert(1, 0.2)
        for _ in range(3):
            before = machine.cpu_seconds(pid)
            rate = int(rows) / insert(int(rows), 0.2)
            print('%.0f rows/s; worker %.1f CPU s, %.0f MiB' % (rate, machine.cpu_seconds(pid) - before, machine.resident_mib(pid)[0]))
        delays = []
        for _ in range(CHANGES):
            time.sleep(random.random())  # start at a random point between two index refreshes
            delays.append(insert(1, 0.02))
        print('searchable after %.2f s (median), %.2f s at most' % (statistics.median(delays), max(delays)))
    finally:
        connect('stop')


if __name__ == '__main__':
    main(*sys.argv[1:]) if len(sys.argv) > 1 else sys.exit(__doc__)
