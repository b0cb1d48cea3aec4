"""The workloads for the SQL server. Each yields its results as dictionaries. See bench/README.md."""
import contextlib
import http.client
import json
import os
import signal
import statistics
import subprocess
import tempfile
import time
import urllib.parse
from pathlib import Path

import machine
import wire
from sides import SideFailed
from tools import HOME, ToolFailed, read_report

FIRST_ROW, MEMORY, PULL, FILTER, GROUP_BY = NAMES = 'sql-first-row', 'sql-memory', 'sql-pull', 'sql-filter', 'sql-group-by'

PARTITIONS, CUSTOMERS = 3, 1000  # SqlLoad.java has the same number of customers
COLUMNS = 'id BIGINT, customer STRING, product STRING, amount BIGINT, created BIGINT'
REQUEST_TIMEOUT_S = 300
FILTER_RECORDS_PER_S = 200

# Five queries without state, four aggregates and a join.
SMALL_QUERIES = [
    *('CREATE STREAM small_%d AS SELECT id, customer, amount FROM small WHERE amount > %d' % (number, 10 * number) for number in range(5)),
    'CREATE TABLE small_totals AS SELECT customer, SUM(amount) AS total FROM small GROUP BY customer',
    'CREATE TABLE small_counts AS SELECT product, COUNT(*) AS orders FROM small GROUP BY product',
    'CREATE TABLE small_latest AS SELECT customer, LATEST_BY_OFFSET(product) AS product FROM small GROUP BY customer',
    'CREATE TABLE small_minutes AS SELECT product, COUNT(*) AS orders FROM small WINDOW TUMBLING (SIZE 1 MINUTE) GROUP BY product',
    'CREATE STREAM small_joined AS SELECT s.customer, s.id, t.total FROM small s JOIN small_totals t ON s.customer = t.customer',
]


class Server:
    """The SQL server of a node, managed through bin/milena as a user would."""

    def __init__(self, node):
        self.node = node
        self.directory = Path(node.directory + '-sql')
        self._connection = None

    def command(self, *arguments):
        return [os.path.join(HOME, 'bin', 'milena'), 'sql', *arguments, '--data', str(self.directory)]

    def _run(self, *arguments):
        if subprocess.run(self.command(*arguments), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL).returncode:
            raise SideFailed('bin/milena sql %s failed: see its output above' % arguments[0])

    def _pid(self, name):
        """Returns the ID of a running process. The file can be stale, so the process must have the directory as an argument."""
        with contextlib.suppress(OSError, ValueError):
            pid = int((self.directory / (name + '.pid')).read_text())
            if bytes(self.directory) in Path('/proc/%d/cmdline' % pid).read_bytes().split(b'\0'):
                return pid
        return None

    @property
    def pids(self):
        """The processes of the supervisor and the server."""
        return [pid for pid in map(self._pid, ('supervisor', 'server')) if pid]

    def start(self):
        if not self.pids:
            self._run('start', '--daemon', '--bootstrap', self.node.bootstrap_servers)

    def stop(self):
        """Stops the server normally, which lets it write its startup cache."""
        self._connection = None
        if self.pids:
            self._run('stop')

    def kill(self):
        self._connection = None
        for pid in self.pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
            machine.await_exit(pid, 30)

    def _post(self, path, body):
        ready = dict(line.split('=', 1) for line in (self.directory / 'server.ready').read_text().splitlines() if '=' in line)
        self._connection = self._connection or http.client.HTTPConnection(urllib.parse.urlsplit(ready['url']).netloc, timeout=REQUEST_TIMEOUT_S)
        self._connection.request('POST', path, json.dumps(body).encode(), {'Authorization': 'Bearer ' + ready['token'], 'Content-Type': 'application/json'})
        response = self._connection.getresponse()
        text = response.read().decode()
        if response.status != 200:
            raise ToolFailed('the SQL server rejected %s: %s' % (body, text))
        return text

    def execute(self, statement):
        """Returns the result of a statement that returns no rows."""
        self._connection = None  # the server closes idle connections
        return json.loads(self._post('/ksql', {'ksql': statement + ';'}))

    def query(self, statement, reuse_connection=False):
        """Returns the rows of a query."""
        self._connection = self._connection if reuse_connection else None
        _header, *rows = (json.loads(line) for line in self._post('/query-stream', {'sql': statement + ';'}).splitlines() if line.strip())
        if rows and not isinstance(rows[-1], list):
            raise ToolFailed('%s failed: %s' % (statement, rows[-1]))
        return rows

    def await_queries(self, count):
        """Waits until that many persistent queries are running, have no lag, and have taken a checkpoint."""
        deadline = time.monotonic() + REQUEST_TIMEOUT_S
        while True:
            queries = self.execute('SHOW QUERIES')[0]['queries']
            if count == sum(query['state'] == 'RUNNING' and query.get('lag') == 0 and query.get('checkpointAgeMs') is not None for query in queries):
                return
            if time.monotonic() > deadline or any(query['state'] == 'ERROR' for query in queries):
                raise ToolFailed('the persistent queries have not caught up: %s' % queries)
            time.sleep(0.5)


def _load(server, topic, *arguments):
    return server.node.tools.load('SqlLoad', server.node.endpoint, topic, *arguments)


def _create_orders(server, topic, records):
    wire.create_topic(server.node.endpoint, topic, PARTITIONS)
    if records:
        with _load(server, topic, 'fill', records):
            pass


@contextlib.contextmanager
def _stream(server, name, records):
    """Declares a stream of orders, and afterwards terminates all persistent queries."""
    server.start()
    _create_orders(server, name, records)
    server.execute("CREATE STREAM %s (%s) WITH (KAFKA_TOPIC = '%s', VALUE_FORMAT = 'JSON')" % (name, COLUMNS, name))
    try:
        yield
    finally:
        server.execute('TERMINATE ALL')


def first_row(server, passes, scale):
    """Measures the command from its launch to its first row. The topic has no declaration, so its columns are inferred."""
    _create_orders(server, 'recent', CUSTOMERS)
    server.start()  # downloads Flink if necessary
    server.kill()
    yield {'without_cache_s': _time_first_row(server)}
    for number in range(1, passes + 1):
        server.stop()
        stopped_s = _time_first_row(server)
        cpu_s = machine.cpu_seconds(*server.pids)
        yield {'pass': number, 'stopped_s': stopped_s, 'stopped_server_cpu_s': round(cpu_s, 2),
               'running_s': statistics.median(_time_first_row(server) for _ in range(3))}


def _time_first_row(server):
    command = server.command('--bootstrap', server.node.bootstrap_servers, '--output', 'json', '--execute', 'SELECT * FROM recent LIMIT 1')
    machine.await_idle(server.pids + server.node.pids)
    with tempfile.TemporaryFile('w+') as errors:
        started_at = time.monotonic()
        with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=errors, text=True) as shell:
            row = shell.stdout.readline()
            took = time.monotonic() - started_at
            shell.stdout.read()
        if shell.returncode or 'customer' not in row:
            errors.seek(0)
            raise ToolFailed('bin/milena sql printed no row: %s' % errors.read())
    return round(took, 2)


def memory(server, passes, scale):
    """Measures a new server and its supervisor while ten queries process 100 records per second."""
    server.stop()
    with _stream(server, 'small', CUSTOMERS):
        for statement in SMALL_QUERIES:
            server.execute(statement)
        server.await_queries(len(SMALL_QUERIES))
        sampler = machine.Sampler(server.pids)
        sampler.start()
        with _load(server, 'small', 'trickle', max(500, int(2000 * min(1, scale))), 100):
            pass
        server.await_queries(len(SMALL_QUERIES))
        yield {'rss_peak_mib': round(sampler.end()), 'anonymous_mib': round(machine.resident_mib(*server.pids)[1])}


def pull(server, passes, scale):
    """Looks up one key at a time, over one connection, in a table that a persistent query maintains."""
    with _stream(server, 'pulled', 2 * CUSTOMERS):
        server.execute('CREATE TABLE pulled_counts AS SELECT customer, COUNT(*) AS orders FROM pulled GROUP BY customer')
        server.await_queries(1)
        server.query('SELECT * FROM pulled_counts')
        for number in range(1, passes + 1):
            cpu_s = machine.cpu_seconds(*server.pids)
            times = [_time_pull(server, 'customer-%d' % customer) for customer in range(max(100, int(CUSTOMERS * min(1, scale))))]
            percentiles = statistics.quantiles(times, n=100)
            yield {'pass': number, 'p50_ms': round(percentiles[49], 2), 'p99_ms': round(percentiles[98], 2),
                   'server_cpu_ms': round((machine.cpu_seconds(*server.pids) - cpu_s) * 1000 / len(times), 2)}


def _time_pull(server, customer):
    started_at = time.monotonic()
    rows = server.query("SELECT * FROM pulled_counts WHERE customer = '%s'" % customer, reuse_connection=True)
    took = time.monotonic() - started_at
    if rows != [[customer, 2]]:
        raise ToolFailed('the pull query for %s returned %s' % (customer, rows))
    return took * 1000


def persistent_filter(server, passes, scale):
    """Measures from the time when a record is due until a consumer has received its result."""
    with _stream(server, 'filtered', 0):
        server.execute("CREATE STREAM filtered_large WITH (KAFKA_TOPIC = 'filtered-large') AS SELECT * FROM filtered WHERE amount >= 50")
        server.await_queries(1)
        records = FILTER_RECORDS_PER_S * max(2, round(5 * min(1, scale)))
        with _load(server, 'filtered', 'filter', records, FILTER_RECORDS_PER_S, 'filtered-large', passes) as load:
            for number in range(1, passes + 1):
                yield {'pass': number, **read_report(load)}
                load.stdin.write('continue\n')


def group_by(server, passes, scale):
    """Computes the same counts and sums with a one-shot query and with Kafka Streams, each in one JVM for all passes."""
    records = max(10 * CUSTOMERS, int(1_000_000 * scale))
    server.start()
    _create_orders(server, 'orders', records)
    with _load(server, 'orders', 'streams', records, passes) as streams:
        read_report(streams)

        def with_sql():
            rows = server.query('SELECT customer, COUNT(*), SUM(amount) FROM orders GROUP BY customer')
            return {'groups': len(rows), 'records': sum(row[1] for row in rows), 'amount': sum(row[2] for row in rows)}

        def with_streams():
            streams.stdin.write('start\n')
            return read_report(streams)

        sides = [('milena', with_sql, server.pids), ('streams', with_streams, [streams.pid])]
        for number in range(1, passes + 1):
            results = []
            for name, aggregate, pids in sides if number % 2 else sides[::-1]:
                figures = _measure_cpu(pids, server.node.pids, lambda: results.append(aggregate()))
                yield {'pass': number, 'side': name, **figures, **results[-1]}
            if results[0] != results[1] or results[0]['records'] != records:
                raise ToolFailed('the results for %d records differ: %s' % (records, results))


def _measure_cpu(pids, node_pids, work):
    """Measures until the processes have also done the work that they deferred."""
    def sample():
        machine.await_idle(pids)
        return machine.cpu_seconds(*pids), machine.jit_seconds(*pids), machine.cpu_seconds(*node_pids), machine.busy_seconds()[0]

    before, started_at = sample(), time.monotonic()
    work()
    took = time.monotonic() - started_at
    own, jit, node, busy = (end - start for start, end in zip(before, sample()))
    return {'cpu_s': round(own, 2), 'cpu_s_without_jit': round(own - jit, 2), 'took_s': round(took, 2), 'broker_cpu_s': round(node, 2),
            'other_cpu_s': round(busy - own - node, 2)}


WORKLOADS = {FIRST_ROW: first_row, MEMORY: memory, PULL: pull, FILTER: persistent_filter, GROUP_BY: group_by}
