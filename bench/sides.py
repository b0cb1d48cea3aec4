"""Starts, pauses, kills and stops the systems. All have default or equally secured settings."""
import base64
import contextlib
import glob
import os
import shutil
import signal
import socket
import subprocess
import time
import uuid
from pathlib import Path

import login
import machine
import wire
from tools import HOME, KAFKA_JVM_FLAGS

READY_TIMEOUT_S, STOP_TIMEOUT_S = 300, 60
REPLICATION = ['default.replication.factor=3', 'min.insync.replicas=2']  # as with bin/milena start --nodes 3
SMALL_HEAP = {'MILENA_HEAP': '512m'}  # as on a small machine, because the nodes share this one with each other and with the clients
KAFKA_PASSWORD = 'benchmark-password'
SCRUBBED_RECORDS = 1_000_000  # of 1 KiB, which keep a scrub at 1 MiB/s busy for 16 minutes


class SideFailed(Exception):
    """A system did not start or stop."""


class Side:
    """The nodes of one system and their data directory. Subclasses define how to launch them."""

    name = '?'
    _logs = ''  # the parent of the replicas' directories, relative to the data directory

    def __init__(self, directory, tools, port, secure, nodes):
        self.directory, self.tools, self.port, self.secure = directory, tools, port, secure
        self.nodes = self.brokers = range(1, nodes + 1)  # their IDs
        self.controllers = range(0)  # the nodes that are not brokers
        self.running = {}  # node ID -> process ID
        self.paused = False
        self.network = None  # a zones.Network, or None for the loopback interface
        self.has_log_disks = False  # whether the records are in log_directory instead of data_directory
        self.settings, self.environment = [], {}  # additions for the next start of a single node
        self.on_launch = lambda processes: None  # `start` calls it with process IDs, which are negative for process groups

    def set_controllers(self, count):
        """Sets the number of dedicated controllers before a first start. It requires a `network`."""
        self.nodes = range(1, len(self.brokers) + count + 1)
        self.controllers = self.nodes[len(self.brokers):]

    @property
    def voters(self):
        return self.controllers or self.nodes

    @property
    def is_cluster(self):
        return len(self.nodes) > 1

    @property
    def pids(self):
        return list(self.running.values())

    @property
    def ports(self):
        return [port for node in self.nodes for port in self._ports(node)]

    @property
    def endpoint(self):
        """The address of the first running node."""
        return self.endpoint_of(min(self.running, default=1))

    @property
    def bootstrap_servers(self):
        return ','.join(str(self.endpoint_of(node)) for node in self.brokers)

    def _host(self, node):
        return self.network.host(node) if self.network else '127.0.0.1'

    def endpoint_of(self, node):
        return wire.Endpoint((self._host(node), self._ports(node)[0]), os.path.join(self._node_directory(1), 'client.properties') if self.secure else None)

    def _node_directory(self, node):
        return os.path.join(self.directory, 'node-%d' % node) if self.is_cluster else self.directory

    def data_directory(self, node):
        """Returns the directory with the records and the metadata of a node."""
        return self._node_directory(node)

    def log_directory(self, node):
        """Returns the directory with the records of a node, if `has_log_disks` is set."""
        return self._node_directory(node) + '-records'

    def log_directories(self, topic):
        """Returns the directories of all replicas whose names start with the topic and a hyphen."""
        return [path for node in self.nodes for path in glob.glob(os.path.join(self.data_directory(node), self._logs, topic + '-*'))]

    def segments(self, topic):
        return [path for directory in self.log_directories(topic) for path in glob.glob(directory + '/*.log')]

    def separate_server_log(self, node):
        """Makes a node write its log messages outside of its data directory."""

    def _ports(self, node):
        """Returns the ports of a node. The first is its Kafka port."""
        raise NotImplementedError

    def launch(self, nodes):
        """Launches the processes of the nodes, and adds them to `running`."""
        raise NotImplementedError

    def prepare(self):
        """Performs the untimed setup before a first start."""

    def wipe(self):
        shutil.rmtree(self.directory, ignore_errors=True)
        os.makedirs(self.directory)
        self.prepare()

    def start(self, topic, new_topic=True, timeout_s=READY_TIMEOUT_S):
        """Starts all nodes and returns the seconds until the first record is acknowledged."""
        taken = [port for port in self.ports if not machine.port_is_free(port)]
        if taken:
            raise SideFailed('%s cannot start: port %d is in use (choose other ports with --port)' % (self.name, taken[0]))
        started_at = time.monotonic()
        self.launch(self.nodes)
        self.on_launch(self.pids)
        try:
            wire.first_record(self.endpoint, topic, started_at + timeout_s, new_topic)
        except wire.WireError as failure:
            raise SideFailed('%s did not become ready: %s; its log is in %s' % (self.name, failure, self.directory)) from None
        took = time.monotonic() - started_at
        self._finish_start()
        return took

    def restart(self, *nodes):
        """Starts nodes of a cluster again. They may not have rejoined when this method returns."""
        self.launch(nodes)
        self._finish_start()

    def _finish_start(self):
        pass

    def pause(self):
        """Suspends a single node, so that it takes no CPU from the other system. A cluster keeps running: its nodes would fence each other."""
        if not self.is_cluster:
            self._signal(self.nodes, signal.SIGSTOP)
            self.paused = True

    def resume(self):
        self._signal(self.nodes, signal.SIGCONT)
        self.paused = False

    def kill(self, *nodes):
        """Kills the given nodes, or all of them."""
        self._signal(nodes or self.nodes, signal.SIGKILL)
        self._await_exit(nodes or self.nodes, 30)

    def stop(self, *nodes):
        """Stops the given nodes, or all of them, and returns the seconds that took. A process that does not exit is killed."""
        started_at = time.monotonic()
        if self.paused:
            self.resume()
        self._signal(nodes or self.nodes, signal.SIGTERM)
        try:
            self._await_exit(nodes or self.nodes, STOP_TIMEOUT_S)
        except SideFailed:
            self.kill(*nodes)
        return time.monotonic() - started_at

    def _signal(self, nodes, number):
        for node in self.running.keys() & nodes:
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.running[node], number)

    def _await_exit(self, nodes, timeout_s):
        for node in self.running.keys() & nodes:
            if not machine.await_exit(self.running[node], timeout_s):
                raise SideFailed('%s (pid %d) did not exit' % (self.name, self.running[node]))
            del self.running[node]
            deadline = time.monotonic() + 10  # the kernel closes a killed process's sockets slightly later
            while not all(map(machine.port_is_free, self._ports(node))) and time.monotonic() < deadline:
                time.sleep(0.01)


class Milena(Side):
    """Milena, started through bin/milena as a user would, with default settings and prebuilt startup caches."""

    name = 'milena'
    _logs = 'partitions'

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self._command = os.path.join(HOME, 'bin', 'milena')
        self._start_processes = []
        self.http = None
        self.common_settings = []  # for every node and start

    def serve_http(self, port):
        """Enables the HTTP port from the next start on."""
        self.http = '127.0.0.1', port

    def _ports(self, node):
        kafka = self.port + node - 1
        return [kafka, kafka + 10000, *([self.http[1]] if self.http else [])]  # the second is the inter-node port

    def separate_server_log(self, node):
        logs = Path(self.directory, 'logs-%d' % node)
        logs.mkdir()
        Path(self.data_directory(node), 'logs').symlink_to(logs)

    def build(self):
        secure = ['--secure'] if self.secure else []
        if os.environ.get('MILENA_AOT') != 'off' and subprocess.run([self._command, 'prepare', *secure], stdin=subprocess.DEVNULL, stdout=2).returncode:
            raise SystemExit('bench: building Milena or its startup caches failed: see the output above')

    def start_command(self, *arguments):
        """Starts a client command of bin/milena, and returns its process, whose output is a text pipe."""
        connection = ['--bootstrap', str(self.endpoint)] + (['--command-config', self.endpoint.properties] if self.secure else [])
        return subprocess.Popen([self._command, *map(str, arguments), *connection], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def run_command(self, *arguments):
        """Runs a client command of bin/milena, and returns its output."""
        with self.start_command(*arguments) as command:
            output, _ = command.communicate()
        if command.returncode:
            raise SideFailed('%s exited with code %d: %s' % (' '.join(command.args), command.returncode, output))
        return output

    def _start_options(self, nodes):
        common = [word for setting in self.common_settings for word in ('-o', setting)]
        if len(nodes) < len(self.nodes):
            return ['--data', self._node_directory(nodes[0]), *common]  # the node has saved its addresses
        options = ['--data', self.directory, '--kafka', str(self.endpoint_of(1))]
        options += ['--nodes', str(len(nodes))] if self.is_cluster else []
        options += ['--http', '%s:%d' % self.http] if self.http else []
        options += [word for setting in self.settings for word in ('-o', setting)]
        return options + common + (['--secure'] if self.secure else [])

    def _start_commands(self, nodes):
        start = [self._command, 'start', '--daemon']
        if not self.network:
            return [start + self._start_options(nodes)]
        return [[*self.network.enter(node), *start, '--data', self._node_directory(node), '--http', 'off', *self._node_options(node)] for node in nodes]

    def _node_options(self, node):
        options, settings = [], ['node.id=%d' % node, *self.common_settings, *(REPLICATION if self.is_cluster else [])]
        settings += ['log.dirs=' + self.log_directory(node)] if self.has_log_disks else []
        if self.controllers:
            role, listener = ('controller', 'CONTROLLER') if node in self.controllers else ('broker', 'PLAINTEXT')
            settings += ['process.roles=' + role, 'listeners=%s://%s' % (listener, self.endpoint_of(node)), 'controller.listener.names=CONTROLLER',
                         'controller.quorum.voters=' + ','.join('%d@%s' % (voter, self.endpoint_of(voter)) for voter in self.voters)]
        else:
            options = ['--kafka', str(self.endpoint_of(node)), *(['--join', self.bootstrap_servers] if self.is_cluster else [])]
        return options + [word for setting in settings for word in ('-o', setting)]

    def launch(self, nodes):
        pid_files = {node: Path(self._node_directory(node), 'milena.pid') for node in nodes}
        for pid_file in pid_files.values():
            pid_file.unlink(missing_ok=True)  # remove the stale file, so that the pid read below is the new one
        with open(os.path.join(self.directory, 'start.log'), 'ab') as log:
            self._start_processes = [subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
                                                      env={**SMALL_HEAP, **os.environ, **self.environment}) for command in self._start_commands(nodes)]
        deadline = time.monotonic() + 30
        for node, pid_file in pid_files.items():
            while node not in self.running:
                try:
                    self.running[node] = int(pid_file.read_text())
                except (OSError, ValueError):
                    if any(process.poll() for process in self._start_processes) or time.monotonic() > deadline:
                        raise SideFailed('milena failed to start: see %s/start.log' % self.directory) from None
                    time.sleep(0.01)

    def _finish_start(self):
        for process in self._start_processes:
            if process.wait(READY_TIMEOUT_S):
                raise SideFailed('bin/milena start exited with code %d: see %s/start.log' % (process.returncode, self.directory))


class Unmonitored(Milena):
    """One Milena node without JMX and scrubbing."""

    name = 'unmonitored'

    def _start_options(self, nodes):
        return super()._start_options(nodes) + ['-o', 'milena.scrub.interval=0']

    def start(self, topic, new_topic=True):
        took = super().start(topic, new_topic)
        wire.create_topic(self.endpoint, 'stored', 1, {'segment.bytes': str(64 << 20)})
        self.tools.produce(self.endpoint, 'stored', SCRUBBED_RECORDS, 1024, {'batch.size': 262_144, 'linger.ms': 20})
        return took


class Monitored(Unmonitored):
    """The same node, whose JMX port is scraped while it scrubs at the rate of a scheduled pass."""

    name = 'milena'

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.environment = {'JMX_PORT': str(self.port + 1)}
        self._scraper = None

    def _start_options(self, nodes):
        return super()._start_options(nodes) + ['-o', 'milena.scrub.max-bytes-per-second=1MiB']

    def start(self, topic, new_topic=True):
        took = super().start(topic, new_topic)
        self.run_command('scrub', '--start')
        self._scraper = self.tools.start_jmx_scraper(self.port + 1)
        return took

    def _signal(self, nodes, number):
        if self._scraper and self._scraper.poll() is not None and number == signal.SIGSTOP:
            raise SideFailed('JmxScraper exited with code %d: see its output above' % self._scraper.returncode)
        if self._scraper:
            self._scraper.send_signal(number)
        super()._signal(nodes, number)


class PreviousRelease(Milena):
    """An earlier release of Milena, which is built from the Git history."""

    name = 'previous'

    def __init__(self, version, *arguments):
        super().__init__(*arguments)
        self._version = version

    def build(self):
        done = subprocess.run([os.path.join(HOME, 'src', 'release', 'build-release'), self._version],
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        if done.returncode:
            raise SystemExit('bench: building release %s failed: see the output above' % self._version)
        self._command = os.path.join(done.stdout.strip(), 'bin', 'milena')
        super().build()


class Kafka(Side):
    """Apache Kafka as its distribution starts it, with the default flags and heap. Without dedicated controllers, each node has both roles."""

    name = 'kafka'

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self._processes = {}

    def _ports(self, node):
        first = self.port + 2 * (node - 1)
        return [first] if self.controllers else [first, first + 1]  # one for each role

    def data_directory(self, node):
        return os.path.join(self._node_directory(node), 'data')

    def prepare(self):
        cluster_id = base64.urlsafe_b64encode(uuid.uuid4().bytes).decode().rstrip('=')
        os.makedirs(self._node_directory(1), exist_ok=True)
        security = self._security_settings() if self.secure else []
        for node in self.nodes:
            self._configure(node, security)
            self._format(node, cluster_id)

    def _configure(self, node, security):
        directory = self._node_directory(node)
        os.makedirs(directory, exist_ok=True)
        broker, controller = ('%s:%d' % (self._host(node), self._ports(node)[index]) for index in (0, -1))
        listeners = {}  # by role
        if node in self.brokers:
            listeners['broker'] = '%s://%s' % ('SASL_SSL' if self.secure else 'PLAINTEXT', broker)
        if node in self.voters:
            listeners['controller'] = 'CONTROLLER://' + controller
        if self.is_cluster:
            topology = ['controller.quorum.voters=' + ','.join('%d@%s:%d' % (voter, self._host(voter), self._ports(voter)[-1]) for voter in self.voters), *REPLICATION]
        else:
            topology = ['controller.quorum.bootstrap.servers=' + controller, 'offsets.topic.replication.factor=1',
                        'transaction.state.log.replication.factor=1', 'transaction.state.log.min.isr=1',
                        'share.coordinator.state.topic.replication.factor=1', 'share.coordinator.state.topic.min.isr=1']
        with open(self._properties(node), 'w') as file:
            file.write('\n'.join([
                'process.roles=' + ','.join(listeners), 'node.id=%d' % node, *topology, 'listeners=' + ','.join(listeners.values()),
                'controller.listener.names=CONTROLLER', *security, *self.settings,
                'metadata.log.dir=' + self.data_directory(node),
                'log.dirs=' + (self.log_directory(node) if self.has_log_disks else self.data_directory(node)), '']))
        with open(os.path.join(directory, 'log4j2.properties'), 'w') as file:
            file.write('rootLogger.level = INFO\nrootLogger.appenderRef.file.ref = file\nappender.file.type = File\n'
                       'appender.file.name = file\nappender.file.fileName = %s/server.log\n'
                       'appender.file.layout.type = PatternLayout\nappender.file.layout.pattern = [%%d] %%p %%m (%%c)%%n\n' % directory)

    def _format(self, node, cluster_id):
        command = self._java(node, '-Xmx256M') + ['kafka.tools.StorageTool', 'format', *([] if self.is_cluster else ['--standalone']),
                                                 '--cluster-id=' + cluster_id, '--config', self._properties(node)]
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

    def _properties(self, node):
        return os.path.join(self._node_directory(node), 'server.properties')

    def _java(self, node, *flags):
        return [self.tools.java, *flags, *KAFKA_JVM_FLAGS, '-Dlog4j2.configurationFile=%s/log4j2.properties' % self._node_directory(node),
                '-cp', self.tools.jars('broker')]

    def launch(self, nodes):
        for node in nodes:
            directory = self._node_directory(node)
            gc_log = '-Xlog:gc*:file=%s/gc.log:time,tags:filecount=10,filesize=100M' % directory
            namespace = self.network.enter(node) if self.network else []
            with open(os.path.join(directory, 'out.log'), 'ab') as log:
                process = subprocess.Popen(namespace + self._java(node, '-Xmx1G', '-Xms1G', gc_log) + ['kafka.Kafka', self._properties(node)],
                                           stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
                                           env={**os.environ, **self.environment})
            self._processes[node], self.running[node] = process, process.pid

    def _await_exit(self, nodes, timeout_s):
        super()._await_exit(nodes, timeout_s)
        for node in self._processes.keys() & nodes:
            self._processes.pop(node).wait()


class Floor(Side):
    """floor.c, which does only the work that no server can avoid."""

    name = 'floor'

    def _ports(self, node):
        return [self.port + node - 1]

    @property
    def bootstrap_servers(self):
        return str(self.endpoint_of(1))  # it leads all partitions

    def segments(self, topic):
        """Returns all files of the processes, because they have no names."""
        return list(filter(os.path.isfile, (path for pid in self.pids for path in glob.glob('/proc/%d/fd/*' % pid))))

    def launch(self, nodes):
        with open(os.path.join(self.directory, 'out.log'), 'ab') as log:
            for node in nodes:
                ports = self.ports if node == 1 else self._ports(node)
                self.running[node] = subprocess.Popen([self.tools.native('floor', 'isal'), *map(str, ports)], cwd=self.directory,
                                                      stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True).pid


class RabbitMq(Side):
    """One RabbitMQ node with default settings and no plugins. It has its own Erlang port mapper, and leaves an installed service alone."""

    name = 'rabbitmq'

    def __init__(self, server, *arguments):
        """`server` is the path of the rabbitmq-server script."""
        super().__init__(*arguments)
        self._server = server
        self._processes = []

    def _ports(self, node):
        return [self.port, self.port + 1, self.port + 2]  # AMQP, Erlang distribution, port mapper

    def start(self, topic, new_topic=True):
        """Starts the node and waits until it accepts connections. The arguments are ignored."""
        self.launch(self.nodes)
        self.on_launch([-process.pid for process in self._processes])
        pid_file, deadline = Path(self.directory, 'rabbitmq.pid'), time.monotonic() + READY_TIMEOUT_S
        while time.monotonic() < deadline and all(process.poll() is None for process in self._processes):
            with contextlib.suppress(OSError, ValueError):
                self.running[1] = int(pid_file.read_text())
                socket.create_connection(self.endpoint.address).close()
                return
            time.sleep(0.1)
        raise SideFailed('rabbitmq did not become ready; its log is in %s' % self.directory)

    def launch(self, nodes):
        amqp, distribution, port_mapper = map(str, self._ports(1))
        files = {'CONF_ENV_FILE': 'rabbitmq-env.conf', 'CONFIG_FILE': 'rabbitmq.conf', 'ENABLED_PLUGINS_FILE': 'plugins',
                 'MNESIA_BASE': 'data', 'LOG_BASE': 'log', 'PID_FILE': 'rabbitmq.pid'}
        environment = {
            **os.environ, **self.environment, **{'RABBITMQ_' + name: os.path.join(self.directory, file) for name, file in files.items()},
            'PATH': os.path.dirname(self._server) + os.pathsep + os.environ['PATH'],  # a conda environment has its own Erlang
            'HOME': self.directory, 'ERL_EPMD_ADDRESS': '127.0.0.1', 'ERL_EPMD_PORT': port_mapper, 'RABBITMQ_DIST_PORT': distribution,
            'RABBITMQ_NODENAME': 'bench@localhost', 'RABBITMQ_NODE_IP_ADDRESS': '127.0.0.1', 'RABBITMQ_NODE_PORT': amqp,
            'RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS': '-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}'}
        Path(self.directory, 'rabbitmq.conf').touch()
        with open(os.path.join(self.directory, 'out.log'), 'ab') as log:
            for command in 'epmd', self._server:
                self._processes.append(subprocess.Popen([command], env=environment, cwd=self.directory,
                                                        stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True))

    def _await_exit(self, nodes, timeout_s):
        while self._processes:
            process = self._processes.pop()  # first the server's script, then the port mapper
            machine.await_exit(process.pid, timeout_s if self._processes and self.running else 0)
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
        super()._await_exit(nodes, timeout_s)
