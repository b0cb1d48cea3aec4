"""Times each feature through each interface that offers it, on one node. See bench/README.md."""
import contextlib
import functools
import itertools
import json
import os
import random
import shlex
import shutil
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple

import machine
import wire
from http_load import Client
from sides import Milena
from tools import HOME, ToolFailed

NAME = 'interfaces'
SIZES = {'small': 3, 'usual': 2, 'large': 1}  # how often a row runs; its fastest run counts
DISTINCT_RECORDS, REQUEST_RECORDS, CONNECTIONS, DELETED_VERSIONS = 50_000, 5_000, 16, 5
JSON, V2 = 'application/json', 'application/vnd.kafka.%s.v2+json'

FIELDS = {'id': 'int', 'customer': 'string', 'status': 'string', 'amount': 'double', 'quantity': 'int', 'paid': 'boolean', 'city': 'string', 'note': 'string'}
PROTOBUF_TYPES, JSON_TYPES = {'int': 'int32', 'boolean': 'bool'}, {'int': 'integer', 'double': 'number'}
SCHEMAS = {  # by encoding: the registry's type and the text
    'avro': ('AVRO', json.dumps({'type': 'record', 'name': 'Order', 'fields': [{'name': name, 'type': kind} for name, kind in FIELDS.items()]})),
    'protobuf': ('PROTOBUF', 'syntax = "proto3"; message Order {'
                 + ''.join(f'{PROTOBUF_TYPES.get(kind, kind)} {name} = {number};' for number, (name, kind) in enumerate(FIELDS.items(), 1)) + '}'),
    'jsonschema': ('JSON', json.dumps({'type': 'object', 'required': list(FIELDS),
                                       'properties': {name: {'type': JSON_TYPES.get(kind, kind)} for name, kind in FIELDS.items()}}))}
PLAIN = 'json'

# wrk only knows durations, so the script ends it after a number of responses.
WRK_SCRIPT = '''local left
function init(args) left = tonumber(args[1]); if args[2] then wrk.method, wrk.body, wrk.headers["Content-Type"] = "POST", args[2], "application/json" end end
function response(status) left = left - 1; if status ~= 200 then os.exit(1) elseif left == 0 then print("done"); os.exit(0) end end
'''

Line = dict[str, Any]
Timed = Iterator[Callable[[], object]]  # prepares, yields the part that is timed, and then checks the result


class Row(NamedTuple):
    job: str
    encoding: str  # empty if the job has no records
    interface: str
    size: str
    items: int  # at scale 1

    @property
    def name(self) -> str:
        return '-'.join(filter(None, (NAME, self.job, self.encoding, self.interface, self.size)))


def _require(found: int, expected: int, what: str) -> None:
    if found != expected:
        raise ToolFailed(f'there are {found} {what} instead of {expected}')


def _count_lines(*commands: list[Any], source: Path | str = os.devnull) -> int:
    """Runs a pipeline, and returns the number of lines that it prints."""
    if missing := [command[0] for command in commands if not shutil.which(command[0])]:
        raise machine.Unavailable(f'{missing[0]} is not installed')
    script = ' | '.join([*(shlex.join(map(str, command)) for command in commands), 'wc -l'])
    with open(source) as stdin:
        done = subprocess.run(['bash', '-o', 'pipefail', '-c', script], stdin=stdin, capture_output=True, text=True, check=False)
    if done.returncode:
        raise ToolFailed(f'{commands[0][0]} exited with code {done.returncode}: {done.stderr[-1000:]}')
    return int(done.stdout)


def _order(source: random.Random) -> str:
    """Returns about 180 bytes of JSON."""
    return json.dumps({'id': source.randrange(10 ** 9), 'customer': f'customer-{source.randrange(10_000):04}', 'status': source.choice(('new', 'paid', 'shipped')),
                       'amount': source.randrange(100_000) / 100, 'quantity': source.randrange(1, 20), 'paid': source.random() < 0.5,
                       'city': source.choice(('Oslo', 'Lima', 'Zürich', 'Nairobi')), 'note': source.randbytes(source.randrange(20, 35)).hex()},
                      separators=(',', ':'), ensure_ascii=False)


class Jobs:
    """The jobs, each of which is a method with the name of `Row.job`, and the data that they share on a running node."""

    def __init__(self, node: Milena, seed: int) -> None:
        self._node, source = node, random.Random(seed)
        self._url = 'http://{}:{}'.format(*node.http)
        self._orders = [_order(source) for _ in range(DISTINCT_RECORDS)]
        self._names = (f'bench-{number}' for number in itertools.count())
        self._filled: dict[tuple[str, int], str] = {}  # (encoding, records) -> topic
        self._listed: dict[str, int] = {}  # how many topics, groups and subjects the listings have created
        self._ids = {encoding: self._register(encoding, *schema) for encoding, schema in SCHEMAS.items()}
        self._v3 = '/v3/clusters/' + json.loads(self._call('GET', '/session'))['cluster_id']

    def measure(self, row: Row, scale: float) -> Line:
        items = row.items if row.size == 'small' else max(1, round(row.items * scale))
        return {'items': items, **min((self._time(row, items) for _ in range(SIZES[row.size])), key=lambda figures: figures['wall_s'])}

    def _time(self, row: Row, items: int) -> Line:
        def clocks() -> tuple[float, float, float]:
            return time.monotonic(), time.process_time() + sum(os.times()[2:4]), machine.cpu_seconds(*self._node.pids)

        with contextlib.contextmanager(getattr(self, row.job))(row, items) as run:
            if row.size != 'small':
                machine.await_idle(self._node.pids, 3)
            before = clocks()
            run()
            return {name: round(end - start, 5) for name, start, end in zip(('wall_s', 'client_cpu_s', 'node_cpu_s'), before, clocks(), strict=True)}

    def _call(self, method: str, path: str, body: object = None, media_type: str = JSON) -> bytes:
        with contextlib.closing(Client(self._node.http)) as client:
            data = body if body is None or isinstance(body, bytes) else json.dumps(body)
            return client.send(method, path, data, {'Content-Type': media_type, 'Accept': media_type}).read()

    def _cli(self, *arguments: object) -> list[Any]:
        return [os.path.join(HOME, 'bin', 'milena'), *arguments, '--bootstrap', self._node.endpoint]

    def _kcat(self, *arguments: object) -> list[Any]:
        return ['kcat', '-b', self._node.endpoint, *arguments]

    def _tool(self, main: str, *arguments: object) -> list[Any]:
        return self._node.tools.kafka_tool(main, '--bootstrap-server', self._node.endpoint, *arguments)

    def _curl(self, path: str) -> list[Any]:
        return ['curl', '--silent', '--show-error', '--fail', '--noproxy', '*', self._url + path]

    def _stream(self, topic: str, encoding: str, query: str = '') -> list[Any]:
        return self._curl(f'/stream?topics={topic}&from=earliest&follow=false&decode={json.dumps(encoding != PLAIN)}{query}')

    def _register(self, subject: str, kind: str, text: str) -> int:
        return json.loads(self._call('POST', f'/subjects/{subject}/versions', {'schemaType': kind, 'schema': text}))['id']

    def _records(self, count: int) -> Iterable[str]:
        return itertools.islice(itertools.cycle(self._orders), count)

    def _file(self, records: int) -> Path:
        path = Path(self._node.directory, f'input-{records}.jsonl')
        if not path.exists():
            with path.open('w', encoding='utf-8') as file:
                file.writelines(line + '\n' for line in self._records(records))
            machine.flush([path])
        return path

    def _topic(self, encoding: str, records: int) -> str:
        if (encoding, records) not in self._filled:
            self._time(Row('produce', encoding, 'cli', 'small', records), records)
        return self._filled[encoding, records]

    def produce(self, row: Row, records: int) -> Timed:
        topic, schema = next(self._names), self._ids.get(row.encoding)
        wire.create_topic(self._node.endpoint, topic, 1, {'file.delete.delay.ms': '1000'})
        if schema:
            self._register(topic + '-value', *SCHEMAS[row.encoding])
        if row.interface in ('http', 'rest'):
            values = (f'{{"value":{line}}}' for line in self._records(records))
            arrays = [f'[{",".join(itertools.islice(values, REQUEST_RECORDS))}]' for _ in range(0, records, REQUEST_RECORDS)]
            if row.interface == 'http':
                requests = [(f'/records?topic={topic}', array.encode(), JSON) for array in arrays]
            else:
                requests = [(f'/topics/{topic}', f'{{"value_schema_id":{json.dumps(schema)},"records":{array}}}'.encode(), V2 % row.encoding) for array in arrays]
            yield lambda: [self._call('POST', *request) for request in requests]
        else:
            command = {'kcat': self._kcat('-P', '-t', topic), 'cli': self._cli('produce', topic, *(['--schema', schema] if schema else [])),
                       'tools': self._tool('ConsoleProducer', '--topic', topic)}[row.interface]
            yield functools.partial(_count_lines, command, source=self._file(records))
        _require(json.loads(self._call('GET', f'/topics/{topic}/partitions/0/offsets'))['end_offset'], records, 'records')
        if self._filled.setdefault((row.encoding, records), topic) != topic:
            wire.delete_topic(self._node.endpoint, topic)

    def consume(self, row: Row, records: int) -> Timed:
        topic = self._topic(row.encoding, records)
        commands = {'kcat': self._kcat('-C', '-t', topic, '-c', records), 'cli': self._cli('consume', topic, '--count', records),
                    'tools': self._tool('consumer.ConsoleConsumer', '--topic', topic, '--partition', 0, '--offset', 'earliest', '--max-messages', records),
                    'http': self._stream(topic, row.encoding)}
        yield lambda: _require(self._poll(topic, row.encoding, records) if row.interface == 'rest' else _count_lines(commands[row.interface]), records, 'records')

    def _poll(self, topic: str, encoding: str, records: int) -> int:
        group, found, control = f'/consumers/{next(self._names)}', 0, 'application/vnd.kafka.v2+json'
        self._call('POST', group, {'name': 'one', 'format': encoding, 'auto.offset.reset': 'earliest', 'auto.commit.enable': 'false'}, control)
        self._call('POST', group + '/instances/one/assignments', {'partitions': [{'topic': topic, 'partition': 0}]}, control)
        while found < records and (count := self._call('GET', group + '/instances/one/records', None, V2 % encoding).count(b'"offset":')):
            found += count
        self._call('DELETE', group + '/instances/one', None, control)
        return found

    def search(self, row: Row, records: int) -> Timed:
        topic, customer = self._topic(row.encoding, records), json.loads(self._orders[0])['customer']
        grep, query = ['grep', '-F', customer], '&field=customer=' + customer
        pipelines = {'kcat': [self._kcat('-C', '-t', topic, '-c', records), grep], 'cli': [self._cli('consume', topic), grep],
                     'http': [self._stream(topic, row.encoding, query)]}
        expected = sum(customer in line for line in self._records(records))
        yield lambda: _require(self._browse(topic, query) if row.interface == 'console' else _count_lines(*pipelines[row.interface]), expected, 'matches')

    def _browse(self, topic: str, query: str) -> int:
        found, position = 0, ''
        while position is not None:
            page = json.loads(self._call('GET', f'/records?topic={topic}&decode=true{query}{position}'))
            found, position = found + len(page['records']), page['next'] and '&position=' + page['next']
        return found

    def queue(self, row: Row, jobs: int) -> Timed:
        topic, group = self._topic(row.encoding, jobs), next(self._names)
        commands = {'cli': self._cli('consume', topic, '--share', group, '--count', jobs),
                    'tools': self._tool('consumer.ConsoleShareConsumer', '--topic', topic, '--group', group, '--max-messages', jobs)}
        yield lambda: _require(self._work(topic, group, jobs) if row.interface == 'http' else _count_lines(commands[row.interface]), jobs, 'jobs')

    def _work(self, topic: str, group: str, jobs: int) -> int:
        done = 0
        while done < jobs and (taken := json.loads(self._call('POST', f'/jobs:take?group={group}&topic={topic}&limit=500'))['jobs']):
            self._call('POST', '/jobs:accept', {'receipts': [job['receipt'] for job in taken]})
            done += len(taken)
        return done

    def request(self, row: Row, requests: int) -> Timed:
        topic, script = next(self._names), Path(self._node.directory, 'requests.lua')
        wire.create_topic(self._node.endpoint, topic, 1)
        script.write_text(WRK_SCRIPT)
        path, *body = {'schema': [f'/schemas/ids/{self._ids["avro"]}'], 'http': [f'/records?topic={topic}', f'{{"value":{self._orders[0]}}}'],
                       'rest': [f'{self._v3}/topics/{topic}/records', f'{{"value":{{"type":"JSON","data":{self._orders[0]}}}}}']}[row.interface]
        command = ['wrk', '-t1', f'-c{CONNECTIONS}', '-d300s', '-s', script, self._url + path, '--', requests, *body]
        yield lambda: _require(_count_lines(command, ['grep', '^done$']), 1, 'complete runs')

    @staticmethod
    def _version(subject: str, number: int) -> tuple[str, str]:
        """Returns a schema that no other subject has, and that is compatible with its other versions."""
        return 'AVRO', json.dumps({'type': 'record', 'name': 'Order', 'fields': [{'name': f'f{subject.replace("-", "")}_{number}', 'type': 'int', 'default': 0}]})

    def register(self, row: Row, versions: int) -> Timed:
        subject, file = next(self._names), Path(self._node.directory, 'schema.avsc')
        file.write_text(self._version(subject, 0)[1])
        if row.interface == 'cli':
            yield lambda: _count_lines(self._cli('schemas', 'register', subject, file))
        else:
            yield lambda: [self._register(subject, *self._version(subject, number)) for number in range(versions)]
        _require(len(json.loads(self._call('GET', f'/subjects/{subject}/versions'))), versions, 'versions')

    def unregister(self, _row: Row, count: int) -> Timed:
        subjects = list(itertools.islice(self._names, count))
        with ThreadPoolExecutor(CONNECTIONS) as threads:
            list(threads.map(lambda subject: [self._register(subject, *self._version(subject, number)) for number in range(DELETED_VERSIONS)], subjects))
        yield lambda: [self._call('DELETE', f'/subjects/{subject}{query}') for subject in subjects for query in ('', '?permanent=true')]

    def _listing(self, row: Row, count: int, create: Callable[[str], object], commands: dict[str, list[Any]]) -> Timed:
        """Nothing is deleted, so the sizes must ascend."""
        with ThreadPoolExecutor(CONNECTIONS) as threads:
            list(threads.map(create, (f'listed-{number}' for number in range(self._listed.get(row.job, 0), count))))
        self._listed[row.job] = count
        names = [['grep', '-o', 'listed-[0-9]*'], ['sort', '-u']]
        if row.interface == 'console':  # It shows one page, of a snapshot that may be a moment old.
            yield lambda: _count_lines(commands[row.interface])
        else:
            yield lambda: _require(_count_lines(commands[row.interface], *names), count, row.job)

    def subjects(self, row: Row, count: int) -> Timed:
        return self._listing(row, count, lambda name: self._register(name, *self._version(name, 0)), {'cli': self._cli('schemas', 'list'), 'http': self._curl('/subjects')})

    def groups(self, row: Row, count: int) -> Timed:
        topic = self._topic(PLAIN, 1)
        return self._listing(row, count, lambda name: self._call('POST', f'{self._v3}/consumer-groups/{name}/offsets:reset', {'to': 'earliest', 'topics': [topic]}), {
            'cli': self._cli('groups', 'list'), 'tools': self._tool('consumer.group.ConsumerGroupCommand', '--list'),
            'rest': self._curl(self._v3 + '/consumer-groups'), 'console': self._curl('/live/groups?follow=false&sort=-lag')})

    def topics(self, row: Row, count: int) -> Timed:
        return self._listing(row, count, lambda name: wire.create_topic(self._node.endpoint, name, 1), {
            'kcat': self._kcat('-L'), 'cli': self._cli('topics', 'list'), 'tools': self._tool('TopicCommand', '--list'),
            'rest': self._curl(self._v3 + '/topics'), 'console': self._curl('/live/topics?follow=false&sort=-size_bytes')})


def _rows(job: str, encodings: Iterable[str], *ways: tuple[str, tuple[int, ...]]) -> list[Row]:
    """Each way has the names of interfaces, and their numbers of items by size."""
    return [Row(job, encoding, interface, size, counts[index]) for index, size in enumerate(SIZES) for encoding in encodings
            for interfaces, counts in ways if index < len(counts) for interface in interfaces.split()]


FILES, REQUESTS, LISTINGS = (1, 500_000, 5_000_000), (1, 50_000, 500_000), (10, 1_000, 10_000)
ROWS = [
    *_rows('produce', [PLAIN], ('kcat cli tools', FILES), ('http rest', REQUESTS)),
    *_rows('produce', SCHEMAS, ('cli', FILES), ('rest', REQUESTS)),
    *_rows('consume', [PLAIN], ('kcat cli tools', FILES), ('http rest', REQUESTS)),
    *_rows('consume', SCHEMAS, ('cli', FILES), ('http rest', REQUESTS)),
    *_rows('search', [PLAIN], ('kcat cli http console', REQUESTS)),
    *_rows('search', ['avro'], ('cli http console', REQUESTS)),
    *_rows('queue', [PLAIN], ('cli tools http', (1, 10_000, 100_000))),
    *_rows('request', [''], ('schema http rest', (100, 20_000, 200_000))),
    *_rows('register', [''], ('http', (1, 200, 2_000)), ('cli', (1,))),
    *_rows('unregister', [''], ('http', (1, 50, 500))),
    *_rows('subjects', [''], ('cli http', (10, 200, 2_000))),
    *_rows('groups', [''], ('cli tools rest console', LISTINGS)),
    *_rows('topics', [''], ('kcat cli tools rest console', LISTINGS))]


def rows(lines: list[Line]) -> list[str]:
    """Returns the Markdown table of the results, with the largest gap first."""
    known = {row.name: row for row in ROWS}
    results = {known[line['workload']]._replace(items=0): line for line in lines if line['kind'] == NAME and line['workload'] in known}
    cost = {row: line['wall_s'] / line['items'] for row, line in results.items() if 'wall_s' in line}

    def ratio(row: Row, other: Row) -> str:
        return f'{cost[row] / cost[other]:.2f}' if other != row and other in cost else ''

    best = {row: min((other for other in cost if other._replace(interface=row.interface) == row), key=cost.__getitem__) for row in cost}
    table = []
    for row in sorted(cost, key=lambda row: cost[best[row]] / cost[row]):
        line = results[row]
        cells = [row.name, f'{line["items"]:,}', *(f'{line[name]:.3f}' for name in ('wall_s', 'client_cpu_s', 'node_cpu_s')), f'{line["node_cpu_s"] / line["items"] * 1e6:,.1f}',
                 f'{cost[row] / cost[best[row]]:.2f}', best[row].interface, ratio(row, row._replace(encoding=PLAIN)),
                 ratio(row, row._replace(size='usual')) if row.size == 'large' else '']
        table.append(f'| {" | ".join(cells)} |')
    table += [f'| {row.name} | skipped: {line["skipped"]} |' for row, line in results.items() if 'skipped' in line]
    return ['', '| row | items | wall s | client CPU s | node CPU s | node µs per item | gap | fastest | to plain JSON | growth |', '|---' * 10 + '|', *table] if table else []
