package io.milena.network;

import io.milena.common.Clock;
import io.milena.common.DiskTasks;
import io.milena.common.Durations;
import io.milena.common.LoopThreads;
import io.milena.common.LoopThreads.ReplacedException;
import io.milena.common.StallDetector;
import io.milena.common.budget.HeapPart;
import io.milena.common.budget.MemoryPlan;
import io.milena.common.budget.NodeMemory;
import io.milena.common.budget.SharedBudget;
import io.milena.common.files.FileBudget;
import io.milena.common.notation.Excerpts;
import io.milena.common.threads.ThreadScratch;
import io.milena.network.handler.ConnectionContext.TimerTask;
import io.milena.network.peer.PeerSecurity;
import io.milena.network.peer.PrivateClient;
import io.milena.network.settings.AccessControl;
import io.milena.network.settings.ListenAddress;
import io.milena.network.settings.NetworkConfig;
import io.milena.network.transport.BufferPool;
import io.milena.network.transport.PlainTransport;
import io.milena.network.transport.PooledBuffer;
import io.milena.network.transport.TlsBuffers;
import io.milena.network.transport.TlsContext;
import io.milena.network.transport.TlsTransport;
import io.milena.network.transport.Transport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An event loop: one thread with one selector that reads, serves and writes its connections, and
 * runs submitted tasks and timers. A task submitted from the loop's own thread needs no wakeup. It
 * runs after the ready connections have been read and before the next select. The responses that
 * have completed by then are sent with one write per connection.
 *
 * <p>A step of the loop must not access files. It passes such work to {@link DiskTasks#run}, and
 * the loop runs it after the step. If that work blocks, another thread continues the loop (see
 * {@link LoopThreads}), so all pending work is stored in fields and never in local variables.
 *
 * <p>The task queue has no explicit bound. Each task belongs to a connection, an in-flight request
 * or its timer, and each of those queues only a few. The queue length is therefore proportional to
 * {@link RequestPipeline#IN_FLIGHT_MAX} times {@code max.connections} at most.
 */
public final class NetworkLoop implements Executor {
  /** The size of the read buffer that all connections of the loop share. */
  static final int READ_BUFFER_BYTES = 256 * 1024;

  /** The maximum number of tasks that run before the sockets are polled again. */
  private static final int TASKS_MAX = 4096;

  /** The maximum interval between idle checks. There are at least four checks per idle timeout. */
  private static final long IDLE_CHECK_MS_MAX = 10_000;

  /** A connection ends at most two such intervals after its credential. */
  private static final long REVOCATION_CHECK_MS = 1_000;

  /**
   * The lower bound of the limit on connections that have not yet authenticated or sent a request.
   */
  static final int UNAUTHENTICATED_LIMIT_MIN = 256;

  /**
   * The grace period during which a new connection is not closed, even if that limit is exceeded.
   */
  static final long UNAUTHENTICATED_GRACE_MS = 1_000;

  /**
   * How long clients may wait for a node that is starting, which equals Kafka's default request
   * timeout.
   */
  private static final long UNSERVED_MS_MAX = 30_000;

  /** The memory budget for the requests of unauthenticated clients. */
  private static final long UNAUTHENTICATED_BYTES_MAX = 16L * 1024 * 1024;

  private static final Logger log = LoggerFactory.getLogger(NetworkLoop.class);

  final NetworkConfig config;
  final Dispatcher dispatcher;
  final AccessControl guard;
  final BufferPool pool;

  /** The heap of the large requests that have been decoded and have no response yet. */
  final SharedBudget requestHeap;

  final BufferPool unauthenticatedPool = new BufferPool(UNAUTHENTICATED_BYTES_MAX);
  final PeerLog peerLog;
  final NetworkMetrics metrics;
  final ResponseBatch batch;

  /** Runs the computations of TLS handshakes. */
  final Executor handshakes;

  /** Creates connections to other nodes. */
  final PrivateClient client;

  final DiskTasks diskTasks;

  /** Memory for TLS. It belongs to a thread, because disk tasks also encrypt. */
  private static final ThreadScratch<TlsBuffers> TLS_BUFFERS = new ThreadScratch<>(TlsBuffers::new);

  final Clock clock;
  private final String name;
  private final LoopThreads threads;
  private final StallDetector stalls;
  private final Selector selector;
  private final Consumer<Connection> onClosed;
  private final ConcurrentLinkedQueue<Runnable> remoteTasks = new ConcurrentLinkedQueue<>();
  private final ArrayDeque<Runnable> localTasks = new ArrayDeque<>();
  private final Timers timers = new Timers();
  private final Set<Connection> connections = new HashSet<>();

  /** The connections that have not yet authenticated or sent a request, oldest first. */
  private final LinkedHashSet<Connection> unauthenticated = new LinkedHashSet<>();

  private final int unauthenticatedMax;
  private boolean isClosingUnauthenticated;
  private final Set<AsyncPeerConnection> peers = new HashSet<>();
  private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
  private final ArrayDeque<SelectionKey> readyKeys = new ArrayDeque<>();
  private final Consumer<SelectionKey> addReadyKey = readyKeys::add;
  private final ArrayDeque<Connection> dirty = new ArrayDeque<>();
  private PooledBuffer readBuffer;
  private long nowNanos;

  /**
   * The connection, and its request, that the current step works on. Another thread reads them
   * without synchronization, but only after they have been unchanged for seconds.
   */
  private @Nullable Connection activeConnection;

  private @Nullable RequestHeader activeRequest;

  private boolean serving;
  private boolean draining;
  private boolean stopping;

  /** The number of failed authentications by listener name. */
  private final Map<String, Long> failedAuthentications = new HashMap<>();

  private final Map<String, Long> failedReauthentications = new HashMap<>();
  private final Map<String, Long> expiredSessions = new HashMap<>();

  /** Set by the first {@link #report}, so that a node without monitoring does not measure. */
  private boolean measuresIdleTime;

  private boolean watchesRevocations;

  private long idleNanos;

  /**
   * Whether the thread is blocked in the selector or about to be. The thread that clears it must
   * wake the selector.
   */
  private final AtomicBoolean asleep = new AtomicBoolean();

  private volatile int connectionCount;
  private boolean isFreeingConnections;

  /** The node's connections whose tenant is known. */
  final SharedBudget tenantConnections;

  /** The connections that have been assigned to this loop, and that it has yet to adopt. */
  final AtomicInteger arriving = new AtomicInteger();

  NetworkLoop(
      int index,
      NetworkConfig config,
      Dispatcher dispatcher,
      AccessControl guard,
      PeerSecurity peerSecurity,
      Executor handshakes,
      DiskTasks diskTasks,
      BufferPool pool,
      NodeMemory memory,
      PeerLog peerLog,
      NetworkMetrics metrics,
      Clock clock,
      SharedBudget tenantConnections,
      Consumer<Connection> onClosed)
      throws IOException {
    this.config = config;
    this.unauthenticatedMax = unauthenticatedMax(config, memory.plan());
    this.dispatcher = dispatcher;
    this.guard = guard;
    this.client = PrivateClient.ofNode(peerSecurity, guard.secret());
    this.handshakes = handshakes;
    this.pool = pool;
    this.requestHeap = memory.budget(HeapPart.REQUESTS);
    this.peerLog = peerLog;
    this.metrics = metrics;
    this.clock = clock;
    this.tenantConnections = tenantConnections;
    this.onClosed = onClosed;
    this.selector = Selector.open();
    this.readBuffer = pool.acquireUncharged(READ_BUFFER_BYTES);
    this.batch = new ResponseBatch(pool);
    this.nowNanos = clock.monotonicNanos();
    this.diskTasks = diskTasks;
    this.name = "milena-network-" + index;
    this.threads = new LoopThreads(name, this::run, this, diskTasks);
    this.stalls = new StallDetector(threads::thread, this::describeActivity);
  }

  /** Returns whether the loop makes progress. May be called from any thread. */
  StallDetector.State state() {
    return stalls.state();
  }

  /**
   * Records whose work the rest of the current step is, for the report of a stall.
   *
   * @param request the header of a Kafka request, or null for any other work
   */
  void workFor(@Nullable Connection connection, @Nullable RequestHeader request) {
    activeConnection = connection;
    activeRequest = request;
  }

  private String describeActivity() {
    Connection connection = activeConnection;
    RequestHeader request = activeRequest;
    if (connection == null) {
      return "running a task";
    }
    String client = "%s at %s".formatted(connection.identity.principal(), connection.peer);
    return request == null
        ? "serving " + client
        : "handling %s v%d from %s with the client ID '%s'"
            .formatted(
                request.apiKey().name,
                request.apiVersion(),
                client,
                Excerpts.of(String.valueOf(request.clientId())));
  }

  /** Returns the loop that runs on the current thread, or null. */
  public static @Nullable NetworkLoop currentLoop() {
    return LoopThreads.currentLoop() instanceof NetworkLoop current ? current : null;
  }

  /** Returns whether the caller is this loop. A disk task is not, even on the loop's thread. */
  public boolean isCurrent() {
    return threads.isCurrent();
  }

  /**
   * Runs a task on the loop's thread. Tasks from the same thread run in order. May be called from
   * any thread. Tasks are dropped after the loop has terminated.
   */
  @Override
  public void execute(Runnable task) {
    if (isCurrent()) {
      localTasks.addLast(task);
      return;
    }
    remoteTasks.add(task);
    if (asleep.get() && asleep.compareAndSet(true, false)) {
      selector.wakeup();
    }
  }

  /**
   * Runs a task on the loop's thread after a delay. May be called from any thread, but the timer
   * may be cancelled only on the loop's thread.
   *
   * @param delayMs the delay in milliseconds, 0 or more
   */
  public TimerTask schedule(long delayMs, Runnable task) {
    if (isCurrent()) {
      return timers.schedule(deadline(delayMs), task);
    }
    TimerTask[] scheduled = new TimerTask[1];
    boolean[] cancelled = new boolean[1];
    long deadlineNanos = deadline(delayMs);
    execute(() -> {
      if (!cancelled[0]) {
        scheduled[0] = timers.schedule(deadlineNanos, task);
      }
    });
    return () -> {
      cancelled[0] = true;
      if (scheduled[0] != null) {
        scheduled[0].cancel();
      }
    };
  }

  /** Returns the number of the current round, which increases each time the sockets are polled. */
  long round() {
    return threads.round();
  }

  /**
   * Returns the number of connections that are assigned to this loop. May be called from any
   * thread.
   */
  public int connectionCount() {
    return arriving.get() + connectionCount;
  }

  private long deadline(long delayMs) {
    return clock.monotonicNanos() + Durations.toNanos(delayMs);
  }

  /** Returns the monotonic time at the start of this round. */
  long nowNanos() {
    return nowNanos;
  }

  /** Returns the current monotonic time. */
  long nanos() {
    return clock.monotonicNanos();
  }

  /** See {@link Clock#slowdown}. */
  int slowdown() {
    return clock.slowdown();
  }

  /** Returns {@link #nowNanos()} in milliseconds. */
  long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(nowNanos);
  }

  /** Returns the time from an earlier value of {@link #nowNanos()} to the current time. */
  long nanosSince(long instant) {
    return clock.monotonicNanos() - instant;
  }

  /** Returns the buffer for the next read. If requests still need the last one, they keep it. */
  PooledBuffer readBuffer() {
    renewReadBufferIfRetained();
    return readBuffer;
  }

  private void renewReadBufferIfRetained() {
    if (readBuffer.isShared()) {
      PooledBuffer fresh = pool.acquireUncharged(READ_BUFFER_BYTES);
      pool.charge(readBuffer);
      readBuffer.release();
      readBuffer = fresh;
    }
  }

  /** Serves a key in the next round, although the selector does not report it. */
  void addReady(SelectionKey key) {
    readyKeys.add(key);
  }

  void addDirty(Connection connection) {
    dirty.add(connection);
  }

  /**
   * Returns the selector with which acceptors and connections to other nodes register. The loop
   * runs a key's attachment when the key is ready. May be called from any thread.
   */
  Selector selector() {
    return selector;
  }

  /** Starts serving a connection. Must be called on the loop's thread. */
  void adopt(SocketChannel channel, long id, InetSocketAddress peer, ListenAddress listener)
      throws IOException {
    SelectionKey key = channel.register(selector, SelectionKey.OP_READ);
    TlsContext tls = listener.security().tls();
    Transport transport =
        tls == null
            ? new PlainTransport(channel)
            : TlsTransport.accepted(channel, peer.getAddress(), tls, pool, this::tlsBuffers);
    Connection connection = new Connection(this, id, peer, listener, transport, key);
    key.attach(connection);
    connections.add(connection);
    unauthenticated.add(connection);
    if (unauthenticated.size() > unauthenticatedMax && !isClosingUnauthenticated) {
      closeUnauthenticated();
    }
    connectionCount = connections.size();
    if (draining) {
      connection.drain();
    } else if (transport instanceof TlsTransport encrypted) {
      connection.identity.handshake(encrypted, key);
    }
  }

  /** Returns the memory that the calling thread encrypts in. */
  TlsBuffers tlsBuffers() {
    return TLS_BUFFERS.get();
  }

  /**
   * Returns this loop's limit on connections that have not yet authenticated or sent a request.
   * They may use at most half of the connection limit, so that they cannot lock out other clients.
   */
  private static int unauthenticatedMax(NetworkConfig config, MemoryPlan plan) {
    int all = Math.min(config.connections().max(), FileBudget.ofProcess().connectionsMax());
    int held = plan.unauthenticatedConnectionsMax();
    return Math.max(UNAUTHENTICATED_LIMIT_MIN, Math.min(all / 2, held)) / config.networkThreads();
  }

  /**
   * Closes the oldest connections above that limit. Those within the grace period are spared, so
   * that a burst of clients is served.
   */
  private void closeUnauthenticated() {
    long since = clock.monotonicNanos() - Durations.toNanos(UNAUTHENTICATED_GRACE_MS);
    while (unauthenticated.size() > unauthenticatedMax
        && unauthenticated.getFirst().isOpenSince(since)) {
      unauthenticated
          .getFirst()
          .closeWithWarning(
              "the client has not authenticated or sent a request, and %d newer connections are waiting"
                  .formatted(unauthenticatedMax));
    }
    isClosingUnauthenticated = unauthenticated.size() > unauthenticatedMax;
    if (isClosingUnauthenticated) {
      schedule(UNAUTHENTICATED_GRACE_MS, this::closeUnauthenticated);
    }
  }

  /**
   * Closes the older half of the connections that have no tenant after the grace period. It is
   * called when no more can be accepted, because they may then be occupying the reserve.
   */
  void freeConnections() {
    if (isFreeingConnections) {
      return;
    }
    isFreeingConnections = true;
    long since = clock.monotonicNanos();
    schedule(
        UNAUTHENTICATED_GRACE_MS,
        () -> {
          isFreeingConnections = false;
          int kept = unauthenticated.size() / 2;
          while (unauthenticated.size() > kept && unauthenticated.getFirst().isOpenSince(since)) {
            unauthenticated
                .getFirst()
                .closeWithWarning(
                    "the client has not authenticated or sent a request, and the connection limit"
                        + " is reached");
          }
        });
  }

  /**
   * Exempts a connection from that limit after it has authenticated or, without SASL, sent its
   * first request.
   */
  void markAuthenticated(Connection connection) {
    unauthenticated.remove(connection);
  }

  void countFailedAuthentication(Connection connection) {
    failedAuthentications.merge(connection.listener.listenerName(), 1L, Long::sum);
  }

  void countFailedReauthentication(Connection connection) {
    failedReauthentications.merge(connection.listener.listenerName(), 1L, Long::sum);
  }

  void countExpiredSession(Connection connection) {
    expiredSessions.merge(connection.listener.listenerName(), 1L, Long::sum);
  }

  /** Describes this loop and its share of the given listeners. Must be called on its thread. */
  LoopReport report(Set<String> listenerNames) {
    measuresIdleTime = true;
    Map<String, Integer> open = new HashMap<>();
    int produces = 0;
    int fetches = 0;
    for (Connection connection : connections) {
      open.merge(connection.listener.listenerName(), 1, Integer::sum);
      produces += connection.pipeline.countWaiting(ApiKeys.PRODUCE);
      fetches += connection.pipeline.countWaiting(ApiKeys.FETCH);
    }
    Map<String, LoopReport.Listener> listeners = new HashMap<>();
    for (String name : listenerNames) {
      listeners.put(
          name,
          new LoopReport.Listener(
              open.getOrDefault(name, 0),
              failedAuthentications.getOrDefault(name, 0L),
              failedReauthentications.getOrDefault(name, 0L),
              expiredSessions.getOrDefault(name, 0L)));
    }
    return new LoopReport(idleNanos, produces, fetches, Map.copyOf(listeners));
  }

  void connectionClosed(Connection connection) {
    connections.remove(connection);
    unauthenticated.remove(connection);
    connectionCount = connections.size();
    runGuarded(() -> onClosed.accept(connection));
  }

  void peerOpened(AsyncPeerConnection peer) {
    peers.add(peer);
  }

  void peerClosed(AsyncPeerConnection peer) {
    peers.remove(peer);
  }

  /** Returns whether the loop is shutting down and opens no new connections to other nodes. */
  boolean isDraining() {
    return draining;
  }

  void start() {
    execute(this::closeUnserved);
    if (config.idleMaxMs() >= 0) {
      execute(this::closeIdle);
    }
    threads.start();
  }

  /**
   * Closes connections that have waited too long for startup. Their clients may have disconnected,
   * which goes unnoticed while a socket is not read.
   */
  private void closeUnserved() {
    if (!serving) {
      closeIdleFor(UNSERVED_MS_MAX);
      timers.schedule(nowNanos + Durations.toNanos(UNSERVED_MS_MAX), this::closeUnserved);
    }
  }

  /** Returns whether startup is complete. Until then, connections defer most requests. */
  boolean isServing() {
    return serving;
  }

  /** Starts serving all requests, including the deferred ones. */
  void serve() {
    execute(() -> {
      serving = true;
      connections.forEach(Connection::responseReady);
    });
  }

  /** Returns a future that completes when the thread has terminated and released its memory. */
  CompletableFuture<@Nullable Void> ended() {
    return ended;
  }

  /**
   * Completes the in-flight requests, closes the connections and terminates, at the latest after
   * the timeout.
   */
  void drainAndStop(long timeoutMs) {
    execute(() -> {
      draining = true;
      closePeers();
      List.copyOf(connections).forEach(Connection::drain);
      timers.schedule(deadline(timeoutMs), () -> stopping = true);
    });
  }

  /** See {@link KafkaServer#disconnect}. */
  void disconnect(Predicate<ApiMessage> isHopeless, String reason) {
    execute(() ->
        List.copyOf(connections).stream()
            .filter(connection -> connection.isWaitingFor(isHopeless))
            .forEach(connection -> connection.abort(reason)));
  }

  private void closePeers() {
    List.copyOf(peers).forEach(peer -> runGuarded(() -> peer.close("this node is shutting down")));
  }

  /** Runs a task, and logs anything that it throws instead of terminating the loop. */
  void runGuarded(Runnable task) {
    try {
      task.run();
    } catch (Throwable e) {
      // Catch Errors too, so that the loop's other connections are not affected.
      log.error("A task on the network thread failed", e);
    }
  }

  /** Starts the periodic check of credentials, which a node without SASL clients does not need. */
  void watchRevocations() {
    if (!watchesRevocations) {
      watchesRevocations = true;
      schedule(REVOCATION_CHECK_MS, this::closeRevoked);
    }
  }

  private void closeRevoked() {
    schedule(REVOCATION_CHECK_MS, this::closeRevoked);
    List.copyOf(connections).forEach(connection -> connection.identity.closeIfRevoked());
  }

  private void closeIdle() {
    closeIdleFor(config.idleMaxMs());
    long periodMs = Math.clamp(config.idleMaxMs() / 4, 1, IDLE_CHECK_MS_MAX);
    timers.schedule(nowNanos + Durations.toNanos(periodMs), this::closeIdle);
  }

  private void closeIdleFor(long idleMs) {
    long idleNanos = Durations.toNanos(idleMs);
    for (Connection connection : List.copyOf(connections)) {
      if (connection.isIdleSince(nowNanos - idleNanos)) {
        log.debug("Closing idle connection {} from {}", connection.id, connection.peer);
        connection.close();
      }
    }
  }

  private void run() throws ReplacedException {
    try {
      stalls.onRoundStarted();
      // A thread that takes over first finishes the work that the last step has left.
      threads.runDiskTasks();
      serveReadyKeys();
      while (!stopping && !(draining && connections.isEmpty())) {
        runRound();
      }
    } catch (IOException | RuntimeException | Error e) {
      log.error("Network thread {} terminated; closing its connections", name, e);
      stalls.onTerminated();
    }
    stalls.onRoundEnded();
    end();
  }

  private void runRound() throws IOException, ReplacedException {
    boolean isMeasured = measuresIdleTime && !hasWork();
    long idleSinceNanos = isMeasured ? clock.monotonicNanos() : 0;
    workFor(null, null);
    stalls.onRoundEnded();
    select();
    stalls.onRoundStarted();
    threads.beginRound();
    nowNanos = clock.monotonicNanos();
    if (isMeasured) {
      idleNanos += nowNanos - idleSinceNanos;
    }
    serveReadyKeys();
    runTasks();
    nowNanos = clock.monotonicNanos();
    runTimers();
    pumpDirty();
    // Sending records is a disk task. Handling its result now saves a call of the selector.
    runTasks();
    pumpDirty();
  }

  private boolean hasWork() {
    return !localTasks.isEmpty() || !dirty.isEmpty() || !readyKeys.isEmpty();
  }

  private void select() throws IOException {
    if (hasWork()) {
      selector.selectNow(addReadyKey);
      return;
    }
    long waitNanos = timers.nanosToNext(nowNanos);
    asleep.set(true);
    // A thread that adds a task after this check sees the flag and wakes the selector.
    if (waitNanos <= 0 || !remoteTasks.isEmpty()) {
      asleep.set(false);
      selector.selectNow(addReadyKey);
      return;
    }
    long waitMs = waitNanos == Long.MAX_VALUE ? 0 : Math.max(1, (waitNanos + 999_999) / 1_000_000);
    selector.select(addReadyKey, waitMs);
    asleep.set(false);
  }

  private void serveReadyKeys() throws ReplacedException {
    // Only as many as there are now, because serving a key may add it again.
    for (int left = readyKeys.size(); left > 0; left--) {
      serveReady(readyKeys.remove());
    }
  }

  /** The time for a connection, including its disk tasks, is charged to its client's quota. */
  private void serveReady(SelectionKey key) throws ReplacedException {
    if (key.attachment() instanceof Connection connection) {
      long since = connection.throttle.beginWork();
      workFor(connection, null);
      connection.onReady();
      threads.runDiskTasks();
      // Do this now, so that a buffer that requests have retained counts against the request
      // memory.
      renewReadBufferIfRetained();
      connection.throttle.endWork(since);
    } else if (key.isValid() && key.attachment() instanceof Runnable other) {
      runStep(other);
    }
  }

  private void runStep(Runnable task) throws ReplacedException {
    workFor(null, null);
    runGuarded(task);
    threads.runDiskTasks();
  }

  private void runTasks() throws ReplacedException {
    for (int i = 0; i < TASKS_MAX; i++) {
      Runnable task = localTasks.pollFirst();
      if (task == null) {
        task = remoteTasks.poll();
      }
      if (task == null) {
        return;
      }
      runStep(task);
    }
  }

  private void runTimers() throws ReplacedException {
    for (Runnable due = timers.pollDue(nowNanos); due != null; due = timers.pollDue(nowNanos)) {
      runStep(due);
    }
  }

  private void pumpDirty() throws ReplacedException {
    for (int left = dirty.size(); left > 0; left--) {
      Connection connection = dirty.remove();
      long since = connection.throttle.beginWork();
      workFor(connection, null);
      connection.pump();
      threads.runDiskTasks();
      connection.throttle.endWork(since);
    }
  }

  private void end() throws ReplacedException {
    stopping = true;
    draining = true;
    try {
      // Guard each step, so that one failure does not prevent closing the rest and releasing
      // memory.
      closePeers();
      List.copyOf(connections).forEach(connection -> runGuarded(connection::close));
      threads.runDiskTasks();
      // Run late completions only so that they release their memory.
      runTasks();
      runGuarded(readBuffer::release);
      runGuarded(batch::close);
      selector.close();
    } catch (IOException | RuntimeException | Error e) {
      log.warn("Failed to close a selector", e);
    }
    // Always completed, so that no connection is assigned to a loop that has no thread.
    ended.complete(null);
  }
}
