"""Generates a Markdown table: each cold and warm result, its ratio, and whether the target is met."""
import json
import re
import statistics
from dataclasses import dataclass

import durability_report
import expiry
import groups
import interfaces
import link
import nexmark
import operations
import outages
import pipeline
import scaling
import sql
import tier
import zones

WARM_PASS = 3  # the earliest pass that can count as warm
STABLE_PASSES, STABLE_GAIN = 2, 0.05  # a system is warm when this many passes have not lowered its best CPU cost by this share


@dataclass(frozen=True)
class Target:
    """Milena's result divided by Kafka's must be at most (or at least) the limit."""

    workloads: str  # a regular expression for the workload names
    figure: str
    title: str
    unit: str
    limit: float
    at_least: bool = False

    def is_met(self, ratio):
        return ratio >= self.limit if self.at_least else ratio <= self.limit

    def text(self):
        return '%s %g' % ('≥' if self.at_least else '≤', self.limit)


TARGETS = [
    Target(r'^(1k|100b)-', 'cpu_s_per_gb', 'broker CPU', 's/GB', 0.4),
    Target(r'^(1k|100b)-', 'records_per_s', 'throughput', 'records/s', 1.3, at_least=True),
    Target(r'^requests-', 'cpu_s_per_million', 'broker CPU', 's/million', 0.4),
    Target(r'^requests-', 'ack_p50_us', 'ack p50', 'µs', 0.7),
    Target(r'^requests-', 'ack_p99_us', 'ack p99', 'µs', 0.7),
    Target(r'^single-', 'cpu_s_per_million', 'broker CPU', 's/million', 0.4),
    Target(r'^single-', 'ack_p50_us', 'ack p50', 'µs', 0.7),
    Target(r'^single-', 'ack_p99_us', 'ack p99', 'µs', 0.7),
    Target(r'^single-', 'e2e_p99_us', 'end-to-end p99', 'µs', 0.7),
    Target(r'^transactions-', 'cpu_s_per_million', 'broker CPU', 's/million', 0.5),
    Target(r'^transactions-', 'records_per_s', 'throughput', 'records/s', 1.0, at_least=True),
    Target(r'^transactions-', 'ack_p99_us', 'commit p99', 'µs', 0.6),
    Target(r'^read-', 'cpu_s_per_gb', 'broker CPU', 's/GB', 0.7),
    Target(r'^http-read-', 'cpu_s_per_gb', 'broker CPU, files by HTTP against the consumer', 's/GB', 0.5),
    Target(r'^(paced|producers)-', 'ack_p99_us', 'ack p99', 'µs', 0.7),
    Target(r'^(paced|producers)-', 'e2e_p99_us', 'end-to-end p99', 'µs', 0.7),
    Target(r'^start$', 'first_record_s', 'start to first acknowledged record', 's', 0.5),
    Target(r'^memory$', 'idle_mib', 'resident, idle', 'MiB', 0.5),
    Target(r'^memory$', 'load_mib', 'resident, highest under load', 'MiB', 0.5),
    Target(r'^idle$', 'cpu_ms_per_s', 'CPU', 'ms/s', 1.0),
    Target(r'^recovery$', 'ready_s', 'kill -9 to first acknowledged record', 's', 0.3),
]

SECURED_TARGETS = [
    Target(r'^(read|1k|100b)-', 'cpu_s_per_gb', 'broker CPU', 's/GB', 0.5),
    Target(r'^connect-', 'all_served_s', 'until all are served', 's', 0.5),
    Target(r'^connect-', 'broker_cpu_s', 'broker CPU', 's', 0.6),
]
SECURED_CLUSTER_TARGETS = [
    Target(r'^1k-6p-all$', 'cpu_s_per_gb', 'broker CPU', 's/GB', 0.35),
    Target(r'^1k-6p-all$', 'records_per_s', 'throughput', 'records/s', 1.3, at_least=True),
    Target(r'^paced-5k', 'cpu_s_per_gb', 'broker CPU', 's/GB', 0.45),
    Target(r'^paced-5k', 'ack_p99_us', 'ack p99', 'µs', 0.6),
]
SECURED_START_LATER_S = 0.3


# The limits leave room for the noise between two passes.
PREVIOUS_RELEASE_TARGETS = [
    Target(r'^(read|1k|100b)-', 'cpu_s_per_gb', 'broker CPU', 's/GB', 1.15),
    Target(r'^(requests|single|transactions)-', 'cpu_s_per_million', 'broker CPU', 's/million', 1.15),
    Target(r'^memory$', 'load_mib', 'resident, highest under load', 'MiB', 1.15),
    Target(r'^start$', 'first_record_s', 'start to first acknowledged record', 's', 1.15),
]

MONITORED_TARGETS = [
    Target(r'^(read|1k|100b)-', 'cpu_s_per_gb', 'broker CPU', 's/GB', 1.03),
    Target(r'^(requests|single|paced|transactions)-', 'cpu_s_per_million', 'broker CPU', 's/million', 1.03),
]
DISTURBED_P99_RATIO = 2

BUSY_CPU_RATIOS = {  # the limits on one node and on three
    'fan-out': (0.4, 0.33), 'cold-read': (0.9, None), 'wide': (0.33, 0.13), 'waiting': (0.4, None), 'commits': (0.5, 0.5),
    'paced': (None, 0.45), 'large': (0.6, 0.4), 'compaction': (0.4, None)}
BUSY_PREVIOUS_RATIO = 1.05
FLOOR_MULTIPLE = 1.5  # a workload within this multiple of the floor meets its target, whatever its ratio to Kafka
WIDE_P99_MS, FOREGROUND_P99_RATIO = 50, 1.5

GROUP_CPU_TARGETS = [  # workload, the system that it is compared with, the limit of the ratio
    (groups.BATCHES, 'kafka', 0.6),
    (groups.SINGLE_JOBS, 'rabbitmq', 0.5),
]
JOIN_RATIO, QUORUM_TIME_RATIO = 0.25, 0.5
JOIN_GAP_MS = 5 * groups.RECORD_INTERVAL_MS  # a longer gap between the records of a member counts as a pause
DELAYED_JOB_BYTES = 64

TIER_TARGETS = [  # the target, and the figure by which its figure is divided
    (Target(tier.LATENCY, 'uploading_ms', 'ack p99 while uploading', 'ms', 1.5), 'undisturbed_ms'),
    (Target(tier.LATENCY, 'readers_ms', 'ack p99 while ten consumers read history', 'ms', 1.5), 'undisturbed_ms'),
    (Target(tier.LATENCY, 'store_hangs_ms', 'ack p99 while the store hangs', 'ms', 1.5), 'undisturbed_ms'),
    (Target(tier.LATENCY, 'store_down_ms', 'ack p99 while the store is down', 'ms', 1.5), 'undisturbed_ms'),
    (Target(tier.HISTORY, 'remote_mb_per_s', 'throughput', 'MB/s', 0.5, at_least=True), 'local_mb_per_s'),
    (Target(tier.HISTORY, 'first_record_ms', 'first record', 'ms', 300), None),
    (Target(tier.DECOMMISSION, 'tiered_s', 'duration', 's', 0.2), 'local_s'),
    (Target(tier.RESTORE, 'all_s', 'first record', 's', 12), None),
    (Target(tier.RESTORE, 'tenth_s', 'the same with a tenth of the data', 's', 12), None),
    (Target(tier.REQUESTS, 'idle_per_hour', 'idle', 'requests/h', 300), None),
    (Target(tier.REQUESTS, 'busy_per_hour', 'one record per partition and interval', 'requests/h', 30_000), None),
    (Target(tier.REQUESTS, 'remote_only_per_hour', 'the same without local retention', 'requests/h', 30_000), None),
]

SQL_TARGETS = [  # workload, title, figure, limit
    (sql.FIRST_ROW, 'server running, s', 'running_s', 1.5),
    (sql.FIRST_ROW, 'server not running, s', 'stopped_s', 3),
    (sql.FIRST_ROW, 'the same before it has a startup cache, s', 'without_cache_s', None),
    (sql.MEMORY, 'resident with ten queries, highest, MiB', 'rss_peak_mib', 700),
    (sql.PULL, 'p50, ms', 'p50_ms', 10),
    (sql.PULL, 'p99, ms', 'p99_ms', None),
    (sql.FILTER, 'record to result p50, ms', 'p50_ms', None),
    (sql.FILTER, 'record to result p99, ms', 'p99_ms', 500),
]
SQL_GROUP_BY_RATIO = 0.6


class Results:
    """figures[phase][workload][side][figure] -> list of values; phase is cold or warm."""

    def __init__(self, paths):
        self.figures, self.failures, self.header = {}, [], {}
        self.partitions = {}  # figure -> side -> values
        self.lines = []  # the lines of the durability, expiry, groups, interfaces, link, operations, outages, pipeline, scaling, SQL, tier and zones workloads
        self._peaks = {}
        self._passes = {}  # side -> pass -> the lines of the workloads that produce and consume
        for path in paths:
            with open(path) as file:
                for line in file:
                    self._add(json.loads(line))
        for passes in self._passes.values():
            for number, lines in passes.items():
                if number == 1 or number >= max(WARM_PASS, max(passes) - STABLE_PASSES + 1):
                    self._add_pass('cold' if number == 1 else 'warm', lines)
        for (phase, side), peak in self._peaks.items():
            self._put(phase, 'memory', side, 'load_mib', peak)

    def _put(self, phase, workload, side, figure, value):
        self.figures.setdefault(phase, {}).setdefault(workload, {}).setdefault(side, {}).setdefault(figure, []).append(value)

    def _add(self, line):
        match line['kind']:
            case 'run':
                self.header = line
            case 'failure':
                self.failures.append(line)
            case 'start':
                self._put('cold', 'start', line['side'], 'other_cpu_s', line['other_cpu_s'])
                self._put('cold', 'start', line['side'], 'first_record_s', line['first_s'])
                self._put('warm', 'start', line['side'], 'first_record_s', line['restart_s'])
                self._put('cold', 'memory', line['side'], 'idle_mib', line['idle_rss_mib'])
                self._put('cold', 'idle', line['side'], 'cpu_ms_per_s', line['idle_cpu_ms_per_s'])
            case 'secured-start':
                for phase, start in ('cold', 'first'), ('warm', 'restart'):
                    for how in 'secured', 'open':
                        self._put(phase, 'secured-start', line['side'], how, line['%s_%s_s' % (how, start)])
            case 'durability' | 'expiry' | 'groups' | 'interfaces' | 'link' | 'operations' | 'outages' | 'pipeline' | 'scaling' | 'sql' | 'tier' | 'zones':
                self.lines.append(line)
            case 'partitions':
                for figure, value in line['figures'].items():
                    self.partitions.setdefault(figure, {}).setdefault(line['side'], []).append(value)
            case 'recovery':
                self._put('cold', 'recovery', line['side'], 'other_cpu_s', line['other_cpu_s'])
                self._put('cold', 'recovery', line['side'], 'ready_s', line['ready_s'])
            case 'idle' if line['pass'] >= WARM_PASS:
                self._put('warm', 'memory', line['side'], 'idle_mib', line['rss_mib'])
                self._put('warm', 'idle', line['side'], 'cpu_ms_per_s', line['idle_cpu_ms_per_s'])
            case 'workload':
                self._passes.setdefault(line['side'], {}).setdefault(line['pass'], []).append(line)

    def _add_pass(self, phase, lines):
        for line in lines:
            for figure, value in line.items():
                if isinstance(value, (int, float)):
                    self._put(phase, line['workload'], line['side'], figure, value)
            key = phase, line['side']
            self._peaks[key] = max(self._peaks.get(key, 0), line['rss_peak_mib'])

    def improving(self):
        """Returns the systems whose CPU cost may still be falling. Every workload has the same weight in the cost of a pass."""
        found = set()
        for side, passes in self._passes.items():
            costs = [statistics.geometric_mean(max(line['broker_cpu_s'], 0.01) / line['records'] for line in lines) for _, lines in sorted(passes.items())]
            if len(costs) <= STABLE_PASSES or min(costs[-STABLE_PASSES:]) < (1 - STABLE_GAIN) * min(costs[:-STABLE_PASSES]):
                found.add(side)
        return found - {'floor'}

    def latest(self, workload, side, figure):
        """Returns the median of a workload's warm passes, or its last pass in a shorter run."""
        lines = [line for lines in self._passes.get(side, {}).values() for line in lines if line['workload'] == workload and figure in line]
        last = max((line['pass'] for line in lines), default=0)
        first = min(last, max(WARM_PASS, last - STABLE_PASSES + 1))
        return statistics.median(line[figure] for line in lines if line['pass'] >= first) if lines else None

    def cpu_ratio(self, workload, peer):
        milena, other = (self.latest(workload, side, 'cpu_s_per_million') for side in ('milena', peer))
        return milena / other if milena and other else None

    def median(self, phase, workload, side, figure):
        values = self.figures.get(phase, {}).get(workload, {}).get(side, {}).get(figure)
        return statistics.median(values) if values else None

    @property
    def sides(self):
        return 'milena', 'previous' if self.header.get('previous') else 'unmonitored' if self.header.get('monitored') else 'kafka'

    def names(self):
        found = {}
        for phase in self.figures.values():
            found.update(dict.fromkeys(phase))
        return list(found)


def _text(value):
    if value is None:
        return '-'
    return '%.0f' % value if abs(value) >= 100 else '%.1f' % value if abs(value) >= 10 else '%.2f' % value


def _row(results, workload, target):
    cells, verdicts, other = [], [], []
    for phase in ('cold', 'warm'):
        milena, peer = (results.median(phase, workload, side, target.figure) for side in results.sides)
        ratio = milena / peer if milena is not None and peer else None
        cells += [_text(milena), _text(peer), '**%.2f**' % ratio if ratio is not None else '-']
        if ratio is not None:
            verdicts.append(target.is_met(ratio))
        noise = [results.median(phase, workload, side, 'other_cpu_s') for side in results.sides]
        other.append(' / '.join(_text(value) for value in noise) if any(value is not None for value in noise) else '-')
    if all(cell == '-' for cell in cells):
        return None
    verdict = '-' if not verdicts else 'met' if all(verdicts) else 'missed'
    if len(verdicts) == 2 and verdicts[0] != verdicts[1]:
        verdict = 'missed ' + ('warm' if verdicts[0] else 'cold')
    return '| %s | %s, %s | %s | %s | %s | %s | %s |' % (
        workload, target.title, target.unit, ' | '.join(cells[:3]), ' | '.join(cells[3:]), target.text(), verdict, '; '.join(other))


def _verdict(value, limit):
    return '- | -' if value is None or limit is None else '≤ %g | %s' % (limit, 'met' if value <= limit else 'missed')


def _busy_cpu_rows(results):
    rows, peer, sides = [], results.sides[1], (*results.sides, 'floor')
    for kind, limits in BUSY_CPU_RATIOS.items():
        limit = limits[results.header.get('nodes', 1) > 1] if peer == 'kafka' else BUSY_PREVIOUS_RATIO
        for name in sorted(name for name in results.names() if name.startswith('busy-' + kind)):
            ratio, multiple = results.cpu_ratio(name, peer), results.cpu_ratio(name, 'floor')
            verdict = '≤ %g × floor | met' % FLOOR_MULTIPLE if multiple and multiple <= FLOOR_MULTIPLE else _verdict(ratio, limit)
            broker, tool, other = ([_text(results.latest(name, side, who + '_cpu_s')) for side in sides] for who in ('broker', 'tool', 'other'))
            rows.append('| %s |' % ' | '.join([name, *broker, _text(ratio), _text(multiple), verdict, '; '.join(tool), '; '.join(other)]))
    header = '| workload | CPU s: Milena | %s | floor | ratio | multiple of the floor | target | | generator CPU s | other CPU s |' % peer.capitalize()
    return ['', header, '|---' * 10 + '|', *rows] if rows else []


def _busy_latency_rows(results):
    def p99_ms(name, figure):
        return [value and value / 1000 for value in (results.latest(name, side, figure + '_p99_us') for side in (*results.sides, 'floor'))]

    rows = []
    for name in sorted(name for name in results.names() if name.startswith('busy-') and any(p99_ms(name, 'ack'))):
        ack, quiet = p99_ms(name, 'ack'), p99_ms(name, 'undisturbed')[0]
        ratio = quiet and ack[0] / quiet
        verdict = _verdict(ack[0], WIDE_P99_MS) if name.startswith('busy-wide') else _verdict(ratio, FOREGROUND_P99_RATIO)
        if verdict.endswith('missed') and (ack[-1] or 0) > WIDE_P99_MS:
            verdict += ', also by the floor'
        rows.append('| %s |' % ' | '.join([name, *map(_text, [*ack, quiet, ratio]), verdict, '; '.join(map(_text, p99_ms(name, 'late')))]))
    header = '| workload | ack p99, ms: Milena | %s | floor | Milena undisturbed | ratio to that | target | | generator lateness p99, ms |'
    return ['', header % results.sides[1].capitalize(), '|---' * 9 + '|', *rows] if rows else []


def _http_rows(results):
    """Compares JSON over HTTP with the Kafka protocol on the same node, and reports the memory of idle streams."""
    rows = []
    for phase in ('cold', 'warm'):
        json_, kafka = (results.median(phase, name, 'milena', 'cpu_s_per_million') for name in ('http-json-1k', 'http-json-1k-by-kafka'))
        if json_ and kafka:
            rows.append('| records per CPU second, JSON by HTTP against the Kafka protocol, %s | **%.2f** | ≥ 0.5 |' % (phase, kafka / json_))
        streams = results.median(phase, 'http-idle-streams', 'milena', 'streams_mb')
        if streams is not None:
            rows.append('| 5,000 idle streams, MB more than none, %s | %s | ≤ 100 |' % (phase, _text(streams)))
    return ['', '| HTTP | | target |', '|---|---|---|', *rows] if rows else []


def _secured_start_rows(results):
    """Reports how much later a secured node acknowledges its first record than an unsecured one."""
    rows = []
    for phase, title in ('cold', 'an empty directory'), ('warm', 'a restart'):
        secured, open_ = (results.median(phase, 'secured-start', 'milena', how) for how in ('secured', 'open'))
        if secured:
            verdict = 'met' if secured - open_ <= SECURED_START_LATER_S else 'missed'
            rows.append('| %s | %.2f | %.2f | **%.2f** | ≤ %g | %s |' % (title, secured, open_, secured - open_, SECURED_START_LATER_S, verdict))
    return ['', '| start to first acknowledged record, s | secured | open | later | target | |', '|---|---|---|---|---|---|', *rows] if rows else []


def _partitions_rows(results):
    rows = []
    for figure, sides in results.partitions.items():
        milena, peer = (statistics.median(sides[side]) if side in sides else None for side in results.sides)
        ratio = '**%.2f**' % (milena / peer) if milena is not None and peer else '-'
        rows.append('| %s | %s | %s | %s |' % (figure, _text(milena), _text(peer), ratio))
    return ['', '| many partitions | Milena | %s | ratio |' % results.sides[1].capitalize(), '|---|---|---|---|', *rows] if rows else []


def _warm_figure(results, workload, side, figure, combine=statistics.median):
    """Combines the values of the warm passes, or of the last pass of a shorter run. The best fetch size counts."""
    lines = [line for line in results.lines if (line['workload'], line['side']) == (workload, side) and figure in line]
    first_pass = min(WARM_PASS, max((line['pass'] for line in lines), default=0))
    by_size = {}
    for line in lines:
        if line['pass'] >= first_pass:
            by_size.setdefault(line.get('fetch_kib'), []).append(line[figure])
    return min(map(combine, by_size.values()), default=None)


def _us_per_item(rates: list[float]) -> float:
    return 1e6 / statistics.median(rates)


def _comparison_rows(results):
    """Reports the expiry, groups, pipeline and SQL workloads."""
    rows = []

    def add(workload, title, figure, peer, ratio_max=None, value_max=None, combine=statistics.median):
        milena, other = (_warm_figure(results, workload, side, figure, combine) for side in ('milena', peer))
        if milena is None and other is None:
            return
        ratio = milena / other if ratio_max and milena is not None and other else None
        value, limit = (ratio, ratio_max) if ratio_max else (milena, value_max)
        rows.append('| %s | %s | %s | %s | %s | %s | %s |' % (
            workload, title, _text(milena), '-' if other is None else '%s (%s)' % (_text(other), peer),
            '-' if ratio is None else '**%.2f**' % ratio, '≤ %g' % limit if limit else '-',
            '-' if value is None or not limit else 'met' if value <= limit else 'missed'))

    add(expiry.NAME, 'longest acknowledgement of a write to another topic, ms', 'ack_max_ms', results.sides[1], ratio_max=1, combine=max)
    add(expiry.NAME, 'until all segments have expired, s', 'expired_s', results.sides[1])
    for workload, peer, limit in GROUP_CPU_TARGETS:
        add(workload, 'broker CPU, s/million', 'cpu_s_per_million', peer, ratio_max=limit)
        add(workload, 'the same without JIT compiler threads', 'cpu_s_per_million_without_jit', peer, ratio_max=limit)
        add(workload, 'CPU of other processes, s', 'other_cpu_s', peer)
    for workload in groups.QUORUM_BATCHES, groups.QUORUM_SINGLE_JOBS:
        add(workload, 'time per job, µs', 'records_per_s', 'rabbitmq', ratio_max=QUORUM_TIME_RATIO, combine=_us_per_item)
        add(workload, 'broker CPU, s/million', 'cpu_s_per_million', 'rabbitmq')
    add(pipeline.NAME, 'time per row, µs', 'rows_per_s', pipeline.APACHE, ratio_max=1, combine=_us_per_item)
    add(pipeline.NAME, 'worker CPU, s/million', 'cpu_s_per_million', pipeline.APACHE)
    add(groups.JOIN, 'first record of a new member, s', 'first_record_s', 'kafka', ratio_max=JOIN_RATIO)
    add(groups.JOIN, 'longest gap of another member, ms', 'longest_gap_ms', 'kafka', value_max=JOIN_GAP_MS, combine=max)
    add(groups.JOIN, 'the same before the joins', 'stable_gap_ms', 'kafka', combine=max)
    add(groups.DELAYED, 'live heap per job, bytes', 'bytes_per_job', None, value_max=DELAYED_JOB_BYTES)
    for workload, title, figure, limit in SQL_TARGETS:
        add(workload, title, figure, None, value_max=limit)
    add(sql.GROUP_BY, 'CPU, s', 'cpu_s', 'streams', ratio_max=SQL_GROUP_BY_RATIO)
    add(sql.GROUP_BY, 'the same without JIT compiler threads', 'cpu_s_without_jit', 'streams', ratio_max=SQL_GROUP_BY_RATIO)
    add(sql.GROUP_BY, 'broker CPU, s', 'broker_cpu_s', 'streams')
    add(sql.GROUP_BY, 'CPU of other processes, s', 'other_cpu_s', 'streams')
    return ['', '| workload | figure | Milena | compared with | ratio | target | |', '|---|---|---|---|---|---|---|', *rows] if rows else []


def _operations_rows(results):
    """Compares the producer's latency during each operation with its undisturbed latency. The figures are medians of all passes."""
    def median_ms(workload, figure):
        return statistics.median(line[figure] for line in results.lines if line['workload'] == workload) / 1000

    rows = []
    for name in operations.NAMES:
        if any(line['workload'] == name for line in results.lines):
            ratio = median_ms(name, 'ack_p99_us') / median_ms(operations.UNDISTURBED, 'ack_p99_us')
            verdict = '- | - | -' if name == operations.UNDISTURBED else '**%.2f** | ≤ %g | %s' % (
                ratio, DISTURBED_P99_RATIO, 'met' if ratio <= DISTURBED_P99_RATIO else 'missed')
            rows.append('| %s | %s | %s |' % (name, ' | '.join(_text(median_ms(name, 'ack_%s_us' % at)) for at in ('p50', 'p99', 'max')), verdict))
    return ['', '| workload | ack p50, ms | p99 | max | ratio of p99 | target | |', '|---|---|---|---|---|---|---|', *rows] if rows else []


def _tier_rows(results):
    rows = []
    for target, baseline in TIER_TARGETS:
        value, base = (_warm_figure(results, target.workloads, 'milena', figure) for figure in (target.figure, baseline))
        if value is not None:
            rows.append('| %s | %s, %s | %s | %s | %s | %s | %s |' % (
                target.workloads, target.title, target.unit, _text(value), _text(base), '**%.2f**' % (value / base) if base else '-',
                target.text(), 'met' if target.is_met(value / (base or 1)) else 'missed'))
    return ['', '| workload | figure | result | undisturbed or local | ratio | target | |', '|---|---|---|---|---|---|---|', *rows] if rows else []


def _zones_rows(results):
    """Reports each round-trip time in one row, with Milena's figure before the peer's."""
    columns = [
        ('ack p50 at %d records/s, ms' % zones.RECORDS_PER_S, zones.LATENCY, lambda line: line['ack_p50_us'] / 1000),
        ('one partition, MB/s', zones.ONE_PARTITION, lambda line: line['records_per_s'] * zones.RECORD_BYTES / 1e6),
        ("share of the producer's limit", zones.ONE_PARTITION, lambda line: line['records_per_s'] * line['rtt_ms'] / 1000 / zones.DEFAULT_PRODUCER_RECORDS),
        ('12 partitions with large batches, MB/s', zones.LARGE_BATCHES, lambda line: line['records_per_s'] * zones.RECORD_BYTES / 1e6),
        ('one transaction, ms', zones.TRANSACTIONS, lambda line: 1000 / line['records_per_s']),
        ('ack p99 during a catch-up, ratio', zones.CATCH_UP, lambda line: line['ack_p99_us'] / line['undisturbed_p99_us'])]
    lines = [line for line in results.lines if line['kind'] == 'zones']

    def cell(rtt_ms, workload, figure, side):
        values = [figure(line) for line in lines if (line['rtt_ms'], line['workload'], line['side']) == (rtt_ms, workload, side)]
        return _text(statistics.median(values) if any(values) else None)

    rows = ['| %d ms | %s |' % (rtt_ms, ' | '.join('; '.join(cell(rtt_ms, workload, figure, side) for side in results.sides) for _, workload, figure in columns))
            for rtt_ms in sorted({line['rtt_ms'] for line in lines})]
    return ['', '| round-trip time | %s |' % ' | '.join(title for title, _, _ in columns), '|---' * (len(columns) + 1) + '|', *rows] if rows else []


def _targets(results, name):
    """Returns the targets of a workload, from the most specific list that has any."""
    lists = [TARGETS]
    if results.header.get('previous'):
        lists = [PREVIOUS_RELEASE_TARGETS]
    elif results.header.get('monitored'):
        lists = [MONITORED_TARGETS]
    elif results.header.get('secure'):
        lists = [SECURED_CLUSTER_TARGETS if results.header['nodes'] > 1 else [], SECURED_TARGETS, TARGETS]
    for targets in lists:
        if found := [target for target in targets if re.search(target.workloads, name)]:
            return found
    return []


def summarise(paths):
    results = Results(paths)
    rows = []
    for name in results.names():
        rows += [row for target in _targets(results, name) if (row := _row(results, name, target))]
    if rows:
        print('| workload | figure | cold: Milena | {0} | ratio | warm: Milena | {0} | ratio | target | | other CPU s, Milena / {0}: cold; warm |'
              .format(results.header.get('previous') or results.sides[1].capitalize()))
        print('|---|---|---|---|---|---|---|---|---|---|---|')
    rows += _busy_cpu_rows(results) + _busy_latency_rows(results) + scaling.rows(results.lines) + durability_report.rows(results.lines)
    rows += interfaces.rows(results.lines) + nexmark.rows(results.lines)
    print('\n'.join(rows + _zones_rows(results) + link.rows(results.lines) + _http_rows(results) + _secured_start_rows(results)
                    + outages.rows(results.lines, results.sides) + _partitions_rows(results) + _comparison_rows(results) + _operations_rows(results) + _tier_rows(results)))
    for side in sorted(results.improving()):
        print('\nThe CPU cost of %s had not stopped falling, so its warm figures may be too high.' % side)
    for failure in results.failures:
        print('\nFAILED: pass %d, %s, %s: %s' % (failure['pass'], failure['side'], failure['workload'], failure['error'].splitlines()[0][:300]))
    return 0
