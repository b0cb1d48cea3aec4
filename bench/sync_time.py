"""Prints the median microseconds of a sync in the directory that its argument names. It is a program, so that slow_sync.c can be preloaded."""
import json
import os
import statistics
import sys
import tempfile
import time

SYNCS, BLOCK_BYTES = 100, 4096


def median_us(descriptor: int) -> int:
    seconds = []
    for number in range(SYNCS):
        os.pwrite(descriptor, os.urandom(BLOCK_BYTES), number * BLOCK_BYTES)
        started_at = time.monotonic()
        os.fdatasync(descriptor)
        seconds.append(time.monotonic() - started_at)
    return round(statistics.median(seconds) * 1e6)


if __name__ == '__main__':
    with tempfile.TemporaryFile(dir=sys.argv[1]) as file:
        print(json.dumps({'sync_us': median_us(file.fileno()), 'overwrite_sync_us': median_us(file.fileno())}))
