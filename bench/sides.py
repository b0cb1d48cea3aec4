"""Starts, pauses, kills and stops the two systems. Both listen on the loopback interface, with default or equally secured settings."""
import base64
import os
import shutil
import signal
import subprocess
import time
import uuid
from pathlib import Path

import login
import machine
import wire
from tools import HOME, KAFKA_JVM_FLAGS

READY_TIMEOUT_S = 300
KAFKA_PASSWORD = 'of-the-bench'


class SideFailed(Exception):
    """A system did not start or stop."""


class Side:
    """A server process and its data directory. Subclasses define how to launch it."""

    name = '?'
    ports = ()

    def __init__(self, directory, tools, secure):
        self.directory, self.tools, self.secure = directory, tools, secure
        self.pid, self.paused = None, False

    @property
    def endpoint(self):
        return wire.Endpoint(('127.0.0.1', self.ports[0]), os.path.join(self.directory, 'client.properties') if self.secure else None)

    def _launch(self):
        raise NotImplementedError

    def prepare(self):
        """Performs the untimed setup before a first start."""

    def wipe(self):
        shutil.rmtree(self.directory, ignore_errors=True)
        os.makedirs(self.directory)
        self.prepare()

    def start(self, topic, new_topic=True):
        """Starts the server and returns the seconds until the first record is acknowledged."""
        taken = [port for port in self.ports if not machine.port_is_free(port)]
        if taken:
            raise SideFailed('%s cannot start: port %d is in use (choose other ports with --port)' % (self.name, taken[0]))
        started_at = time.monotonic()
        self._launch()
        try:
            wire.first_record(self.endpoint, topic, started_at + READY_TIMEOUT_S, new_topic)
        except wire.WireError as failure:
            raise SideFailed('%s did not become ready: %s; its log is in %s' % (self.name, failure, self.directory)) from None
        took = time.monotonic() - started_at
        self._finish_start()
        return took

    def _finish_start(self):
        pass

    def pause(self):
        """Suspends the process, so that the waiting system takes no CPU from the one being measured."""
        os.kill(self.pid, signal.SIGSTOP)
        self.paused = True

    def resume(self):
        os.kill(self.pid, signal.SIGCONT)
        self.paused = False

    def kill(self):
        os.kill(self.pid, signal.SIGKILL)
        self._await_exit(30)

    def stop(self):
        """Stops the server and returns the seconds that took. A process that does not exit is killed."""
        if self.pid is None:
            return 0.0
        started_at = time.monotonic()
        try:
            if self.paused:
                self.resume()
            os.kill(self.pid, signal.SIGTERM)
            self._await_exit(60)
        except SideFailed:
            self.kill()
        except ProcessLookupError:
            self.pid = None
        return time.monotonic() - started_at

    def _await_exit(self, timeout_s):
        if not machine.await_exit(self.pid, timeout_s):
            raise SideFailed('%s (pid %d) did not exit' % (self.name, self.pid))
        self.pid = None
        until = time.monotonic() + 10  # the kernel closes a killed process's sockets slightly later
        while not all(map(machine.port_is_free, self.ports)) and time.monotonic() < until:
            time.sleep(0.01)


class Milena(Side):
    """Milena, started through bin/milena as a user would, with default settings and prebuilt startup caches."""

    name = 'milena'

    def __init__(self, directory, tools, port, secure):
        super().__init__(directory, tools, secure)
        self.ports = (port, port + 10000)  # the Kafka port and the inter-node port
        self._command = os.path.join(HOME, 'bin', 'milena')
        self._start_process = None
        self._http = []
        self.http = None

    def serve_http(self, port):
        """Enables the HTTP port from the next start on."""
        self.http = '127.0.0.1', port
        self.ports += (port,)
        self._http = ['--http', '127.0.0.1:%d' % port]

    def build(self):
        secure = ['--secure'] if self.secure else []
        if subprocess.run([self._command, 'prepare', *secure], stdin=subprocess.DEVNULL, stdout=2).returncode:
            raise SystemExit('bench: building Milena or its startup caches failed: see the output above')

    def _start_command(self):
        secure = ['--secure'] if self.secure else []
        return [self._command, 'start', '--daemon', '--data', self.directory, '--kafka', str(self.endpoint), *self._http, *secure]

    def _launch(self):
        pid_file = os.path.join(self.directory, 'milena.pid')
        if os.path.exists(pid_file):
            os.remove(pid_file)  # remove the stale file, so that the pid read below is the new one
        log = open(os.path.join(self.directory, 'start.log'), 'ab')
        self._start_process = subprocess.Popen(self._start_command(), stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        log.close()
        deadline = time.monotonic() + 30
        while self.pid is None:
            try:
                with open(pid_file) as file:
                    self.pid = int(file.read())
            except (OSError, ValueError):
                if self._start_process.poll() not in (None, 0) or time.monotonic() > deadline:
                    raise SideFailed('milena failed to start: see %s/start.log' % self.directory) from None
                time.sleep(0.01)

    def _finish_start(self):
        if self._start_process.wait(60):
            raise SideFailed('bin/milena start exited with code %d: see %s/start.log' % (self._start_process.returncode, self.directory))


class Kafka(Side):
    """Apache Kafka as its distribution starts it: one combined broker and controller, stock flags and heap."""

    name = 'kafka'

    def __init__(self, directory, tools, port, secure):
        super().__init__(directory, tools, secure)
        self.ports = (port, port + 1)
        self._process = None

    def prepare(self):
        broker, controller = ('127.0.0.1:%d' % port for port in self.ports)
        with open(os.path.join(self.directory, 'server.properties'), 'w') as file:
            file.write('\n'.join([
                'process.roles=broker,controller', 'node.id=1', 'controller.quorum.bootstrap.servers=' + controller,
                'listeners=%s://%s,CONTROLLER://%s' % ('SASL_SSL' if self.secure else 'PLAINTEXT', broker, controller),
                'controller.listener.names=CONTROLLER', *(self._security_settings() if self.secure else []),
                'log.dirs=%s/data' % self.directory, 'offsets.topic.replication.factor=1',
                'transaction.state.log.replication.factor=1', 'transaction.state.log.min.isr=1', '']))
        with open(os.path.join(self.directory, 'log4j2.properties'), 'w') as file:
            file.write('rootLogger.level = INFO\nrootLogger.appenderRef.file.ref = file\nappender.file.type = File\n'
                       'appender.file.name = file\nappender.file.fileName = %s/server.log\n'
                       'appender.file.layout.type = PatternLayout\nappender.file.layout.pattern = [%%d] %%p %%m (%%c)%%n\n' % self.directory)
        cluster_id = base64.urlsafe_b64encode(uuid.uuid4().bytes).decode().rstrip('=')
        command = self._java('-Xmx256M') + ['kafka.tools.StorageTool', 'format', '--standalone',
                                           '--cluster-id=' + cluster_id, '--config', self._properties()]
        if self.secure:
            command += ['--add-scram', '%s=[name=admin,password=%s]' % (login.MECHANISM, KAFKA_PASSWORD)]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        if done.returncode:
            raise SideFailed("Kafka's directory cannot be formatted: %s" % done.stdout[-1500:])

    def _security_settings(self):
        """Creates a certificate and client.properties. Returns settings that match Milena's key type, cipher and authorization."""
        key, trusted, keystore = (os.path.join(self.directory, name) for name in ('key.pem', 'trusted.pem', 'listener.pem'))
        subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=kafka',
                        '-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', key, '-out', trusted], check=True, capture_output=True)
        Path(keystore).write_text(Path(key).read_text() + Path(trusted).read_text())
        login.write_properties(self.endpoint.properties, 'admin', KAFKA_PASSWORD, trusted)
        return ['listener.security.protocol.map=SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT', 'inter.broker.listener.name=SASL_SSL',
                'ssl.keystore.type=PEM', 'ssl.keystore.location=' + keystore, 'ssl.truststore.type=PEM', 'ssl.truststore.location=' + trusted,
                'socket.listen.backlog.size=4096',  # with the default of 50, a connection burst would measure TCP's retry delay
                'ssl.cipher.suites=TLS_AES_128_GCM_SHA256', 'sasl.enabled.mechanisms=' + login.MECHANISM,
                'sasl.mechanism.inter.broker.protocol=' + login.MECHANISM,
                'listener.name.sasl_ssl.%s.sasl.jaas.config=%s' % (login.MECHANISM.lower(), login.jaas('admin', KAFKA_PASSWORD)),
                'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
                'super.users=User:admin;User:ANONYMOUS']  # the broker connects to its own controller as ANONYMOUS

    def _properties(self):
        return os.path.join(self.directory, 'server.properties')

    def _java(self, *flags):
        return [self.tools.java, *flags, *KAFKA_JVM_FLAGS, '-Dlog4j2.configurationFile=%s/log4j2.properties' % self.directory,
                '-cp', self.tools.jars('broker')]

    def _launch(self):
        gc_log = '-Xlog:gc*:file=%s/gc.log:time,tags:filecount=10,filesize=100M' % self.directory
        with open(os.path.join(self.directory, 'out.log'), 'ab') as log:
            self._process = subprocess.Popen(self._java('-Xmx1G', '-Xms1G', gc_log) + ['kafka.Kafka', self._properties()],
                                             stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        self.pid = self._process.pid

    def _await_exit(self, timeout_s):
        super()._await_exit(timeout_s)
        self._process.wait()
