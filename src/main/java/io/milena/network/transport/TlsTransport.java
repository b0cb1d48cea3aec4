package io.milena.network.transport;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * A TCP connection encrypted with TLS. After {@link #handshake}, it is used like any other
 * transport.
 *
 * <p>It holds buffers only while it has a partial incoming record, decrypted bytes that did not fit
 * into the caller's buffer, or encrypted bytes that the socket did not accept. Each of them is
 * smaller than the corresponding {@link TlsBuffers} buffer.
 */
public final class TlsTransport implements Transport {

  /** Content type, version and length. */
  private static final int RECORD_HEADER_BYTES = 5;

  /**
   * The maximum record size with current ciphers, in any TLS version (RFC 8446, 5.2; RFC 5246,
   * 6.2.3).
   */
  private static final int RECORD_BYTES_MAX = 16 * 1024 + 320;

  /**
   * The maximum size of a TLS 1.3 Finished record, which is too cheap to process on another thread.
   */
  private static final int FINISHED_BYTES_MAX = 80;

  private static final int ALERT_RECORD = 0x15;
  private static final int HANDSHAKE_RECORD = 0x16;
  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

  private final SocketChannel channel;

  private final BufferPool pool;
  private final Supplier<TlsBuffers> buffers;
  private final ByteBuffer[] one = new ByteBuffer[1];
  private final ByteBuffer[] pair = new ByteBuffer[2];

  private TlsContext context;
  private SSLEngine engine;

  /** The owner of the engine if it is a BoringSSL engine, otherwise null. */
  private volatile @Nullable NativeEngine ofNative;

  /**
   * Replaces the context if the first record comes from a node. Null once that has been decided.
   */
  private @Nullable TlsContext ofNodes;

  /** Received bytes that are not decrypted yet, from position to limit. */
  private @Nullable PooledBuffer received;

  /** Decrypted bytes that have not been read yet, from position to limit. */
  private @Nullable PooledBuffer decrypted;

  /** Encrypted bytes that have not been sent yet, from position to limit. */
  private @Nullable PooledBuffer unsent;

  /**
   * The bytes that have been written during {@link #combine} and not yet encrypted, up to the
   * position. Null at other times.
   */
  private @Nullable ByteBuffer combined;

  /**
   * A handshake record for {@link #compute}. BoringSSL has no delegated tasks, and does its
   * computation while unwrapping.
   */
  private @Nullable ByteBuffer toCompute;

  /** The failure from unwrapping that record. */
  private @Nullable SSLException computeFailure;

  /** Whether any TLS data has been received. */
  private boolean isStarted;

  /** Whether the peer has closed its outbound side. */
  private boolean isEnded;

  private TlsTransport(
      SocketChannel channel,
      TlsContext context,
      SSLEngine engine,
      @Nullable NativeEngine ofNative,
      BufferPool pool,
      Supplier<TlsBuffers> buffers)
      throws SSLException {
    engine.beginHandshake();
    this.channel = channel;
    this.context = context;
    this.engine = engine;
    this.ofNative = ofNative;
    this.pool = pool;
    this.buffers = buffers;
  }

  /**
   * Creates a transport for an accepted connection.
   *
   * @param buffers supplies the scratch buffers of the current thread
   */
  public static TlsTransport accepted(
      SocketChannel channel,
      InetAddress peer,
      TlsContext context,
      BufferPool pool,
      Supplier<TlsBuffers> buffers)
      throws SSLException {
    NativeEngine ofNative = context.acceptedNatively().orElse(null);
    SSLEngine engine = ofNative == null ? context.accepted(peer) : ofNative.engine();
    return new TlsTransport(channel, context, engine, ofNative, pool, buffers);
  }

  /**
   * Creates a transport for an outgoing connection.
   *
   * @param node the requested address, whose host name the server's certificate must match
   * @param buffers supplies the scratch buffers of the current thread
   */
  public static TlsTransport connecting(
      SocketChannel channel,
      InetSocketAddress node,
      TlsContext context,
      BufferPool pool,
      Supplier<TlsBuffers> buffers)
      throws SSLException {
    SSLEngine engine = context.connecting(node.getHostString(), node.getPort());
    return new TlsTransport(channel, context, engine, null, pool, buffers);
  }

  /**
   * Requires a peer that claims to be a node to authenticate with a {@link TlsContext#ofNodes}
   * context. Must be called before the handshake.
   */
  public void expectNodes(TlsContext nodes) {
    ofNodes = nodes;
  }

  /** Returns whether the peer presented a node certificate. Valid after the handshake. */
  public boolean isWithNode() {
    return context.isOfNodes();
  }

  /**
   * Advances the handshake as far as possible without blocking.
   *
   * @throws SSLException if either side rejects the other; an alert has then been sent
   * @throws EOFException if the peer closed the connection. It has no message if the peer sent
   *     nothing.
   */
  public Awaited handshake() throws IOException {
    try {
      while (true) {
        if (computeFailure != null) {
          throw computeFailure;
        }
        if (toCompute != null) {
          return Awaited.TASK;
        }
        if (!flush()) {
          return Awaited.WRITE;
        }
        switch (engine.getHandshakeStatus()) {
          case NEED_WRAP -> wrapHandshake();
          case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
            if (!unwrapHandshake()) {
              return Awaited.READ;
            }
          }
          case NEED_TASK -> {
            return Awaited.TASK;
          }
          case NOT_HANDSHAKING, FINISHED -> {
            if (engine.isInboundDone()) {
              throw new EOFException("it closed the connection");
            }
            return Awaited.NOTHING;
          }
        }
      }
    } catch (SSLException e) {
      sendAlert();
      throw e;
    }
  }

  /**
   * Advances the handshake as far as possible, and runs its computations on the calling thread.
   *
   * @return the {@link SelectionKey} operation to wait for, or 0 once the handshake is complete
   * @throws IOException as {@link #handshake} does
   */
  public int handshakeHere() throws IOException {
    Awaited awaited = handshake();
    while (awaited == Awaited.TASK) {
      compute();
      awaited = handshake();
    }
    return awaited.operation;
  }

  /**
   * Runs the slow computation that {@link Awaited#TASK} requests. May be called from any thread.
   */
  public void compute() {
    ByteBuffer record = toCompute;
    if (record != null) {
      toCompute = null;
      try {
        engine.unwrap(record, EMPTY);
      } catch (SSLException e) {
        computeFailure = e;
      }
    }
    for (Runnable task = engine.getDelegatedTask();
        task != null;
        task = engine.getDelegatedTask()) {
      task.run();
    }
  }

  /** Returns the principal of the peer's certificate, or {@code User:ANONYMOUS} if it has none. */
  public KafkaPrincipal principal(InetAddress peer) {
    return context.principal(engine.getSession(), peer);
  }

  /** Returns the client's certificate, or null if it has none. The handshake must be complete. */
  public @Nullable ClientCertificate clientCertificate() {
    return ClientCertificate.of(context, engine.getSession());
  }

  /** Returns the TLS session, once the handshake is complete. */
  public SSLSession session() {
    return engine.getSession();
  }

  /** Sends all pending handshake messages in one write. */
  private void wrapHandshake() throws IOException {
    ByteBuffer target = packets().toSend().clear();
    while (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP
        && target.remaining() >= TlsBuffers.PACKET_BYTES_MAX) {
      if (engine.wrap(EMPTY, target).getStatus() == SSLEngineResult.Status.CLOSED) {
        break;
      }
    }
    send(target.flip());
    if (engine.isOutboundDone()) {
      throw new EOFException("it closed the connection");
    }
  }

  /** Processes one handshake record from the peer. Returns false if the record is incomplete. */
  private boolean unwrapHandshake() throws IOException {
    ByteBuffer source = receive(TlsBuffers.PACKET_BYTES_MAX);
    if (source == null) {
      throw isStarted ? new EOFException("it closed the connection") : new EOFException();
    }
    try {
      rejectNonTls(source);
      rejectOversized(source);
      chooseContext(source);
      if (ofNative != null
          && isWhole(source, 0, source.limit())
          && (source.get(0) == HANDSHAKE_RECORD || recordBytes(source, 0) > FINISHED_BYTES_MAX)) {
        byte[] record = new byte[recordBytes(source, 0)];
        source.get(record);
        toCompute = ByteBuffer.wrap(record);
        return true;
      }
      SSLEngineResult result = engine.unwrap(source, EMPTY);
      if (result.getStatus() == SSLEngineResult.Status.CLOSED) {
        throw new EOFException("it closed the connection");
      }
      return result.getStatus() == SSLEngineResult.Status.OK;
    } finally {
      keep(source);
    }
  }

  private void chooseContext(ByteBuffer source) throws SSLException {
    TlsContext nodes = ofNodes;
    if (nodes == null || !isWhole(source, 0, source.limit())) {
      return;
    }
    ofNodes = null;
    if (TlsContext.isHelloOfNode(source.slice(0, recordBytes(source, 0)))) {
      freeEngine();
      context = nodes;
      ofNative = null;
      engine = nodes.accepted(channel.socket().getInetAddress());
      engine.beginHandshake();
    }
  }

  /**
   * Rejects a peer that does not use TLS. No alert is sent, because the peer would read it as a
   * response size.
   */
  private void rejectNonTls(ByteBuffer source) throws IOException {
    if (!isStarted && source.remaining() >= Integer.BYTES) {
      if (source.get(0) != HANDSHAKE_RECORD && source.get(0) != ALERT_RECORD) {
        throw new NoTlsException(
            "it did not start a TLS handshake" + ForeignProtocol.hintOfPlain(source.getInt(0)));
      }
      isStarted = true;
    }
  }

  /**
   * Rejects an oversized record. BoringSSL would wait for the rest of it, which does not fit into
   * the buffer.
   */
  private void rejectOversized(ByteBuffer source) throws SSLException {
    if (ofNative != null
        && source.remaining() >= RECORD_HEADER_BYTES
        && recordBytes(source, source.position()) > RECORD_HEADER_BYTES + RECORD_BYTES_MAX) {
      throw new SSLException("it sent a record that is larger than TLS allows");
    }
  }

  /** Sends the alert that ended the handshake, if the socket accepts it. */
  private void sendAlert() throws IOException {
    ByteBuffer target = packets().toSend().clear();
    try {
      engine.closeOutbound();
      while (engine.wrap(EMPTY, target).bytesProduced() > 0) {}
    } catch (SSLException ignored) {
      // The original exception is more informative.
    }
    channel.write(target.flip());
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    one[0] = target;
    return (int) read(one);
  }

  @Override
  public long read(ByteBuffer first, ByteBuffer rest) throws IOException {
    pair[0] = first;
    pair[1] = rest;
    return read(pair);
  }

  private long read(ByteBuffer[] targets) throws IOException {
    long count = takeDecrypted(targets);
    if (count > 0) {
      return count;
    }
    ByteBuffer source = isEnded ? null : receive(remaining(targets));
    if (source == null) {
      return -1;
    }
    try {
      boolean isDone = false;
      while (!isDone && source.hasRemaining()) {
        rejectOversized(source);
        SSLEngineResult result = engine.unwrap(source, targets);
        count += result.bytesProduced();
        isDone =
            switch (result.getStatus()) {
              case OK -> {
                handlePostHandshake(result.getHandshakeStatus());
                yield result.bytesConsumed() == 0;
              }
              case BUFFER_UNDERFLOW -> true;
              case BUFFER_OVERFLOW -> {
                // BoringSSL consumes the record anyway, and buffers the bytes that did not fit.
                if (count == 0 || result.bytesConsumed() > 0) {
                  decryptAside(source);
                  count += takeDecrypted(targets);
                }
                yield true;
              }
              case CLOSED -> {
                // BoringSSL also reports CLOSED after this side has closed, but continues to read.
                isEnded = engine.isInboundDone() || result.bytesConsumed() == 0;
                yield isEnded;
              }
            };
      }
    } finally {
      keep(source);
    }
    return count == 0 && isEnded ? -1 : count;
  }

  /** Decrypts a record that does not fit into the caller's buffers into a temporary buffer. */
  private void decryptAside(ByteBuffer source) throws IOException {
    PooledBuffer overflow = pool.acquireUncharged(TlsBuffers.PACKET_BYTES_MAX);
    decrypted = overflow;
    engine.unwrap(source, overflow.bytes.clear());
    overflow.bytes.flip();
  }

  private long takeDecrypted(ByteBuffer[] targets) {
    PooledBuffer overflow = decrypted;
    if (overflow == null) {
      return 0;
    }
    long count = 0;
    for (ByteBuffer target : targets) {
      count += move(overflow.bytes, target);
    }
    if (!overflow.bytes.hasRemaining()) {
      decrypted = null;
      overflow.release();
    }
    return count;
  }

  /**
   * Responds to a TLS 1.3 key update. Any other handshake message is a TLS 1.2 renegotiation, which
   * is rejected because it is expensive for the server and Kafka clients do not need it.
   */
  private void handlePostHandshake(HandshakeStatus status) throws IOException {
    if (status == HandshakeStatus.NEED_TASK || status == HandshakeStatus.NEED_UNWRAP) {
      throw new SSLException("it requested TLS renegotiation, which is not supported");
    } else if (status == HandshakeStatus.NEED_WRAP && unsent == null) {
      wrapHandshake();
    }
  }

  /**
   * Returns the retained and newly received bytes in the event loop's buffer, or null at the end of
   * the stream.
   *
   * @param freeBytes the number of decrypted bytes that the caller can accept
   */
  private @Nullable ByteBuffer receive(long freeBytes) throws IOException {
    ByteBuffer source = packets().received().clear();
    PooledBuffer retained = received;
    if (retained != null) {
      source.put(retained.bytes);
      received = null;
      retained.release();
    }
    if (!isWhole(source, 0, source.position())) {
      long wanted = Math.max(freeBytes, TlsBuffers.PACKET_BYTES_MAX);
      source.limit((int) Math.min(source.capacity(), wanted));
      if (channel.read(source) < 0) {
        return null;
      }
    }
    return source.flip();
  }

  private void keep(ByteBuffer source) {
    if (source.hasRemaining()) {
      // Do not charge the budget, because the rest of a request that would free memory may be in
      // these bytes.
      PooledBuffer retained = pool.acquireUncharged(source.remaining());
      retained.bytes.clear().put(source).flip();
      received = retained;
    }
  }

  private static boolean isWhole(ByteBuffer bytes, int from, int to) {
    return to - from >= RECORD_HEADER_BYTES && to - from >= recordBytes(bytes, from);
  }

  /** Returns the size of the record at a position, including its header. */
  private static int recordBytes(ByteBuffer bytes, int from) {
    return RECORD_HEADER_BYTES + Short.toUnsignedInt(bytes.getShort(from + 3));
  }

  private TlsBuffers.Packets packets() {
    return ofNative != null ? buffers.get().direct() : buffers.get().onHeap();
  }

  @Override
  public boolean hasPendingReads() {
    PooledBuffer retained = received;
    return decrypted != null
        || (retained != null
            && isWhole(retained.bytes, retained.bytes.position(), retained.bytes.limit()));
  }

  @Override
  public int write(ByteBuffer source) throws IOException {
    one[0] = source;
    return (int) write(one, 0, 1);
  }

  @Override
  public long write(ByteBuffer[] sources) throws IOException {
    return write(sources, 0, sources.length);
  }

  @Override
  public long write(ByteBuffer[] sources, int offset, int length) throws IOException {
    long count = 0;
    if (combined != null) {
      for (int i = offset; i < offset + length; i++) {
        while (sources[i].hasRemaining() && hasRoom(combined)) {
          count += move(sources[i], combined);
        }
      }
      return count;
    }
    boolean hasMore = hasRemaining(sources, offset, length);
    while (hasMore && flush()) {
      ByteBuffer target = packets().toSend().clear();
      while (hasMore && target.remaining() >= TlsBuffers.PACKET_BYTES_MAX) {
        count +=
            ofNative != null && length > 1
                ? wrapGathered(sources, offset, length, target)
                : consumed(engine.wrap(sources, offset, length, target));
        hasMore = hasRemaining(sources, offset, length);
      }
      send(target.flip());
    }
    return count;
  }

  /**
   * Copies several buffers into one record and encrypts it. Conscrypt would otherwise retain a
   * buffer per connection for this.
   */
  private int wrapGathered(ByteBuffer[] sources, int offset, int length, ByteBuffer target)
      throws SSLException {
    ByteBuffer record = buffers.get().plain().clear().limit(TlsBuffers.RECORD_BYTES);
    for (int i = offset; i < offset + length && record.hasRemaining(); i++) {
      move(sources[i], record);
    }
    int count = consumed(engine.wrap(record.flip(), target));
    if (record.hasRemaining()) {
      throw new SSLException("only part of a record was encrypted");
    }
    return count;
  }

  private static int consumed(SSLEngineResult wrapped) throws SSLException {
    if (wrapped.getStatus() != SSLEngineResult.Status.OK) {
      throw new SSLException("the TLS engine accepts no more data: " + wrapped.getStatus());
    }
    return wrapped.bytesConsumed();
  }

  /** Copies as many bytes as fit, and returns their number. */
  private static int move(ByteBuffer source, ByteBuffer target) {
    int count = Math.min(target.remaining(), source.remaining());
    target.put(target.position(), source, source.position(), count);
    target.position(target.position() + count);
    source.position(source.position() + count);
    return count;
  }

  /** Reads the file in chunks and encrypts each one without an intermediate copy. */
  @Override
  public long transferFrom(FileChannel file, long positionBytes, long countBytes)
      throws IOException {
    ByteBuffer plain = combined;
    if (plain == null) {
      return combine(() -> transferFrom(file, positionBytes, countBytes));
    }
    long count = 0;
    while (count < countBytes && hasRoom(plain)) {
      plain.limit((int) Math.min(plain.capacity(), plain.position() + countBytes - count));
      int read = file.read(plain, positionBytes + count);
      plain.limit(plain.capacity());
      if (read <= 0) {
        break;
      }
      count += read;
    }
    return count;
  }

  @Override
  public boolean combinesWrites() {
    return true;
  }

  @Override
  public long combine(Writes writes) throws IOException {
    if (!flush()) {
      return 0;
    }
    ByteBuffer plain = buffers.get().plain().clear();
    combined = plain;
    try {
      long count = writes.perform();
      sendCombined(plain);
      return count;
    } finally {
      combined = null;
    }
  }

  /** Sends the combined bytes if their buffer is full, and returns whether more may follow. */
  private boolean hasRoom(ByteBuffer plain) throws IOException {
    if (!plain.hasRemaining()) {
      sendCombined(plain);
    }
    return unsent == null;
  }

  /** Encrypts all bytes even if the socket is full, because they have been accepted. */
  private void sendCombined(ByteBuffer plain) throws IOException {
    plain.flip();
    while (plain.hasRemaining()) {
      ByteBuffer target = packets().toSend().clear();
      while (plain.hasRemaining() && target.remaining() >= TlsBuffers.PACKET_BYTES_MAX) {
        var _ = consumed(engine.wrap(plain, target));
      }
      send(target.flip());
    }
    plain.clear();
  }

  private void send(ByteBuffer encrypted) throws IOException {
    PooledBuffer earlier = unsent;
    if (earlier == null) {
      channel.write(encrypted);
    }
    if (encrypted.hasRemaining()) {
      ByteBuffer first = earlier == null ? EMPTY.duplicate() : earlier.bytes;
      PooledBuffer rest = pool.acquire(first.remaining() + encrypted.remaining());
      rest.bytes.clear().put(first).put(encrypted).flip();
      var _ = release(earlier);
      unsent = rest;
    }
  }

  @Override
  public boolean flush() throws IOException {
    PooledBuffer rest = unsent;
    if (rest == null) {
      return true;
    }
    channel.write(rest.bytes);
    if (rest.bytes.hasRemaining()) {
      return false;
    }
    unsent = null;
    rest.release();
    return true;
  }

  @Override
  public boolean hasPendingWrites() {
    return unsent != null;
  }

  @Override
  public boolean isOpen() {
    return channel.isOpen();
  }

  /** Sends close_notify, if the socket accepts it immediately. */
  public void endOutput() throws IOException {
    engine.closeOutbound();
    if (isStarted && unsent == null) {
      ByteBuffer target = packets().toSend().clear();
      engine.wrap(EMPTY, target);
      channel.write(target.flip());
    }
  }

  @Override
  public void close() throws IOException {
    try (channel) {
      endOutput();
    } finally {
      received = release(received);
      decrypted = release(decrypted);
      unsent = release(unsent);
      freeEngine();
    }
  }

  /**
   * Frees the file descriptors and native memory of a connection on which {@link #close} will not
   * be called. May be called from any thread.
   */
  public void freeEngine() {
    Optional.ofNullable(ofNative).ifPresent(NativeEngine::close);
  }

  private static @Nullable PooledBuffer release(@Nullable PooledBuffer buffer) {
    if (buffer != null) {
      buffer.release();
    }
    return null;
  }

  private static long remaining(ByteBuffer[] buffers) {
    long count = 0;
    for (ByteBuffer buffer : buffers) {
      count += buffer.remaining();
    }
    return count;
  }

  private static boolean hasRemaining(ByteBuffer[] buffers, int offset, int length) {
    for (int i = offset; i < offset + length; i++) {
      if (buffers[i].hasRemaining()) {
        return true;
      }
    }
    return false;
  }
}
