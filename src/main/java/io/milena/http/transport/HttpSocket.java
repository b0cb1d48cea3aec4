package io.milena.http.transport;

import akka.util.ByteString;
import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.common.threads.ThreadScratch;
import io.milena.network.PeerLog;
import io.milena.network.sasl.Revocation;
import io.milena.network.transport.BufferPool;
import io.milena.network.transport.ClientCertificate;
import io.milena.network.transport.NoTlsException;
import io.milena.network.transport.PlainTransport;
import io.milena.network.transport.TlsBuffers;
import io.milena.network.transport.TlsContext;
import io.milena.network.transport.TlsFailure;
import io.milena.network.transport.TlsTransport;
import io.milena.network.transport.Transport;
import io.milena.security.quota.QuotaType;
import io.milena.storage.segment.FileRegion;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * An accepted connection. The stage that owns it does non-blocking reads and writes, and the loop
 * signals the stage when the socket is ready or a deadline has passed.
 */
public final class HttpSocket {

  /** The events that are signaled to the stage. */
  enum Signal {
    READABLE,
    WRITABLE,
    /** A deadline has passed, or the port is being closed. */
    EXPIRED,
    /** Another stage takes over the connection after the current write. */
    HANDED_OVER,
    /** The connection must close after sending its final bytes. */
    ENDING
  }

  private static final long NEVER = Long.MAX_VALUE;
  private static final Duration FOR_EVER = Duration.ofDays(36_500);

  /** Lets a client that has changed its own password receive the response. */
  private static final Duration REVOCATION_GRACE = Duration.ofSeconds(1);

  private static final int READ_BYTES = 128 * 1024;
  private static final byte[] NOTHING = {};

  /** The size of a read before authentication. The connection may hold the bytes for a while. */
  private static final int UNAUTHENTICATED_READ_BYTES = 16 * 1024;

  /** The heap of a connection that has sent nothing, without and with a TLS engine. */
  private static final int SILENT_HEAP_BYTES = 2 * 1024;

  private static final int SILENT_TLS_HEAP_BYTES = 8 * 1024;

  /** The heap of Akka HTTP's stages for one connection. */
  private static final int STAGES_HEAP_BYTES = 16 * 1024;

  /** The memory for a TLS handshake message of the maximum size, or for two TLS records. */
  private static final int TLS_BUFFER_BYTES = 32 * 1024;

  /**
   * The number of TLS records encrypted at once, which bounds the memory of a stalled connection.
   */
  private static final int TLS_RECORDS = 2;

  private static final ThreadScratch<TlsBuffers> TLS_BUFFERS =
      new ThreadScratch<>(() -> new TlsBuffers(TLS_RECORDS, ByteBuffer::allocateDirect));

  /** The pool needs no limit, because both connections and their buffers are bounded. */
  private static final BufferPool TLS_POOL = new BufferPool(Long.MAX_VALUE);

  private static final byte[] SPEAK_TLS =
      """
      HTTP/1.1 400 Bad Request\r
      Content-Type: text/plain\r
      Connection: close\r
      \r
      This port speaks HTTPS: begin the URL with https://
      """
          .getBytes(StandardCharsets.US_ASCII);

  /** How long input is drained after the response, so that the peer sees it instead of a reset. */
  private static final Duration LINGERING = Duration.ofSeconds(2);

  /** One buffer per thread, so that idle connections hold none. */
  private static final ThreadScratch<ByteBuffer> READ_BUFFER =
      new ThreadScratch<>(() -> ByteBuffer.allocateDirect(READ_BYTES));

  private final SocketChannel channel;
  private final InetSocketAddress peer;
  private final SelectionKey key;
  private final HttpLimits limits;
  private final Clock clock;
  private final HttpTraffic traffic;
  private final HttpQuotas quotas;
  private final boolean isBeyondQuota;
  private final UnsentRecords unsent = new UnsentRecords();
  private final FileSends files = new FileSends();
  private final ConnectionMemory.Share memory;

  /** The byte transport, which is {@link #tls} if that is not null. */
  private final Transport transport;

  private final @Nullable TlsTransport tls;
  private KafkaPrincipal principal = KafkaPrincipal.ANONYMOUS;

  private volatile @Nullable SSLSession session;
  private volatile @Nullable ClientCertificate certificate;

  /** The time at which the connection was accepted, until it is {@link #admitted}. */
  private volatile long unauthenticatedSince;

  private volatile boolean hasStarted;

  private volatile @Nullable Consumer<Signal> listener;
  private volatile long idleSince;
  private volatile long headSince = NEVER;
  private volatile long stalledSince = NEVER;
  private volatile boolean bodyOpen;
  private volatile boolean isStreaming;
  private volatile boolean peerExited;
  private volatile @Nullable CompletableFuture<Void> waiting;
  private volatile long closeAt = NEVER;
  private volatile @Nullable Runnable successor;
  private volatile @Nullable ByteString lastBytes;
  private volatile @Nullable ByteString closingFrame;
  private volatile long sessionExpiresAt = NEVER;
  private volatile Revocation revocation = Revocation.NEVER;

  /** When the loop first found the latest request's credential revoked. */
  private long revokedAt = NEVER;

  private volatile boolean isUpgraded;
  private volatile Runnable onClose = () -> {};
  private volatile @Nullable FramingException framingFailure;

  private volatile long streamEndsAt = NEVER;

  /** The throttles for the current request's incoming and outgoing records, or null. */
  private volatile @Nullable ByteRateThrottle incoming;

  private volatile @Nullable ByteRateThrottle outgoing;

  /**
   * Whether the current response is the last, so that a pipelined request cannot lift its limits.
   */
  private volatile boolean isLastResponse;

  /** Whether the stage is waiting for a quota instead of the peer. */
  private volatile boolean isHeld;

  HttpSocket(
      SocketChannel channel,
      SelectionKey key,
      @Nullable TlsContext encryption,
      HttpLimits limits,
      Clock clock,
      HttpTraffic traffic,
      HttpQuotas quotas,
      ConnectionMemory budget,
      PeerLog log)
      throws IOException {
    this.channel = channel;
    this.key = key;
    this.limits = limits;
    this.clock = clock;
    this.traffic = traffic;
    this.quotas = quotas;
    this.peer = (InetSocketAddress) channel.getRemoteAddress();
    this.isBeyondQuota = !quotas.admitsConnection(peer.getAddress());
    this.idleSince = clock.monotonicNanos();
    this.unauthenticatedSince = idleSince;
    this.tls =
        encryption == null
            ? null
            : TlsTransport.accepted(channel, peer.getAddress(), encryption, TLS_POOL, TLS_BUFFERS);
    this.transport = tls == null ? new PlainTransport(channel) : tls;
    this.memory = budget.share(() -> evict(log));
  }

  /** Counts a connection that has just been accepted against the {@link ConnectionMemory}. */
  void accepted() {
    memory.resize(silentHeapBytes());
  }

  private int silentHeapBytes() {
    return tls == null ? SILENT_HEAP_BYTES : SILENT_TLS_HEAP_BYTES;
  }

  /**
   * Counts a connection that is being served against the {@link ConnectionMemory}.
   *
   * @param incompleteBytes the heap of an incomplete head or trailer. It always counts, because the
   *     next request on an authenticated connection may have no credentials.
   * @param otherBytes the heap of other input and of parsed requests, which counts until the
   *     connection is {@link #admitted}
   */
  synchronized void holds(int incompleteBytes, int otherBytes) {
    int connectionBytes =
        silentHeapBytes() + STAGES_HEAP_BYTES + (tls == null ? 0 : TLS_BUFFER_BYTES);
    memory.resize(incompleteBytes + (isAdmitted() ? 0 : connectionBytes + otherBytes));
  }

  private void evict(PeerLog log) {
    log.warn(
        peer.getHostString(),
        "Closed the connection of HTTP client at %s: the memory for unauthenticated connections and incomplete requests is full"
            .formatted(peer));
    signal(Signal.EXPIRED);
  }

  /**
   * Continues the TLS handshake, if any.
   *
   * @return true if the connection is ready; false if the handshake awaits more I/O or has failed
   */
  boolean handshake(PeerLog log) {
    holds(0, 0);
    if (tls == null) {
      return true;
    }
    try {
      headBegins();
      int awaited = tls.handshakeHere();
      if (awaited != 0) {
        hasStarted = false;
        await(awaited);
        return false;
      }
      headComplete();
      ClientCertificate presented = tls.clientCertificate();
      if (presented != null && presented.isWithdrawn(clock.wallClockMs())) {
        throw new IOException(ClientCertificate.WITHDRAWN);
      }
      certificate = presented;
      principal = tls.principal(peer.getAddress());
      session = tls.session();
      return true;
    } catch (IOException failure) {
      if (isOpen()) {
        reject(log, failure);
      }
    } catch (KafkaException unnamed) {
      reject(
          log,
          new IOException(
              "no rule in ssl.principal.mapping.rules matches its certificate", unnamed));
    }
    return false;
  }

  /** Returns the TLS session, or empty without TLS. */
  public Optional<SSLSession> session() {
    return Optional.ofNullable(session);
  }

  private void reject(PeerLog log, IOException failure) {
    // An EOF without a message is only a port probe.
    if (!(failure instanceof EOFException) || failure.getMessage() != null) {
      log.warn(
          peer.getHostString(),
          "Rejected HTTP client at %s: %s"
              .formatted(
                  peer,
                  failure instanceof NoTlsException
                      ? "it did not use TLS, which this port requires: begin the URL with https://"
                      : TlsFailure.ofClient(failure)));
    }
    try {
      if (failure instanceof NoTlsException) {
        channel.write(ByteBuffer.wrap(SPEAK_TLS));
      }
      // Let the peer read the reason before the connection closes.
      channel.shutdownOutput();
      closeWithin(LINGERING);
    } catch (IOException e) {
      abandon();
    }
  }

  /** Returns the principal of the peer's certificate, or {@code User:ANONYMOUS} without one. */
  public KafkaPrincipal principal() {
    return principal;
  }

  /**
   * Marks the peer as authenticated, or as having sent a request where authentication is optional.
   */
  public synchronized void admitted() {
    unauthenticatedSince = NEVER;
    memory.resize(0);
  }

  private boolean isAdmitted() {
    return unauthenticatedSince == NEVER;
  }

  /**
   * Returns why the current request is invalid, if it is. The request that Akka HTTP has parsed is
   * then only a substitute, or its body fails.
   */
  public Optional<FramingException> framingFailure() {
    return Optional.ofNullable(framingFailure);
  }

  void failFraming(FramingException failure) {
    framingFailure = failure;
  }

  /**
   * Sets how long the latest request's authentication is valid. Streams end when it expires, and
   * the connection ends when its credential is revoked.
   */
  public void authenticatedFor(long timeMs, Revocation revocation) {
    this.revocation = revocation;
    sessionExpiresAt =
        timeMs > FOR_EVER.toMillis() ? NEVER : clock.monotonicNanos() + Durations.toNanos(timeMs);
  }

  /** Returns whether the peer's address has exceeded {@code connection_creation_rate}. */
  public boolean isBeyondQuota() {
    return isBeyondQuota;
  }

  /**
   * Marks the response as a record stream, which is throttled by the user's {@code
   * consumer_byte_rate} and ends when the authentication expires. If either limit applies, it
   * {@link #isLastResponse is the last response}.
   */
  public void streamsTo(String user) {
    if (!isLastResponse) {
      outgoing = new ByteRateThrottle(quotas, QuotaType.CONSUMER_BYTE_RATE, user);
      endWithLogin();
      isLastResponse = streamEndsAt != NEVER || sendableBytes() != Integer.MAX_VALUE;
    }
  }

  /** Returns whether the current response, even an error, must close the connection. */
  public boolean isLastResponse() {
    return isLastResponse || isBeyondQuota;
  }

  /** Throttles reading of the streamed request body by the user's {@code producer_byte_rate}. */
  public void streamsFrom(String user) {
    incoming = new ByteRateThrottle(quotas, QuotaType.PRODUCER_BYTE_RATE, user);
  }

  private void endWithLogin() {
    if (!isLastResponse) {
      streamEndsAt = sessionExpiresAt;
    }
  }

  /** Wakes a throttled stage so that it retries. Throttled time does not count as idle time. */
  void tryAgain(long now) {
    if (isHeld) {
      isHeld = false;
      idleSince = now;
      signal(Signal.READABLE);
      signal(Signal.WRITABLE);
    }
  }

  private boolean holdsReading() {
    ByteRateThrottle pace = incoming;
    return bodyOpen && pace != null && pace.isThrottled();
  }

  private int sendableBytes() {
    ByteRateThrottle pace = outgoing;
    return pace == null ? Integer.MAX_VALUE : pace.bytesMax();
  }

  boolean isUnauthenticatedSince(long nanos) {
    long since = unauthenticatedSince;
    return since != NEVER && since - nanos <= 0;
  }

  /** Returns the URL scheme, {@code http} or {@code https}. */
  public String scheme() {
    return tls == null ? "http" : "https";
  }

  /** Returns the remote address. */
  public InetSocketAddress peer() {
    return peer;
  }

  /** Returns the pending file regions of this connection. */
  public FileSends files() {
    return files;
  }

  /** Marks the headers of a request as complete, which cancels the header timeout. */
  public void headComplete() {
    headSince = NEVER;
    // A proxy sends the requests of many users on one connection.
    incoming = null;
    if (!isLastResponse) {
      outgoing = null;
      streamEndsAt = NEVER;
    }
  }

  /**
   * Sets whether the request body is still arriving during the response. While it is, incoming data
   * does not start the header timeout.
   */
  public void bodyOpen(boolean open) {
    bodyOpen = open;
    if (open) {
      endWithLogin();
    }
  }

  /** Marks the connection as upgraded to another protocol, which disables the header timeout. */
  public void upgraded() {
    isUpgraded = true;
    bodyOpen(true);
  }

  boolean isUpgraded() {
    return isUpgraded;
  }

  /** Marks the response as unbounded. A half-close by the peer then counts as a disconnect. */
  public void streaming() {
    isStreaming = true;
    endWithLogin();
  }

  boolean isStreaming() {
    return isStreaming;
  }

  /**
   * Returns a future that completes when the peer disconnects, for long-polling requests. A
   * half-close counts as a disconnect, because it is the only sign of a client that has given up,
   * but the response is still sent. A disconnect that follows many pipelined requests is not
   * detected.
   */
  public CompletableFuture<Void> disconnected() {
    CompletableFuture<Void> disconnected = new CompletableFuture<>();
    waiting = disconnected;
    if (peerExited) {
      disconnected.complete(null);
    } else {
      awaitReadable();
    }
    return disconnected;
  }

  /** Sets the task that runs when the connection's owner closes it, in place of any earlier one. */
  public void onClose(Runnable task) {
    onClose = task;
  }

  /** Counts records that are about to be sent in an empty share until they have been. */
  public void holdUntilSent(ResponseMemory empty, int sizeBytes) {
    unsent.add(empty, sizeBytes);
  }

  /** Returns whether disconnects must be detected. */
  boolean isWatched() {
    return isStreaming || waiting != null;
  }

  private void peerExited() {
    peerExited = true;
    CompletableFuture<Void> notified = waiting;
    if (notified != null) {
      notified.complete(null);
    }
  }

  /**
   * Transfers the connection. The current owner finishes its write, then runs {@code next} instead
   * of closing.
   */
  public void handOver(Runnable next) {
    successor = next;
    signal(Signal.HANDED_OVER);
  }

  boolean isHandedOver() {
    return successor != null;
  }

  /** Starts the new owner of the connection and drops the reference to it. */
  void runSuccessor() {
    Runnable next = successor;
    successor = null;
    if (next != null) {
      next.run();
    }
  }

  /**
   * Closes the connection after the current write and these bytes, discarding any further output.
   */
  public void endWith(ByteString last) {
    lastBytes = last;
    signal(Signal.ENDING);
  }

  /** Closes the connection after the current write, which leaves the response incomplete. */
  public void abort() {
    signal(Signal.ENDING);
  }

  /** Removes and returns the final bytes to send, or null if there are none. */
  @Nullable ByteString takeLast() {
    ByteString last = lastBytes;
    lastBytes = null;
    return last;
  }

  /** Sets the {@link ClosingFrame} to send when the WebSocket completes. */
  public void closeWith(ByteString frame) {
    closingFrame = frame;
  }

  /** Returns the bytes to send, replacing Akka's default Close frame with the configured one. */
  ByteString inPlaceOf(ByteString bytes) {
    ByteString frame = closingFrame;
    return frame != null && bytes.equals(ClosingFrame.PLAIN) ? frame : bytes;
  }

  void listen(Consumer<Signal> signals) {
    listener = signals;
  }

  void signal(Signal signal) {
    Consumer<Signal> notified = listener;
    if (notified != null) {
      notified.accept(signal);
    } else if (signal == Signal.EXPIRED) {
      abandon();
    }
  }

  /** Returns whether no data has arrived yet or the handshake needs more. */
  boolean isNew() {
    return !hasStarted;
  }

  /** Returns whether the connection has not been closed. */
  boolean isOpen() {
    return channel.isOpen();
  }

  /** Records that the first bytes have arrived. */
  void begins() {
    hasStarted = true;
  }

  /**
   * Reads the available bytes. Returns an empty array if there are none, or null at end of stream.
   */
  byte @Nullable [] read() throws IOException {
    if (holdsReading()) {
      isHeld = true;
      return NOTHING;
    }
    ByteBuffer buffer =
        READ_BUFFER.get().clear().limit(isAdmitted() ? READ_BYTES : UNAUTHENTICATED_READ_BYTES);
    int count = transport.read(buffer);
    if (count < 0) {
      peerExited();
      return null;
    }
    if (count == 0) {
      return NOTHING;
    }
    received(count);
    byte[] bytes = new byte[count];
    buffer.flip().get(bytes);
    return bytes;
  }

  /** Reads and discards the available bytes. Returns their number, or -1 at end of stream. */
  int drop() throws IOException {
    int count = transport.read(READ_BUFFER.get().clear());
    if (count > 0) {
      received(count);
    }
    return count;
  }

  private void received(int count) {
    idleSince = clock.monotonicNanos();
    traffic.received(count);
    ByteRateThrottle pace = incoming;
    if (bodyOpen && pace != null) {
      pace.moved(0); // Records are counted when they are produced.
    }
  }

  void headBegins() {
    if (headSince == NEVER && !bodyOpen) {
      headSince = clock.monotonicNanos();
    }
  }

  long write(ByteBuffer[] buffers, int from) throws IOException {
    int most = sendableBytes();
    if (most == Integer.MAX_VALUE) {
      return sent(transport.write(buffers, from, buffers.length - from));
    }
    ByteBuffer first = buffers[from];
    int limit = first.limit();
    first.limit(first.position() + Math.min(most, first.remaining()));
    try {
      return most == 0 ? 0 : sent(transport.write(buffers, from, 1));
    } finally {
      first.limit(limit);
    }
  }

  long transfer(FileRegion region, int offset, int length) throws IOException {
    int most = Math.min(length, sendableBytes());
    return most == 0 ? 0 : sent(region.writeTo(transport, offset, most));
  }

  /**
   * Returns whether all output was flushed. If not, a signal follows when the socket is writable.
   */
  boolean flush() throws IOException {
    if (transport.flush()) {
      stalledSince = NEVER;
      return true;
    }
    awaitWritable();
    return false;
  }

  private long sent(long count) {
    unsent.onSent(count);
    if (count > 0) {
      idleSince = clock.monotonicNanos();
      stalledSince = NEVER;
      traffic.sent(count);
      ByteRateThrottle pace = outgoing;
      if (pace != null) {
        pace.moved(count);
      }
    }
    return count;
  }

  void awaitReadable() {
    if (holdsReading()) {
      isHeld = true;
    } else {
      await(SelectionKey.OP_READ);
    }
  }

  void awaitWritable() {
    if (stalledSince == NEVER) {
      stalledSince = clock.monotonicNanos();
    }
    if (sendableBytes() == 0) {
      isHeld = true;
    } else {
      await(SelectionKey.OP_WRITE);
    }
  }

  private void await(int operation) {
    if (key.isValid()) {
      var _ = key.interestOpsOr(operation);
      key.selector().wakeup();
    }
  }

  /** Shuts down the output. Further input is read and discarded for a short time. */
  void finish() throws IOException {
    if (tls != null) {
      tls.endOutput();
    }
    channel.shutdownOutput();
    closeWithin(LINGERING);
  }

  /** Makes the connection expire after the given time, regardless of activity. */
  void closeWithin(Duration time) {
    closeAt = clock.monotonicNanos() + time.toNanos();
  }

  /** Returns why the connection has expired, or null. A stalled connection has its own timeout. */
  @Nullable String expired(long now) {
    if (closeAt != NEVER && now - closeAt >= 0) {
      return "its close deadline has passed";
    }
    if (streamEndsAt != NEVER && now - streamEndsAt >= 0) {
      return "its authentication has expired";
    }
    ClientCertificate presented = certificate;
    if (presented != null && presented.isWithdrawn(clock.wallClockMs())) {
      return ClientCertificate.WITHDRAWN;
    }
    if (!revocation.isRevoked()) {
      revokedAt = NEVER;
    } else if (revokedAt == NEVER) {
      revokedAt = now;
    } else if (now - revokedAt >= REVOCATION_GRACE.toNanos()) {
      return "its password has been changed or deleted";
    }
    if (headSince != NEVER && now - headSince > limits.headTimeout().toNanos()) {
      return "the headers of a request took longer than " + limits.headTimeout();
    }
    if (stalledSince != NEVER) {
      return now - stalledSince > limits.stallTimeout().toNanos()
          ? "the client has read nothing for " + limits.stallTimeout()
          : null;
    }
    return now - idleSince > limits.idleTimeout().toNanos()
        ? "idle for " + limits.idleTimeout()
        : null;
  }

  /** Closes the connection. Only its owner may call this. */
  void close() {
    unsent.close();
    memory.close();
    onClose.run();
    try {
      transport.close();
    } catch (IOException ignored) {
      // The peer has already disconnected; there is nothing else to release.
    }
    key.cancel();
    key.selector().wakeup();
    peerExited();
  }

  /** Closes a connection that has no owner yet. The I/O of any later owner fails. */
  void abandon() {
    memory.close();
    if (tls != null) {
      tls.freeEngine();
    }
    try {
      channel.close();
    } catch (IOException ignored) {
      // The peer has already disconnected; there is nothing else to release.
    }
    key.cancel();
    key.selector().wakeup();
    peerExited();
  }
}
