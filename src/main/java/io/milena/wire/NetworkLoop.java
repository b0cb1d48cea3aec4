package io.milena.wire;

import io.milena.common.Clock;
import io.milena.common.DiskTasks;
import io.milena.common.LoopThreads;
import io.milena.common.LoopThreads.ReplacedException;
import io.milena.files.FileBudget;
import io.milena.wire.handler.ConnectionContext.TimerTask;
import io.milena.wire.transport.BufferPool;
import io.milena.wire.transport.PlainTransport;
import io.milena.wire.transport.PooledBuffer;
import io.milena.wire.transport.TlsBuffers;
import io.milena.wire.transport.TlsContext;
import io.milena.wire.transport.TlsTransport;
import io.milena.wire.transport.Transport;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One thread with one selector: it reads, serves and writes its connections, runs the tasks that
 * are handed to it, and keeps timers. A task handed over from the loop's own thread needs no
 * wake-up and runs before the thread waits for sockets again, after the connections that were ready
 * have been read; answers that become known by then go out with one write a connection.
 *
 * <p>A step of the loop must not access files. It passes such work to {@link DiskTasks#run}, and
 * the loop runs it after the step. If that work blocks, another thread continues the loop (see
 * {@link LoopThreads}), so all pending work is kept in fields and never in local variables.
 *
 * <p>The queue of tasks has no bound of its own. A task belongs to a connection, to a request under
 * way or to its timer, each of which has a few queued at most; so the queue is bounded by {@link
 * Connection#IN_FLIGHT_MAX} times the connections, of which {@code max.connections} are let in.
 */
public final class NetworkLoop implements Executor {
  /** Read by all connections of the loop, one after the other. */
  static final int READ_BUFFER_BYTES = 256 * 1024;

  /** Tasks that run before sockets are looked at again. */
  private static final int TASKS_MAX = 4096;

  /** How often connections are checked for idleness, at least four times in the idle time. */
  private static final long IDLE_CHECK_MS_MAX = 10_000;

  /** So many connections may always wait to be served. */
  static final int STRANGERS_MIN = 256;

  /** Twice what one may hold in the midst of a handshake or a login. */
  private static final int HEAP_BYTES_PER_STRANGER = 64 * 1024;

  /** Each of them for so long, however many there are. */
  static final long STRANGER_MS = 1_000;

  /** How long clients wait for a node that is starting: as long as Kafka's wait for an answer. */
  private static final long UNSERVED_MS_MAX = 30_000;

  /** What clients that have not logged in may have begun to send. */
  private static final long BEFORE_LOGIN_BYTES_MAX = 16L * 1024 * 1024;

  private static final Logger log = LoggerFactory.getLogger(NetworkLoop.class);

  final WireConfig config;
  final Dispatcher dispatcher;
  final Guard guard;
  final BufferPool pool;
  final BufferPool poolBeforeLogin = new BufferPool(BEFORE_LOGIN_BYTES_MAX);
  final PeerLog peerLog;
  final WireMetrics metrics;
  final ResponseBatch batch;

  /** Where TLS handshakes compute. */
  final Executor handshakes;

  /** What connections to other nodes begin with. */
  final PeerSecurity peerSecurity;

  final DiskTasks diskTasks;

  /** Memory for TLS. It belongs to a thread, because disk tasks also encrypt. */
  private static final ThreadLocal<TlsBuffers> TLS_BUFFERS =
      ThreadLocal.withInitial(TlsBuffers::new);

  private final Clock clock;
  private final String name;
  private final LoopThreads threads;
  private final Selector selector;
  private final Consumer<Connection> onClosed;
  private final ConcurrentLinkedQueue<Runnable> remoteTasks = new ConcurrentLinkedQueue<>();
  private final ArrayDeque<Runnable> localTasks = new ArrayDeque<>();
  private final Timers timers = new Timers();
  private final Set<Connection> connections = new HashSet<>();

  /** Of those, who has not had a request served yet; who has waited longest is the first. */
  private final LinkedHashSet<Connection> strangers = new LinkedHashSet<>();

  private final int strangersMax;
  private boolean isClosingStrangers;
  private final Set<PeerConnection> peers = new HashSet<>();
  private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
  private final ArrayDeque<SelectionKey> readyKeys = new ArrayDeque<>();
  private final Consumer<SelectionKey> addReadyKey = readyKeys::add;
  private final ArrayDeque<Connection> dirty = new ArrayDeque<>();
  private PooledBuffer readBuffer;
  private long nowNanos;
  private boolean serving;
  private boolean draining;
  private boolean stopping;

  /** Whether the thread waits in the selector, or is about to; whoever clears it wakes it. */
  private final AtomicBoolean asleep = new AtomicBoolean();

  private volatile int connectionCount;

  NetworkLoop(
      int index,
      WireConfig config,
      Dispatcher dispatcher,
      Guard guard,
      PeerSecurity peerSecurity,
      Executor handshakes,
      DiskTasks diskTasks,
      BufferPool pool,
      PeerLog peerLog,
      WireMetrics metrics,
      Clock clock,
      Consumer<Connection> onClosed)
      throws IOException {
    this.config = config;
    this.strangersMax = strangersMax(config);
    this.dispatcher = dispatcher;
    this.guard = guard;
    this.peerSecurity = peerSecurity;
    this.handshakes = handshakes;
    this.pool = pool;
    this.peerLog = peerLog;
    this.metrics = metrics;
    this.clock = clock;
    this.onClosed = onClosed;
    this.selector = Selector.open();
    this.readBuffer = pool.acquireUncharged(READ_BUFFER_BYTES);
    this.batch = new ResponseBatch(pool);
    this.nowNanos = clock.monotonicNanos();
    this.diskTasks = diskTasks;
    this.name = "milena-network-" + index;
    this.threads = new LoopThreads(name, this::run, this, diskTasks);
  }

  /** The loop whose thread this is; null on any other thread. */
  public static @Nullable NetworkLoop currentLoop() {
    return LoopThreads.currentLoop() instanceof NetworkLoop current ? current : null;
  }

  /** Returns whether the caller is this loop. A disk task is not, even on the loop's thread. */
  public boolean isCurrent() {
    return threads.isCurrent();
  }

  /**
   * Runs a task on the loop's thread, in order with other tasks from the same thread. From any
   * thread. After the loop has ended tasks are dropped.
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
   * Runs a task on the loop's thread after a delay; cancelling is for that thread only. From any
   * thread.
   *
   * @param delayMs 0 or more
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

  /** Connections served by this loop, from any thread. */
  public int connectionCount() {
    return connectionCount;
  }

  private long deadline(long delayMs) {
    return clock.monotonicNanos() + TimeUnit.MILLISECONDS.toNanos(delayMs);
  }

  /** The monotonic clock as it was when this round began. */
  long nowNanos() {
    return nowNanos;
  }

  /** The same clock as it is now. */
  long nanos() {
    return clock.monotonicNanos();
  }

  /** {@link #nowNanos()} in milliseconds. */
  long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(nowNanos);
  }

  /** Time since an instant of {@link #nowNanos()}, now and not as of this round. */
  long nanosSince(long instant) {
    return clock.monotonicNanos() - instant;
  }

  /** Returns the buffer for the next read. If requests still need the last one, they keep it. */
  PooledBuffer readBuffer() {
    renewReadBufferIfKept();
    return readBuffer;
  }

  private void renewReadBufferIfKept() {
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
   * Registers the channel of an acceptor or of a connection to another node; its ready operations
   * run the attachment. On any thread.
   */
  Selector selector() {
    return selector;
  }

  /** Serves a connection from now on; on the loop's thread. */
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
    strangers.add(connection);
    if (strangers.size() > strangersMax && !isClosingStrangers) {
      closeStrangers();
    }
    connectionCount = connections.size();
    if (draining) {
      connection.drain();
    } else if (transport instanceof TlsTransport encrypted) {
      connection.handshake(encrypted);
    }
  }

  /** Returns the memory that the calling thread encrypts in. */
  TlsBuffers tlsBuffers() {
    return TLS_BUFFERS.get();
  }

  /**
   * Half of the connections there may be: who opens them and says nothing, or does not log in, must
   * not keep everybody else out.
   */
  private static int strangersMax(WireConfig config) {
    int all = Math.min(config.connections().max(), FileBudget.ofProcess().connectionsMax());
    int held = (int) (Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_STRANGER);
    return Math.max(STRANGERS_MIN, Math.min(all / 2, held)) / config.networkThreads();
  }

  /** Those that have long had their time; a burst of clients is served first. */
  private void closeStrangers() {
    long since = clock.monotonicNanos() - TimeUnit.MILLISECONDS.toNanos(STRANGER_MS);
    while (strangers.size() > strangersMax && strangers.getFirst().isOpenSince(since)) {
      strangers
          .getFirst()
          .closeWithWarning(
              "it has not asked for anything, or not logged in, and %d others have come since"
                  .formatted(strangersMax));
    }
    isClosingStrangers = strangers.size() > strangersMax;
    if (isClosingStrangers) {
      schedule(STRANGER_MS, this::closeStrangers);
    }
  }

  /** A connection has logged in, or sent its first request where nobody has to. */
  void isKnown(Connection connection) {
    strangers.remove(connection);
  }

  void connectionClosed(Connection connection) {
    connections.remove(connection);
    strangers.remove(connection);
    connectionCount = connections.size();
    runGuarded(() -> onClosed.accept(connection));
  }

  void peerOpened(PeerConnection peer) {
    peers.add(peer);
  }

  void peerClosed(PeerConnection peer) {
    peers.remove(peer);
  }

  /** Whether the loop takes no new connections to other nodes any more. */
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
   * Who waits for the node to serve may have given up since, which nobody hears of a connection
   * that is not read.
   */
  private void closeUnserved() {
    if (!serving) {
      closeIdleFor(UNSERVED_MS_MAX);
      timers.schedule(
          nowNanos + TimeUnit.MILLISECONDS.toNanos(UNSERVED_MS_MAX), this::closeUnserved);
    }
  }

  /** Whether the node serves; until then connections keep most of what they are asked. */
  boolean isServing() {
    return serving;
  }

  /** Serves what has come, and from now on what comes. */
  void serve() {
    execute(() -> {
      serving = true;
      connections.forEach(Connection::answerReady);
    });
  }

  /** Completes when the thread has ended and given its memory back. */
  CompletableFuture<@Nullable Void> ended() {
    return ended;
  }

  /** Answers what was started, closes the connections, and ends; at the deadline in any case. */
  void drainAndStop(long timeoutMs) {
    execute(() -> {
      draining = true;
      closePeers();
      List.copyOf(connections).forEach(Connection::drain);
      timers.schedule(deadline(timeoutMs), () -> stopping = true);
    });
  }

  private void closePeers() {
    List.copyOf(peers).forEach(peer -> runGuarded(() -> peer.close("this node stops")));
  }

  /** Runs a task of someone else; what it throws does not end the loop. */
  void runGuarded(Runnable task) {
    try {
      task.run();
    } catch (Throwable e) {
      // Even an Error: the other connections of this loop have no part in it.
      log.error("A task on the network thread failed", e);
    }
  }

  private void closeIdle() {
    closeIdleFor(config.idleMaxMs());
    long periodMs = Math.clamp(config.idleMaxMs() / 4, 1, IDLE_CHECK_MS_MAX);
    timers.schedule(nowNanos + TimeUnit.MILLISECONDS.toNanos(periodMs), this::closeIdle);
  }

  private void closeIdleFor(long idleMs) {
    long idleNanos = TimeUnit.MILLISECONDS.toNanos(idleMs);
    for (Connection connection : List.copyOf(connections)) {
      if (connection.isIdleSince(nowNanos - idleNanos)) {
        log.debug("Connection {} of {} was idle too long", connection.id, connection.peer);
        connection.close();
      }
    }
  }

  private void run() throws ReplacedException {
    try {
      // A thread that takes over first finishes the work that the last step has left.
      threads.runDiskTasks();
      serveReadyKeys();
      while (!stopping && !(draining && connections.isEmpty())) {
        runRound();
      }
    } catch (IOException | RuntimeException | Error e) {
      log.error("The network thread {} has ended; its connections are closed", name, e);
    }
    end();
  }

  private void runRound() throws IOException, ReplacedException {
    select();
    threads.beginRound();
    nowNanos = clock.monotonicNanos();
    serveReadyKeys();
    runTasks();
    nowNanos = clock.monotonicNanos();
    runTimers();
    pumpDirty();
    // Sending records is a disk task. Handling its result now saves a call of the selector.
    runTasks();
    pumpDirty();
  }

  private void select() throws IOException {
    if (!localTasks.isEmpty() || !dirty.isEmpty() || !readyKeys.isEmpty()) {
      selector.selectNow(addReadyKey);
      return;
    }
    long waitNanos = timers.nanosToNext(nowNanos);
    asleep.set(true);
    // Whoever adds a task after this check sees the flag and wakes the selector.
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
      connection.onReady();
      threads.runDiskTasks();
      // Now, so that the request memory counts a buffer that requests have kept.
      renewReadBufferIfKept();
      connection.throttle.endWork(since);
    } else if (key.isValid() && key.attachment() instanceof Runnable other) {
      runStep(other);
    }
  }

  private void runStep(Runnable task) throws ReplacedException {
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
      connection.pump();
      threads.runDiskTasks();
      connection.throttle.endWork(since);
    }
  }

  private void end() throws ReplacedException {
    stopping = true;
    draining = true;
    try {
      // Each on its own: whatever one of them throws, the others are closed and memory comes back.
      closePeers();
      List.copyOf(connections).forEach(connection -> runGuarded(connection::close));
      threads.runDiskTasks();
      // Late answers give their memory back; nothing else of them matters any more.
      runTasks();
      runGuarded(readBuffer::release);
      runGuarded(batch::close);
      selector.close();
    } catch (IOException | RuntimeException | Error e) {
      log.warn("A selector could not be closed", e);
    }
    // Always completed, so that no connection is assigned to a loop that has no thread.
    ended.complete(null);
  }
}
