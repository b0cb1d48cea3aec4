"""Simulates many clients that connect at once, as after a restart. A single thread drives all of them, to use little CPU."""
import contextlib
import selectors
import socket
import ssl
import time

import login
import wire
from tools import ToolFailed

TIMEOUT_S = 120


def connect(endpoint, topic, clients):
    """Each client does a full TLS handshake, authenticates and requests the topic's metadata. All stay connected until the last is done."""
    credentials = login.credentials(endpoint.properties)
    with contextlib.ExitStack() as opened, selectors.DefaultSelector() as selector:
        def begin():
            connection = opened.enter_context(socket.socket())
            connection.setblocking(False)
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            connection.connect_ex(endpoint.address)
            selector.register(connection.fileno(), selectors.EVENT_WRITE, _client(connection, opened, credentials, topic))

        cpu, started_at, served_s, lost = time.process_time(), time.monotonic(), [], 0
        for _ in range(clients):
            begin()
        while len(served_s) < clients:
            if time.monotonic() - started_at > TIMEOUT_S:
                raise ToolFailed('only %d of %d clients were served in %d s' % (len(served_s), clients, TIMEOUT_S))
            for key, _ in selector.select(1):
                try:
                    next(key.data)
                    selector.modify(key.fd, selectors.EVENT_READ, key.data)
                except StopIteration:
                    selector.unregister(key.fd)
                    served_s.append(time.monotonic() - started_at)
                except (ConnectionError, ssl.SSLEOFError):  # retry, as standard clients do
                    selector.unregister(key.fd)
                    lost += 1
                    begin()
    figures = {'connections_lost': lost, 'all_served_s': round(served_s[-1], 3), 'half_served_s': round(served_s[clients // 2], 3)}
    return figures, time.process_time() - cpu, clients, clients


def _client(plain, opened, credentials, topic):
    """Yields whenever it waits for the server. Its requests are small enough that sending never blocks."""
    connection = opened.enter_context(login.tls().wrap_socket(plain, do_handshake_on_connect=False))
    yield from _when_ready(connection.do_handshake)
    steps, response = wire.login_steps(*credentials), None
    while request := steps.send(response):
        response = yield from _send(connection, request)
    if not wire.parse_partitions((yield from _send(connection, wire.metadata_request(topic)))):
        raise ToolFailed('an authenticated client received no metadata for topic %s' % topic)


def _send(connection, request):
    connection.sendall(request)
    yield
    data = b''
    while not wire.is_complete(data):
        more = yield from _when_ready(lambda: connection.recv(1 << 14))
        if not more:
            raise ConnectionError('the server closed a connection')
        data += more
    return data


def _when_ready(attempt):
    while True:
        try:
            return attempt()
        except ssl.SSLWantReadError:
            yield
