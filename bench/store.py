"""MinIO on the loopback interface, and a proxy that delays and records its requests."""
import contextlib
import os
import shutil
import socket
import socketserver
import subprocess
import threading
import time
import urllib.request

import machine
from sides import SideFailed
from tools import HOME

BUCKET, USER, PASSWORD = 'bench', 'benchmark', 'benchmark-password'
START_TIMEOUT_S = 60


def find_minio():
    return shutil.which('minio') or shutil.which(os.path.join(HOME, 'target', 'tools', 'minio-server', 'bin', 'minio'))


@contextlib.contextmanager
def minio(directory, port):
    """Runs MinIO with an empty bucket, and yields its process."""
    if not machine.port_is_free(port):
        raise SideFailed('MinIO cannot start: port %d is in use (choose other ports with --port)' % port)
    data = os.path.join(directory, 'data')
    shutil.rmtree(directory, ignore_errors=True)
    os.makedirs(os.path.join(data, BUCKET))
    environment = {**os.environ, 'MINIO_ROOT_USER': USER, 'MINIO_ROOT_PASSWORD': PASSWORD, 'MINIO_BROWSER': 'off', 'MINIO_UPDATE': 'off'}
    with open(os.path.join(directory, 'minio.log'), 'wb') as log:
        process = subprocess.Popen([find_minio(), 'server', '--address=127.0.0.1:%d' % port, '--certs-dir=' + os.path.join(directory, 'certs'), data],
                                   env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    try:
        deadline = time.monotonic() + START_TIMEOUT_S
        while not _is_ready(port):
            if process.poll() is not None or time.monotonic() > deadline:
                raise SideFailed('MinIO did not become ready; its log is in %s' % directory)
            time.sleep(0.1)
        yield process
    finally:
        process.kill()
        process.wait()
        shutil.rmtree(data)


def _is_ready(port):
    try:
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open('http://127.0.0.1:%d/minio/health/cluster' % port, timeout=5).close()
        return True
    except OSError:
        return False


@contextlib.contextmanager
def delayed(port, delay_s, requests=None):
    """Yields the port of a proxy that delays each HTTP request to a port, and appends its first line to a list."""
    def serve(client, *_):
        with socket.create_connection(('127.0.0.1', port)) as server:
            responses = threading.Thread(target=_copy, args=(server, client, 0), daemon=True)
            responses.start()
            _copy(client, server, delay_s, requests)
            responses.join()

    with socketserver.ThreadingTCPServer(('127.0.0.1', 0), serve) as proxy:
        proxy.daemon_threads = True
        proxy.socket.listen(128)
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        try:
            yield proxy.server_address[1]
        finally:
            proxy.shutdown()


def _copy(source, target, delay_s, requests=None):
    buffer = bytearray(1 << 20)
    with contextlib.suppress(OSError):
        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while size := source.recv_into(buffer):
            if buffer.startswith((b'GET /', b'PUT /', b'POST /', b'HEAD /', b'DELETE /')):  # requests are not pipelined, so each begins a read
                if requests is not None:
                    requests.append(buffer[:buffer.find(b'\r')].decode())
                time.sleep(delay_s)
            target.sendall(memoryview(buffer)[:size])
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)
