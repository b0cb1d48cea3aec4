"""Copies a PostgreSQL table to another, with the same two connectors in Milena's worker and in Apache's. See bench/README.md."""
import contextlib
import json
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import machine
import postgres
import wire
from sides import Milena, SideFailed
from tools import HOME, KAFKA_JVM_FLAGS

NAME, APACHE = 'pipeline', 'apache'
ROWS, WARM_UP_ROUNDS, TIMEOUT_S, PAUSE_S = 200_000, 2, 300, 0.1
DATABASE_PORT_OFFSET, WORKER_PORT_OFFSET = 4, 5
TOPIC = 'db.public.orders'

Sql = Callable[[str], str]
Connectors = dict[str, dict[str, str]]


def _connectors(port: int) -> Connectors:
    """Returns the settings of examples/database-to-database, and those that Apache's worker needs to run them."""
    return {
        'source': {'connector.class': 'io.debezium.connector.postgresql.PostgresConnector', 'database.hostname': '127.0.0.1', 'database.port': str(port),
                   'database.user': 'postgres', 'database.dbname': 'postgres', 'plugin.name': 'pgoutput', 'table.include.list': 'public.orders', 'topic.prefix': 'db',
                   'transforms': 'unwrap', 'transforms.unwrap.type': 'io.debezium.transforms.ExtractNewRecordState',
                   'transforms.unwrap.delete.tombstone.handling.mode': 'delete-to-tombstone', 'transforms.unwrap.replace.null.with.default': 'false'},
        'sink': {'connector.class': 'io.debezium.connector.jdbc.JdbcSinkConnector', 'topics': TOPIC, 'connection.url': f'jdbc:postgresql://127.0.0.1:{port}/postgres',
                 'connection.username': 'postgres', 'collection.name.format': 'copy', 'insert.mode': 'upsert', 'primary.key.mode': 'record_key',
                 'delete.enabled': 'true', 'schema.evolution': 'basic'}}


def measure(node: Milena, passes: int, scale: float) -> Iterator[dict[str, Any]]:
    """Yields the figures of each pass. Each worker gets a new node and a new database."""
    plugins, rows, port = Path(node.directory).parent.parent / 'plugins', max(1000, round(ROWS * scale)), node.port + DATABASE_PORT_OFFSET
    if not plugins.exists():
        subprocess.run([Path(HOME, 'bin', 'milena'), 'connect', 'install', 'debezium-postgres', 'jdbc', '--plugins', plugins], stdout=2, check=True)
    for side, worker in (APACHE, _apache_worker), ('milena', _milena_worker):
        node.kill()
        node.wipe()
        node.start('first')
        with postgres.server(port) as sql:
            sql('CREATE TABLE orders (id bigint PRIMARY KEY, customer int NOT NULL, status text NOT NULL, total numeric(12, 2) NOT NULL, note text);'
                'CREATE TABLE copy (LIKE orders INCLUDING ALL)')
            with worker(node, plugins, _connectors(port)) as pid:
                _copy(sql, 1, 1)
                for number in range(1 - WARM_UP_ROUNDS, passes + 1):
                    before_s = machine.cpu_seconds(pid)
                    seconds = _copy(sql, int(sql('SELECT max(id) FROM orders')) + 1, rows)
                    if number > 0:
                        yield {'pass': number, 'side': side, 'rows_per_s': round(rows / seconds),
                               'cpu_s_per_million': round((machine.cpu_seconds(pid) - before_s) / rows * 1e6, 1)}
            if differing := int(sql('SELECT count(*) FROM (TABLE orders EXCEPT TABLE copy) missing')):
                raise SideFailed(f'the worker of {side} has not copied {differing} rows exactly')


def _copy(sql: Sql, first_id: int, rows: int) -> float:
    """Inserts rows, and returns the seconds from their commit until the copy has the last one."""
    last_id = first_id + rows - 1
    sql(f"INSERT INTO orders SELECT n, n % 10000, 'paid', n % 100000 / 100.0, md5(n::text) FROM generate_series({first_id}, {last_id}) n")
    started_at = time.monotonic()
    # One session waits, because starting psql for each check would take CPU from the worker.
    sql(f"SET statement_timeout = '{TIMEOUT_S}s'; "
        f'DO $$ BEGIN WHILE NOT EXISTS (SELECT FROM copy WHERE id = {last_id}) LOOP COMMIT; PERFORM pg_sleep({PAUSE_S}); END LOOP; END $$')
    return time.monotonic() - started_at


@contextlib.contextmanager
def _milena_worker(node: Milena, plugins: Path, connectors: Connectors) -> Iterator[int]:
    data, files = Path(node.directory, 'worker'), Path(node.directory, 'pipelines')
    files.mkdir()
    for name, settings in connectors.items():
        (files / f'{name}.json').write_text(json.dumps({'name': name, 'config': settings}))
    command = [Path(HOME, 'bin', 'milena'), 'connect', 'start', '--daemon', '--bootstrap', str(node.endpoint), '--data', data, '--plugins', plugins, '--dir', files,
               '--listen', f'127.0.0.1:{node.port + WORKER_PORT_OFFSET}', '--output', 'json']
    pid = json.loads(subprocess.check_output(command, stdin=subprocess.DEVNULL))['pid']
    try:
        yield pid
    finally:
        subprocess.run([Path(HOME, 'bin', 'milena'), 'connect', 'stop', '--data', data], stdout=subprocess.DEVNULL, check=False)


@contextlib.contextmanager
def _apache_worker(node: Milena, plugins: Path, connectors: Connectors) -> Iterator[int]:
    """Runs a worker with the settings and the JVM flags of Kafka's distribution."""
    url, settings = f'http://127.0.0.1:{node.port + WORKER_PORT_OFFSET}', Path(node.directory, 'connect-distributed.properties')
    settings.write_text('\n'.join([
        f'bootstrap.servers={node.endpoint}', 'group.id=connect-cluster', f'listeners={url}', f'plugin.path={plugins}', 'offset.flush.interval.ms=10000',
        *(f'{part}.converter=org.apache.kafka.connect.json.JsonConverter' for part in ('key', 'value')),
        *(f'{store}.storage.topic=connect-{store}\n{store}.storage.replication.factor=1' for store in ('offset', 'config', 'status')), '']))
    wire.create_topic(node.endpoint, TOPIC, 1)
    command = [node.tools.java, '-Xms256M', '-Xmx2G', *KAFKA_JVM_FLAGS, '-cp', node.tools.jars('mirror-maker'), 'org.apache.kafka.connect.cli.ConnectDistributed', settings]
    with settings.with_suffix('.log').open('wb') as log, subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log) as worker:
        try:
            for name, config in connectors.items():
                _create(worker, f'{url}/connectors/{name}/config', config)
            yield worker.pid
        finally:
            worker.kill()


def _create(worker: subprocess.Popen, url: str, config: dict[str, str]) -> None:
    """Creates a connector once the worker has started."""
    request = urllib.request.Request(url, json.dumps(config).encode(), {'Content-Type': 'application/json'}, method='PUT')
    deadline = time.monotonic() + TIMEOUT_S
    while True:
        try:
            urllib.request.urlopen(request, timeout=TIMEOUT_S).close()
        except urllib.error.URLError as failure:
            is_rejected = isinstance(failure, urllib.error.HTTPError) and failure.code == 400
            if is_rejected or worker.poll() is not None or time.monotonic() > deadline:
                raise SideFailed(f"Apache's worker has not created a connector: {failure.read().decode() if is_rejected else failure}") from None
            time.sleep(0.5)
        else:
            return
