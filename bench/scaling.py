"""Measures the cost per node of Milena clusters of several sizes, with the same load per node. See bench/README.md."""
import contextlib
import statistics
import time
from pathlib import Path

import faults
import machine
import streams
import wire
from probe import OPERATIONS, Probe
from sides import STOP_TIMEOUT_S

NAME = 'scaling'
LOADED, PROBED, REPLICAS = 'loaded', 'probed', 3
PARTITIONS_PER_NODE, RECORDS_PER_S_PER_NODE, RECORD_BYTES = 50, 50, 1024
TIMEOUT_S, STABLE_S = 180, 2
EXTRAPOLATED_NODES = 100
# Twelve nodes with the full load saturate two cores. Each restart would then take a minute, and the gaps would measure the scheduler.
FAULT_RECORDS_PER_S_PER_NODE, PROBE_INTERVAL_S = 5, 0.25


def measure(side, passes, scale, with_faults):
    """Starts a cluster and yields its figures, in several dictionaries whose keys are their titles."""
    seconds, nodes = max(2, round(10 * scale)), len(side.nodes)
    rate = RECORDS_PER_S_PER_NODE * nodes
    stream = streams.Stream(PARTITIONS_PER_NODE * nodes, rate * seconds, RECORD_BYTES, rate, keys=100_000)
    side.wipe()
    try:
        side.start('first')
        side.run_command('ready', '--nodes', nodes, '--timeout', TIMEOUT_S)
        wire.create_topic(side.endpoint, LOADED, stream.partitions)
        wire.await_writable(side.endpoint, LOADED, stream.partitions, time.monotonic() + TIMEOUT_S)
        streams.run(side, LOADED, stream)  # warms up the nodes
        for _ in range(passes):
            with streams.connect(side, LOADED, stream) as producer:
                loaded = _cpu(side, 'loaded', producer.run)
            machine.await_idle(side.pids)
            yield {**loaded, **_cpu(side, 'idle', lambda: time.sleep(seconds)), **_resources(side)}
        if with_faults:
            yield from _faults(side, stream._replace(records=streams.UNTIL_STOPPED, rate=FAULT_RECORDS_PER_S_PER_NODE * nodes))
    finally:
        side.kill()  # a controlled shutdown would wait for the quorum, which is shutting down too


def _per_node(title, values):
    return {title + ': mean': round(statistics.mean(values), 1), title + ': highest': round(max(values), 1)}


def _cpu(side, state, wait):
    """Excludes the JIT compilers, because many JVMs on one machine would take very long to finish compiling."""
    def sample():
        return [machine.cpu_seconds(pid) - machine.jit_seconds(pid) for pid in side.pids]

    before, busy_s, started_at = sample(), machine.busy_seconds()[0], time.monotonic()
    wait()
    seconds = time.monotonic() - started_at
    machine.progress('bench: %d nodes, %s: %.1f cores were busy' % (len(side.nodes), state, (machine.busy_seconds()[0] - busy_s) / seconds))
    return _per_node(state + ' CPU, ms/s', [(end - start) / seconds * 1000 for start, end in zip(before, sample())])


def _resources(side):
    def metadata_kib(node):
        files = filter(Path.is_file, Path(side.data_directory(node), 'metadata').rglob('*'))
        return sum(len(file.read_bytes().rstrip(b'\0')) for file in files) / 1024  # the journal is preallocated

    with contextlib.closing(wire.Connection(side.endpoint, TIMEOUT_S)) as connection:
        return {**_per_node('inter-node connections', list(map(machine.connections, side.pids))),
                **_per_node('metadata on disk, KiB', list(map(metadata_kib, side.nodes))),
                'Metadata response, KiB': round(len(connection.exchange(wire.metadata_request(LOADED))) / 1024, 1)}


def _faults(side, stream):
    nodes = len(side.nodes)
    assignments = [[(index + replica) % nodes + 1 for replica in range(REPLICAS)] for index in range(nodes)]
    wire.create_topic(side.endpoint, PROBED, nodes, assignments=assignments)
    wire.await_writable(side.endpoint, PROBED, nodes, time.monotonic() + TIMEOUT_S)
    with contextlib.closing(Probe({node: side.endpoint_of(node) for node in side.nodes}, PROBED, nodes, assignments, PROBE_INTERVAL_S)) as probe:
        _await_stable(probe)
        for title, fault in ('failover', _fail_over), ('rolling restart', _restart_all):
            with streams.connect(side, LOADED, stream) as producer:
                quorum = faults.await_condition(lambda: wire.describe_quorum(side.endpoint), 'the metadata quorum has a leader', TIMEOUT_S)
                producer.start()
                started_at = time.monotonic()
                fault(side, probe, quorum.leader)
                _await_stable(probe)
                figures = {'longest gap in ' + operation: _longest_gap(probe, operation, started_at) for operation in OPERATIONS}
                figures |= {'duration': time.monotonic() - started_at, "librdkafka's slowest acknowledgement": producer.stop()['ack_max_us'] / 1e6}
            yield {'%s: %s, s' % (title, name): round(value, 2) for name, value in figures.items()}
        probe.verify()


def _fail_over(side, probe, metadata_leader):
    side.kill(metadata_leader)
    _await_stable(probe)
    _rejoin(side, metadata_leader)


def _restart_all(side, _probe, metadata_leader):
    for node in sorted(side.nodes, key=lambda node: node == metadata_leader):
        if side.stop(node) >= STOP_TIMEOUT_S:
            raise faults.FaultFailed('node %d did not shut down, and was killed' % node)
        _rejoin(side, node)


def _rejoin(side, node):
    side.restart(node)
    for topic, per_node in (LOADED, PARTITIONS_PER_NODE), (PROBED, 1):
        wire.await_in_sync(side.endpoint_of(node), topic, per_node * len(side.nodes), time.monotonic() + TIMEOUT_S, REPLICAS, pause_s=PROBE_INTERVAL_S)
    machine.progress('bench: node %d has restarted and is in sync' % node)


def _longest_gap(probe, operation, since):
    return max(map(max, probe.gaps(operation, since, time.monotonic())))


def _await_stable(probe):
    time.sleep(STABLE_S)
    faults.await_condition(lambda: all(_longest_gap(probe, operation, time.monotonic() - STABLE_S) < STABLE_S / 2 for operation in OPERATIONS),
                           'all partitions serve reads and writes', TIMEOUT_S)


def _fit(medians):
    if len(medians) < 2:
        return '- | - | -'
    slope, intercept = statistics.linear_regression(list(medians), list(medians.values()))
    error = max(abs(intercept + slope * nodes - value) for nodes, value in medians.items())
    return '%.1f %+.2f × nodes | %.1f | %.0f' % (intercept, slope, error, intercept + slope * EXTRAPOLATED_NODES)


def rows(lines):
    """Returns the Markdown table of the medians, with a least-squares line through them."""
    lines = [line for line in lines if line['workload'] == NAME]
    sizes, values, table = sorted({line['nodes'] for line in lines}), {}, []
    for line in lines:
        for title, value in line['figures'].items():
            values.setdefault(title, {}).setdefault(line['nodes'], []).append(value)
    for title, by_size in values.items():
        medians = {nodes: round(statistics.median(found), 2) for nodes, found in by_size.items()}
        table.append('| %s | %s | %s |' % (title, ' | '.join(str(medians.get(nodes, '-')) for nodes in sizes), _fit(medians)))
    header = '| per node | %s | linear fit | largest residual | extrapolated to %d |' % (' | '.join('%d nodes' % nodes for nodes in sizes), EXTRAPOLATED_NODES)
    return ['', header, '|---' * (len(sizes) + 4) + '|', *table] if table else []
