"""The workloads for share groups and consumer groups. Each yields its results as dictionaries. See bench/README.md."""
import time
from collections.abc import Iterator

import machine
import wire
from sides import Side
from tools import read_report

BATCHES, SINGLE_JOBS, QUORUM_BATCHES, QUORUM_SINGLE_JOBS, JOIN, DELAYED = NAMES = (
    'groups-share-500', 'groups-share-1', 'groups-quorum-500', 'groups-quorum-1', 'groups-join', 'groups-delayed')
WITH_RABBITMQ = SINGLE_JOBS, QUORUM_BATCHES, QUORUM_SINGLE_JOBS
SIDES = {BATCHES: ('milena', 'kafka'), **dict.fromkeys(WITH_RABBITMQ, ('milena', 'rabbitmq')), JOIN: ('milena', 'kafka'), DELAYED: ('milena',)}

QUEUE, PARTITIONS, CONSUMERS = 'jobs', 8, 8
# Kafka's cost depends on fetch.max.bytes, and is several times higher with the default. The report uses the best of these sizes.
KAFKA_FETCH_KIB = 256, 512, 1024
MEMBERS, MEMBER_PARTITIONS, JOINS, RECORD_INTERVAL_MS = 50, 150, 5, 100


def _backlog(scale):
    return max(100_000, int(1_000_000 * scale))


def fill(side, scale):
    """Creates the backlog that each share group then consumes from its beginning."""
    wire.create_topic(side.endpoint, QUEUE, PARTITIONS)
    with side.tools.load('ShareLoad', side.endpoint, QUEUE, 'fill', _backlog(scale)):
        pass


def batches(side, number, scale):
    """Consumes the backlog with the default limit of 500 records per fetch."""
    if side.name == 'milena':
        yield _share_group(side, 'batches-%d' % number, _backlog(scale))
        return
    for kib in KAFKA_FETCH_KIB:
        yield {'fetch_kib': kib, **_share_group(side, 'batches-%d-%d' % (number, kib), _backlog(scale), 'fetch.max.bytes=%d' % (kib * 1024))}


def quorum_batches(side: Side, number: int, scale: float) -> Iterator[dict[str, float]]:
    """Takes up to 500 jobs at a time. A quorum queue gets a fifth of the backlog, because filling it is slow."""
    name = f'quorum-batches-{number}'
    if side.name == 'milena':
        yield _share_group(side, name, _backlog(scale))
    else:
        yield _measure_cpu(side, 'RabbitLoad', side.port, name, _backlog(scale) // 5, CONSUMERS, 'quorum', 500)


def single_jobs(side, number, scale, queue_type):
    """Takes and acknowledges one job at a time."""
    jobs, name = max(2000, int(60_000 * scale)), 'single-%s-%d' % (queue_type, number)
    if side.name == 'milena':
        yield _share_group(side, name, jobs, 'share.acquire.mode=record_limit', 'max.poll.records=1')
    else:
        yield _measure_cpu(side, 'RabbitLoad', side.port, name, jobs, CONSUMERS, queue_type, 1)


def _share_group(side, group, jobs, *settings):
    wire.await_leaders(side.endpoint, QUEUE, PARTITIONS, time.monotonic() + 60)
    return _measure_cpu(side, 'ShareLoad', side.endpoint, QUEUE, 'work', jobs, group, CONSUMERS, *settings)


def _measure_cpu(side, *command):
    """Measures from the first report of a load to its second, and then until the server has done the work that it deferred."""
    def sample():
        machine.await_idle(side.pids)
        return machine.cpu_seconds(*side.pids), machine.jit_seconds(*side.pids), machine.cpu_seconds(load.pid), machine.busy_seconds()[0]

    with side.tools.load(*command) as load:
        read_report(load)
        before = sample()
        load.stdin.write('start\n')
        figures = read_report(load)
        broker, jit, tool, busy = (end - start for start, end in zip(before, sample()))
    millions = figures['records'] / 1e6
    return {**figures, 'cpu_s_per_million': round(broker / millions, 2), 'cpu_s_per_million_without_jit': round((broker - jit) / millions, 2),
            'tool_cpu_s': round(tool, 2), 'other_cpu_s': round(busy - broker - tool, 2)}


def join(side):
    """Yields one result for each member that joins the group."""
    wire.create_topic(side.endpoint, JOIN, MEMBER_PARTITIONS)
    with side.tools.load('JoinLoad', side.endpoint, JOIN, MEMBERS, JOINS, RECORD_INTERVAL_MS) as load:
        for _ in range(JOINS):
            yield read_report(load)
            load.stdin.write('continue\n')


def delayed(side, scale):
    """Measures the growth of the live heap. It uses a new node, on which no earlier workload can release memory meanwhile."""
    side.stop()
    side.wipe()
    side.start('first')
    wire.create_topic(side.endpoint, DELAYED, 1)
    jobs = _backlog(scale)
    with side.tools.load('ShareLoad', side.endpoint, DELAYED, 'delay', jobs) as load:
        read_report(load)
        before = machine.live_heap_bytes(*side.pids)
        load.stdin.write('continue\n')
        read_report(load)
        yield {'records': jobs, 'bytes_per_job': round((machine.live_heap_bytes(*side.pids) - before) / jobs, 1)}
