"""The engines that run the Nexmark queries: Milena's SQL server, plain Flink SQL and Kafka Streams."""
import contextlib
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple, Protocol

import sql
from nexmark_events import AUCTION, COLUMNS, SIDE_INPUT
from tools import HERE, ToolFailed, read_report

DIRECTORY = Path(HERE, 'nexmark')


class Query(NamedTuple):
    name: str
    key: str  # the key columns of a table, or nothing for a stream
    text: str


def queries(dialect: str) -> dict[str, Query]:
    sections = re.findall(r'^-- (q\d+)(?: \((.*?)\))?.*\n([^;]+);', (DIRECTORY / f'{dialect}.sql').read_text(), re.MULTILINE)
    return {name: Query(name, key, ' '.join(text.split())) for name, key, text in sections}


class Engine(Protocol):
    name: str
    pids: list[int]

    def supports(self, query: Query) -> bool: ...

    def start(self, query: Query, topic: str) -> None:
        """Starts a query that writes to an existing topic exactly once."""

    def stop(self) -> None: ...


class MilenaSql:
    name = 'milena'

    def __init__(self, server: sql.Server) -> None:
        server.start()
        self._server, self._queries, self.pids = server, queries('milena'), server.pids
        for name in COLUMNS.keys() - {SIDE_INPUT}:
            self._declare('STREAM', name, name)
        self._declare('TABLE', 'auctions', AUCTION)
        self._declare('TABLE', SIDE_INPUT, SIDE_INPUT)

    def _declare(self, kind: str, name: str, topic: str) -> None:
        columns = COLUMNS[topic].replace('id BIGINT', 'id BIGINT PRIMARY KEY', 1) if kind == 'TABLE' else COLUMNS[topic]
        time = '' if topic == SIDE_INPUT else ", TIMESTAMP = 'date_time'"
        self._server.execute(f"CREATE {kind} {name} ({columns}) WITH (KAFKA_TOPIC = '{topic}', FORMAT = 'JSON'{time})")

    def supports(self, query: Query) -> bool:
        return query.name in self._queries

    def start(self, query: Query, topic: str) -> None:
        text = self._queries[query.name].text
        has_key = query.key or ' JOIN ' in text
        self._server.execute(f"CREATE {'TABLE' if query.key else 'STREAM'} `{topic}` WITH (FORMAT = 'JSON'{', WRAP_SINGLE_KEY = true' if has_key else ''}) AS {text}")

    def stop(self) -> None:
        self._server.execute('TERMINATE ALL')


class _Program:
    """A Java program that responds to each line of its input."""

    def __init__(self, process: subprocess.Popen) -> None:
        self._process, self.pids = process, [process.pid]

    def _send(self, line: str) -> None:
        print(line, file=self._process.stdin)
        if error := read_report(self._process).get('error'):
            raise ToolFailed(error)

    def stop(self) -> None:
        self._send('stop')


class PlainFlink(_Program):
    name, profile = 'flink', 'flink'

    def __init__(self, process: subprocess.Popen, bootstrap: str) -> None:
        super().__init__(process)
        self._queries, self._cluster = queries('flink'), f"'properties.bootstrap.servers' = '{bootstrap}'"
        for name, columns in COLUMNS.items():
            time = '' if name == SIDE_INPUT else ", ts AS TO_TIMESTAMP_LTZ(date_time, 3), WATERMARK FOR ts AS ts - INTERVAL '4' SECOND"
            self._send(f"CREATE TABLE {name} ({columns.replace(',', ' NOT NULL,')}{time}) WITH ('connector' = 'kafka', 'topic' = '{name}', {self._cluster}, "
                       "'format' = 'json', 'scan.startup.mode' = 'earliest-offset', 'properties.isolation.level' = 'read_committed')")

    def supports(self, query: Query) -> bool:
        return query.name in self._queries

    def start(self, query: Query, topic: str) -> None:
        key, formats = '', "'connector' = 'kafka', 'format' = 'json'"
        if query.key:
            key = f'(PRIMARY KEY ({query.key}) NOT ENFORCED)'
            formats = "'connector' = 'upsert-kafka', 'key.format' = 'json', 'value.format' = 'json'"
        self._send(f"CREATE TABLE `{topic}` {key} WITH ({formats}, 'topic' = '{topic}', {self._cluster}, 'sink.delivery-guarantee' = 'exactly-once', "
                   f"'sink.transactional-id-prefix' = '{topic}', 'sink.transaction-naming-strategy' = 'POOLING', "
                   f"'properties.transaction.timeout.ms' = '900000') AS {self._queries[query.name].text}")


class PlainStreams(_Program):
    name, profile = 'streams', 'streams'

    def __init__(self, process: subprocess.Popen, _bootstrap: str) -> None:
        super().__init__(process)
        self.stop()  # waits until the program has been compiled

    def supports(self, query: Query) -> bool:
        return query.name in ('q17', 'q20')

    def start(self, query: Query, topic: str) -> None:
        self._send(f'{query.name} {topic}')


@contextlib.contextmanager
def peer(kind: type[PlainFlink | PlainStreams], server: sql.Server, directory: Path, parallelism: int) -> Iterator[Engine]:
    """Starts a peer, with the heap and the garbage collector of Milena's SQL server."""
    tools, bootstrap = server.node.tools, server.node.bootstrap_servers
    command = [tools.java, '-Xmx1g', '-XX:+UseSerialGC', '--sun-misc-unsafe-memory-access=allow', '--enable-native-access=ALL-UNNAMED',
               '-cp', tools.jars(kind.profile), DIRECTORY / f'{kind.__name__}.java', directory, str(parallelism), bootstrap]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1) as process:
        try:
            yield kind(process, bootstrap)
        finally:
            process.kill()
