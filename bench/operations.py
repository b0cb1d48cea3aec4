"""Measures how much a rebalance and a scrub delay a producer. Only Milena runs, because Kafka has neither. See bench/README.md."""
import json
import time

import machine
import wire
from tools import ToolFailed, read_report

UNDISTURBED, REBALANCE, SCRUB = NAMES = 'operations-none', 'operations-rebalance', 'operations-scrub'
NODES, TOPIC, PARTITIONS = 4, 'moved', 12
RECORD_BYTES, RECORDS_PER_S = 1024, 1000
STORED_RECORDS = 1_500_000  # a scrub of a node's share takes about two minutes, and a rebalance about 25 s
INTERVAL_S = 15
COMMAND_START_S = 2  # the start of a command's JVM competes for the cores, so it is not measured


def measure(side, passes):
    """Yields the workload, pass and latencies of each interval. One producer writes to the topic throughout."""
    wire.create_topic(side.endpoint, TOPIC, PARTITIONS)
    side.tools.produce(side.endpoint, TOPIC, STORED_RECORDS, RECORD_BYTES, {'acks': 'all', 'batch.size': 262_144, 'linger.ms': 20})
    machine.await_idle(side.pids)
    with side.tools.intervals(side.endpoint, TOPIC, RECORD_BYTES, RECORDS_PER_S) as load:
        time.sleep(INTERVAL_S)
        for number in range(1, passes + 1):
            yield UNDISTURBED, number, interval(load, lambda: time.sleep(INTERVAL_S))
            yield REBALANCE, number, _rebalance(side, load)
        side.run_command('scrub', '--start')  # a scrub cannot be cancelled, so it comes last
        for number in range(1, passes + 1):
            yield SCRUB, number, interval(load, lambda: time.sleep(INTERVAL_S))
        if not all(node['running'] for node in json.loads(side.run_command('scrub', '--output', 'json'))):
            raise ToolFailed('the scrub ended before the last interval: use fewer passes')


def _rebalance(side, load):
    """Empties the last node, and measures the rebalance that gives it its share again."""
    side.run_command('cluster', 'decommission', NODES)
    side.run_command('cluster', 'decommission', NODES, '--cancel')
    with side.start_command('cluster', 'rebalance') as rebalance:
        time.sleep(COMMAND_START_S)
        figures = interval(load, rebalance.communicate)
    if rebalance.returncode or figures['took_s'] < INTERVAL_S / 2:
        raise ToolFailed('the rebalance exited with code %d after %.0f s' % (rebalance.returncode, figures['took_s']))
    return figures


def interval(load, wait):
    """Returns the latencies of a load from Tools.intervals while a function runs."""
    _end_interval(load)
    started_at = time.monotonic()
    wait()
    return {**_end_interval(load), 'took_s': round(time.monotonic() - started_at, 1)}


def _end_interval(load):
    load.stdin.write('\n')
    figures = read_report(load)
    if figures.pop('failed'):
        raise ToolFailed('records were rejected')
    del figures['records'], figures['missing']
    return figures
