"""Measures tiered storage and restores with MinIO. Only Milena runs, because Kafka needs a plugin. See bench/README.md."""
import contextlib
import glob
import os
import signal
import time

import machine
import store
import wire
from operations import INTERVAL_S, NODES, RECORD_BYTES, RECORDS_PER_S, STORED_RECORDS, interval
from sides import Milena, SideFailed
from tools import read_report

LATENCY, HISTORY, DECOMMISSION, RESTORE, REQUESTS = NAMES = 'tier-latency', 'tier-history', 'tier-decommission', 'tier-restore', 'tier-requests'
URL = 's3://%s/milena' % store.BUCKET
READERS, MOVED_PARTITIONS, RESTORED_PARTITIONS = 10, 12, 1000
STORE_DELAY_S = 0.03
LOCAL_SHARE = 0.05
TIMEOUT_S = 600
POINTS_PER_HOUR, POINTS_PER_GRACE_PERIOD, SWEEPS_PER_GRACE_PERIOD = 12, 288, 8  # with the default settings


class Tiered(Milena):
    """Milena with a bucket. It deletes local segments soon after their upload."""

    def __init__(self, side, store_port, nodes, restore_points, grace_period):
        super().__init__(side.directory, side.tools, side.port, False, nodes)
        self.environment = {'AWS_ACCESS_KEY_ID': store.USER, 'AWS_SECRET_ACCESS_KEY': store.PASSWORD, 'AWS_SESSION_TOKEN': ''}
        self._options = ['--http', 'off', '-o', 'milena.tier=' + URL, '-o', 'milena.tier.endpoint=http://127.0.0.1:%d' % store_port,
                         '-o', 'milena.tier.interval=' + restore_points, '-o', 'milena.tier.grace-period=' + grace_period,
                         '-o', 'log.retention.check.interval.ms=1000']

    def _start_options(self, nodes):
        return super()._start_options(nodes) + self._options

    def restore(self, topic):
        """Deletes the data, restores it, and returns the seconds from the command until the first record has been read."""
        self.kill()
        self.wipe()
        self._options += ['--restore', URL]
        started_at = time.monotonic()
        self.launch(self.nodes)
        _await(lambda: wire.fetches_first_record(self.endpoint, topic), 'a restored record')
        took = time.monotonic() - started_at
        self._finish_start()
        return took

    def local_bytes(self, topic):
        total = 0
        for segment in glob.glob(os.path.join(self.directory, '**', topic + '-*', '*.log'), recursive=True):
            with contextlib.suppress(FileNotFoundError):
                total += os.path.getsize(segment)
        return total


class Stored:
    """A topic that is filled on disk, and tiered later."""

    def __init__(self, cluster, name, partitions, scale):
        self.cluster, self.name, self.partitions = cluster, name, partitions
        records = max(10 * partitions, int(STORED_RECORDS * scale))
        self._partition_bytes = records * RECORD_BYTES // partitions
        self._segment_bytes = max(1 << 20, self._partition_bytes // 100)
        wire.create_topic(cluster.endpoint, name, partitions, {'segment.bytes': str(self._segment_bytes), 'file.delete.delay.ms': '0'})
        cluster.tools.produce(cluster.endpoint, name, records, RECORD_BYTES, {
            'batch.size': min(262_144, (16 << 20) // partitions), 'linger.ms': 20, 'partitioner.class': 'org.apache.kafka.clients.producer.RoundRobinPartitioner'})
        machine.await_idle(cluster.pids)

    def tier(self, local_share=0):
        """Enables tiering, and waits until only about a share of the records is on disk."""
        kept = max(1, int(self._partition_bytes * local_share) - self._segment_bytes // 2)
        wire.alter_topic(self.cluster.endpoint, self.name, {'remote.storage.enable': 'true', 'local.retention.bytes': str(kept)})
        replicas = self.partitions * min(3, len(self.cluster.nodes))
        _await(lambda: self.cluster.local_bytes(self.name) <= replicas * (kept + self._segment_bytes), 'the upload of ' + self.name)

    def read(self, readers, spread_s=0):
        """Lets a HistoryLoad read all partitions, and returns the figures of the slowest."""
        readers.stdin.write('%s %d %d\n' % (self.name, self.partitions, spread_s))
        return [read_report(readers) for _ in range(self.partitions)][-1]


def _await(condition, description):
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            raise SideFailed('timed out waiting for ' + description)
        time.sleep(0.25)


@contextlib.contextmanager
def _cluster(side, nodes=1, delay_s=0, restore_points='2s', grace_period='1d', requests=None):
    """Yields a new cluster and the process of its store. Frequent restore points upload the end of each log without a long wait."""
    port = side.port + NODES
    proxy = store.delayed(port, delay_s, requests) if delay_s or requests is not None else contextlib.nullcontext(port)
    with store.minio(side.directory + '-minio', port) as minio, proxy as store_port:
        cluster = Tiered(side, store_port, nodes, restore_points, grace_period)
        try:
            cluster.wipe()
            cluster.start('first')
            yield cluster, minio
        finally:
            cluster.kill()


def latency(side, passes, scale):
    seconds = max(3, round(INTERVAL_S * min(1, scale)))
    with _cluster(side) as (node, minio):
        topics = [Stored(node, 'stored%d' % number, READERS, scale) for number in range(passes)]
        wire.create_topic(node.endpoint, 'live', READERS)
        with side.tools.load('HistoryLoad', node.endpoint) as readers, side.tools.intervals(node.endpoint, 'live', RECORD_BYTES, RECORDS_PER_S) as load:
            def p99_ms(wait):
                return round(interval(load, wait)['ack_p99_us'] / 1000, 3)

            for process in minio, readers:  # They would normally run on other machines than the node and the measured producer.
                machine.set_priority(process.pid, 19)
            topics[0].read(readers, INTERVAL_S)  # warms up the producer and the consumers
            for number, topic in enumerate(topics, 1):
                yield number, {'undisturbed_ms': p99_ms(lambda: time.sleep(seconds)), 'local_readers_ms': p99_ms(lambda: topic.read(readers, seconds)),
                               'uploading_ms': p99_ms(topic.tier), 'readers_ms': p99_ms(lambda: topic.read(readers, seconds))}
            minio.send_signal(signal.SIGSTOP)
            wire.alter_topic(node.endpoint, 'live', {'remote.storage.enable': 'true'})
            yield passes, {'store_hangs_ms': p99_ms(lambda: time.sleep(seconds))}
            minio.kill()
            yield passes, {'store_down_ms': p99_ms(lambda: time.sleep(seconds))}


def history(side, passes, scale):
    with _cluster(side, delay_s=STORE_DELAY_S) as (node, _), side.tools.load('HistoryLoad', node.endpoint) as reader:
        for number in range(1, passes + 1):
            topic = Stored(node, 'stored%d' % number, 1, scale)  # a new topic is not in the cache of downloads
            topic.read(reader)
            local = topic.read(reader)
            topic.tier()
            machine.await_idle(node.pids)
            remote = topic.read(reader)
            yield number, {'local_mb_per_s': round(local['records_per_s'] * RECORD_BYTES / 1e6, 1),
                           'remote_mb_per_s': round(remote['records_per_s'] * RECORD_BYTES / 1e6, 1), 'first_record_ms': remote['first_record_ms']}


def decommission(side, passes, scale):
    with _cluster(side, NODES) as (cluster, _):
        def seconds():
            machine.await_idle(cluster.pids)
            started_at = time.monotonic()
            cluster.run_command('cluster', 'decommission', NODES)
            return round(time.monotonic() - started_at, 2)

        topic = Stored(cluster, 'moved', MOVED_PARTITIONS, scale)
        all_bytes, local_s = cluster.local_bytes(topic.name), seconds()
        topic.tier(LOCAL_SHARE)
        remote_share = 1 - cluster.local_bytes(topic.name) / all_bytes
        cluster.run_command('cluster', 'decommission', NODES, '--cancel')
        cluster.run_command('cluster', 'rebalance')
        yield passes, {'local_s': local_s, 'tiered_s': seconds(), 'remote_share': round(remote_share, 3)}


def restore(side, passes, scale):
    for figure, size in ('tenth_s', scale / 10), ('all_s', scale):
        with _cluster(side, restore_points='5m') as (node, _):
            topic = Stored(node, 'restored', RESTORED_PARTITIONS, size)
            wire.alter_topic(node.endpoint, topic.name, {'remote.storage.enable': 'true'})
            node.run_command('tier', '--back-up')
            yield passes, {figure: round(node.restore(topic.name), 2)}


def count_requests(side, passes, _):
    """Counts at a proxy, with one second for the default interval. A slow machine adds sweeps and restore points, so it never lowers a figure."""
    requests = []

    def puts(part, start=0):
        return [index for index, line in enumerate(requests[start:], start) if line.startswith('PUT') and part in line]

    def busy_hour(is_settled):
        start = len(requests)
        for _ in range(POINTS_PER_HOUR):
            wire.produce_to_each(node.endpoint, 'quiet', RESTORED_PARTITIONS)
            produced = len(requests)
            _await(lambda: len(puts('/points/', produced)) >= 2 and is_settled(), 'a restore point with the records')
        return len(requests) - start

    with _cluster(side, restore_points='1s', grace_period='%ds' % POINTS_PER_GRACE_PERIOD, requests=requests) as (node, _):
        wire.create_topic(node.endpoint, 'quiet', RESTORED_PARTITIONS, {'remote.storage.enable': 'true', 'file.delete.delay.ms': '0'})
        wire.await_writable(node.endpoint, 'quiet', RESTORED_PARTITIONS, time.monotonic() + TIMEOUT_S)
        # Each sweep writes this object, and reads the restore points of a whole grace period.
        _await(lambda: len(puts('/cluster-id')) >= SWEEPS_PER_GRACE_PERIOD + 4, 'the end of a grace period')
        first, last = puts('/cluster-id')[-2:]
        points = sum(index < last for index in puts('/points/', first))
        yield passes, {'idle_per_hour': round((last - first) / points * POINTS_PER_HOUR)}
        yield passes, {'busy_per_hour': busy_hour(lambda: True)}
        wire.alter_topic(node.endpoint, 'quiet', {'local.retention.ms': '1'})
        _await(lambda: node.local_bytes('quiet') == 0, 'the deletion of the local records')
        yield passes, {'remote_only_per_hour': busy_hour(lambda: node.local_bytes('quiet') == 0)}


# Each workload yields the number of a pass and its figures.
WORKLOADS = {LATENCY: latency, HISTORY: history, DECOMMISSION: decommission, RESTORE: restore, REQUESTS: count_requests}
