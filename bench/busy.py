"""The workloads of a busy production cluster. See bench/README.md.

Each is a context manager that prepares its topic, and yields the function whose CPU cost is measured.
"""
import contextlib
import functools
import glob
import os
import select
import subprocess
import time
from dataclasses import dataclass

import faults
import machine
import streams
import wire
from streams import Stream
from tools import ToolFailed
from workloads import KIB, Workload

BROKERS, WITH_FLOOR = ('milena', 'kafka'), ('milena', 'kafka', 'floor')
TIMEOUT_S = 300
COLD_AGE_S = 5  # Milena and the floor trust the bytes that they have appended for this long, and a cold read must verify them
WAITING_CONNECTIONS, WAITING_RECORDS_PER_S = 1000, 10
GROUPS, COMMITTED_PARTITIONS = 100, 20
FOREGROUND = Stream(1, streams.UNTIL_STOPPED, 100, rate=1000, linger_ms=0)


@dataclass
class BusyWorkload(Workload):
    """A workload whose `run` receives the Side and the topic, and returns a context manager."""

    def prepare(self, tools, side, topic):
        if side.name != 'floor':
            _await_deletions(side, topic)
        wire.await_writable(side.endpoint, topic, self.partitions, time.monotonic() + TIMEOUT_S)
        return self.run(side, topic)


def workloads(scale):
    """Returns the workloads. `scale` adjusts their length, but not their rates or their numbers of partitions and clients."""
    found = []

    def scaled(count):
        return max(1, round(count * scale))

    def add(name, partitions, sides, run, *arguments, settings=None):
        found.append(BusyWorkload('busy-' + name, partitions, functools.partial(run, *arguments), sides=sides, quick=True,
                                  settings=settings or {}, kafka_settings=settings or {}))

    cold, cold_settings = Stream(6, scaled(150_000), 10_000), {'segment.bytes': str(100 << 20)}
    keyed = Stream(1, max(80_000, scaled(2_400_000)), 230, keys=scaled(200_000))
    keyed_settings = {'segment.bytes': str(max(1 << 20, scaled(32 << 20))), 'min.cleanable.dirty.ratio': '0.01'}
    for client in streams.CLIENTS:
        for consumers in 1, 8:
            add('fan-out-%d-%s' % (consumers, client), 6, WITH_FLOOR, _stream, client, Stream(6, scaled(400_000), KIB, 20_000, consumers=consumers))
        add('paced-' + client, 6, WITH_FLOOR, _stream, client, Stream(6, scaled(100_000), KIB, 5000, consumers=1))
        add('cold-read-' + client, 6, WITH_FLOOR, _cold_read, client, cold, settings=cold_settings)
        add('large-' + client, 3, WITH_FLOOR, _stream, client, Stream(3, scaled(1100), 900_000, consumers=1))
        # The floor has no fetch sessions, which the Java consumer needs here.
        add('wide-' + client, 2000, BROKERS if client == streams.JAVA else WITH_FLOOR, _stream, client,
            Stream(2000, scaled(100_000), 200, 5000, keys=100_000, consumers=1))
    add('waiting', 1, WITH_FLOOR, _waiting, scaled(200))
    add('commits', COMMITTED_PARTITIONS, WITH_FLOOR, _commits, scaled(1000))
    add('compaction', 1, BROKERS, _compaction, keyed, settings=keyed_settings)
    quiet_s = max(1, 4 * scale)
    backgrounds = [('cold-read', 6, functools.partial(_cold_read, streams.LIBRDKAFKA, cold, niceness=19), cold_settings),
                   ('compaction', 1, functools.partial(_compaction, keyed), keyed_settings),
                   ('other-process', 6, functools.partial(_checksum_files, cold), cold_settings)]
    for name, partitions, background, settings in backgrounds:
        add('p99-' + name, partitions, ('milena',), _foreground, quiet_s, background, settings=settings)
    return found


def _await_deletions(side, topic):
    """Lets the brokers delete the files of earlier workloads now, so that the cost is not attributed to this one."""
    wire.alter_brokers(side.endpoint, {'log.segment.delete.delay.ms': '500'})
    timeout_s = 2 + len(side.log_directories('bench')) / 200
    with contextlib.suppress(faults.FaultFailed):  # Kafka deletes nothing during its first 30 s
        faults.await_condition(lambda: all(topic in path for path in side.log_directories('bench')), 'earlier topics are deleted', timeout_s)


@contextlib.contextmanager
def _stream(client, stream, side, topic):
    with streams.connect(side, topic, stream, client) as generator:
        yield generator.run


@contextlib.contextmanager
def _cold_read(client, stream, side, topic, niceness=0):
    def read():
        before = machine.disk_read_bytes(*side.pids)
        _, tool_s, records, size = reader.run()
        from_disk = machine.disk_read_bytes(*side.pids) - before
        if from_disk < 0.9 * size:
            raise ToolFailed('only %d of %d bytes were read from a disk: --dir must be on one, and the segments must not be mapped' % (from_disk, size))
        return {}, tool_s, records, size

    streams.run(side, topic, stream)
    cold_at = time.monotonic() + (0 if side.name == 'kafka' else COLD_AGE_S)
    machine.flush(side.segments(topic), evict=True)
    time.sleep(max(0, cold_at - time.monotonic()))
    with streams.connect(side, topic, stream._replace(produces=False, consumers=1), client) as reader:
        if niceness:
            machine.set_priority(reader.process.pid, niceness)
        yield read


@contextlib.contextmanager
def _checksum_files(stream, side, topic):
    """Reads the segments without the broker, to show how much the machine alone delays a producer during a cold read."""
    def read():
        subprocess.run(['cksum', *side.segments(topic)], stdout=subprocess.DEVNULL, check=True)
        return {}, 0, stream.records, stream.records * stream.size

    streams.run(side, topic, stream)
    machine.flush(side.segments(topic), evict=True)
    time.sleep(COLD_AGE_S)
    yield read


@contextlib.contextmanager
def _compaction(stream, side, topic):
    size = stream.records * stream.size

    def is_compacted(directory):
        # The active segment remains, and one record per key, which is a twelfth of the log.
        return sum(map(os.path.getsize, glob.glob(directory + '/*.log'))) < size / 5 and not glob.glob(directory + '/*.cleaned')

    def compact():
        wire.alter_topic(side.endpoint, topic, {'cleanup.policy': 'compact'})
        faults.await_condition(lambda: all(map(is_compacted, replicas)), 'all replicas are compacted', TIMEOUT_S)
        return {}, 0, stream.records, size

    wire.alter_brokers(side.endpoint, {'log.cleaner.backoff.ms': '100'})  # the default of 15 s would add idle time to the measurement
    try:
        streams.run(side, topic, stream)
        machine.flush(side.segments(topic))
        replicas = side.log_directories(topic)
        if len(replicas) != len(side.nodes) or any(map(is_compacted, replicas)):
            raise ToolFailed('not every node in %s has a complete replica of %s' % (side.directory, topic))
        yield compact
    finally:
        wire.alter_brokers(side.endpoint, {'log.cleaner.backoff.ms': None})


@contextlib.contextmanager
def _foreground(quiet_s, background, side, topic):
    """Measures a paced producer on another topic, first alone and then for as long as the background work takes."""
    def disturb():
        producer.start()
        _, *totals = work()
        figures = producer.stop()
        return {'samples': figures.pop('records'), **figures, 'undisturbed_p99_us': quiet['ack_p99_us']}, *totals

    paced = topic + '.paced'
    wire.create_topic(side.endpoint, paced, 1, {'file.delete.delay.ms': '0'})
    streams.run(side, paced, FOREGROUND._replace(records=int(quiet_s * 5000), rate=10_000))  # JIT compilation must not raise the baseline
    with background(side, topic) as work, streams.connect(side, paced, FOREGROUND) as producer:
        machine.await_idle(side.pids)
        quiet, *_ = streams.run(side, paced, FOREGROUND._replace(records=int(quiet_s * FOREGROUND.rate)))
        yield disturb
    wire.delete_topic(side.endpoint, paced)


@contextlib.contextmanager
def _waiting(records, side, topic):
    request = functools.cache(lambda offset: wire.fetch_request(topic, 0, offset, 1 << 20, 500))
    next_offset = functools.lru_cache(wire.offset_after_fetch)  # all connections receive the same responses

    def follow():
        offset = first
        while offset < first + records:
            offset = next_offset((yield request(offset))) or offset

    def produce():
        error, offset = producer.produce(topic, [0], b'x' * 50)[0]
        if error != wire.NONE:
            raise wire.WireError('a record was rejected with error %d' % error)
        return offset

    leader = side.endpoint._replace(address=wire.describe_partitions(side.endpoint, topic)[0].leader_address)
    with _connections([leader] * (1 + WAITING_CONNECTIONS), topic) as (producer, *consumers):
        first, deliveries = produce() + 1, records * WAITING_CONNECTIONS
        schedule = [(number / WAITING_RECORDS_PER_S, produce) for number in range(1, records + 1)]
        yield lambda: ({}, _converse({consumer: follow() for consumer in consumers}, schedule), deliveries, deliveries * 50)


@contextlib.contextmanager
def _commits(rounds, side, topic):
    def commit(group, offsets):
        request = wire.commit_requests(group, topic, COMMITTED_PARTITIONS)
        for offset in offsets:
            check((yield request(offset)))

    def commit_all(offsets):
        return _converse({connection: commit(group, offsets) for group, connection in zip(groups, connections)})

    def coordinator(group):
        endpoint = wire.find_coordinator(side.endpoint, group)
        with contextlib.closing(wire.Connection(endpoint, TIMEOUT_S)) as connection:
            check(connection.exchange(next(commit(group, [0]))))
        return endpoint

    check = functools.lru_cache(wire.check_commit)  # all successful responses are equal
    groups = ['%s-%d' % (topic, number) for number in range(GROUPS)]
    coordinators = [faults.await_condition(functools.partial(coordinator, group), 'a coordinator accepts commits', 60) for group in groups]
    with _connections(coordinators, topic) as connections:
        yield lambda: ({}, commit_all(range(1, rounds + 1)), GROUPS * rounds, GROUPS * rounds * COMMITTED_PARTITIONS * 8)


@contextlib.contextmanager
def _connections(endpoints, topic):
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(contextlib.closing(wire.Connection(endpoint, TIMEOUT_S))) for endpoint in endpoints]
        for connection in connections:
            connection.exchange(wire.metadata_request(topic))
        yield connections


def _converse(conversations, schedule=()):
    """Runs a generator for each connection, which yields requests and receives their responses. Returns the CPU seconds that this took.

    `schedule` lists (seconds from the start, function to call) in ascending order.
    """
    cpu_s, started_at, schedule = time.process_time(), time.monotonic(), list(schedule)
    active = {connection.fileno(): [steps, b''] for connection, steps in conversations.items()}
    with select.epoll() as poller:
        for descriptor, (steps, _) in active.items():
            poller.register(descriptor, select.EPOLLIN)
            os.write(descriptor, next(steps))
        while active:
            elapsed_s = time.monotonic() - started_at
            if elapsed_s > TIMEOUT_S:
                raise wire.WireError('%d connections did not finish within %d s' % (len(active), TIMEOUT_S))
            if schedule and schedule[0][0] <= elapsed_s:
                schedule.pop(0)[1]()
            for descriptor, _ in poller.poll(0.01):
                try:
                    active[descriptor][1] = _advance(descriptor, *active[descriptor])
                except StopIteration:
                    poller.unregister(descriptor)
                    del active[descriptor]
    return time.process_time() - cpu_s


def _advance(descriptor, steps, received):
    """Sends the next request if the response is complete. Otherwise it returns the part that has arrived."""
    more = os.read(descriptor, 4096)
    if not more:
        raise wire.WireError('the server closed a connection')
    if not wire.is_complete(received + more):
        return received + more
    os.write(descriptor, steps.send(received + more))
    return b''


def describe(line):
    parts = ['%(broker_cpu_s).2f CPU s in %(took_s).1f s, generator %(tool_cpu_s).1f, other %(other_cpu_s).1f' % line]
    parts += ['%s %.2f ms' % (name.replace('_', ' '), line[name + '_us'] / 1000)
              for name in ('ack_p50', 'ack_p99', 'undisturbed_p99', 'late_p99') if name + '_us' in line]
    return ', '.join(parts)
