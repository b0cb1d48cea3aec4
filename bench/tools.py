"""Kafka's perf tools, the Java programs in this directory, and the jars and payloads they need."""
import contextlib
import glob
import json
import os
import random
import re
import shutil
import subprocess
import tempfile

from machine import Unavailable, progress

HERE = os.path.dirname(os.path.abspath(__file__))
HOME = os.path.dirname(HERE)
# The flags that kafka-run-class.sh passes to every tool, and the heap size of the perf tools.
KAFKA_JVM_FLAGS = ['-server', '-XX:+UseG1GC', '-XX:MaxGCPauseMillis=20', '-XX:InitiatingHeapOccupancyPercent=35',
               '-XX:+ExplicitGCInvokesConcurrent', '-Djava.awt.headless=true']
LIGHT_RECORDS_PER_S = 1000
TOOL_HEAP = '-Xmx512M'
LOAD_PROFILES = {'RabbitLoad': 'rabbitmq', 'TimedRabbitLoad': 'rabbitmq', 'SqlLoad': 'streams'}  # the other programs use the jars of the profile "broker"

_PRODUCED = re.compile(
    r'records sent, ([\d.]+) records/sec \(([\d.]+) MB/sec\), ([\d.]+) ms avg latency, ([\d.]+) ms max latency, '
    r'(\d+) ms 50th, (\d+) ms 95th, (\d+) ms 99th, (\d+) ms 99.9th')


class ToolFailed(Exception):
    """A tool exited with an error or did not print the expected output."""


def find_java():
    script = '. "%s/bin/java-home.sh" && echo "$JAVA_HOME"' % HOME
    found = subprocess.run(['bash', '-c', script], stdout=subprocess.PIPE, text=True)
    if found.returncode:
        raise SystemExit(found.returncode)  # the script has already printed the reason
    return os.path.join(found.stdout.strip(), 'bin')


def _connection_options(endpoint):
    return ['--bootstrap-server', endpoint] + (['--command-config', endpoint.properties] if endpoint.properties else [])


def read_report(load):
    """Returns the next line of JSON from a load that Tools.load has started."""
    line = load.stdout.readline()
    if not line:
        raise _load_failure(load)
    return json.loads(line)


def _load_failure(load):
    return ToolFailed('the load exited with code %d: see its output above' % load.wait())


class Tools:
    """Runs one tool at a time. Its files are stored in a directory that can be reused across runs."""

    def __init__(self, directory):
        self._directory = directory
        self._bin = find_java()
        self._classes = os.path.join(directory, 'classes')
        self._log_config = os.path.join(directory, 'tools-log4j2.properties')
        self._current = self._shared = None

    @property
    def java(self):
        return os.path.join(self._bin, 'java')

    def prepare(self):
        """Fetches the jars and compiles the classes, so that neither happens between measurements."""
        self.jars('broker'), self.jars('tools')
        os.makedirs(self._classes, exist_ok=True)
        compile_ = [os.path.join(self._bin, 'javac'), '-nowarn', '-proc:none', '-d', self._classes,
                    '-cp', os.pathsep.join(map(self.jars, ('broker', *LOAD_PROFILES.values()))), *glob.glob(os.path.join(HERE, '*.java'))]
        subprocess.run(compile_, check=True)
        with open(self._log_config, 'w') as file:
            file.write('rootLogger.level = ERROR\nrootLogger.appenderRef.stderr.ref = stderr\nappender.stderr.type = Console\n'
                       'appender.stderr.name = stderr\nappender.stderr.target = SYSTEM_ERR\nappender.stderr.layout.type = PatternLayout\n')

    def jars(self, profile):
        """Returns the class path of a profile in pom.xml, and fetches its jars if necessary."""
        directory = os.path.join(self._directory, 'jars', profile)
        done, pom = os.path.join(directory, '.complete'), os.path.join(HERE, 'pom.xml')
        if not os.path.exists(done) or os.path.getmtime(done) < os.path.getmtime(pom):
            progress("bench: fetching jars (%s) ..." % profile)
            shutil.rmtree(directory, ignore_errors=True)  # earlier versions would stay on the class path
            command = ['mvn', '-q', '-B', '-ntp', '-f', pom, '-P', profile, 'prepare-package', '-Djars=' + directory]
            if subprocess.run(command, stdout=2).returncode:
                raise SystemExit("bench: could not fetch the jars: see Maven's output above")
            open(done, 'w').close()
        return os.path.join(directory, '*')

    def payloads(self, size_bytes):
        """Returns a deterministic file of 2000 distinct JSON-like lines of equal size. lz4 compresses a 1 KiB line to about 75%."""
        path = os.path.join(self._directory, 'payload-%d.txt' % size_bytes)
        if not os.path.exists(path):
            source = random.Random(size_bytes)
            fields = ['customer', 'order', 'status', 'price', 'warehouse', 'carrier', 'note', 'currency', 'created']
            with open(path, 'w') as file:
                for _ in range(2000):
                    line = '{"number":%d' % source.randrange(10 ** 9)
                    while len(line) < size_bytes:
                        line += ',"%s":"%016x-%s"' % (source.choice(fields), source.getrandbits(64), source.choice(fields))
                    file.write(line[:size_bytes - 1] + '}\n')
        return path

    def stop(self):
        for process in filter(None, (self._current, self._shared)):
            process.kill()
            process.wait()

    def native(self, name, library, *flags):
        """Returns the path of a C program of this directory, and compiles it if necessary."""
        source, program = os.path.join(HERE, name + '.c'), os.path.join(self._directory, name)
        if not os.path.exists(program) or os.path.getmtime(program) < os.path.getmtime(source):
            if not shutil.which('gcc') or subprocess.run(['gcc', '-O2', '-Wall', '-pthread', *flags, '-o', program, source, '-l' + library]).returncode:
                raise Unavailable('%s.c cannot be compiled: install the packages gcc and lib%s-dev' % (name, library))
        return program

    def shared_load(self, main):
        """Returns the process of the one load that keeps running between workloads, until `stop`."""
        if not self._shared or self._shared.poll() is not None:
            self._shared = self.start_load(main)
        return self._shared

    def _command(self, classpath, main, arguments):
        # A light load needs no optimizing compiler, which would occupy a core for a minute and delay the requests that it measures.
        is_light = '--rate' in arguments and arguments[arguments.index('--rate') + 1] <= LIGHT_RECORDS_PER_S
        compiler = ['-XX:TieredStopAtLevel=1'] if is_light else []
        return [self.java, TOOL_HEAP, *KAFKA_JVM_FLAGS, *compiler, '-Dlog4j2.configurationFile=' + self._log_config,
                '-cp', classpath, main, *map(str, arguments)]

    def kafka_tool(self, main: str, *arguments: object) -> list[str]:
        """Returns the command line of a class in org.apache.kafka.tools."""
        return self._command(self.jars('tools'), 'org.apache.kafka.tools.' + main, arguments)

    def start_load(self, main, *arguments):
        """Starts a Java program of this directory and returns its process, whose standard input and output are text pipes."""
        command = self._command(self._classes + os.pathsep + self.jars(LOAD_PROFILES.get(main, 'broker')), main, arguments)
        self._current = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        return self._current

    @contextlib.contextmanager
    def load(self, main, *arguments):
        """Starts a load, and afterwards waits until it has exited successfully."""
        load = self.start_load(main, *arguments)
        try:
            yield load
            load.stdin.close()
            if load.wait():
                raise _load_failure(load)
        finally:
            load.kill()
            load.wait()

    def _run(self, classpath, main, arguments):
        """Runs a tool and returns (its output, its CPU seconds)."""
        command = self._command(classpath, main, arguments)
        with tempfile.TemporaryFile() as output:
            self._current = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT)
            _, status, usage = os.wait4(self._current.pid, 0)
            self._current.returncode = os.waitstatus_to_exitcode(status)
            output.seek(0)
            text = output.read().decode(errors='replace')
        if self._current.returncode:
            raise ToolFailed('%s exited with code %d: %s' % (main, self._current.returncode, text[-1500:]))
        return text, usage.ru_utime + usage.ru_stime

    def produce(self, endpoint, topic, records, size_bytes, settings, per_second=-1):
        """Runs ProducerPerformance. The results cover the steady state, after a fifth of the records."""
        text, cpu_s = self._run(self.jars('tools'), 'org.apache.kafka.tools.ProducerPerformance', [
            *_connection_options(endpoint), '--topic', topic, '--num-records', records, '--throughput', per_second,
            '--payload-file', self.payloads(size_bytes), '--warmup-records', records // 5, '--reporting-interval', 3600_000,
            '--command-property', *('%s=%s' % pair for pair in settings.items())])
        found = [line for line in text.splitlines() if _PRODUCED.search(line)]
        if not found:
            raise ToolFailed('ProducerPerformance reported nothing: %s' % text[-1500:])
        steady = [line for line in found if 'steady state' in line]
        rate, _, mean, longest, p50, _, p99, p999 = map(float, _PRODUCED.search((steady or found)[-1]).groups())
        return {'records_per_s': rate, 'ack_mean_us': mean * 1000, 'ack_max_us': longest * 1000, 'ack_p50_us': p50 * 1000,
                'ack_p99_us': p99 * 1000, 'ack_p999_us': p999 * 1000}, cpu_s, records, records * size_bytes

    def consume(self, endpoint, topic, records, size_bytes):
        """Runs ConsumerPerformance in a new group, from the beginning of the topic."""
        text, cpu_s = self._run(self.jars('tools'), 'org.apache.kafka.tools.ConsumerPerformance', [
            *_connection_options(endpoint), '--topic', topic, '--num-records', records, '--hide-header',
            '--timeout', 30_000, '--reporting-interval', 3600_000])
        rows = [line.split(',') for line in text.splitlines() if line.count(',') >= 9]
        if not rows or int(rows[-1][4]) < records:
            raise ToolFailed('ConsumerPerformance did not read all %d records: %s' % (records, text[-1500:]))
        row = rows[-1]  # start, end, MB, MB/s, records, records/s, rebalance ms, fetch ms, fetch MB/s, fetch records/s
        return {'records_per_s': float(row[9]), 'rebalance_ms': int(row[6])}, cpu_s, int(row[4]), int(row[4]) * size_bytes

    def intervals(self, endpoint, topic, size_bytes, per_second):
        """Starts Latency.java as a load that reports its latencies whenever it reads a line."""
        return self.load('Latency', 'intervals', *_connection_options(endpoint), '--topic', topic, '--size', size_bytes, '--rate', per_second, '--acks', 'all')

    def start_jmx_scraper(self, port):
        """Starts JmxScraper.java, which keeps running beside the other tools. The caller must kill it."""
        return subprocess.Popen([self.java, '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-cp', self._classes, 'JmxScraper', str(port)], stdin=subprocess.DEVNULL)

    def latency(self, mode, endpoint, topic, size_bytes, **options):
        """Runs Latency.java, which reports microseconds where the perf tools round to milliseconds."""
        arguments = [mode, *_connection_options(endpoint), '--topic', topic, '--size', size_bytes]
        for name, value in options.items():
            arguments += ['--' + name, value]
        text, cpu_s = self._run(self._classes + os.pathsep + self.jars('broker'), 'Latency', arguments)
        rows = [line for line in text.splitlines() if line.startswith('{')]
        if not rows:
            raise ToolFailed('Latency reported nothing: %s' % text[-1500:])
        figures = json.loads(rows[-1])
        records = figures.pop('records')
        if figures.pop('failed') or figures.pop('missing'):
            raise ToolFailed('records were rejected or not read: %s' % rows[-1])
        return figures, cpu_s, records, records * size_bytes
