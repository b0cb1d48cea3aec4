"""Measures startup, idle resource use, many partitions and recovery after kill -9, on fresh processes and one system at a time."""
import os
import statistics
import time

import machine
import wire

PARTITIONS_TIMEOUT_S = 600


def start_and_idle(side, run, idle_s):
    """Measures a first start on an empty directory, an idle period, and a restart on the same directory."""
    side.wipe()
    first_s = side.start('first')
    try:
        time.sleep(idle_s)  # let the JVM finish its post-startup work before measuring
        resident, anonymous = machine.resident_mib(*side.pids)
        idle = machine.idle_cpu_ms_per_s(side.pids, idle_s)
        used = machine.cpu_seconds(*side.pids)
        stop_s = side.stop()
        restart_s = side.start('second')
        used += machine.cpu_seconds(*side.pids)
    finally:
        side.stop()
    return {'kind': 'start', 'side': side.name, 'run': run, 'first_s': round(first_s, 3), 'restart_s': round(restart_s, 3),
            'stop_s': round(stop_s, 3), 'idle_rss_mib': round(resident, 1), 'idle_anonymous_mib': round(anonymous, 1),
            'idle_cpu_ms_per_s': round(idle, 2), 'side_cpu_s': round(used, 2)}


def secured_start(side, run):
    """Measures a first start and a restart, with and without security, in alternating order."""
    line = {'kind': 'secured-start', 'side': side.name, 'run': run, 'side_cpu_s': 0}
    try:
        for side.secure in (True, False) if run % 2 else (False, True):
            side.wipe()
            for start in 'first', 'restart':
                line['%s_%s_s' % ('secured' if side.secure else 'open', start)] = round(side.start(start), 3)
                line['side_cpu_s'] += machine.cpu_seconds(*side.pids)
                side.stop()
    finally:
        side.stop()
        side.secure = True
    return line


def recovery(side, gib, run):
    """Fills six partitions, kills the process, and measures the time from the restart until a record is acknowledged."""
    side.wipe()
    side.start('first')
    try:
        wire.create_topic(side.endpoint, 'filled', 6)
        records = int(gib * (1 << 20))
        _, tool_s, _, _ = side.tools.produce(side.endpoint, 'filled', records, 1024, {
            'acks': '1', 'batch.size': 262_144, 'linger.ms': 20, 'buffer.memory': 134_217_728})
        on_disk, fill_cpu_s = log_bytes(side.directory), machine.cpu_seconds(*side.pids)
        side.kill()
        restart_s = side.start('second')
        cpu_s = machine.cpu_seconds(*side.pids)
    finally:
        side.stop()
        side.wipe()
    return {'kind': 'recovery', 'side': side.name, 'run': run, 'gib': gib, 'log_bytes': on_disk,
            'ready_s': round(restart_s, 3), 'cpu_s': round(cpu_s, 2), 'side_cpu_s': round(fill_cpu_s + tool_s + cpu_s, 2)}


def many_partitions(side, counts, idle_s):
    """Creates topics of the given numbers of partitions. A cluster loses a node after each topic, and a single node is restarted at the end."""
    figures = {}
    side.wipe()
    side.start('first')
    try:
        for number, count in enumerate(counts, 1):
            topic, label = 'partitions-%d' % number, 'topic %d with %d partitions' % (number, count)
            machine.await_idle(side.pids)
            started_at = time.monotonic()
            wire.create_topic(side.endpoint, topic, count, timeout_s=PARTITIONS_TIMEOUT_S)
            wire.await_available(side.endpoint, topic, count, started_at + PARTITIONS_TIMEOUT_S)
            figures[label + ': creation, s'] = time.monotonic() - started_at
            machine.await_idle(side.pids)
            figures[label + ': resident memory per node, MiB'] = machine.resident_mib(*side.pids)[0] / len(side.nodes)
            if side.is_cluster:
                figures[label + ': kill -9 until all respond, s'] = _fail_over(side, topic, count, wire.await_available)
        figures['open files and sockets per node'] = machine.open_files(*side.pids) / len(side.nodes)
        figures['idle CPU, ms/s'] = machine.idle_cpu_ms_per_s(side.pids, idle_s)
        if side.is_cluster:
            figures['%d fsync partitions: kill -9 until all acknowledge a record, s' % counts[0]] = _fail_over_with_fsync(side, counts[0])
        else:
            figures['shutdown, s'] = side.stop()
            figures['restart to first acknowledged record, s'] = side.start('second')
            machine.await_idle(side.pids)
            figures['resident memory after the restart, MiB'] = machine.resident_mib(*side.pids)[0]
            side.kill()
            figures['restart after kill -9, s'] = side.start('third')
    finally:
        side.kill()  # the data is not needed, and Kafka takes long to close many logs
    return {'kind': 'partitions', 'side': side.name, 'figures': {name: round(value, 3) for name, value in figures.items()}}


def _fail_over_with_fsync(side, count):
    """Returns the median of three failovers, each of which includes the first flush of the new leader epoch."""
    settings = {'flush.messages': '1'} if side.name == 'kafka' else {'durability': 'fsync'}
    wire.create_topic(side.endpoint, 'durable', count, settings, timeout_s=PARTITIONS_TIMEOUT_S)
    seconds = []
    for _ in range(3):
        wire.await_writable(side.endpoint, 'durable', count, time.monotonic() + PARTITIONS_TIMEOUT_S)
        machine.await_idle(side.pids)
        seconds.append(_fail_over(side, 'durable', count, wire.await_writable))
    return statistics.median(seconds)


def _fail_over(side, topic, count, await_service):
    """Kills the node that leads the most partitions, and returns the seconds until all of them respond. The node is then restarted."""
    wire.await_in_sync(side.endpoint, topic, count, time.monotonic() + PARTITIONS_TIMEOUT_S, len(side.nodes))
    leaders = [partition.leader for partition in wire.describe_partitions(side.endpoint, topic)]
    node = max(side.nodes, key=leaders.count)
    started_at = time.monotonic()
    side.kill(node)
    await_service(side.endpoint, topic, count, started_at + PARTITIONS_TIMEOUT_S)
    seconds = time.monotonic() - started_at
    side.restart(node)
    wire.await_in_sync(side.endpoint, topic, count, time.monotonic() + PARTITIONS_TIMEOUT_S, len(side.nodes))
    return seconds


def log_bytes(directory):
    return sum(os.path.getsize(os.path.join(parent, name))
               for parent, _, names in os.walk(directory) for name in names if name.endswith('.log') and name[0].isdigit())
