#!/usr/bin/env python3
"""Measures Milena against Apache Kafka 4.4 on this machine, in one alternating run. See bench/README.md."""
import argparse
import contextlib
import fcntl
import functools
import http.client
import itertools
import json
import os
import random
import re
import resource
import shutil
import signal
import subprocess
import sys
import time

sys.dont_write_bytecode = True

import aged
import busy
import durability
import expiry
import faults
import groups
import interfaces
import lifecycle
import link
import machine
import nexmark
import operations
import outages
import pipeline
import report
import scaling
import sql
import store
import tier
import wire
import zones
from machine import progress
from sides import Floor, Kafka, Milena, Monitored, PreviousRelease, RabbitMq, SideFailed, Unmonitored
from tools import HOME, ToolFailed, Tools
from workloads import http_workloads, secured_workloads, workloads

QUICK_SCALE, QUICK_RECOVERY_GIB = 0.1, 0.5
SELF_COMPARISON_WORKLOADS = '^(1k|100b|read-100b)-6p-all$|^requests-100b-1p-all$'
DEBIAN_RABBITMQ = '/usr/lib/rabbitmq/bin/rabbitmq-server'  # the script in /usr/sbin would switch to the user of the service
PASSES_MAX = 12


def numbers(text):
    return [int(number) for number in text.split(',')]


def names(scale, quick):
    known = workloads(scale) + http_workloads(scale) + secured_workloads(scale) + busy.workloads(scale)
    return ['start', 'secured-start', *(workload.name for workload in known if workload.quick or not quick), 'idle', 'recovery', 'partitions', aged.NAME, expiry.NAME,
            scaling.NAME, *(workload.name for workload in durability.WORKLOADS), *groups.NAMES, *(row.name for row in interfaces.ROWS), *link.NAMES, pipeline.NAME, *operations.NAMES, *(row.name for row in outages.ROWS), *sql.NAMES, *nexmark.NAMES, *tier.NAMES, *zones.NAMES]


def arguments():
    parser = argparse.ArgumentParser(prog='bin/milena bench', description=__doc__)
    parser.add_argument('--quick', action='store_true', help='run fewer and shorter workloads, which takes a few minutes instead of most of an hour')
    parser.add_argument('--only', default='', metavar='REGEX', help='run only the workloads that match, including "start" and "recovery"; "aged", "busy", "durability", "expiry", "http", "groups", "interfaces", "link", "operations", "outages", "pipeline", "scaling", "sql", "tier" and "partitions" enable those workloads')
    parser.add_argument('--nodes', type=int, choices=(1, 3), default=1, help='nodes per system (default 1)')
    parser.add_argument('--partitions', type=numbers, default='1000,5000', metavar='N,...', help='sizes of the topics that the "partitions" workload creates (default 1000,5000)')
    parser.add_argument('--sizes', type=numbers, default='3,6,12', metavar='N,...', help='numbers of nodes in the "scaling" workload (default 3,6,12)')
    parser.add_argument('--rtt', type=numbers, metavar='MS,...', help='run the zones workloads with these round-trip times between the nodes; requires root, and --nodes 3 or --only link')
    parser.add_argument('--secure', action='store_true', help='run both systems with TLS, SCRAM and an authorizer; adds some workloads')
    parser.add_argument('--unflushed', action='store_true', help='run Milena with log.durability=replicated, so that it flushes as little as Kafka')
    parser.add_argument('--previous', metavar='VERSION', help='compare with an earlier release of Milena instead of Kafka, by default in four workloads')
    parser.add_argument('--monitored', action='store_true', help='compare Milena with JMX and scrubbing to Milena without them, by default in four workloads')
    parser.add_argument('--scale', type=float, help='length factor for the workloads; default 1, with --quick %s' % QUICK_SCALE)
    parser.add_argument('--passes', type=int, help='number of passes over the workloads; by default, producing and consuming repeat until their CPU cost has stopped falling, outages run once for each victim, durability and scaling once, and the others 3 times')
    parser.add_argument('--sides', help='systems to measure (default milena,kafka,rabbitmq,floor; only groups and durability use RabbitMQ, only the busy workloads use the floor, and durability adds replicated and kafka-flush)')
    parser.add_argument('--rabbitmq', metavar='FILE', help="RabbitMQ's rabbitmq-server script (default: Debian's, or the one on the PATH)")
    parser.add_argument('--seed', type=int, default=random.randrange(10 ** 6), help='seed of the records in the interfaces and Nexmark workloads (default: a new one)')
    parser.add_argument('--starts', type=int, help='number of startups to measure per system; default 3, with --quick 1')
    parser.add_argument('--recovery-gib', type=float, help='size of the log to recover after kill -9; default 5, with --quick %s' % QUICK_RECOVERY_GIB)
    parser.add_argument('--port', type=int, default=19700, help='first of twelve free ports (default 19700)')
    parser.add_argument('--dir', default=os.path.join(HOME, 'target', 'bench'), help="directory for data, Kafka's jars and logs (default target/bench)")
    parser.add_argument('--out', metavar='FILE', help='file to which results are appended as JSON lines (default DIR/results-TIME.jsonl)')
    parser.add_argument('--lock', metavar='FILE', help='hold a flock on FILE during each measurement, for shared machines')
    parser.add_argument('--list', action='store_true', help='list the workloads and exit')
    parser.add_argument('--summarise', nargs='+', metavar='FILE', help='print the Markdown table of earlier results and exit')
    options = parser.parse_args()
    options.interfaces = [row for row in interfaces.ROWS if interfaces.NAME in options.only and re.search(options.only, row.name)]
    if interfaces.NAME in options.only:
        if not options.interfaces or options.sides or options.nodes > 1 or options.secure or options.previous or options.monitored or options.rtt:
            parser.error('--only must select some of the interfaces workloads in --list, without --sides, --nodes, --secure, --previous, --monitored and --rtt')
        options.sides = 'milena'
    options.durability = []
    if durability.NAME in options.only:
        select_durability(parser, options)
    options.sides = options.sides or 'milena,kafka,rabbitmq,floor'
    options.outages = [row for row in outages.ROWS if 'outages' in options.only and re.search(options.only, row.name)]
    if 'outages' in options.only:
        if not options.outages or any(re.search(options.only, name) for name in names(1, False) if not name.startswith('outages')) or options.secure or options.monitored or options.rtt:
            parser.error('--only must select some of the outages workloads in --list and no others, without --secure, --monitored and --rtt')
        options.nodes, options.passes = outages.BROKERS, options.passes or 2
    if scaling.NAME in options.only:
        if options.only != scaling.NAME or min(options.sizes) < scaling.REPLICAS or options.nodes > 1 or options.secure or options.previous or options.monitored:
            parser.error('use "--only scaling" with --sizes of at least 3, and without --nodes, --secure, --previous and --monitored')
        options.sides, options.nodes, options.passes = 'milena', max(options.sizes), options.passes or 1
    with_default = lambda value, quick, full: value if value is not None else quick if options.quick else full
    options.scale = with_default(options.scale, QUICK_SCALE, 1.0)
    options.starts = with_default(options.starts, 1, 3)
    options.recovery_gib = with_default(options.recovery_gib, QUICK_RECOVERY_GIB, 5.0)
    options.warm_gib = min(1.5 * options.scale * options.nodes, free_gib() / 2)  # the largest workload writes 1 GB to each node
    options.passes_max = with_default(options.passes, report.WARM_PASS, PASSES_MAX)
    options.passes = options.passes or report.WARM_PASS
    options.sides = options.sides.split(',')
    if options.only == pipeline.NAME:
        if options.nodes > 1 or options.secure or options.previous or options.monitored or options.rtt:
            parser.error('the pipeline workload cannot be combined with --nodes 3, --secure, --previous, --monitored or --rtt')
        options.sides = ['milena']
    elif options.only == 'link':
        if options.nodes > 1 or options.secure or options.previous or options.monitored:
            parser.error('the link workloads cannot be combined with --nodes 3, --secure, --previous or --monitored')
        options.sides = ['milena', 'kafka']
    elif options.rtt:
        options.only = options.only or 'zones'
        if options.nodes != 3 or options.secure or not any(re.search(options.only, name) for name in zones.NAMES):
            parser.error('--rtt requires --nodes 3, and runs only the zones workloads, without --secure')
    if options.monitored and (options.previous or options.secure or options.nodes > 1):
        parser.error('--monitored cannot be combined with --previous, --secure or --nodes 3')
    if options.previous or options.monitored:
        if re.search('http|groups|operations|sql|tier', options.only):
            parser.error('--previous and --monitored do not support the http, groups, operations, sql and tier workloads')
        options.sides, options.only = ['milena', 'previous' if options.previous else 'unmonitored'], options.only or SELF_COMPARISON_WORKLOADS
    elif not set(options.sides) <= {'milena', 'kafka', 'rabbitmq', 'floor'}:
        parser.error('--sides must be one or more of milena, kafka, rabbitmq and floor, separated by commas')
    options.busy = [workload for workload in busy.workloads(options.scale) if 'busy' in options.only and re.search(options.only, workload.name)]
    if 'busy' in options.only and not options.busy:
        parser.error('--only must select some of the busy workloads in --list')
    if options.secure and any('paced' not in workload.name for workload in options.busy):
        parser.error('of the busy workloads, only busy-paced supports --secure')
    if (aged.NAME in options.only or expiry.NAME in options.only) and (options.nodes > 1 or options.monitored):
        parser.error('the aged and expiry workloads cannot be combined with --nodes 3 or --monitored')
    options.http = 'http' in options.only
    if options.http and options.secure:
        parser.error('the HTTP workloads do not support authentication: omit --secure')
    if options.nodes > 1 and options.http:
        parser.error('--nodes 3 cannot be combined with the HTTP workloads')
    options.groups = [name for name in groups.NAMES if 'groups' in options.only and re.search(options.only, name)]
    if options.groups and (options.nodes > 1 or options.secure):
        parser.error('the groups workloads cannot be combined with --nodes 3 or --secure')
    if 'operations' in options.only:
        if options.only != 'operations' or options.nodes > 1:
            parser.error('the operations workloads start their own cluster: use "--only operations" without --nodes')
        options.sides, options.nodes = ['milena'], operations.NODES
    options.sql = [name for name in (*sql.NAMES, *nexmark.NAMES) if 'sql' in options.only and re.search(options.only, name)]
    if options.sql and (options.nodes > 1 or options.secure or 'milena' not in options.sides):
        parser.error('the SQL workloads run on one Milena node: omit --nodes 3, --secure and --sides')
    options.tier = [name for name in tier.NAMES if 'tier' in options.only and re.search(options.only, name)]
    if options.tier:
        if options.nodes > 1 or options.secure:
            parser.error('the tier workloads start their own clusters: omit --nodes and --secure')
        if not store.find_minio():
            parser.error('the tier workloads need MinIO: put minio on the PATH, or run src/multi-jvm/tier/install')
        options.sides = ['milena']
    if 'rabbitmq' in options.sides and set(groups.WITH_RABBITMQ) & set(options.groups):
        found = find_rabbitmq(options.rabbitmq)
        if not found:
            parser.error('these workloads need RabbitMQ: install it (see bench/README.md) and pass --rabbitmq, or use --sides milena,kafka')
        options.rabbitmq = found
    elif options.durability and 'rabbitmq' in options.sides:
        options.rabbitmq = find_rabbitmq(options.rabbitmq)
    else:
        options.rabbitmq = None
    return options


def select_durability(parser: argparse.ArgumentParser, options: argparse.Namespace) -> None:
    """Sets `durability` to the selected pairs of a workload and a variant, and `sides` to their systems."""
    if options.nodes > 1 or options.secure or options.unflushed or options.previous or options.monitored or options.rtt:
        parser.error('the durability workloads cannot be combined with --nodes 3, --secure, --unflushed, --previous, --monitored or --rtt')
    known = [variant.name for variant in durability.VARIANTS]
    sides = options.sides.split(',') if options.sides else known
    if not set(sides) <= set(known):
        parser.error(f'for the durability workloads, --sides must be one or more of {",".join(known)}')
    if options.rabbitmq and not find_rabbitmq(options.rabbitmq):
        parser.error(f'--rabbitmq: {options.rabbitmq} is not an executable file')
    options.durability = [(workload, variant) for workload in durability.WORKLOADS for variant in durability.VARIANTS
                          if re.search(options.only, workload.name) and variant.name in sides and workload.applies_to(variant)]
    if not options.durability or any(re.search(options.only, name) for name in names(1, False) if not name.startswith(durability.NAME)):
        parser.error('--only must select some of the durability workloads in --list that --sides can run, and no others')
    options.sides, options.passes = ','.join(dict.fromkeys(variant.system for _, variant in options.durability)), options.passes or 1


def find_rabbitmq(script: str | None) -> str | None:
    found = shutil.which(script) if script else shutil.which(DEBIAN_RABBITMQ) or shutil.which('rabbitmq-server')
    return found and os.path.abspath(found)


def free_gib():
    with open('/proc/meminfo') as memory:
        for line in memory:
            if line.startswith('MemAvailable:'):
                return int(line.split()[1]) / (1 << 20)
    return 4.0


class Bench:
    """A benchmark run. It owns the server processes and the results file."""

    def __init__(self, options):
        self.options = options
        self.directory = os.path.abspath(options.dir)
        os.makedirs(self.directory, exist_ok=True)
        self.tools = Tools(self.directory)
        peer_port = options.port + max(2, options.nodes)
        kinds = {'milena': Monitored if options.monitored else Milena, 'kafka': Kafka, 'unmonitored': Unmonitored,
                 'previous': functools.partial(PreviousRelease, options.previous)}
        self.sides = [kinds[name](os.path.join(self.directory, 'data', name), self.tools, options.port if name == 'milena' else peer_port, options.secure, options.nodes)
                      for name in options.sides if name in kinds]
        self.all_sides = list(self.sides)  # RabbitMQ takes part only in the groups workloads
        self.floors = []
        if 'floor' in options.sides and not options.secure and any('floor' in workload.sides for workload in options.busy):
            self.floors = [Floor(os.path.join(self.directory, 'data', 'floor'), self.tools, options.port + 9, False, options.nodes)]
            self.all_sides += self.floors
        if options.rabbitmq:
            self.all_sides.append(RabbitMq(options.rabbitmq, os.path.join(self.directory, 'data', 'rabbitmq'), self.tools, options.port + 4, False, 1))
        for side in self.sides:
            if (options.http or options.durability or options.interfaces or options.only == pipeline.NAME) and isinstance(side, Milena):
                side.serve_http(options.port + 1)
            if options.unflushed and isinstance(side, Milena):
                side.common_settings = ['log.durability=replicated']
        self.path = options.out or os.path.join(self.directory, time.strftime('results-%Y%m%d-%H%M%S.jsonl'))
        self.failures = 0
        self.topics = {}  # (side, workload) -> topic that a later workload reads

    def run(self):
        self._check_ports()
        if self.options.outages:
            self.tools.jars('broker')  # the download needs the machine's own network
        elif self.options.only not in (aged.NAME, expiry.NAME, scaling.NAME):
            self.tools.prepare()
        for side in self.sides:
            if isinstance(side, Milena):
                side.build()
        self._write({'kind': 'run', 'at': time.strftime('%Y-%m-%dT%H:%M:%S%z'), 'arguments': sys.argv[1:], 'scale': self.options.scale,
                     'nodes': self.options.nodes, 'secure': self.options.secure, 'previous': self.options.previous, 'monitored': self.options.monitored,
                     'processors': os.cpu_count(), 'memory_gib': round(os.sysconf('SC_PAGE_SIZE') * os.sysconf('SC_PHYS_PAGES') / 2 ** 30, 1)})
        try:
            if self.options.only == 'link':
                self._link()
                return 0
            if self.options.only == pipeline.NAME:
                self._pipeline(self.sides[0])
                return 0
            if self.options.interfaces:
                self._interfaces(self.sides[0])
                return 1 if self.failures else 0
            if self.options.durability:
                self._durability()
                return 1 if self.failures else 0
            if self.options.rtt:
                self._zones()
                return 0
            if self._is_selected('start'):
                for run in range(1, self.options.starts + 1):
                    for side in self.sides if run % 2 else self.sides[::-1]:
                        self._lifecycle(lifecycle.start_and_idle, side, run, 5 if self.options.quick else 10)
            if self.options.secure and self.options.nodes == 1 and self._is_selected('secured-start'):
                for run in range(1, self.options.starts + 1):
                    for side in self.sides:
                        if isinstance(side, Milena):
                            self._lifecycle(lifecycle.secured_start, side, run)
            self._passes()
            if self.options.outages:
                self._outages()
            self._groups()
            if self.options.only == 'operations':
                self._operations(self.sides[0])
            if self.options.only == scaling.NAME:
                self._scaling(self.sides[0])
            if self.options.sql:
                self._sql(next(side for side in self.sides if isinstance(side, Milena)))
            for name in self.options.tier:
                self._tier(self.sides[0], name)
            if aged.NAME in self.options.only:
                for side in self.sides:
                    self._lifecycle(aged.full_indexes, side, self.options.scale)
            if expiry.NAME in self.options.only:
                for side in self.sides:
                    self._expiry(side)
            if 'partitions' in self.options.only:
                for side in self.sides:
                    self._lifecycle(lifecycle.many_partitions, side, self.options.partitions, 5 if self.options.quick else 10)
            if self._is_selected('recovery') and self.options.nodes == 1:
                for side in self.sides:
                    self._lifecycle(lifecycle.recovery, side, self.options.recovery_gib, 1)
        finally:
            self._stop_all()
        return 1 if self.failures else 0

    def _is_selected(self, name):
        return re.search(self.options.only, name) is not None

    def _check_ports(self):
        for side in self.all_sides:
            taken = [port for port in side.ports if not machine.port_is_free(port)]
            if taken:
                raise SystemExit('bench: port %d, which %s would use, is in use: choose other ports with --port' % (taken[0], side.name))

    def _write(self, line):
        with open(self.path, 'a') as file:
            file.write(json.dumps(line) + '\n')

    @contextlib.contextmanager
    def _locked(self):
        if not self.options.lock:
            yield
            return
        with open(self.options.lock, 'a') as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            yield

    def _lifecycle(self, measure, side, *parameters):
        name = measure.__name__.replace('_', ' ')
        try:
            with self._locked():
                before, started_at = machine.busy_seconds()[0], time.monotonic()
                line = measure(side, *parameters)
                if 'side_cpu_s' in line:
                    line['other_cpu_s'] = round(machine.busy_seconds()[0] - before - line.pop('side_cpu_s'), 2)
                line['took_s'] = round(time.monotonic() - started_at, 2)
            self._write(line)
            progress('bench: %-10s %-28s %s' % (side.name, name, ', '.join('%s %s' % pair for pair in line.items() if pair[0] not in ('kind', 'side', 'run'))))
        except (SideFailed, ToolFailed, wire.WireError, OSError) as failure:
            self._record_failure(side, name, 1, failure)

    def _passes(self):
        known = workloads(self.options.scale) + (http_workloads(self.options.scale) if self.options.http else [])
        known += secured_workloads(self.options.scale) if self.options.secure else []
        known += self.options.busy
        names = {workload.name for workload in known if self._is_selected(workload.name) and (workload.quick or not self.options.quick)}
        names |= {workload.reads for workload in known if workload.name in names}  # a read workload needs the workload that fills its topic
        selected = [workload for workload in known if workload.name in names]
        if not selected:
            return
        # Single nodes take turns. A cluster cannot be suspended, so one system finishes all passes before the other starts.
        for sides in [self.sides + self.floors] if self.options.nodes == 1 else [[side] for side in self.sides + self.floors]:
            self._run_passes(sides, selected)

    def _run_passes(self, sides, selected):
        for side in sides:
            with self._locked():
                side.wipe()
                side.start('first')
                machine.await_idle(side.pids, 20)
                side.pause()
        for number in range(1, self.options.passes_max + 1):
            for index, workload in enumerate(selected):
                # Alternate which system goes first.
                order = sides if (number + index) % 2 else sides[::-1]
                with self._locked():
                    for side in order:
                        if side in self.floors and not 0 <= self.options.passes - number < report.STABLE_PASSES:
                            continue  # the floor needs no warm-up
                        if ('milena' if isinstance(side, Milena) else side.name) in workload.sides:
                            self._run_workload(side, workload, number, {later.reads for later in selected[index + 1:]})
            self._idle(sides, number)
            if number >= self.options.passes and not report.Results([self.path]).improving() & {side.name for side in sides}:
                break
        self.tools.stop()  # the next cluster must not inherit a warm load generator
        for side in sides:
            side.stop()

    def _durability(self) -> None:
        sides = {side.name: side for side in self.all_sides}
        for system, file_system in itertools.product(self.options.sides, durability.FILE_SYSTEMS):
            runs = [(workload, variant) for workload, variant in self.options.durability if (variant.system, workload.file_system) == (system, file_system)]
            if not runs:
                continue
            name = f'{durability.NAME}-{file_system}'
            try:
                if system not in sides:
                    raise machine.Unavailable('RabbitMQ was not found: install it (see bench/README.md) and pass --rabbitmq')
                if system == 'rabbitmq':
                    self.tools.stop()  # it needs another load generator
                node = durability.Node(sides[system], self.directory, self.options.scale)
                with self._locked(), contextlib.closing(node.measure(runs, self.options.passes)) as results:
                    for number, workload, variant, figures in results:
                        self._write_durability(number, variant.name, workload.name, figures)
            except machine.Unavailable as reason:
                self._write_durability(1, system, name, {'skipped': str(reason)})
            except (faults.FaultFailed, SideFailed, ToolFailed, wire.WireError, OSError, subprocess.CalledProcessError) as failure:
                self._record_failure(sides[system], name, 1, f'{failure} (the logs were saved in {self.directory}/data/{system}-logs)')

    def _write_durability(self, number: int, side: str, workload: str, figures: durability.Figures) -> None:
        self._write({'kind': durability.NAME, 'pass': number, 'side': side, 'workload': workload, **figures})
        progress(f'bench: pass {number}  {side:11} {workload:36} ' + ', '.join(f'{name} {value}' for name, value in figures.items()))

    def _interfaces(self, node: Milena) -> None:
        progress(f'bench: the seed is {self.options.seed}')
        with self._locked():
            node.wipe()
            node.start('first')
            jobs = interfaces.Jobs(node, self.options.seed)
            for row in self.options.interfaces:
                try:
                    figures = jobs.measure(row, self.options.scale)
                except machine.Unavailable as reason:
                    figures = {'skipped': str(reason)}
                except (ToolFailed, wire.WireError, OSError, http.client.HTTPException) as failure:
                    self._record_failure(node, row.name, 1, failure)
                    continue
                self._write({'kind': interfaces.NAME, 'side': node.name, 'workload': row.name, 'seed': self.options.seed, **figures})
                progress(f'bench: {row.name:42} ' + ', '.join(f'{name} {value}' for name, value in figures.items()))
            node.kill()  # the data is not needed, and has thousands of partitions
            node.wipe()

    def _link(self):
        with self._locked():
            for line in link.measure(*self.sides, self.directory, self.options.rtt, self.options.scale):
                self._write({'kind': 'link', **line})
                progress('bench: ' + ', '.join('%s %s' % pair for pair in line.items()))

    def _pipeline(self, node: Milena) -> None:
        with self._locked():
            for line in pipeline.measure(node, self.options.passes, self.options.scale):
                self._write({'kind': pipeline.NAME, 'workload': pipeline.NAME, **line})
                progress('bench: ' + ', '.join(f'{name} {value}' for name, value in line.items()))

    def _zones(self):
        network = zones.Network(self.directory, self.options.nodes)
        for side in self.sides:
            side.network = network
            with self._locked():
                for rtt_ms, name, figures in zones.measure(side, self.options.rtt, list(filter(self._is_selected, zones.NAMES)), self.options.scale):
                    self._write({'kind': 'zones', 'rtt_ms': rtt_ms, 'side': side.name, 'workload': name, **figures})
                    progress('bench: %3d ms  %-8s %-20s %s' % (rtt_ms, side.name, name, ', '.join('%s %s' % pair for pair in figures.items())))

    def _outages(self):
        network = outages.network(self.directory)
        runs = [(number, row) for number in range(1, self.options.passes + 1) for row in self.options.outages if row.has_victim or number % 2]
        runs.sort(key=lambda run: (run[1].controllers, run[1].has_log_disks))
        for side in self.sides:
            side.network = network
            with self._locked(), contextlib.closing(outages.Cluster(side)) as cluster:
                for number, row in runs:
                    self._outage(cluster, row, number)

    def _outage(self, cluster, row, number):
        side = cluster.side
        try:
            figures = cluster.measure(row, number)
        except machine.Unavailable as reason:
            figures = {'skipped': str(reason)}
        except (faults.FaultFailed, SideFailed, wire.WireError, OSError, subprocess.TimeoutExpired) as failure:
            self._record_failure(side, row.name, number, '%s (the logs are in %s)' % (failure, side.directory))
            cluster.close()  # its state is unknown, so the next row starts a new one
            return
        self._write({'kind': 'outages', 'pass': number, 'side': side.name, 'workload': row.name, **figures})
        progress('bench: pass %d  %-8s %-28s %s' % (number, side.name, row.name, outages.describe(figures)))

    def _groups(self):
        """Runs the share group workloads in each pass, and then the other groups workloads once."""
        selected, scale = self.options.groups, self.options.scale
        sides = [side for side in self.all_sides if any(side.name in groups.SIDES[name] for name in selected)]
        for side in sides:
            with self._locked():
                side.wipe()
                side.start('first')
                if side.name != 'rabbitmq' and any(name in selected and side.name in groups.SIDES[name] for name in (groups.BATCHES, *groups.WITH_RABBITMQ)):
                    groups.fill(side, scale)
                machine.await_idle(side.pids, 20)
                side.pause()
        for number in range(1, self.options.passes + 1):
            order = sides if number % 2 else sides[::-1]
            self._run_group_workload(groups.BATCHES, order, number, groups.batches, number, scale)
            self._run_group_workload(groups.SINGLE_JOBS, order, number, groups.single_jobs, number, scale, 'classic')
            self._run_group_workload(groups.QUORUM_BATCHES, order, number, groups.quorum_batches, number, scale)
            self._run_group_workload(groups.QUORUM_SINGLE_JOBS, order, number, groups.single_jobs, number, scale, 'quorum')
        self._run_group_workload(groups.JOIN, sides, self.options.passes, groups.join)
        self._run_group_workload(groups.DELAYED, sides, self.options.passes, groups.delayed, scale)
        for side in sides:
            side.stop()

    def _run_group_workload(self, name, sides, number, measure, *parameters):
        with self._locked():
            for side in sides:
                if name not in self.options.groups or side.name not in groups.SIDES[name]:
                    continue
                side.resume()
                try:
                    for figures in measure(side, *parameters):
                        self._write({'kind': 'groups', 'pass': number, 'side': side.name, 'workload': name, **figures})
                        progress('bench: pass %d  %-8s %-27s %s' % (number, side.name, name, ', '.join('%s %s' % pair for pair in figures.items())))
                except (SideFailed, ToolFailed, wire.WireError, OSError) as failure:
                    self._record_failure(side, name, number, failure)
                finally:
                    side.pause()

    def _scaling(self, side):
        for size in self.options.sizes:
            side.nodes = side.brokers = range(1, size + 1)
            with self._locked():
                for figures in scaling.measure(side, self.options.passes, self.options.scale, size == max(self.options.sizes)):
                    self._write({'kind': 'scaling', 'side': side.name, 'workload': scaling.NAME, 'nodes': size, 'figures': figures})
                    progress('bench: %d nodes, %s' % (size, '; '.join('%s %s' % pair for pair in figures.items())))

    def _operations(self, cluster):
        with self._locked():
            cluster.wipe()
            cluster.start('first')
            for name, number, figures in operations.measure(cluster, self.options.passes):
                self._write({'kind': 'operations', 'pass': number, 'side': cluster.name, 'workload': name, **figures})
                progress('bench: pass %d  %-22s %s' % (number, name, ', '.join('%s %s' % pair for pair in figures.items())))

    def _expiry(self, side):
        try:
            with self._locked():
                for number, figures in expiry.measure(side, self.options.passes, self.options.scale):
                    self._write({'kind': 'expiry', 'pass': number, 'side': side.name, 'workload': expiry.NAME, **figures})
                    progress('bench: pass %d  %-8s %-27s %s' % (number, side.name, expiry.NAME, ', '.join('%s %s' % pair for pair in figures.items())))
        except (SideFailed, wire.WireError, OSError) as failure:
            self._record_failure(side, expiry.NAME, self.options.passes, failure)

    def _tier(self, side, name):
        try:
            with self._locked():
                for number, figures in tier.WORKLOADS[name](side, self.options.passes, self.options.scale):
                    self._write({'kind': 'tier', 'pass': number, 'side': side.name, 'workload': name, **figures})
                    progress('bench: pass %d  %-18s %s' % (number, name, ', '.join('%s %s' % pair for pair in figures.items())))
        except (SideFailed, ToolFailed, wire.WireError, OSError) as failure:
            self._record_failure(side, name, self.options.passes, failure)

    def _sql(self, node):
        """Runs the SQL workloads against one node. Each makes its own passes."""
        server = sql.Server(node)
        server.kill()
        shutil.rmtree(server.directory, ignore_errors=True)
        try:
            with self._locked():
                node.wipe()
                node.start('first')
                for name in self.options.sql:
                    if name in sql.WORKLOADS:
                        self._run_sql_workload(server, name, sql.WORKLOADS[name](server, self.options.passes, self.options.scale))
                if queries := [name for name in self.options.sql if name in nexmark.NAMES]:
                    self._run_sql_workload(server, nexmark.NAME, nexmark.run(server, queries, self.options))
        finally:
            server.kill()
        node.stop()

    def _run_sql_workload(self, server, name, results):
        try:
            for figures in results:
                number, side = figures.pop('pass', self.options.passes), figures.pop('side', 'milena')
                self._write({'kind': 'sql', 'pass': number, 'side': side, 'workload': name, **figures})
                progress('bench: pass %d  %-8s %-27s %s' % (number, side, name, ', '.join('%s %s' % pair for pair in figures.items())))
        except (SideFailed, ToolFailed, wire.WireError, OSError, http.client.HTTPException) as failure:
            self._record_failure(server.node, name, self.options.passes, failure)

    def _run_workload(self, side, workload, number, read_later):
        """Runs one workload on one system while the other is paused."""
        side.resume()
        try:
            line = self._measure(side, workload, number, read_later)
        except (faults.FaultFailed, SideFailed, ToolFailed, wire.WireError, OSError) as failure:
            self._record_failure(side, workload.name, number, failure)
        else:
            self._write(line)
            progress('bench: pass %d  %-7s %-28s %s' % (number, side.name, workload.name, describe(line)))
        finally:
            side.pause()

    def _measure(self, side, workload, number, read_later):
        topic = self.topics.get((side.name, workload.reads))
        if topic is None:
            topic = 'bench-%s-%d' % (re.sub('[^a-z0-9-]', '-', workload.name), number)
            self._create(side, topic, workload)
        else:
            wire.await_leaders(side.endpoint, topic, workload.partitions, time.monotonic() + 60)
        with workload.prepare(self.tools, side, topic) as run, machine.warm_memory(self.options.warm_gib):
            figures = self._cost(side, run)
        self._keep_or_delete(side, workload, topic, read_later)
        return {'kind': 'workload', 'pass': number, 'side': side.name, 'workload': workload.name, **figures}

    @staticmethod
    def _cost(side, run):
        machine.await_idle(side.pids)
        sampler = machine.Sampler(side.pids)
        sampler.start()
        broker, (total, stolen), started_at = machine.cpu_seconds(*side.pids), machine.busy_seconds(), time.monotonic()
        try:
            figures, tool_s, records, size = run()
            machine.await_idle(side.pids)  # include work that the server deferred
        finally:
            peak = sampler.end()
        broker = machine.cpu_seconds(*side.pids) - broker
        total, stolen = machine.busy_seconds()[0] - total, machine.busy_seconds()[1] - stolen
        _, anonymous = machine.resident_mib(*side.pids)
        return {**figures, 'records': records, 'bytes': size,
                'took_s': round(time.monotonic() - started_at, 2), 'broker_cpu_s': round(broker, 3),
                'cpu_s_per_gb': round(broker / size * 1e9, 3), 'cpu_s_per_million': round(broker / records * 1e6, 3),
                'tool_cpu_s': round(tool_s, 2), 'other_cpu_s': round(total - broker - tool_s, 2), 'stolen_s': round(stolen, 2),
                'rss_peak_mib': round(peak, 1), 'anonymous_mib': round(anonymous, 1)}

    @staticmethod
    def _create(side, topic, workload):
        # By default, a deleted topic's files are retained for a minute, which would fill the disk.
        settings = {'file.delete.delay.ms': '1000', **(workload.kafka_settings if isinstance(side, Kafka) else workload.settings)}
        wire.create_topic(side.endpoint, topic, workload.partitions, settings)

    def _keep_or_delete(self, side, workload, topic, read_later):
        if workload.name in read_later:
            self.topics[side.name, workload.name] = topic
        else:
            self.topics.pop((side.name, workload.reads), None)
            wire.delete_topic(side.endpoint, topic)

    def _idle(self, sides, number):
        """Measures each system's idle CPU and memory use after a pass."""
        if not self._is_selected('idle'):
            return
        seconds = 5 if self.options.quick else 10
        for side in sides:
            with self._locked():
                side.resume()
                machine.await_idle(side.pids, 15)
                used = machine.idle_cpu_ms_per_s(side.pids, seconds)
                resident, anonymous = machine.resident_mib(*side.pids)
                side.pause()
            line = {'kind': 'idle', 'pass': number, 'side': side.name, 'idle_cpu_ms_per_s': round(used, 2),
                    'rss_mib': round(resident, 1), 'anonymous_mib': round(anonymous, 1)}
            self._write(line)
            progress('bench: pass %d  %-7s %-28s %.1f ms CPU/s, %.0f MiB' % (number, side.name, 'idle', used, resident))

    def _record_failure(self, side, name, number, failure):
        self.failures += 1
        self._write({'kind': 'failure', 'pass': number, 'side': side.name, 'workload': name, 'error': str(failure)[-1500:]})
        progress('bench: pass %d  %-7s %-28s FAILED: %s' % (number, side.name, name, str(failure)[-600:]))

    def _stop_all(self):
        """Stops all processes, regardless of how the run ended."""
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, signal.SIG_IGN)
        self.tools.stop()
        for side in self.all_sides:
            side.stop()


def describe(line):
    if line['workload'].startswith('busy-'):
        return busy.describe(line)
    if 'all_served_s' in line:
        return ('half served in %(half_served_s).2f s, all in %(all_served_s).2f s, %(connections_lost)d lost, %(broker_cpu_s).2f CPU s, '
                'clients %(tool_cpu_s).2f CPU s, other %(other_cpu_s).1f CPU s' % line)
    parts = ['%.0f records/s' % line['records_per_s']] if 'records_per_s' in line else []
    parts += ['%.2f CPU s/GB' % line['cpu_s_per_gb'], '%.2f CPU s/million' % line['cpu_s_per_million']]
    for name in ('ack', 'e2e'):
        if name + '_p50_us' in line:
            parts.append('%s %.0f/%.0f/%.0f us' % (name, line[name + '_p50_us'], line[name + '_p99_us'], line[name + '_p999_us']))
    if 'streams_mb' in line:
        parts.append('%.1f MB more with the streams' % line['streams_mb'])
    parts += ['%.0f MiB' % line['rss_peak_mib'], 'other %.1f CPU s' % line['other_cpu_s']]
    return ', '.join(parts)


def main():
    options = arguments()
    if options.list:
        print('\n'.join(names(options.scale, options.quick)))
        return 0
    if options.summarise:
        return report.summarise(options.summarise)
    for number in (signal.SIGINT, signal.SIGTERM):  # a shell's background job would otherwise ignore SIGINT
        signal.signal(number, signal.default_int_handler)
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)  # for thousands of connections and files
    bench = Bench(options)
    try:
        failed = bench.run()
    except (faults.FaultFailed, machine.Unavailable, SideFailed, ToolFailed, wire.WireError) as failure:
        progress('bench: %s' % failure)
        return 1
    except KeyboardInterrupt:
        progress('bench: interrupted; the results so far are in %s' % bench.path)
        return 130
    progress('bench: results are in %s' % bench.path)
    report.summarise([bench.path])
    return failed


if __name__ == '__main__':
    sys.exit(main())
