#!/usr/bin/env python3
"""Writes results into the tables of the performance page: bench/page.py RESULTS.jsonl...

A row is found by its first cell. A figure that the results lack stays as it is, because the tables combine several runs.
"""
import re
import sys
from collections.abc import Callable, Iterable
from pathlib import Path

import durability
import durability_report
import groups
import interfaces
import link
import pipeline
import tier
from report import Results
from tools import HOME

PAGE = Path(HOME, 'docs', 'internals', 'performance.md')
SIDES = 'milena', 'kafka'
ONE_NODE, SECURED_CLUSTER = (1, False), (3, True)  # the number of nodes, and whether they are secured

Cell = Callable[[Results], str | None]


def _number(value: float) -> str:
    """Rounds to three significant digits, and to at most two decimal places."""
    rounded = float(f'{value:.3g}')
    return f'{rounded:,.{0 if rounded >= 100 else 1 if rounded >= 10 else 2}f}'


def _joined(values: Iterable[float | None], divisor: float = 1, separator: str = ' / ') -> str | None:
    values = list(values)
    return separator.join(_number(value / divisor) for value in values) if values and None not in values else None


def _unflushed(setup: tuple[int, bool], cell: Cell) -> Cell:
    """Limits a cell to the runs in which neither system flushes."""
    return lambda run: cell(run) if (run.header['nodes'], run.header['secure']) == setup and '--unflushed' in run.header['arguments'] else None


def _flushing(file_system: str, volume: str, partitions: int) -> list[Cell]:
    def cell(variant: durability.Variant, run: Results) -> str | None:
        results = durability_report.Cell(file_system, volume, partitions, run.lines)
        clients = [durability.JAVA] if variant == durability.RABBITMQ else [durability.JAVA, durability.NATIVE]
        return _joined((results.median(variant, client, 'records_per_s') for client in clients), 1000)

    return [lambda run, variant=variant: cell(variant, run) for variant in durability.VARIANTS]


def _cpu(*workloads: str) -> list[Cell]:
    def cell(run: Results) -> str | None:
        ratios = sorted({round(ratio, 2) for workload in workloads if (ratio := run.cpu_ratio(workload, 'kafka'))})
        return _joined(ratios[:1] + ratios[1:][-1:], separator=' to ')

    return [_unflushed(ONE_NODE, cell), _unflushed(SECURED_CLUSTER, cell)]


def _idle_cpu(run: Results) -> str | None:
    milena, kafka = (run.median('warm', 'idle', side, 'cpu_ms_per_s') for side in SIDES)
    return _number(milena / kafka) if milena and kafka else None


def _pair(setup: tuple[int, bool], workload: str, figure: str, divisor: float = 1) -> Cell:
    return _unflushed(setup, lambda run: _joined((run.latest(workload, side, figure) for side in SIDES), divisor))


def _throughput(setup: tuple[int, bool]) -> list[Cell]:
    return [_pair(setup, '1k-6p-all', 'records_per_s'), _pair(setup, '1k-6p-all', 'rss_peak_mib')]


def _partitions(figure: str) -> list[Cell]:
    def cell(run: Results) -> str | None:
        found = [sides for name, sides in run.partitions.items() if re.fullmatch(figure, name)]
        return _joined(found[0].get(side, [None])[-1] for side in SIDES) if found and run.header['nodes'] == 1 else None

    return [cell]


def _last(workload: str, side: str, figure: str) -> Cell:
    """The last pass on one node, without a delay in the network."""
    return lambda run: _joined([line[figure] for line in run.lines if (line['workload'], line['side']) == (workload, side) and figure in line
                                and not line.get('rtt_ms') and run.header['nodes'] == 1][-1:])


def _seconds(job: str, encoding: str, interface: str, items: int) -> Cell:
    names = {row.name for row in interfaces.ROWS if (row.job, row.encoding, row.interface) == (job, encoding, interface)}
    return lambda run: _joined([line['wall_s'] for line in run.lines if line['workload'] in names and line.get('items') == items][-1:])


def _transfer(job: str) -> list[Cell]:
    ways = [(interfaces.PLAIN, 'cli'), *((encoding, 'cli') for encoding in interfaces.SCHEMAS), (interfaces.PLAIN, 'tools'), (interfaces.PLAIN, 'kcat')]
    return [_seconds(job, encoding, interface, interfaces.FILES[-1]) for encoding, interface in ways]


def _job(job: str, encoding: str, items: int) -> list[Cell]:
    return [_seconds(job, encoding, interface, items) for interface in ('cli', 'tools', 'kcat', 'http', 'rest', 'console')]


ROWS: dict[str, list[Cell]] = {  # by the start of the row's first cell
    **{f'{title}, {volume}, {partitions:,} ': _flushing(title.lower(), volume, partitions)
       for title in ('ext4', 'XFS') for volume in durability.VOLUMES for partitions in (durability.FEW, durability.MANY)},
    'Producing 1 KiB records at full speed': _cpu('1k-1p-acks1', '1k-6p-acks1', '1k-1p-all', '1k-6p-all'),
    '5,000 records/s with one consumer': _cpu('paced-5k/s-1k-6p-all'),
    '20 MB/s with eight consumers': _cpu('busy-fan-out-8-java'),
    'One small record per request': _cpu('requests-100b-1p-all'),
    'Flushing every write': _cpu('1k-6p-all-fsync'),
    'Transactions of 100 records': _cpu('transactions-100-100b-6p'),
    'Offset commits of 100 groups': _cpu('busy-commits'),
    'Reading a backlog from the page cache': _cpu('read-1k-6p-all'),
    'Reading a backlog from the disk': _cpu('busy-cold-read-java'),
    'Idle': [_unflushed(setup, _idle_cpu) for setup in (ONE_NODE, SECURED_CLUSTER)],
    'Acknowledgements at 20 MB/s': [_pair(ONE_NODE, 'busy-fan-out-8-java', 'ack_p99_us', 1000)],
    'Acknowledgements at 5,000 records/s': [_pair(SECURED_CLUSTER, 'paced-5k/s-1k-6p-all', 'ack_p99_us', 1000)],
    'The commit of a transaction': [_pair(ONE_NODE, 'transactions-100-100b-6p', 'ack_p99_us', 1000)],
    'One node': _throughput(ONE_NODE),
    'Three secured nodes': _throughput(SECURED_CLUSTER),
    '`produce`': _transfer('produce'),
    '`consume`': _transfer('consume'),
    'Producing one record': _job('produce', interfaces.PLAIN, 1),
    'Producing 500,000 records': _job('produce', interfaces.PLAIN, 500_000),
    'Consuming one record': _job('consume', interfaces.PLAIN, 1),
    'Consuming 500,000 records': _job('consume', interfaces.PLAIN, 500_000),
    'Searching 500,000 records': _job('search', interfaces.PLAIN, 500_000),
    'Taking 100,000 jobs': _job('queue', interfaces.PLAIN, 100_000),
    'Listing 10 topics': _job('topics', '', 10),
    'Listing 10,000 topics': _job('topics', '', 10_000),
    'Listing 10,000 groups': _job('groups', '', 10_000),
    'Listing 2,000 subjects': _job('subjects', '', 2_000),
    "Debezium's source": [_last(pipeline.NAME, side, 'rows_per_s') for side in ('milena', pipeline.APACHE)],
    'Jobs/s in batches': [_last(groups.QUORUM_BATCHES, side, 'records_per_s') for side in ('milena', 'rabbitmq')],
    'Jobs/s one at a time': [_last(groups.QUORUM_SINGLE_JOBS, side, 'records_per_s') for side in ('milena', 'rabbitmq')],
    'One consumer reads from MinIO': [_last(tier.HISTORY, 'milena', figure) for figure in ('remote_mb_per_s', 'local_mb_per_s')],
    'A link and MirrorMaker 2': [_last(link.CATCH_UP, side, 'mb_per_s') for side in ('milena', 'mirror-maker')],
    'The same in CPU seconds per GB': [_last(link.CATCH_UP, side, 'cpu_s_per_gb') for side in ('milena', 'mirror-maker')],
    'Creating 5,000 of them': _partitions(r'.* with 5000 partitions: creation, s'),
    'Restart after a clean shutdown': _partitions('restart to first acknowledged record, s'),
    'Restart after `kill -9`': _partitions('restart after kill -9, s')}


def updated(page: str, run: Results) -> str:
    """Returns the page with the figures of a run, or raises ValueError if a row of ROWS is not on it."""
    for label, cells in ROWS.items():
        rows = list(re.finditer(rf'(?m)^\| {re.escape(label)}.*\|$', page))
        if len(rows) != 1 or len(old := rows[0].group().split('|')[1:-1]) != len(cells) + 1:
            raise ValueError(f'{PAGE} must have one row that begins with "{label}" and has {len(cells)} figures')
        new = [f' {text} ' if (text := cell(run)) else kept for cell, kept in zip(cells, old[1:], strict=True)]
        page = page[:rows[0].start()] + '|'.join(['', old[0], *new, '']) + page[rows[0].end():]
    return page


def main(paths: list[str]) -> str | None:
    if not paths:
        return __doc__
    page = PAGE.read_text(encoding='utf-8')
    for path in paths:
        run = Results([path])
        if run.header['previous'] or run.header['monitored']:
            return f'{path} compares Milena with itself, but the page compares it with other systems'
        page = updated(page, run)
    PAGE.write_text(page, encoding='utf-8')
    return None


if __name__ == '__main__':
    sys.exit(main(sys.argv[1:]))
