package io.milena.http.transport;

import akka.util.ByteString;
import io.milena.common.Clock;
import io.milena.log.segment.FileRegion;
import io.milena.quota.QuotaType;
import io.milena.wire.PeerLog;
import io.milena.wire.transport.BufferPool;
import io.milena.wire.transport.NoTlsException;
import io.milena.wire.transport.PlainTransport;
import io.milena.wire.transport.TlsBuffers;
import io.milena.wire.transport.TlsContext;
import io.milena.wire.transport.TlsFailure;
import io.milena.wire.transport.TlsTransport;
import io.milena.wire.transport.Transport;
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
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * One accepted connection. The stage that owns it reads and writes without blocking and asks to be
 * told when it can go on; the loop tells it, and of deadlines that have passed.
 */
public final class HttpSocket {

  /** What the loop tells the stage. */
  enum Signal {
    READABLE,
    WRITABLE,
    /** A deadline has passed, or the port is being closed. */
    EXPIRED,
    /** Another stage is to send on this connection, once what is being sent has been sent. */
    HANDED_OVER,
    /** The connection is to end with some last bytes. */
    ENDING
  }

  private static final long NEVER = Long.MAX_VALUE;
  private static final Duration FOR_EVER = Duration.ofDays(36_500);
  private static final int READ_BYTES = 128 * 1024;
  private static final byte[] NOTHING = {};

  /** Records that are encrypted at once: the memory of a connection whose peer does not read. */
  private static final int TLS_RECORDS = 2;

  private static final ThreadLocal<TlsBuffers> TLS_BUFFERS =
      ThreadLocal.withInitial(() -> new TlsBuffers(TLS_RECORDS));

  /** Without a budget: what a connection holds is bounded, and so is their number. */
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

  /** For what a peer still sends after its answer, so that it sees the answer, not a reset. */
  private static final Duration LINGERING = Duration.ofSeconds(2);

  /** A thread's, not a connection's: an idle connection has none. */
  private static final ThreadLocal<ByteBuffer> READ_BUFFER =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(READ_BYTES));

  private final SocketChannel channel;
  private final InetSocketAddress peer;
  private final SelectionKey key;
  private final HttpLimits limits;
  private final Clock clock;
  private final HttpTraffic traffic;
  private final HttpQuotas quotas;
  private final boolean isBeyondQuota;
  private final FileSends files = new FileSends();

  /** Its bytes; the same object as {@link #tls} where that is not null. */
  private final Transport transport;

  private final @Nullable TlsTransport tls;
  private KafkaPrincipal principal = KafkaPrincipal.ANONYMOUS;

  private volatile @Nullable SSLSession session;

  /** When it was accepted, until it is {@link #admitted}. */
  private volatile long strangerSince;

  private volatile boolean begun;

  private volatile @Nullable Consumer<Signal> listener;
  private volatile long idleSince;
  private volatile long headSince = NEVER;
  private volatile long stalledSince = NEVER;
  private volatile boolean bodyOpen;
  private volatile boolean endless;
  private volatile boolean peerGone;
  private volatile @Nullable CompletableFuture<Void> waiting;
  private volatile long closeAt = NEVER;
  private volatile @Nullable Runnable successor;
  private volatile @Nullable ByteString lastBytes;
  private volatile @Nullable ByteString closingFrame;
  private volatile long loginEndsAt = NEVER;

  private volatile long streamEndsAt = NEVER;

  /** Of the records that the current request brings, and of those that it is given; else null. */
  private volatile @Nullable Pace incoming;

  private volatile @Nullable Pace outgoing;

  /**
   * Whether the current answer is the last: a request that is sent ahead lifts none of its limits.
   */
  private volatile boolean isLastAnswer;

  /** Whether the stage waits for a quota, and not for the peer. */
  private volatile boolean isHeld;

  HttpSocket(
      SocketChannel channel,
      SelectionKey key,
      @Nullable TlsContext encryption,
      HttpLimits limits,
      Clock clock,
      HttpTraffic traffic,
      HttpQuotas quotas)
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
    this.strangerSince = idleSince;
    this.tls =
        encryption == null
            ? null
            : TlsTransport.accepted(
                channel, peer.getAddress(), encryption, TLS_POOL, TLS_BUFFERS::get);
    this.transport = tls == null ? new PlainTransport(channel) : tls;
  }

  /**
   * Goes on with the TLS handshake, where there is one.
   *
   * @return whether the connection can be served; if not, it begins again with what comes next, or
   *     has ended
   */
  boolean handshake(PeerLog log) {
    if (tls == null) {
      return true;
    }
    try {
      headBegins();
      int awaited = tls.handshakeHere();
      if (awaited != 0) {
        begun = false;
        await(awaited);
        return false;
      }
      headComplete();
      principal = tls.principal(peer.getAddress());
      session = tls.session();
      return true;
    } catch (IOException failure) {
      refuse(log, failure);
    } catch (KafkaException unnamed) {
      refuse(log, new IOException("ssl.principal.mapping.rules do not name it", unnamed));
    }
    return false;
  }

  /** Returns the TLS session, or empty without TLS. */
  public Optional<SSLSession> session() {
    return Optional.ofNullable(session);
  }

  private void refuse(PeerLog log, IOException failure) {
    // Without a message somebody has only looked whether the port is open.
    if (!(failure instanceof EOFException) || failure.getMessage() != null) {
      log.warn(
          peer.getHostString(),
          "An HTTP client at %s is refused: %s"
              .formatted(
                  peer,
                  failure instanceof NoTlsException
                      ? "it speaks no TLS, as this port does: begin the URL with https://"
                      : TlsFailure.ofClient(failure)));
    }
    try {
      if (failure instanceof NoTlsException) {
        channel.write(ByteBuffer.wrap(SPEAK_TLS));
      }
      // The peer is to read why before the connection is gone.
      channel.shutdownOutput();
      closeWithin(LINGERING);
    } catch (IOException gone) {
      abandon();
    }
  }

  /** Whom the peer's certificate names; {@code User:ANONYMOUS} without one. */
  public KafkaPrincipal principal() {
    return principal;
  }

  /** Its peer has logged in, or asked for something where nobody has to. */
  public void admitted() {
    strangerSince = NEVER;
  }

  /**
   * The login of its last request is good for so long: a stream in either direction ends with it.
   */
  public void loginLasts(long timeMs) {
    loginEndsAt =
        timeMs > FOR_EVER.toMillis()
            ? NEVER
            : clock.monotonicNanos() + TimeUnit.MILLISECONDS.toNanos(timeMs);
  }

  /**
   * Whether its address has opened more connections than {@code connection_creation_rate} allows.
   */
  public boolean isBeyondQuota() {
    return isBeyondQuota;
  }

  /**
   * The answer is a stream of records: it goes at the pace of this user's {@code
   * consumer_byte_rate}, and ends with the login. With either limit it {@link #isLastAnswer is the
   * last}.
   */
  public void streamsTo(String user) {
    if (!isLastAnswer) {
      outgoing = new Pace(quotas, QuotaType.CONSUMER_BYTE_RATE, user);
      endWithLogin();
      isLastAnswer = streamEndsAt != NEVER || sendableBytes() != Integer.MAX_VALUE;
    }
  }

  /** Whether the current answer has to close the connection, also where it is a refusal. */
  public boolean isLastAnswer() {
    return isLastAnswer || isBeyondQuota;
  }

  /**
   * While the request's body is open, it is read at the pace of this user's {@code
   * producer_byte_rate}.
   */
  public void streamsFrom(String user) {
    incoming = new Pace(quotas, QuotaType.PRODUCER_BYTE_RATE, user);
  }

  private void endWithLogin() {
    if (!isLastAnswer) {
      streamEndsAt = loginEndsAt;
    }
  }

  /** Has a stage that waits for a quota try again. That is no idleness. */
  void tryAgain(long now) {
    if (isHeld) {
      isHeld = false;
      idleSince = now;
      signal(Signal.READABLE);
      signal(Signal.WRITABLE);
    }
  }

  private boolean holdsReading() {
    Pace pace = incoming;
    return bodyOpen && pace != null && pace.holds();
  }

  private int sendableBytes() {
    Pace pace = outgoing;
    return pace == null ? Integer.MAX_VALUE : pace.bytesMax();
  }

  boolean isStrangerSince(long nanos) {
    long since = strangerSince;
    return since != NEVER && since - nanos <= 0;
  }

  /** Of the URLs by which it is reached. */
  public String scheme() {
    return tls == null ? "http" : "https";
  }

  /** Address the connection comes from. */
  public InetSocketAddress peer() {
    return peer;
  }

  /** The file regions to be sent on this connection. */
  public FileSends files() {
    return files;
  }

  /** The headers of a request are complete: what follows is not a slow head. */
  public void headComplete() {
    headSince = NEVER;
    // A proxy sends the requests of many users on one connection.
    incoming = null;
    if (!isLastAnswer) {
      outgoing = null;
      streamEndsAt = NEVER;
    }
  }

  /**
   * Says that the body of a request is still coming while its answer is being sent, or that it has
   * ended: what arrives meanwhile is no slow head either.
   */
  public void bodyOpen(boolean open) {
    bodyOpen = open;
    if (open) {
      endWithLogin();
    }
  }

  /** It speaks another protocol from now on: what arrives is no head of a request any more. */
  public void upgraded() {
    bodyOpen(true);
  }

  /** The answer has no end: a peer that closes its half is gone, and does not wait for the rest. */
  public void endless() {
    endless = true;
    endWithLogin();
  }

  boolean isEndless() {
    return endless;
  }

  /**
   * For a request that may wait long for its answer: completes when the peer has gone. One that
   * closes its half while it waits counts as gone, as that is all that is seen of a client that has
   * given up; its answer is sent all the same. Behind further requests that a peer has sent ahead
   * its end is not seen.
   */
  public CompletableFuture<Void> gone() {
    CompletableFuture<Void> gone = new CompletableFuture<>();
    waiting = gone;
    if (peerGone) {
      gone.complete(null);
    } else {
      awaitReadable();
    }
    return gone;
  }

  /** Whether somebody wants to know when the peer goes. */
  boolean isWatched() {
    return endless || waiting != null;
  }

  private void peerGone() {
    peerGone = true;
    CompletableFuture<Void> told = waiting;
    if (told != null) {
      told.complete(null);
    }
  }

  /**
   * Gives the connection to somebody else: who owns it now sends what it is sending, then runs this
   * instead of closing.
   */
  public void handOver(Runnable next) {
    successor = next;
    signal(Signal.HANDED_OVER);
  }

  boolean isHandedOver() {
    return successor != null;
  }

  /** Has the one go on that the connection was given to; nothing of it is kept here. */
  void succeed() {
    Runnable next = successor;
    successor = null;
    if (next != null) {
      next.run();
    }
  }

  /**
   * Ends the connection from this side: sends what is being sent, then these bytes, and nothing of
   * what was to come.
   */
  public void endWith(ByteString last) {
    lastBytes = last;
    signal(Signal.ENDING);
  }

  /** What is still to be sent at the end, once; null for nothing. */
  @Nullable ByteString takeLast() {
    ByteString last = lastBytes;
    lastBytes = null;
    return last;
  }

  /** Has a WebSocket that comes to its end be closed with this {@link ClosingFrame}. */
  public void closeWith(ByteString frame) {
    closingFrame = frame;
  }

  /** What to send in place of these bytes: the same, but for a closing frame that says nothing. */
  ByteString inPlaceOf(ByteString bytes) {
    ByteString frame = closingFrame;
    return frame != null && bytes.equals(ClosingFrame.PLAIN) ? frame : bytes;
  }

  void listen(Consumer<Signal> signals) {
    listener = signals;
  }

  void signal(Signal signal) {
    Consumer<Signal> told = listener;
    if (told != null) {
      told.accept(signal);
    } else if (signal == Signal.EXPIRED) {
      abandon();
    }
  }

  /** Whether nothing has come yet, or a handshake waits for more. */
  boolean isNew() {
    return !begun;
  }

  /** The first bytes have come. */
  void begins() {
    begun = true;
  }

  /** What there is now: no bytes when there is nothing, null at the end. */
  byte @Nullable [] read() throws IOException {
    if (holdsReading()) {
      isHeld = true;
      return NOTHING;
    }
    ByteBuffer buffer = READ_BUFFER.get().clear();
    int count = transport.read(buffer);
    if (count < 0) {
      peerGone();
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

  /** Reads what there is and drops it; how many bytes that were, -1 at the end. */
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
    Pace pace = incoming;
    if (bodyOpen && pace != null) {
      pace.moved(0); // Records are counted where they are written.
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

  /** Whether the socket has taken all that was written; if not, it says when it takes more. */
  boolean flush() throws IOException {
    if (transport.flush()) {
      stalledSince = NEVER;
      return true;
    }
    awaitWritable();
    return false;
  }

  private long sent(long count) {
    if (count > 0) {
      idleSince = clock.monotonicNanos();
      stalledSince = NEVER;
      traffic.sent(count);
      Pace pace = outgoing;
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

  /** Sends the end of the stream; what the peer still sends is read and dropped for a while. */
  void finish() throws IOException {
    if (tls != null) {
      tls.endOutput();
    }
    channel.shutdownOutput();
    closeWithin(LINGERING);
  }

  /** Expires after this time, whatever happens on the connection. */
  void closeWithin(Duration time) {
    closeAt = clock.monotonicNanos() + time.toNanos();
  }

  /**
   * Why the connection has to end now, or null. A stalled one is not idle: it has its own limit.
   */
  @Nullable String expired(long now) {
    if (closeAt != NEVER && now - closeAt >= 0) {
      return "its time is up";
    }
    if (streamEndsAt != NEVER && now - streamEndsAt >= 0) {
      return "its login has ended";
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
        ? "nothing came or went for " + limits.idleTimeout()
        : null;
  }

  /** For who owns the connection. */
  void close() {
    try {
      transport.close();
    } catch (IOException ignored) {
      // The peer is gone already; there is nothing else to release.
    }
    key.cancel();
    key.selector().wakeup();
    peerGone();
  }

  /** Ends it while nobody owns it, or somebody may be about to: what they do with it fails. */
  void abandon() {
    if (tls != null) {
      tls.freeEngine();
    }
    try {
      channel.close();
    } catch (IOException ignored) {
      // The peer is gone already; there is nothing else to release.
    }
    key.cancel();
    key.selector().wakeup();
    peerGone();
  }
}
