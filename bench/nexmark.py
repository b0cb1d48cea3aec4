"""Runs the Nexmark queries as persistent queries, checks them against PostgreSQL, and compares their cost with peers. See bench/README.md."""
import argparse
import contextlib
import json
import os
import statistics
import subprocess
import tempfile
import time
from collections import Counter
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import machine
import nexmark_engines as engines
import nexmark_events as events
import postgres
import sql
import wire
from nexmark_engines import Engine, Query
from tools import ToolFailed

Figures = dict[str, Any]
Row = dict[str, Any]

NAME = 'sql-nexmark'
EXPECTED = engines.queries('postgres')
NAMES = [f'{NAME}-{name}' for name in EXPECTED]
EVENTS, PARTITIONS = 1_000_000, 4
POLL_S, QUIET_S, STALL_S = 0.05, 1, 60
MEAN_RATIO, QUERY_RATIO, STREAMS_RATIO = 1.0, 0.7, 2


def run(server: sql.Server, names: list[str], options: argparse.Namespace) -> Iterator[Figures]:
    """Yields the figures of each selected query on each engine. The engines run one after the other."""
    count = max(1, round(EVENTS * options.scale / events.ROUND)) * events.ROUND
    selected = [EXPECTED[name.removeprefix(f'{NAME}-')] for name in names]
    with postgres.server() as psql, tempfile.TemporaryDirectory(dir=Path(server.node.directory).parent) as directory:
        _load(server.node.endpoint, psql, options.seed, count)
        starters = [lambda: contextlib.nullcontext(engines.MilenaSql(server))]
        if len(options.sides) > 1:
            parallelism = min(PARTITIONS, len(os.sched_getaffinity(0)))
            starters += [lambda kind=kind: engines.peer(kind, server, Path(directory), parallelism) for kind in (engines.PlainFlink, engines.PlainStreams)]
        for start in starters:
            with start() as engine:
                for number in range(1, options.passes + 1):
                    for query in filter(engine.supports, selected):
                        expected = _expected(psql, query, count)
                        figures = _measure(server.node.endpoint, engine, query, f'{engine.name}-{query.name}-{number}', expected)
                        yield {'pass': number, 'side': engine.name, 'query': query.name, 'events': count, 'seed': options.seed, **figures}


def _load(endpoint: wire.Endpoint, psql: Callable[[str], str], seed: int, count: int) -> None:
    """Stores the same events in topics and in PostgreSQL. Each topic's events go to its partitions in turn."""
    by_kind: dict[str, list[events.Event]] = {kind: [] for kind in events.COLUMNS}
    for kind, event in events.generate(seed, count, closing_rounds=PARTITIONS):
        by_kind[kind].append(event)
    for kind, rows in by_kind.items():
        wire.create_topic(endpoint, kind, PARTITIONS)
        for index in range(PARTITIONS):
            lines = ''.join(f"{row.get('id', '')}\t{json.dumps(row, separators=(',', ':'))}\n" for row in rows[index::PARTITIONS])
            subprocess.run(['kcat', '-P', '-Z', '-K\t', '-b', str(endpoint), '-t', kind, '-p', str(index)], input=lines, text=True, check=True)
        values = ''.join('\t'.join(map(str, row.values())) + '\n' for row in rows)
        psql(f'CREATE UNLOGGED TABLE {kind} ({events.COLUMNS[kind]}); COPY {kind} FROM STDIN;\n{values}\\.\nANALYZE {kind}')


def _expected(psql: Callable[[str], str], query: Query, count: int) -> list[Row]:
    output = psql(f'\\set closing {events.closing_time_ms(count)}\nSELECT to_json(result) FROM ({query.text}) result')
    return [json.loads(line) for line in output.splitlines()]


def _measure(endpoint: wire.Endpoint, engine: Engine, query: Query, topic: str, expected: list[Row]) -> Figures:
    """Measures from the statement to the last commit of a result. That result must equal the expected one."""
    def sample() -> tuple[float, float, float]:
        return time.monotonic(), machine.cpu_seconds(*engine.pids), machine.jit_seconds(*engine.pids)

    columns = list(expected[0]) if expected else []
    wanted = _comparable(expected, columns)
    wire.create_topic(endpoint, topic, PARTITIONS, {'retention.ms': '-1'})
    machine.await_idle(engine.pids, 3)
    before = last = sample()
    try:
        engine.start(query, topic)
    except ToolFailed as rejected:
        return {'error': str(rejected)}
    offsets, first_at, is_checked, actual = [0] * PARTITIONS, None, False, Counter()
    try:
        while (quiet_s := time.monotonic() - last[0]) < STALL_S:
            if (current := wire.last_stable_offsets(endpoint, topic, range(PARTITIONS))) != offsets:
                offsets, last, is_checked = current, sample(), False
                first_at = first_at or last[0]
            elif quiet_s > QUIET_S and not is_checked:
                actual, is_checked = _comparable(_result(endpoint, topic, query), columns), True
                # The last commit may have come during the check.
                if actual == wanted and wire.last_stable_offsets(endpoint, topic, range(PARTITIONS)) == offsets:
                    took_s, cpu_s, jit_s = (round(end - start, 2) for start, end in zip(before, last, strict=True))
                    return {'rows': len(expected), 'took_s': took_s, 'writing_s': round(last[0] - (first_at or last[0]), 2), 'cpu_s': cpu_s,
                            'cpu_s_without_jit': round(cpu_s - jit_s, 2)}
                continue
            time.sleep(POLL_S)
        return {'error': f'{_describe(wanted - actual)} are missing, and {_describe(actual - wanted)} are wrong'}
    finally:
        engine.stop()
        wire.delete_topic(endpoint, topic)


def _describe(rows: Counter) -> str:
    return f'{rows.total()} rows' + (f', such as {next(iter(rows))},' if rows else '')


def _result(endpoint: wire.Endpoint, topic: str, query: Query) -> list[Row]:
    """Returns the committed rows of a stream, or the current rows of a table."""
    output = subprocess.check_output(['kcat', '-C', '-e', '-q', '-b', str(endpoint), '-t', topic, '-f', '%k\t%s\n'], text=True)
    records = [line.split('\t') for line in output.splitlines()]
    objects = (json.loads(key or '{}') | json.loads(value) for key, value in (dict(records).items() if query.key else records) if value)
    return [{name.lower(): value for name, value in fields.items()} for fields in objects]


def _comparable(rows: list[Row], columns: list[str]) -> Counter:
    """Ignores the order of the rows, and the digits after the third decimal place."""
    def normalized(value: object) -> object:
        return round(value, 3) if isinstance(value, float) else value

    return Counter(tuple(normalized(row.get(column)) for column in columns) for row in rows)


def rows(lines: list[Figures]) -> list[str]:
    """Returns the table of each query's last pass, and the ratios against the targets."""
    last = {(line['side'], line['query']): line for line in lines if line['workload'] == NAME}
    names = [name for name in EXPECTED if ('milena', name) in last]

    def cell(side: str, name: str) -> str:
        line = last.get((side, name))
        return '-' if not line else 'wrong or rejected' if 'error' in line else f"{line['events'] / max(line['cpu_s'], 0.01):,.0f}"

    def ratio(side: str, name: str, cost: str, peer_cost: str = '') -> float | None:
        own, other = last['milena', name].get(cost), last.get((side, name), {}).get(peer_cost or cost)
        return other / own if own and other else None

    def judged(value: float | None, target: float) -> str:
        return '-' if value is None else f'{value:.2f}' if value >= target else f'**{value:.2f}** missed'

    head = (f'| Nexmark | Milena, events per CPU second | Flink SQL | ratio, ≥ {QUERY_RATIO} | without JIT compiler threads '
            f'| throughput against Kafka Streams, ≥ {STREAMS_RATIO} |')
    table = ['', head, '|---|---|---|---|---|---|']
    costs = 'cpu_s', 'cpu_s_without_jit'
    for name in names:
        against_flink = ' | '.join(judged(ratio('flink', name, cost), QUERY_RATIO) for cost in costs)
        against_streams = judged(ratio('streams', name, 'took_s', 'writing_s'), STREAMS_RATIO)
        table.append(f"| {name} | {cell('milena', name)} | {cell('flink', name)} | {against_flink} | {against_streams} |")
    known = [[value for name in names if (value := ratio('flink', name, cost))] for cost in costs]
    means = ' | '.join(judged(statistics.geometric_mean(values) if values else None, MEAN_RATIO) for values in known)
    right = sum('error' not in last['milena', name] for name in names)
    table.append(f'| geometric mean, ≥ {MEAN_RATIO} | {right} of {len(names)} are right | | {means} | |')
    errors = [f"\nFAILED: {side}, {name}: {line['error'][:300]}" for (side, name), line in last.items() if 'error' in line]
    return table + errors if names else []
