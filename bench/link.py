"""Compares a cluster link with MirrorMaker 2. Both copy the same backlog from one Kafka broker to one Milena node. See bench/README.md."""
import glob
import os
import re
import subprocess
import time
from pathlib import Path

import machine
import wire
import zones
from sides import SideFailed
from tools import KAFKA_JVM_FLAGS

CATCH_UP, PROMOTE = NAMES = 'link-catch-up', 'link-promote'
RECORDS, PROMOTED_PARTITIONS, TIMEOUT_S = 2_000_000, 100, 1800
MEASURED_SHARES = 0.5, 0.95  # of the backlog; the first half is the warm-up
MEASURED_S_MAX = 60  # for each of the two parts, because MirrorMaker can take very long
CPU_RATIO, THROUGHPUT_RATIO, THROUGHPUT_RTT_MS, PAUSE_MS = 0.25, 2, 60, 2000
AUTHORIZER = 'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\nsuper.users=User:ANONYMOUS\n'


class _SecondZone:
    """Places the only node of a system in the second namespace of a zones.Network."""

    def __init__(self, network):
        self.host, self.enter = lambda _: network.host(2), lambda _: network.enter(2)


def measure(milena, kafka, directory, round_trips_ms, scale):
    """Yields the lines of the results. Without round-trip times, both systems use the loopback interface."""
    jars = milena.tools.jars('mirror-maker')  # the download needs the machine's own network
    if round_trips_ms:
        kafka.network = zones.Network(directory, 2)
        milena.network = _SecondZone(kafka.network)
    kafka.wipe()
    with open(os.path.join(kafka.directory, 'server.properties'), 'a') as settings:
        settings.write(AUTHORIZER)
    kafka.start('first')
    wire.create_topic(kafka.endpoint, 'backlog', zones.PARTITIONS)
    size = kafka.tools.produce(kafka.endpoint, 'backlog', int(RECORDS * scale), zones.RECORD_BYTES, {'linger.ms': 10})[3]
    for rtt_ms in round_trips_ms or [0]:
        if round_trips_ms:
            kafka.network.set_round_trip(rtt_ms)
        for side in 'mirror-maker', 'milena':
            milena.kill()
            milena.wipe()
            milena.start('first')
            figures = _with_link(milena, kafka, size) if side == 'milena' else _with_mirror_maker(milena, kafka, size, jars)
            yield {'rtt_ms': rtt_ms, 'side': side, 'workload': CATCH_UP, **figures}
        yield {'rtt_ms': rtt_ms, 'side': 'milena', 'workload': PROMOTE, 'pause_ms': _promote(milena, kafka, 'promoted-%d' % rtt_ms)}


def _with_link(milena, kafka, size):
    with milena.start_command('link', 'create', 'backlog', '--from', kafka.endpoint, '--topics', 'backlog', '--throttle', 10 ** 10) as command:
        return _catch_up(milena, milena.pids, size, command)


def _with_mirror_maker(milena, kafka, size, jars):
    """Runs MirrorMaker beside the node, with its default client settings and one task per processor."""
    settings = Path(milena.directory, 'mirror-maker.properties')
    internal = '', 'config.storage.', 'offset.storage.', 'status.storage.', 'checkpoints.topic.', 'heartbeats.topic.', 'offset-syncs.topic.'
    settings.write_text('\n'.join([
        'clusters=old,new', 'old.bootstrap.servers=%s' % kafka.bootstrap_servers, 'new.bootstrap.servers=%s' % milena.bootstrap_servers,
        'old->new.enabled=true', 'old->new.topics=backlog', 'emit.heartbeats.enabled=false', 'sync.topic.acls.enabled=false',
        'tasks.max=%d' % os.cpu_count(), *(prefix + 'replication.factor=1' for prefix in internal), '']))
    command = [*(milena.network.enter(1) if milena.network else []), milena.tools.java, '-Xmx2G', *KAFKA_JVM_FLAGS, '-cp', jars,
               'org.apache.kafka.connect.mirror.MirrorMaker', str(settings)]
    with open(settings.with_suffix('.log'), 'wb') as log, subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log) as worker:
        try:
            return _catch_up(milena, [*milena.pids, worker.pid], size, worker)
        finally:
            worker.kill()


def _catch_up(milena, pids, size, process):
    def sample_at(share, timeout_s):
        deadline = time.monotonic() + timeout_s
        while True:
            stored = sum(map(os.path.getsize, glob.glob(os.path.join(milena.directory, 'partitions', '*backlog-*', '*.log'))))
            if process.poll():
                raise SideFailed('%s exited with code %d' % (' '.join(process.args), process.returncode))
            if stored > share * size or time.monotonic() > deadline:
                return stored, time.monotonic(), machine.cpu_seconds(*pids)
            time.sleep(0.02)

    sample_at(0, TIMEOUT_S)
    copied, seconds, cpu_s = (last - first for first, last in zip(*(sample_at(share, MEASURED_S_MAX) for share in MEASURED_SHARES)))
    if not copied:
        raise SideFailed('nothing was copied during the measurement: raise --scale, or see the logs in %s' % milena.directory)
    return {'mb_per_s': round(copied / seconds / 1e6, 1), 'cpu_s_per_gb': round(cpu_s / copied * 1e9, 2)}


def _promote(milena, kafka, topic):
    """Returns the time from the request that blocks the source until the topic is writable, as the node measures it."""
    wire.create_topic(kafka.endpoint, topic, PROMOTED_PARTITIONS)
    milena.run_command('link', 'create', topic, '--from', kafka.endpoint, '--topics', topic)
    kafka.tools.produce(kafka.endpoint, topic, 20_000, zones.RECORD_BYTES, {'linger.ms': 10})
    kafka.tools.consume(kafka.endpoint, topic, 20_000, zones.RECORD_BYTES)
    return int(re.search(r'the switch took (\d+) ms', milena.run_command('link', 'promote', topic))[1])


def rows(lines):
    """Returns the Markdown table of the results."""
    found = {(line['rtt_ms'], line['workload'], line['side']): line for line in lines if line['kind'] == 'link'}
    verdict = lambda is_met: 'met' if is_met else 'missed'
    table = []
    for rtt_ms in sorted(rtt_ms for rtt_ms, workload, _ in found if workload == PROMOTE):
        own, other, pause_ms = found[rtt_ms, CATCH_UP, 'milena'], found[rtt_ms, CATCH_UP, 'mirror-maker'], found[rtt_ms, PROMOTE, 'milena']['pause_ms']
        cpu, rate = (own[figure] / other[figure] for figure in ('cpu_s_per_gb', 'mb_per_s'))
        rate_target = '≥ %g | %s' % (THROUGHPUT_RATIO, verdict(rate >= THROUGHPUT_RATIO)) if rtt_ms == THROUGHPUT_RTT_MS else '- | -'
        table += [
            '| %d ms | CPU s per GB | %g | %g | **%.2f** | ≤ %g | %s |' % (rtt_ms, own['cpu_s_per_gb'], other['cpu_s_per_gb'], cpu, CPU_RATIO, verdict(cpu <= CPU_RATIO)),
            '| %d ms | MB/s | %g | %g | **%.2f** | %s |' % (rtt_ms, own['mb_per_s'], other['mb_per_s'], rate, rate_target),
            '| %d ms | pause of a promotion, ms | %d | - | - | ≤ %d | %s |' % (rtt_ms, pause_ms, PAUSE_MS, verdict(pause_ms <= PAUSE_MS))]
    return ['', '| round-trip time | figure | link | MirrorMaker | ratio | target | |', '|---|---|---|---|---|---|---|', *table] if table else []
