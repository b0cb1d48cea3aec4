"""HTTP workloads that check the performance claims in docs/reference/http.md. They use threads and plain sockets in this process."""
import http.client
import json
import socket
import threading
import time

import machine
from tools import ToolFailed

BATCH, CONNECTIONS, STREAMS = 100, 8, 5000
TIMEOUT_S = 60


class Client:
    """An HTTP client that reuses one connection."""

    def __init__(self, address):
        self._connection = http.client.HTTPConnection(*address, timeout=TIMEOUT_S)

    def send(self, method, path, body=None, headers=None):
        """Sends a request and returns the response, with its body still unread."""
        self._connection.request(method, path, body, headers or {})
        response = self._connection.getresponse()
        if response.status not in (200, 204):
            raise ToolFailed('%s %s: %d %s' % (method, path, response.status, response.read(500)))
        return response

    def json(self, path):
        return json.load(self.send('GET', path))

    def close(self):
        self._connection.close()


def read_segments(address, topic, records, size_bytes):
    """Downloads the partition's segment files and discards their content."""
    cpu, started_at = time.process_time(), time.monotonic()
    client, buffer = Client(address), bytearray(1 << 20)
    listed = client.json('/log/%s/0/segments' % topic)
    if listed['high_watermark'] != records:
        raise ToolFailed('%s has %d records instead of %d' % (topic, listed['high_watermark'], records))
    for segment in listed['segments']:
        response, left = client.send('GET', segment['href']), segment['size_bytes']
        while left > 0 and (count := response.readinto(buffer)):
            left -= count
        if left > 0:
            raise ToolFailed('%s ended %d bytes early' % (segment['href'], left))
        response.read()
    client.close()
    return {'records_per_s': records / (time.monotonic() - started_at)}, time.process_time() - cpu, records, records * size_bytes


def produce_json(address, topic, records, size_bytes):
    """Produces through the REST Proxy v2 API, with one batch per request on several connections."""
    record = {'value': {'text': 'x' * (size_bytes - len('{"text":""}'))}}
    body = json.dumps({'records': [record] * BATCH}, separators=(',', ':')).encode()
    headers, requests, failures = {'Content-Type': 'application/vnd.kafka.json.v2+json'}, records // BATCH, []

    def send(count):
        try:
            client = Client(address)
            for _ in range(count):
                client.send('POST', '/topics/' + topic, body, headers).read()
            client.close()
        except (OSError, http.client.HTTPException, ToolFailed) as failure:
            failures.append(failure)

    cpu, started_at = time.process_time(), time.monotonic()
    threads = [threading.Thread(target=send, args=((requests + i) // CONNECTIONS,)) for i in range(CONNECTIONS)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    took, cpu = time.monotonic() - started_at, time.process_time() - cpu
    client = Client(address)
    written = client.json('/topics/%s/partitions/0/offsets' % topic)['end_offset']
    client.close()
    if failures or written != requests * BATCH:
        raise ToolFailed('%d of %d records were written: %s' % (written, requests * BATCH, failures[:1]))
    return {'records_per_s': written / took}, cpu, written, written * size_bytes


def idle_streams(address, topic, pid):
    """Opens many Server-Sent Events streams on an idle topic and measures the node's additional memory use."""
    cpu, before, received, streams = time.process_time(), machine.resident_mib(pid)[0], 0, []
    request = ('GET /stream?topics=%s HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n' % topic).encode()
    try:
        for _ in range(STREAMS):
            stream = socket.create_connection(address, TIMEOUT_S)
            streams.append(stream)
            stream.sendall(request)
        for stream in streams:
            begin = b''
            while b'\nid:' not in begin:
                part = stream.recv(4096)
                if not part:
                    raise ToolFailed('a stream ended: %s' % begin[:500])
                begin += part
            received += len(begin)
        machine.await_idle([pid])
        more_mb = (machine.resident_mib(pid)[0] - before) * (1 << 20) / 1e6
    finally:
        for stream in streams:
            stream.close()
    return {'streams_mb': round(more_mb, 1)}, time.process_time() - cpu, STREAMS, received
