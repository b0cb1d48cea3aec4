"""Measures how long a producer receives no acknowledgement when a node of a three-node cluster is killed or stopped."""
import json
import time
from typing import Callable, NamedTuple

import machine
import wire
from tools import ToolFailed

RECORDS_PER_S = 1000
WARMUP_S = 8  # the duration of the load before the fault, at scale 1
AFTER_FAULT_S = 2  # the load then ends, once all of its records are acknowledged
REJOIN_TIMEOUT_S = 180


class Fault(NamedTuple):
    """A fault, and whether the partition's leader must also be the metadata leader when it occurs."""

    name: str
    has_dual_leader: bool
    inject: Callable  # (side, replicas with the leader first, metadata leader, topic)


def _await_in_sync(side, topic):
    wire.await_in_sync(side.endpoint, topic, 1, time.monotonic() + REJOIN_TIMEOUT_S, len(side.nodes))


def _rolling_restart(side, replicas, _metadata_leader, topic):
    for node in replicas:
        side.stop(node)
        side.restart_node(node)
        _await_in_sync(side, topic)


FAULTS = [
    Fault('failover-kill-leader', False, lambda side, replicas, metadata_leader, topic: side.kill(replicas[0])),
    Fault('failover-kill-follower', True, lambda side, replicas, metadata_leader, topic: side.kill(replicas[1])),
    Fault('failover-kill-metadata-leader', False, lambda side, replicas, metadata_leader, topic: side.kill(metadata_leader)),
    Fault('failover-kill-dual-leader', True, lambda side, replicas, metadata_leader, topic: side.kill(replicas[0])),
    Fault('failover-stop-leader', False, lambda side, replicas, metadata_leader, topic: side.stop(replicas[0])),
    Fault('failover-stop-dual-leader', True, lambda side, replicas, metadata_leader, topic: side.stop(replicas[0])),
    Fault('failover-rolling-restart', False, _rolling_restart),
]


def measure(side, fault, topic, warmup_s):
    """Injects the fault under load, and returns the longest gap in seconds. Fails if a record was lost, duplicated or reordered."""
    for node in set(side.nodes) - side.running.keys():  # the previous fault has left a node down
        side.restart_node(node)
    _await_in_sync(side, 'first')
    metadata_leader = wire.metadata_leader(side.endpoint)
    others = [node for node in side.nodes if node != metadata_leader]
    replicas = [metadata_leader, *others] if fault.has_dual_leader else [*others, metadata_leader]
    wire.create_topic(side.endpoint, topic, 1, replicas=replicas)

    def has_intended_leader(partitions):
        return partitions[0].leader == replicas[0] and len(partitions[0].isr) == len(replicas)

    wire.await_partitions(side.endpoint, topic, 1, time.monotonic() + REJOIN_TIMEOUT_S, has_intended_leader, 'are led by node %d' % replicas[0])
    machine.await_idle(side.pids)
    load = side.tools.start_load('FailoverLoad', side.bootstrap_servers, topic, RECORDS_PER_S)
    try:
        _read_line(load)
        time.sleep(warmup_s)
        if wire.metadata_leader(side.endpoint) != metadata_leader or not has_intended_leader(wire.describe_partitions(side.endpoint, topic)):
            raise ToolFailed('a leader or the ISR changed before the fault, probably because the machine is busy')
        load.stdin.write('measure\n')
        _read_line(load)
        fault.inject(side, replicas, metadata_leader, topic)
        time.sleep(AFTER_FAULT_S)
        load.stdin.write('finish\n')
        return json.loads(_read_line(load))['longest_gap_s']
    finally:
        side.tools.stop()


def _read_line(load):
    line = load.stdout.readline()
    if not line:
        raise ToolFailed('FailoverLoad exited with code %d: see its output above' % load.wait())
    return line
