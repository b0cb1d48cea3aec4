"""Just enough of the Kafka protocol to manage topics, find their leaders, and write and read single records, without starting a JVM.

It is used to time startup, because a tiny request every few milliseconds adds no measurable load.
"""
import contextlib
import socket
import struct
import time
from collections.abc import Sequence
from typing import NamedTuple, Optional

import login

PRODUCE, METADATA, SASL_HANDSHAKE, API_VERSIONS, CREATE_TOPICS, DELETE_TOPICS, SASL_AUTHENTICATE = 0, 3, 17, 18, 19, 20, 36
FETCH, LIST_OFFSETS, ELECT_LEADERS, INCREMENTAL_ALTER_CONFIGS, DESCRIBE_QUORUM = 1, 2, 43, 44, 55
OFFSET_COMMIT, FIND_COORDINATOR = 8, 10
TOPIC_RESOURCE, BROKER_RESOURCE = 2, 4
NONE, NOT_LEADER_OR_FOLLOWER = 0, 6
RETRIABLE_CREATE_ERRORS = {6, 7, 14, 15, 38, 41}  # no leader, timed out, loading, no coordinator, too few brokers yet, not controller


class WireError(Exception):
    """The server returned an error or did not respond."""


class Endpoint(NamedTuple):
    """The address and security settings with which clients connect."""

    address: tuple  # host, port
    properties: Optional[str]  # the path of a client.properties file, if clients authenticate over TLS

    def __str__(self):
        return '%s:%d' % self.address


class Partition(NamedTuple):
    """The state of a partition in a Metadata response."""

    index: int
    leader: int  # -1 if there is none
    leader_address: Optional[tuple]  # host, port
    replicas: list
    isr: list


class Quorum(NamedTuple):
    """The state of the metadata quorum."""

    leader: int  # Kafka calls it the active controller
    caught_up: set  # the voters that have all committed entries


class _Writer:
    def __init__(self):
        self.parts = []

    def put(self, layout, *values):
        self.parts.append(struct.pack('>' + layout, *values))
        return self

    def text(self, value):
        if value is None:
            return self.put('h', -1)
        data = value.encode()
        self.put('h', len(data)).parts.append(data)
        return self

    def bytes(self):
        return b''.join(self.parts)


class _Reader:
    def __init__(self, response):
        self.data, self.at = response, 8  # after size and correlation id

    def take(self, layout):
        values = struct.unpack_from('>' + layout, self.data, self.at)
        self.at += struct.calcsize('>' + layout)
        return values[0] if len(values) == 1 else values

    def text(self, size_layout='h'):
        size = self.take(size_layout)
        if size < 0:
            return None
        self.at += size
        return self.data[self.at - size:self.at].decode()

    def each(self):
        return range(self.take('i'))


def _frame(api_key, version, body):
    header = _Writer().put('hhi', api_key, version, 1).text('milena-bench').bytes()
    return struct.pack('>i', len(header) + len(body)) + header + body


def is_complete(response):
    return len(response) >= 4 + int.from_bytes(response[:4], 'big')


def login_steps(user, password):
    """Yields the authentication requests that a standard client sends, and receives each response. Yields None at the end."""
    def authenticate(message):
        reader = _Reader((yield _frame(SASL_AUTHENTICATE, 1, struct.pack('>i', len(message)) + message.encode())))
        error, reason = reader.take('h'), reader.text()
        if error != NONE:
            raise WireError('authentication failed for %s: error %d, %s' % (user, error, reason))
        return reader.text('i')

    yield _frame(API_VERSIONS, 0, b'')
    yield _frame(SASL_HANDSHAKE, 1, _Writer().text(login.MECHANISM).bytes())
    scram = login.Scram(user, password)
    challenge = yield from authenticate(scram.first())
    yield from authenticate(scram.final(challenge))
    yield None


class Connection:
    """A connection that opens at the first request, and again after it has been closed."""

    def __init__(self, endpoint, timeout_s):
        self._endpoint, self._timeout_s, self._socket = endpoint, timeout_s, None

    def close(self):
        if self._socket:
            self._socket.close()
            self._socket = None

    def fileno(self):
        return self._socket.fileno()

    def _open(self):
        self._socket = socket.create_connection(self._endpoint.address, self._timeout_s)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if self._endpoint.properties:
            self._socket = login.tls().wrap_socket(self._socket)
            steps, response = login_steps(*login.credentials(self._endpoint.properties)), None
            while step := steps.send(response):
                response = self.exchange(step)

    def exchange(self, request):
        if not self._socket:
            self._open()
        self._socket.sendall(request)
        data = b''
        while not is_complete(data):
            more = self._socket.recv(1 << 16)
            if not more:
                raise WireError('%s closed the connection' % str(self._endpoint))
            data += more
        return data

    def produce(self, topic, indexes, value):
        """Produces one record to each partition with acks=all, and returns the error code and the offset by partition."""
        reader = _Reader(self.exchange(produce_request(topic, indexes, single_record_batch(value), 10_000)))
        reader.take('i'), reader.text()
        return {reader.take('i'): reader.take('hq8x') for _ in reader.each()}

    def fetch_batches(self, topic, index, offset, max_bytes, wait_ms):
        """Returns the bytes of at least one batch from the offset on, or no bytes if there is none or the partition has an error."""
        return _parse_fetch(self.exchange(fetch_request(topic, index, offset, max_bytes, wait_ms)))[1]

    def fetch(self, topic, index, offset, max_bytes):
        """Returns the values of records that `produce` has written, by offset."""
        return dict(_single_records(self.fetch_batches(topic, index, offset, max_bytes, 0)))


def _exchange(endpoint, request, timeout_s):
    """Sends a request on a new connection and returns the response."""
    with contextlib.closing(Connection(endpoint, timeout_s)) as connection:
        return connection.exchange(request)


def _request(endpoint, api_key, version, body, timeout_s):
    return _Reader(_exchange(endpoint, _frame(api_key, version, body), timeout_s))


def produce_request(topic: str, indexes: Sequence[int], batch: bytes, timeout_ms: int) -> bytes:
    """Builds a request that sends the same batch to each partition with acks=all."""
    body = _Writer().text(None).put('hi', -1, timeout_ms).put('i', 1).text(topic).put('i', len(indexes))
    for index in indexes:
        body.put(f'ii{len(batch)}s', index, len(batch), batch)
    return _frame(PRODUCE, 3, body.bytes())


def fetch_request(topic, index, offset, max_bytes, wait_ms):
    return _frame(FETCH, 4, _Writer().put('iiiibi', -1, wait_ms, 1, max_bytes, 0, 1).text(topic).put('iiqi', 1, index, offset, max_bytes).bytes())


def _parse_fetch(response):
    reader = _Reader(response)
    reader.take('ii'), reader.text()
    error, size = reader.take('8xh20xi')  # read_uncommitted lists no aborted transactions
    return error, reader.take('%ds' % size) if error == NONE and size > 0 else b''


def offset_after_fetch(response):
    """Returns the offset after the records of Connection.produce in a response to fetch_request, or None if it has none."""
    error, batches = _parse_fetch(response)
    if error != NONE:
        raise WireError('a Fetch request failed with error %d' % error)
    return max((offset + 1 for offset, _ in _single_records(batches)), default=None)


def find_coordinator(endpoint, group):
    reader = _request(endpoint, FIND_COORDINATOR, 0, _Writer().text(group).bytes(), 30.0)
    if error := reader.take('h4x'):
        raise WireError('group %s has no coordinator: error %d' % (group, error))
    return endpoint._replace(address=(reader.text(), reader.take('i')))


def commit_requests(group, topic, partitions):
    """Returns a function that quickly builds the request to commit a given offset for all partitions."""
    placeholder = b'<offset>'
    body = _Writer().text(group).put('i', -1).text('').put('i', 1).text(topic).put('i', partitions)
    for index in range(partitions):
        body.put('i8s', index, placeholder).text('')
    parts = _frame(OFFSET_COMMIT, 5, body.bytes()).split(placeholder)
    return lambda offset: offset.to_bytes(8, 'big').join(parts)


def check_commit(response):
    reader = _Reader(response)
    reader.take('ii'), reader.text()
    errors = {reader.take('4xh') for _ in reader.each()}
    if errors != {NONE}:
        raise WireError('an offset commit failed with the errors %s' % sorted(errors))


def metadata_request(topic):
    return _frame(METADATA, 4, _Writer().put('i', 1).text(topic).put('?', False).bytes())


def parse_partitions(response):
    """Returns the partitions in a response to metadata_request, or an empty list if the topic does not exist."""
    reader = _Reader(response)
    reader.take('i')
    addresses = {}
    for _ in reader.each():
        node, host, port, _rack = reader.take('i'), reader.text(), reader.take('i'), reader.text()
        addresses[node] = host, port
    reader.text(), reader.take('i')
    partitions = []
    for _ in reader.each():
        reader.take('h'), reader.text(), reader.take('?')
        for _ in reader.each():
            _error, index, leader = reader.take('hii')
            replicas = [reader.take('i') for _ in reader.each()]
            partitions.append(Partition(index, leader, addresses.get(leader), replicas, [reader.take('i') for _ in reader.each()]))
    return partitions


def describe_partitions(endpoint, topic):
    return parse_partitions(_exchange(endpoint, metadata_request(topic), 5.0))


def describe_quorum(endpoint):
    name = b'__cluster_metadata'
    # This API has only flexible versions: lengths are varints of the length plus one, and every structure ends with its tagged fields.
    body = bytes([0, 2, len(name) + 1]) + name + struct.pack('>bibbb', 2, 0, 0, 0, 0)
    reader = _request(endpoint, DESCRIBE_QUORUM, 0, body, 30.0)
    _tags, error = reader.take('bh')
    if error == NONE:
        error, leader, high_watermark, voters = reader.take('2x%dxx4xhi4xqb' % len(name))
    if error != NONE:
        raise WireError('the metadata quorum cannot be described: error %d' % error)
    end_offsets = dict(reader.take('iqx') for _ in range(voters - 1))
    return Quorum(leader, {voter for voter, offset in end_offsets.items() if offset >= high_watermark})


def elect_preferred_leaders(endpoint):
    """Requests an election for all partitions. The caller must check the result in the metadata."""
    _request(endpoint, ELECT_LEADERS, 1, _Writer().put('bii', 0, -1, 30_000).bytes(), 60.0)


def create_topic(endpoint, name, partitions, settings=None, timeout_s=60.0, assignments=None):
    """Creates a topic and waits until every partition has a leader. `assignments` lists the nodes of each partition, leader first."""
    settings = settings or {}
    body = _Writer().put('i', 1).text(name)
    if assignments:
        body.put('ihi', -1, -1, partitions)
        for index, replicas in enumerate(assignments):
            body.put('ii%di' % len(replicas), index, len(replicas), *replicas)
    else:
        body.put('ihi', partitions, -1, 0)
    body.put('i', len(settings))
    for key, value in settings.items():
        body.text(key).text(value)
    body.put('i?', 30_000, False)
    deadline = time.monotonic() + timeout_s
    while True:
        try:
            reader = _request(endpoint, CREATE_TOPICS, 4, body.bytes(), timeout_s)
            reader.take('ii'), reader.text()
            error, message = reader.take('h'), reader.text()
        except (OSError, WireError) as failure:
            error, message = 7, str(failure)
        if error not in RETRIABLE_CREATE_ERRORS or time.monotonic() > deadline:
            break
        time.sleep(0.01)
    if error != NONE:
        raise WireError('topic %s cannot be created: error %d, %s' % (name, error, message))
    await_leaders(endpoint, name, partitions, deadline)


def await_partitions(endpoint, topic, count, deadline, condition, description, pause_s=0.005):
    """Waits until the topic has `count` partitions, and `condition` accepts the list of them."""
    while True:
        try:
            partitions = describe_partitions(endpoint, topic)
            if len(partitions) == count and condition(partitions):
                return
        except (OSError, WireError):
            pass  # a node is starting or has failed
        if time.monotonic() > deadline:
            raise WireError('timed out waiting until the partitions of topic %s %s' % (topic, description))
        time.sleep(pause_s + count / 200_000)  # frequent requests for a large topic would load the server


def await_leaders(endpoint, topic, count, deadline):
    await_partitions(endpoint, topic, count, deadline, lambda partitions: all(partition.leader >= 0 for partition in partitions), 'have leaders')


def await_in_sync(endpoint, topic, count, deadline, replicas, **polling):
    await_partitions(endpoint, topic, count, deadline, lambda partitions: all(len(partition.isr) == replicas for partition in partitions),
                     'have %d in-sync replicas' % replicas, **polling)


def await_available(endpoint, topic, count, deadline):
    """Waits until the leader of every partition responds to ListOffsets without an error."""
    _await_each_leader(endpoint, topic, count, deadline, _lists_offsets, 'respond to ListOffsets')


def await_writable(endpoint, topic, count, deadline):
    """Waits until every partition has acknowledged a record with acks=all."""
    pending = set(range(count))

    def acknowledges(leader, _, indexes):
        sent = pending.intersection(indexes)
        if sent:
            pending.difference_update(index for index, error in _produce(leader, topic, sent, 30.0).items() if error == NONE)
        return pending.isdisjoint(indexes)

    _await_each_leader(endpoint, topic, count, deadline, acknowledges, 'acknowledge a record')


def _await_each_leader(endpoint, topic, count, deadline, succeeds, description):
    def all_succeed(partitions):
        indexes = {}
        for partition in partitions:
            indexes.setdefault(partition.leader_address, []).append(partition.index)
        return None not in indexes and all(succeeds(endpoint._replace(address=leader), topic, led) for leader, led in indexes.items())

    await_partitions(endpoint, topic, count, deadline, all_succeed, description)


def _lists_offsets(endpoint, topic, indexes):
    return len(last_stable_offsets(endpoint, topic, indexes)) == len(indexes)


def last_stable_offsets(endpoint: Endpoint, topic: str, indexes: Sequence[int]) -> list[int]:
    """Omits the partitions for which the node returns an error."""
    body = _Writer().put('ibi', -1, 1, 1).text(topic).put('i', len(indexes))  # with read_committed
    for index in indexes:
        body.put('iq', index, -1)  # the latest offset
    reader = _request(endpoint, LIST_OFFSETS, 2, body.bytes(), 30.0)
    reader.take('ii'), reader.text()
    return [offset for error, offset in [reader.take('4xh8xq') for _ in reader.each()] if error == NONE]


def fetches_first_record(endpoint, topic):
    """Returns whether the node serves offset 0 of partition 0 within half a second."""
    try:
        with contextlib.closing(Connection(endpoint, 30.0)) as connection:
            return bool(connection.fetch_batches(topic, 0, 0, 1, 500))
    except (OSError, WireError):
        return False


def alter_topic(endpoint, name, settings):
    _alter(endpoint, TOPIC_RESOURCE, name, settings)


def alter_brokers(endpoint, settings):
    """Changes dynamic settings of all brokers. The value None restores the default."""
    _alter(endpoint, BROKER_RESOURCE, '', settings)


def _alter(endpoint, resource, name, settings):
    body = _Writer().put('ib', 1, resource).text(name).put('i', len(settings))
    for key, value in settings.items():
        body.text(key).put('b', value is None).text(value)  # 0 sets a value, and 1 deletes it
    reader = _request(endpoint, INCREMENTAL_ALTER_CONFIGS, 0, body.put('?', False).bytes(), 60.0)
    error, message = reader.take('8xh'), reader.text()
    if error != NONE:
        raise WireError('the settings of %s cannot be altered: error %d, %s' % (name or 'the brokers', error, message))


def delete_topic(endpoint, name):
    body = _Writer().put('i', 1).text(name).put('i', 30_000).bytes()
    reader = _request(endpoint, DELETE_TOPICS, 1, body, 60.0)
    reader.take('ii'), reader.text()
    return reader.take('h')


def _crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def single_record_batch(value, offset=0, timestamp_ms=None):
    """Builds a magic 2 batch with one record, without key or headers. The value must be under 64 bytes, so that every varint is one byte."""
    return record_batch(value, 1, offset, timestamp_ms)


def _varint(number: int) -> bytes:
    """Encodes a number that is not negative."""
    rest, encoded = number * 2, bytearray()
    while rest > 0x7F:
        encoded.append(rest & 0x7F | 0x80)
        rest >>= 7
    return bytes([*encoded, rest])


def record_batch(value: bytes, count: int, offset: int = 0, timestamp_ms: int | None = None) -> bytes:
    """Builds a magic 2 batch whose records all have the same value, and no key or headers."""
    bodies = (b'\0' + _varint(0) + _varint(delta) + b'\x01' + _varint(len(value)) + value + _varint(0) for delta in range(count))
    records = b''.join(_varint(len(body)) + body for body in bodies)
    timestamp_ms = timestamp_ms or int(time.time() * 1000)
    checked = struct.pack('>hiqqqhii', 0, count - 1, timestamp_ms, timestamp_ms, -1, -1, -1, count) + records
    rest = struct.pack('>iBI', 0, 2, _crc32c(checked)) + checked
    return struct.pack('>qi', offset, len(rest)) + rest


def _single_records(batches):
    """Yields the offset and the value of each complete batch that single_record_batch has built."""
    start = 0
    while start + 12 <= len(batches):
        offset, size = struct.unpack_from('>qi', batches, start)
        end = start + 12 + size
        if end <= len(batches):
            yield offset, batches[start + 67:end - 1]  # the batch header has 61 bytes, and the record has 6 before its value and 1 after it
        start = end


def produce_one(endpoint, topic, timeout_s=10.0):
    """Produces one record to partition 0 with acks=all, and returns the Kafka error code."""
    return _produce(endpoint, topic, [0], timeout_s)[0]


def produce_to_each(endpoint, topic, count, timeout_s=60.0):
    """Produces one record to each partition of a topic on one node."""
    if any(_produce(endpoint, topic, list(range(count)), timeout_s).values()):
        raise WireError('a partition of %s has rejected a record' % topic)


def _produce(endpoint, topic, indexes, timeout_s):
    with contextlib.closing(Connection(endpoint, timeout_s)) as connection:
        return {index: error for index, (error, _) in connection.produce(topic, indexes, b'hello').items()}


def first_record(endpoint, topic, deadline, new_topic=True):
    """Waits until a record is acknowledged, creating the topic first if it is new."""
    while True:
        try:
            with socket.create_connection(endpoint.address, 1.0):
                break
        except OSError:
            if time.monotonic() > deadline:
                raise WireError('no server is listening on %s:%d' % endpoint.address) from None
            time.sleep(0.004)
    if new_topic:
        create_topic(endpoint, topic, 1, timeout_s=deadline - time.monotonic())
    leader = endpoint
    while True:
        try:
            error = produce_one(leader, topic)
            if error == NOT_LEADER_OR_FOLLOWER:
                for partition in describe_partitions(endpoint, topic):
                    leader = endpoint._replace(address=partition.leader_address or endpoint.address)
        except (OSError, WireError) as failure:
            error = failure
        if error == NONE:
            return
        if time.monotonic() > deadline:
            raise WireError('no record was acknowledged: %s' % error)
        time.sleep(0.004)
