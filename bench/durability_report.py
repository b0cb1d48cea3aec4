"""The tables of the durability workloads: their figures, and their ratios against the targets."""
import statistics
from collections.abc import Callable
from typing import NamedTuple

import durability
from durability import (
    JAVA,
    KAFKA,
    KAFKA_FLUSH,
    LATENCY,
    MILENA,
    NATIVE,
    RABBITMQ,
    REPLICATED,
    RESTART,
    Figures,
    Variant,
    Workload,
)


class Cell(NamedTuple):
    """The results for one file system, volume and number of partitions."""

    file_system: str
    volume: str
    partitions: int
    lines: list[Figures]

    @property
    def title(self) -> str:
        return f'{self.file_system}, {self.volume}, {self.partitions}'

    def median(self, variant: Variant, measure: str, figure: str) -> float | None:
        name = Workload(self.file_system, self.volume, self.partitions, measure).name
        values = [line[figure] for line in self.lines if (line['workload'], line['side']) == (name, variant.name) and figure in line]
        return statistics.median(values) if values else None

    def throughput_ratio(self, client: str, *peers: Variant) -> float | None:
        """Compares Milena with the fastest of the peers that ran."""
        milena, *others = (self.median(variant, client, 'records_per_s') for variant in (MILENA, *peers))
        return milena / max(filter(None, others)) if milena is not None and any(others) else None

    def added_syncs(self, figure: str) -> float | None:
        flushed, unflushed = (self.median(variant, LATENCY, figure) for variant in (MILENA, REPLICATED))
        return (flushed - unflushed) / self.median(MILENA, LATENCY, 'sync_us') if flushed and unflushed else None

    def added_restart_s(self, until: str) -> float | None:
        loaded, light = (self.median(MILENA, RESTART, f'{load}_{until}_s') for load in ('loaded', 'light'))
        return loaded - light if loaded and light else None


class Target(NamedTuple):
    title: str
    value: Callable[[Cell], float | None]
    limit: float
    at_least: bool = True

    def row(self, cells: list[Cell]) -> list[str]:
        return [self.title, f'{"≥" if self.at_least else "≤"} {self.limit:g}', *(self._text(self.value(cell)) for cell in cells)]

    def _text(self, value: float | None) -> str:
        if value is None:
            return '-'
        is_met = value >= self.limit if self.at_least else value <= self.limit
        return f'{value:.2f}' if is_met else f'**{value:.2f}** missed'


TARGETS = [
    Target('throughput against `replicated`, Java', lambda cell: cell.throughput_ratio(JAVA, REPLICATED), 0.8),
    Target('throughput against `replicated`, native', lambda cell: cell.throughput_ratio(NATIVE, REPLICATED), 0.8),
    Target("throughput against Kafka's defaults, Java", lambda cell: cell.throughput_ratio(JAVA, KAFKA), 1.25),
    Target("throughput against Kafka's defaults, native", lambda cell: cell.throughput_ratio(NATIVE, KAFKA), 2),
    Target('throughput against the fastest peer that flushes, Java', lambda cell: cell.throughput_ratio(JAVA, KAFKA_FLUSH, RABBITMQ), 2),
    Target('throughput against `kafka-flush`, native', lambda cell: cell.throughput_ratio(NATIVE, KAFKA_FLUSH), 2),
    Target('ack p99 above `replicated`, in syncs', lambda cell: cell.added_syncs('ack_p99_us'), 3, at_least=False),
    Target('the same, p99.9', lambda cell: cell.added_syncs('ack_p999_us'), 3, at_least=False),
    Target('first record after a power failure, s more under load', lambda cell: cell.added_restart_s('first'), 2, at_least=False),
    Target('the same, a record in every partition', lambda cell: cell.added_restart_s('all'), 2, at_least=False),
]

COLUMNS = [  # title, measure, figure, divisor, decimal places
    ('Java: records/s', JAVA, 'records_per_s', 1, 0), ('broker CPU, µs/record', JAVA, 'cpu_s_per_million', 1, 1),
    ('native: records/s', NATIVE, 'records_per_s', 1, 0), ('broker CPU, µs/record', NATIVE, 'cpu_s_per_million', 1, 1),
    ('ack p99, ms', LATENCY, 'ack_p99_us', 1000, 1), ('p99.9', LATENCY, 'ack_p999_us', 1000, 1), ('one sync', LATENCY, 'sync_us', 1000, 2),
    ('restart, s: little load', RESTART, 'light_first_s', 1, 2), ('under load', RESTART, 'loaded_first_s', 1, 2)]


def _figures(cell: Cell, variant: Variant) -> list[str]:
    return ['-' if (value := cell.median(variant, measure, figure)) is None else f'{value / divisor:.{places}f}'
            for _, measure, figure, divisor, places in COLUMNS]


def _table(header: list[str], body: list[list[str]]) -> list[str]:
    return ['', *(f'| {" | ".join(row)} |' for row in (header, ['---'] * len(header), *body))] if body else []


def rows(lines: list[Figures]) -> list[str]:
    lines = [line for line in lines if line['kind'] == durability.NAME]
    measured = {line['workload'] for line in lines if 'skipped' not in line}
    cells = [Cell(*key, lines) for key in dict.fromkeys(workload[:3] for workload in durability.WORKLOADS if workload.name in measured)]
    figures = [[cell.title, variant.name, *texts] for cell in cells for variant in durability.VARIANTS if set(texts := _figures(cell, variant)) != {'-'}]
    ratios = [target.row(cells) for target in TARGETS if any(target.value(cell) is not None for cell in cells)]
    notes = [f'\nSkipped: {line["side"]} in {line["workload"]}: {line["skipped"]}' for line in lines if 'skipped' in line]
    if any(line.get('direct_io') is False for line in lines):
        notes.append('\nThe loop devices could not use direct I/O, so the records passed through the page cache twice.')
    return (_table(['disk, partitions', 'side', *(column[0] for column in COLUMNS)], figures)
            + _table(['Milena on its defaults', 'target', *(cell.title for cell in cells)], ratios) + notes)
