"""The workloads for both systems, in the order in which they run."""
import contextlib
from dataclasses import dataclass, field
from typing import Callable, Optional

import crowd
import http_load

KIB, SMALL = 1024, 100


@dataclass
class Workload:
    """A workload that runs on its own topic, or on a topic that an earlier workload has filled."""

    name: str
    partitions: int
    run: Callable  # (tools, endpoint, topic) -> figures, CPU seconds of the tool, records, bytes of their values
    reads: Optional[str] = None
    settings: dict = field(default_factory=dict)  # topic settings
    kafka_settings: dict = field(default_factory=dict)  # their equivalent in Kafka
    sides: tuple = ('milena', 'kafka')
    quick: bool = False

    def measure(self, tools, side, topic):
        return self.run(tools, side.endpoint, topic)

    def prepare(self, tools, side, topic):
        """Returns a context manager that does the work that is not measured, and yields the function that is."""
        return contextlib.nullcontext(lambda: self.measure(tools, side, topic))


@dataclass
class HttpWorkload(Workload):
    """A workload for Milena's HTTP port. Its `run` receives the Side, which has the HTTP address."""

    sides: tuple = ('milena',)
    kafka: Optional[Callable] = None  # the equivalent workload for Kafka, with the same signature as Workload.run

    def measure(self, tools, side, topic):
        return self.run(side, topic) if side.name == 'milena' else self.kafka(tools, side.endpoint, topic)


def http_workloads(scale):
    """Returns the HTTP workloads. They run only on request, because the other workloads do not use an HTTP port."""
    read, sent = max(2000, int(400_000 * scale)), max(2000, int(1_000_000 * scale))
    batches = {'acks': 'all', 'linger.ms': 5, 'batch.size': http_load.BATCH * (KIB + 16)}
    return [
        Workload('http-to-read-1k', 1, lambda tools, endpoint, topic: tools.produce(endpoint, topic, read, KIB, {'acks': '1'}), quick=True),
        HttpWorkload('http-read-1k', 1, lambda side, topic: http_load.read_segments(side.http, topic, read, KIB), reads='http-to-read-1k',
                     quick=True, sides=('milena', 'kafka'),
                     kafka=lambda tools, endpoint, topic: tools.consume(endpoint, topic, read, KIB)),
        HttpWorkload('http-json-1k', 1, lambda side, topic: http_load.produce_json(side.http, topic, sent, KIB), quick=True),
        Workload('http-json-1k-by-kafka', 1, lambda tools, endpoint, topic: tools.produce(endpoint, topic, sent, KIB, batches),
                 sides=('milena',), quick=True),
        HttpWorkload('http-idle-streams', 1, lambda side, topic: http_load.idle_streams(side.http, topic, side.pids[0]), quick=True),
    ]


def secured_workloads(scale):
    """Returns the workloads for secured runs. Reads are longer here, because JIT-compiling the JDK's TLS code would dominate a short read."""
    records = max(2000, int(2_500_000 * scale))
    large_batches = {'acks': '1', 'batch.size': 262_144, 'linger.ms': 20}
    return [
        Workload('1k-6p-bulk', 6, lambda tools, endpoint, topic: tools.produce(endpoint, topic, records, KIB, large_batches)),
        Workload('read-1k-6p-bulk', 6, lambda tools, endpoint, topic: tools.consume(endpoint, topic, records, KIB), reads='1k-6p-bulk'),
        Workload('connect-2000', 1, lambda tools, endpoint, topic: crowd.connect(endpoint, topic, 2000), quick=True),
    ]


def workloads(scale):
    """Returns the standard workloads. `scale` adjusts the length of those without a fixed rate."""
    found = []
    kib_records, small_records = max(2000, int(400_000 * scale)), max(10_000, int(2_500_000 * scale))
    requests = max(1000, int(60_000 * scale))
    seconds = max(3, round(15 * min(1, scale)))

    def produce(name, size, partitions, acks, codec='none', quick=False, read=False, **more):
        records = kib_records if size == KIB else small_records
        producer = {'acks': acks, 'compression.type': codec}
        found.append(Workload(name, partitions, lambda tools, endpoint, topic: tools.produce(
            endpoint, topic, records, size, producer), quick=quick, **more))
        if read:
            found.append(Workload('read-' + name, partitions, lambda tools, endpoint, topic: tools.consume(
                endpoint, topic, records, size), reads=name, quick=quick))

    produce('1k-1p-acks1', KIB, 1, '1')
    produce('1k-6p-acks1', KIB, 6, '1', quick=True, read=True)
    produce('1k-1p-all', KIB, 1, 'all', read=True)
    produce('1k-6p-all', KIB, 6, 'all', quick=True)
    produce('1k-6p-all-fsync', KIB, 6, 'all', settings={'durability': 'fsync'}, kafka_settings={'flush.messages': '1'}, quick=True)
    produce('1k-1p-all-lz4', KIB, 1, 'all', 'lz4')
    produce('1k-6p-acks1-lz4', KIB, 6, '1', 'lz4')
    produce('1k-6p-all-lz4', KIB, 6, 'all', 'lz4', read=True)
    produce('100b-1p-acks1', SMALL, 1, '1')
    produce('100b-6p-acks1', SMALL, 6, '1', read=True)
    produce('100b-1p-all', SMALL, 1, 'all')
    produce('100b-6p-all', SMALL, 6, 'all', quick=True, read=True)
    produce('100b-6p-all-lz4', SMALL, 6, 'all', 'lz4')

    for acks, label in (('1', 'acks1'), ('all', 'all')):
        found.append(Workload('requests-100b-1p-' + label, 1, lambda tools, endpoint, topic, acks=acks: tools.produce(
            endpoint, topic, requests, SMALL, {'acks': acks, 'linger.ms': 0, 'batch.size': 0}), quick=acks == '1'))
    for acks, label in (('1', 'acks1'), ('all', 'all')):
        found.append(Workload('single-100b-1p-' + label, 1, lambda tools, endpoint, topic, acks=acks: tools.latency(
            'single', endpoint, topic, SMALL, acks=acks, linger=0, count=max(500, int(6000 * scale)),
            warmup=max(200, int(2000 * scale))), quick=acks == 'all'))
    found.append(Workload('paced-5k/s-1k-6p-all', 6, lambda tools, endpoint, topic: tools.latency(
        'paced', endpoint, topic, KIB, acks='all', rate=5000, seconds=seconds, warmup=max(2, seconds // 3), producers=1,
        read='true'), quick=True))
    found.append(Workload('paced-tool-5k/s-1k-6p-acks1', 6, lambda tools, endpoint, topic: tools.produce(
        endpoint, topic, 5000 * seconds, KIB, {'acks': '1'}, per_second=5000)))
    found.append(Workload('producers-50-100b-6p-acks1', 6, lambda tools, endpoint, topic: tools.latency(
        'paced', endpoint, topic, SMALL, acks='1', linger=0, rate=2000, seconds=max(3, seconds // 2),
        warmup=max(2, seconds // 4), producers=50, read='false')))
    for records in (100, 10_000):
        found.append(Workload('transactions-%d-100b-6p' % records, 6, lambda tools, endpoint, topic, records=records: tools.latency(
            'transactions', endpoint, topic, SMALL, acks='all', records=records, seconds=seconds, warmup=max(2, seconds // 3),
            **{'transactional-id': 'bench'}), quick=records == 100))
    return found
