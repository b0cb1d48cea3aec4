"""Controls stream_load.c and StreamLoad.java, which generate the same load with librdkafka and with the Java client.

A generator reads a line with the bootstrap servers, the topic, the fields of a Stream, and a client.properties file with its user
and password, which are hyphens without security. It prints a line when its clients are connected,
starts at the next line of input, and prints its figures as JSON when all records are acknowledged and consumed. Records are due at whole
milliseconds. From that time, `ack` measures until the acknowledgement, and `late` until the generator passes the record to its client.
"""
import contextlib
import signal
import subprocess
from typing import NamedTuple

import login
import machine
from tools import read_report

JAVA, LIBRDKAFKA = CLIENTS = 'java', 'rdkafka'
UNTIL_STOPPED = 10_000_000  # more records than a paced stream sends before its generator times out


class Stream(NamedTuple):
    """The records of one producer with acks=all, which each consumer reads completely."""

    partitions: int
    records: int
    size: int  # of a value, in bytes
    rate: int = 0  # records per second, or 0 for no limit
    keys: int = 0  # the number of distinct keys
    consumers: int = 0
    linger_ms: int = 5  # the default of both clients
    produces: bool = True  # false if the topic already has the records


class Generator:
    """A generator whose clients are connected."""

    def __init__(self, process, stream):
        self.process, self._stream, self._cpu_s = process, stream, 0

    def start(self):
        self._cpu_s = machine.cpu_seconds(self.process.pid)
        self.process.stdin.write('start\n')

    def run(self):
        """Runs the whole stream, and returns what Workload.run returns."""
        self.start()
        figures = read_report(self.process)
        records = figures.pop('records')
        return figures, machine.cpu_seconds(self.process.pid) - self._cpu_s, records, records * self._stream.size

    def stop(self):
        """Ends a stream that librdkafka produces without consumers, and returns its figures."""
        self.process.send_signal(signal.SIGUSR1)
        return read_report(self.process)


@contextlib.contextmanager
def connect(side, topic, stream, client=LIBRDKAFKA):
    """Yields a Generator. The Java process serves later streams too, so that its JIT compiler disturbs only the first ones."""
    if client == JAVA:
        process = side.tools.shared_load('StreamLoad')
    else:
        process = subprocess.Popen([side.tools.native('stream_load', 'rdkafka')], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                   text=True, bufsize=1, start_new_session=True)  # a session has its own priority
    is_reusable = False
    try:
        _, properties = side.endpoint
        security = (properties, *login.credentials(properties)) if properties else '---'
        print(side.bootstrap_servers, topic, *map(int, stream), *security, file=process.stdin)
        read_report(process)
        yield Generator(process, stream)
        is_reusable = client == JAVA
    finally:
        if not is_reusable:
            process.kill()
            process.wait()


def run(side, topic, stream):
    with connect(side, topic, stream) as generator:
        return generator.run()
