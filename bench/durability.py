"""Measures what flushing costs, on journaled file systems with and without a cloud volume. See bench/README.md."""
import contextlib
import itertools
import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import faults
import machine
import wire
from sides import RabbitMq, Side
from tools import HERE, ToolFailed, read_report

Figures = dict[str, Any]

NAME = 'durability'
FILE_SYSTEMS = 'ext4', 'xfs'
LOCAL, CLOUD = VOLUMES = 'local', 'cloud'
FEW, MANY = 6, 1000
JAVA, NATIVE, LATENCY, RESTART = MEASURES = 'java', 'native', 'latency', 'restart'
CLOUD_SYNC_US, CLOUD_SYNCS_PER_S = 1000, 3000
RECORD_BYTES, PACED_RECORDS_PER_S = 1024, 2000
BATCH_RECORDS, REQUEST_BATCHES = 15, 50  # within the Java client's default limits of 16 KiB and 1 MiB
DISK_GIB, WARM_GIB, TIMEOUT_S = 48, 3, 300

# These durations are multiplied by --scale.
MEASURED_S = {JAVA: 2.5, NATIVE: 2, LATENCY: 4}
LEAD_IN_S, WARM_UP_S, LOAD_BEFORE_FAILURE_S = 0.5, 2, 4


class Variant(NamedTuple):
    """A side of the comparison. The variants of a system share its node, and differ only in the settings of the topic."""

    name: str
    system: str
    settings: dict[str, str | None]  # None restores the default


MILENA, REPLICATED, KAFKA, KAFKA_FLUSH, RABBITMQ = VARIANTS = (
    Variant('milena', 'milena', {'durability': None}),
    Variant('replicated', 'milena', {'durability': 'replicated'}),
    Variant('kafka', 'kafka', {'flush.messages': None}),
    Variant('kafka-flush', 'kafka', {'flush.messages': '1'}),
    Variant('rabbitmq', 'rabbitmq', {}))


class Workload(NamedTuple):
    file_system: str
    volume: str
    partitions: int
    measure: str

    @property
    def name(self) -> str:
        return f'{NAME}-{self.file_system}-{self.volume}-{self.partitions}p-{self.measure}'

    def applies_to(self, variant: Variant) -> bool:
        if self.measure == RESTART:
            return variant == MILENA
        return variant != RABBITMQ or (self.partitions == FEW and self.measure != NATIVE)


WORKLOADS = [workload for workload in itertools.starmap(Workload, itertools.product(FILE_SYSTEMS, VOLUMES, (FEW, MANY), MEASURES))
             if workload.measure != RESTART or workload.partitions == MANY]


def _topic(partitions: int) -> str:
    return f'spread{partitions}'


class Node:
    """One system on a disk of its own."""

    def __init__(self, side: Side, directory: str, scale: float) -> None:
        self._side, self._directory, self._scale = side, Path(directory), scale
        self._mount_point, self._cloud_switch = self._directory / 'data' / 'disk', self._directory / 'cloud-volume'
        side.directory = str(self._mount_point / side.name)
        side.environment = {'LD_PRELOAD': side.tools.native('slow_sync', 'c', '-shared', '-fPIC'), 'SLOW_SYNC_FILE': str(self._cloud_switch),
                            'SLOW_SYNC_US': str(CLOUD_SYNC_US), 'SLOW_SYNCS_PER_S': str(CLOUD_SYNCS_PER_S)}

    def measure(self, runs: list[tuple[Workload, Variant]], passes: int) -> Iterator[tuple[int, Workload, Variant, Figures]]:
        """Yields the pass and the figures of each run. All workloads must have the same file system."""
        loads = [(workload, variant) for workload, variant in runs if workload.measure != RESTART]
        restarts = [run for run in runs if run not in loads]
        size_gib = round(DISK_GIB * max(1, self._scale * passes))
        with faults.loop_disk(self._mount_point, runs[0][0].file_system, size_gib) as disk:
            if loads:
                with self._new_node({workload.partitions for workload, _ in loads}), machine.warm_memory(WARM_GIB * min(1, self._scale)):
                    self._warm_up(loads)
                    for number, (workload, variant) in itertools.product(range(1, passes + 1), loads):
                        yield number, workload, variant, {**self._cost(workload, variant), 'direct_io': disk.is_direct}
            for number, (workload, variant) in itertools.product(range(1, passes + 1), restarts):
                yield number, workload, variant, self._restarts(disk, workload)

    @contextlib.contextmanager
    def _running(self, topic: str, new_topic: bool) -> Iterator[float]:
        """Yields the seconds until the first acknowledged record. The node is killed afterwards, because it would keep the disk in use."""
        side = self._side
        try:
            with contextlib.ExitStack() as guards:
                side.on_launch = lambda processes: guards.enter_context(faults.killed_afterwards(processes))
                yield side.start(topic, new_topic)
        finally:
            side.kill()
            self._save_logs()

    def _save_logs(self) -> None:
        saved = self._directory / 'data' / f'{self._side.name}-logs'
        saved.mkdir(exist_ok=True)
        with contextlib.suppress(OSError):  # the disk may have no power
            for pattern in '*.log', 'log/*.log', 'logs/*.log':
                for path in Path(self._side.directory).glob(pattern):
                    shutil.copy(path, saved)

    @contextlib.contextmanager
    def _new_node(self, topic_sizes: set[int]) -> Iterator[None]:
        self._use_volume(LOCAL)
        self._side.wipe()
        with self._running('first', new_topic=True):
            for partitions in () if isinstance(self._side, RabbitMq) else topic_sizes:  # its client declares the queues
                wire.create_topic(self._side.endpoint, _topic(partitions), partitions, timeout_s=TIMEOUT_S)
                self._await_writable(partitions)
            yield

    def _await_writable(self, partitions: int) -> None:
        wire.await_writable(self._side.endpoint, _topic(partitions), partitions, time.monotonic() + TIMEOUT_S)

    def _use_volume(self, volume: str) -> None:
        if volume == CLOUD:
            self._cloud_switch.touch()
        else:
            self._cloud_switch.unlink(missing_ok=True)

    def _warm_up(self, runs: list[tuple[Workload, Variant]]) -> None:
        """Lets the JIT compilers of the node and the client see every topic with every variant."""
        for partitions, name in dict.fromkeys((workload.partitions, variant.name) for workload, variant in runs):
            self._configure(partitions, next(variant for variant in VARIANTS if variant.name == name))
            for rate in 0, PACED_RECORDS_PER_S:
                self._java(partitions, rate, LEAD_IN_S if rate else WARM_UP_S)
        self._settle()

    def _configure(self, partitions: int, variant: Variant) -> None:
        if variant.settings:
            wire.alter_topic(self._side.endpoint, _topic(partitions), variant.settings)

    def _settle(self) -> None:
        """Writes back and evicts the records, so that the next measurement starts with an idle disk and reuses the same memory."""
        subprocess.run(['sync', '--file-system', self._mount_point], check=True)
        machine.flush([path for partitions in (FEW, MANY) for path in self._side.segments(_topic(partitions))], evict=True)

    def _cost(self, workload: Workload, variant: Variant) -> Figures:
        pids, seconds = self._side.pids, MEASURED_S[workload.measure]
        self._configure(workload.partitions, variant)
        self._use_volume(workload.volume)
        machine.await_idle(pids, 3)
        syncs = self._sync_time() if workload.measure == LATENCY else {}
        broker_s, busy_s = machine.cpu_seconds(*pids), machine.busy_seconds()[0]
        if workload.measure == NATIVE:
            figures = self._native(workload.partitions, seconds)
        else:
            figures = self._java(workload.partitions, PACED_RECORDS_PER_S if workload.measure == LATENCY else 0, seconds)
        machine.await_idle(pids, 3)  # include work that the server deferred
        broker_s, busy_s = machine.cpu_seconds(*pids) - broker_s, machine.busy_seconds()[0] - busy_s
        self._use_volume(LOCAL)
        self._settle()
        return {**figures, **syncs, 'cpu_s_per_million': round(broker_s / figures['records'] * 1e6, 2),
                'other_cpu_s': round(busy_s - broker_s - figures['tool_cpu_s'], 2)}

    def _sync_time(self) -> Figures:
        command = [sys.executable, os.path.join(HERE, 'sync_time.py'), self._mount_point]
        return json.loads(subprocess.check_output(command, env={**os.environ, **self._side.environment}))

    def _scaled_ms(self, seconds: float) -> int:
        return max(100, round(seconds * self._scale * 1000))

    def _java(self, partitions: int, rate: int, seconds: float) -> Figures:
        load = self._side.tools.shared_load('TimedRabbitLoad' if isinstance(self._side, RabbitMq) else 'TimedKafkaLoad')
        before_s = machine.cpu_seconds(load.pid)
        print(self._side.port, _topic(partitions), partitions, rate, self._scaled_ms(LEAD_IN_S), self._scaled_ms(seconds), file=load.stdin)
        return {**read_report(load), 'tool_cpu_s': round(machine.cpu_seconds(load.pid) - before_s, 2)}

    @contextlib.contextmanager
    def _replay(self, partitions: int, measured_ms: int) -> Iterator[subprocess.Popen]:
        requests, batch = self._directory / 'produce-requests', wire.record_batch(os.urandom(RECORD_BYTES), BATCH_RECORDS)
        requests.write_bytes(b''.join(wire.produce_request(_topic(partitions), range(partitions)[first:first + REQUEST_BATCHES], batch, TIMEOUT_S * 1000)
                                      for first in range(0, partitions, REQUEST_BATCHES)))
        machine.flush([requests])
        command = [self._side.tools.native('replay_load', 'c'), self._side.port, requests, BATCH_RECORDS, self._scaled_ms(LEAD_IN_S), measured_ms]
        with subprocess.Popen(list(map(str, command)), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as load:
            try:
                yield load
            finally:
                load.kill()

    def _native(self, partitions: int, seconds: float) -> Figures:
        with self._replay(partitions, self._scaled_ms(seconds)) as load:
            report, errors = load.stdout.read(), load.stderr.read()
            _, status, usage = os.wait4(load.pid, 0)
        if status:
            raise ToolFailed(f'replay_load exited with code {os.waitstatus_to_exitcode(status)}: {errors}')
        return {**json.loads(report), 'tool_cpu_s': round(usage.ru_utime + usage.ru_stime, 2)}

    def _restarts(self, disk: faults.LoopDisk, workload: Workload) -> Figures:
        """Cuts the power of a node with one record in each partition, and then again under load."""
        with self._new_node({workload.partitions}):
            self._use_volume(workload.volume)
            machine.await_idle(self._side.pids)
            disk.cut_power()
        with self._restarted(disk, workload.partitions) as light, self._replay(workload.partitions, TIMEOUT_S * 1000) as load:
            time.sleep(self._scaled_ms(LOAD_BEFORE_FAILURE_S) / 1000)
            sizes = {'written_mib': self._size_mib(f'partitions/{_topic(workload.partitions)}-*/*.log'), 'journal_mib': self._size_mib('*/journal/*', 'journal/*')}
            if load.poll() is not None:
                raise ToolFailed(f'replay_load ended before the power failure: {load.stderr.read()}')
            disk.cut_power()
        with self._restarted(disk, workload.partitions) as loaded:
            return {**sizes, **{f'light_{name}': value for name, value in light.items()}, **{f'loaded_{name}': value for name, value in loaded.items()}}

    @contextlib.contextmanager
    def _restarted(self, disk: faults.LoopDisk, partitions: int) -> Iterator[Figures]:
        disk.restore_power()
        started_at = time.monotonic()
        with self._running(_topic(partitions), new_topic=False) as first_s:
            self._await_writable(partitions)
            yield {'first_s': round(first_s, 2), 'all_s': round(time.monotonic() - started_at, 2)}

    def _size_mib(self, *patterns: str) -> int:
        total = 0
        for pattern in patterns:
            for path in Path(self._side.directory).glob(pattern):
                with contextlib.suppress(FileNotFoundError):  # the node is running
                    total += path.stat().st_size
        return round(total / 2 ** 20)
