"""Measures how long writes to one topic wait while the segments of another expire on a slow disk. See bench/README.md."""
import contextlib
import os
import statistics
import time
from pathlib import Path

import machine
import wire

NAME, PARTITIONS, SYNC_MS = 'expiry', 1000, 10
WRITE_INTERVAL_S, TIMEOUT_S = 0.005, 300
AFTERMATH_S = 3  # the flushes of the rolled segments continue after the last deletion
SETTINGS = ['log.retention.check.interval.ms=5000']
KAFKA_SETTINGS = ['log.initial.task.delay.ms=1000']


def measure(side, passes, scale):
    """Yields the pass and its figures. Each pass has a new topic with one segment in each partition."""
    switch = Path(side.directory, 'slow-syncs')
    environment = {'LD_PRELOAD': side.tools.native('slow_sync', 'c', '-shared', '-fPIC'),
                   'SLOW_SYNC_FILE': str(switch), 'SLOW_SYNC_US': str(SYNC_MS * 1000)}
    before = side.settings, side.environment
    side.settings, side.environment = SETTINGS + (KAFKA_SETTINGS if side.name == 'kafka' else []), environment
    try:
        side.wipe()
        side.start('written')
        for number in range(1, passes + 1):
            yield number, _expire(side, 'expiring%d' % number, max(1, round(PARTITIONS * scale)), switch)
    finally:
        side.kill()  # the data is not needed, and Kafka takes long to close many logs
        side.settings, side.environment = before


def _expire(side, topic, partitions, switch):
    def write():
        started_at = time.monotonic()
        error, _ = connection.produce('written', [0], b'x' * 50)[0]
        if error != wire.NONE:
            raise wire.WireError('a record was rejected with error %d' % error)
        return time.monotonic() - started_at

    wire.create_topic(side.endpoint, topic, partitions, timeout_s=TIMEOUT_S)
    wire.await_writable(side.endpoint, topic, partitions, time.monotonic() + TIMEOUT_S)
    remaining, waits = side.segments(topic), []
    if len(remaining) != partitions:
        raise wire.WireError('%s has %d segments instead of %d' % (topic, len(remaining), partitions))
    with contextlib.closing(wire.Connection(side.endpoint, TIMEOUT_S)) as connection:
        for _ in range(2000):  # JIT compilation must not count as a stall
            write()
        machine.await_idle(side.pids)
        switch.touch()
        wire.alter_topic(side.endpoint, topic, {'retention.ms': '1'})
        started_at = ended_at = time.monotonic()
        while remaining or time.monotonic() < ended_at + AFTERMATH_S:
            if time.monotonic() > started_at + TIMEOUT_S:
                raise wire.WireError('%d segments have not expired within %d s' % (len(remaining), TIMEOUT_S))
            waits.append(write())
            while remaining and not os.path.exists(remaining[-1]):
                remaining.pop()
                ended_at = time.monotonic()
            time.sleep(WRITE_INTERVAL_S)
    switch.unlink()
    return {'partitions': partitions, 'ack_max_ms': round(max(waits) * 1000, 1), 'ack_p50_ms': round(statistics.median(waits) * 1000, 2),
            'expired_s': round(ended_at - started_at, 1)}
