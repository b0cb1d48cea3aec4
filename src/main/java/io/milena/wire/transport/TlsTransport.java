package io.milena.wire.transport;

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
 * A TCP connection encrypted with TLS. After {@link #handshake} it is used as any other.
 *
 * <p>It holds memory only while it must: the beginning of a record whose end has not come, what was
 * decrypted and found no room, and what was encrypted and the socket did not take. Each is less
 * than {@link TlsBuffers} has.
 */
public final class TlsTransport implements Transport {

  /** What a handshake waits for. */
  enum Awaited {
    /** Bytes of the peer. */
    READ,
    /** Room in the socket. */
    WRITE,
    /** {@link #compute}. */
    TASK,
    /** It is done. */
    NOTHING
  }

  /** Content type, version and length. */
  private static final int RECORD_HEADER_BYTES = 5;

  /** No version allows a longer one with the ciphers of today (RFC 8446, 5.2; RFC 5246, 6.2.3). */
  private static final int RECORD_BYTES_MAX = 16 * 1024 + 320;

  /** Of the record that ends a handshake of TLS 1.3: it is not worth another thread. */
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

  /** Whose the engine is, where it is BoringSSL's. */
  private volatile @Nullable NativeEngine ofNative;

  /** Takes the place of the context if the first record is a node's; null once that is known. */
  private @Nullable TlsContext ofNodes;

  /** What came and is not decrypted, from position to limit. */
  private @Nullable PooledBuffer received;

  /** What is decrypted and was not read, from position to limit. */
  private @Nullable PooledBuffer decrypted;

  /** What is encrypted and not sent, from position to limit. */
  private @Nullable PooledBuffer unsent;

  /**
   * A record of the handshake for {@link #compute}: BoringSSL has no tasks, and computes as it
   * reads.
   */
  private @Nullable ByteBuffer toCompute;

  /** What it had against that record. */
  private @Nullable SSLException objection;

  /** Whether any TLS has ever come. */
  private boolean isBegun;

  /** Whether the peer has said that it sends no more. */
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
   * For a connection that was accepted.
   *
   * @param buffers of the thread that uses it at the moment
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
   * For a connection that is being made.
   *
   * @param node as it was asked for: its certificate must be for that name
   * @param buffers of the thread that uses it at the moment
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
   * Has a peer that says it is a node prove it, by {@link TlsContext#ofNodes}. Before the
   * handshake.
   */
  public void expectNodes(TlsContext nodes) {
    ofNodes = nodes;
  }

  /** Whether the peer has shown a node's certificate. After the handshake. */
  public boolean isWithNode() {
    return context.isOfNodes();
  }

  /**
   * Goes on with the handshake as far as it can.
   *
   * @throws SSLException when one of the two does not accept the other, who has been told
   * @throws EOFException when the peer has closed; without a message if it had said nothing
   */
  Awaited handshake() throws IOException {
    try {
      while (true) {
        if (objection != null) {
          throw objection;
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
    } catch (SSLException refused) {
      sayWhy();
      throw refused;
    }
  }

  /**
   * Goes on with the handshake as far as it can, and does what takes long, too.
   *
   * @return the operation of a {@link SelectionKey} that it waits for; 0 once it is done
   * @throws IOException as {@link #handshake} does
   */
  public int handshakeHere() throws IOException {
    while (true) {
      switch (handshake()) {
        case READ -> {
          return SelectionKey.OP_READ;
        }
        case WRITE -> {
          return SelectionKey.OP_WRITE;
        }
        case TASK -> compute();
        case NOTHING -> {
          return 0;
        }
      }
    }
  }

  /** Does what the handshake awaits as {@link Awaited#TASK}: it takes long, on any thread. */
  void compute() {
    ByteBuffer record = toCompute;
    if (record != null) {
      toCompute = null;
      try {
        engine.unwrap(record, EMPTY);
      } catch (SSLException refused) {
        objection = refused;
      }
    }
    for (Runnable task = engine.getDelegatedTask();
        task != null;
        task = engine.getDelegatedTask()) {
      task.run();
    }
  }

  /** Who the peer is by its certificate; {@code User:ANONYMOUS} without one. */
  public KafkaPrincipal principal(InetAddress peer) {
    return context.principal(engine.getSession(), peer);
  }

  /** Returns the TLS session, once the handshake is complete. */
  public SSLSession session() {
    return engine.getSession();
  }

  /** All that is to be said now, with one write. */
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

  /** Takes one record of the peer; false when more of it has to come. */
  private boolean unwrapHandshake() throws IOException {
    ByteBuffer source = receive(TlsBuffers.PACKET_BYTES_MAX);
    if (source == null) {
      throw isBegun ? new EOFException("it closed the connection") : new EOFException();
    }
    try {
      refuseForeign(source);
      refuseOversized(source);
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

  /** Without a word, which a client that speaks no TLS would take for the size of an answer. */
  private void refuseForeign(ByteBuffer source) throws IOException {
    if (!isBegun && source.remaining() >= Integer.BYTES) {
      if (source.get(0) != HANDSHAKE_RECORD && source.get(0) != ALERT_RECORD) {
        throw new NoTlsException("it sent no TLS" + ForeignProtocol.hintOfPlain(source.getInt(0)));
      }
      isBegun = true;
    }
  }

  /** BoringSSL would wait for the end of such a record, for which there is no room. */
  private void refuseOversized(ByteBuffer source) throws SSLException {
    if (ofNative != null
        && source.remaining() >= RECORD_HEADER_BYTES
        && recordBytes(source, source.position()) > RECORD_HEADER_BYTES + RECORD_BYTES_MAX) {
      throw new SSLException("it sent a record that is larger than TLS allows");
    }
  }

  /** Tells the peer which alert ended the handshake, if the socket takes it. */
  private void sayWhy() throws IOException {
    ByteBuffer target = packets().toSend().clear();
    try {
      engine.closeOutbound();
      while (engine.wrap(EMPTY, target).bytesProduced() > 0) {}
    } catch (SSLException ignored) {
      // The first one says more.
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
        refuseOversized(source);
        SSLEngineResult result = engine.unwrap(source, targets);
        count += result.bytesProduced();
        isDone =
            switch (result.getStatus()) {
              case OK -> {
                answerHandshake(result.getHandshakeStatus());
                yield result.bytesConsumed() == 0;
              }
              case BUFFER_UNDERFLOW -> true;
              case BUFFER_OVERFLOW -> {
                // BoringSSL takes the record all the same, and keeps what found no room.
                if (count == 0 || result.bytesConsumed() > 0) {
                  decryptAside(source);
                  count += takeDecrypted(targets);
                }
                yield true;
              }
              case CLOSED -> {
                // BoringSSL says so once this side has ended, too, and reads on.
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

  /** A record that is larger than what is to be read. */
  private void decryptAside(ByteBuffer source) throws IOException {
    PooledBuffer aside = pool.acquireUncharged(TlsBuffers.PACKET_BYTES_MAX);
    decrypted = aside;
    engine.unwrap(source, aside.bytes.clear());
    aside.bytes.flip();
  }

  private long takeDecrypted(ByteBuffer[] targets) {
    PooledBuffer aside = decrypted;
    if (aside == null) {
      return 0;
    }
    long count = 0;
    for (ByteBuffer target : targets) {
      count += move(aside.bytes, target);
    }
    if (!aside.bytes.hasRemaining()) {
      decrypted = null;
      aside.release();
    }
    return count;
  }

  /**
   * With TLS 1.3 new keys are asked for and given by the way. Anything else is TLS 1.2 beginning
   * anew: costly for this side only, and of no use to Kafka's clients.
   */
  private void answerHandshake(HandshakeStatus status) throws IOException {
    if (status == HandshakeStatus.NEED_TASK || status == HandshakeStatus.NEED_UNWRAP) {
      throw new SSLException("it asked for renegotiation, which is refused");
    } else if (status == HandshakeStatus.NEED_WRAP && unsent == null) {
      wrapHandshake();
    }
  }

  /**
   * What was kept and what has come, in the loop's memory; null at the end of the stream.
   *
   * @param roomBytes what can be taken of it once it is decrypted
   */
  private @Nullable ByteBuffer receive(long roomBytes) throws IOException {
    ByteBuffer source = packets().received().clear();
    PooledBuffer kept = received;
    if (kept != null) {
      source.put(kept.bytes);
      received = null;
      kept.release();
    }
    if (!isWhole(source, 0, source.position())) {
      long wanted = Math.max(roomBytes, TlsBuffers.PACKET_BYTES_MAX);
      source.limit((int) Math.min(source.capacity(), wanted));
      if (channel.read(source) < 0) {
        return null;
      }
    }
    return source.flip();
  }

  private void keep(ByteBuffer source) {
    if (source.hasRemaining()) {
      // Outside the budget: the connection may wait for that with the rest of a request.
      PooledBuffer kept = pool.acquireUncharged(source.remaining());
      kept.bytes.clear().put(source).flip();
      received = kept;
    }
  }

  private static boolean isWhole(ByteBuffer bytes, int from, int to) {
    return to - from >= RECORD_HEADER_BYTES && to - from >= recordBytes(bytes, from);
  }

  /** Of the record that begins there, with its header. */
  private static int recordBytes(ByteBuffer bytes, int from) {
    return RECORD_HEADER_BYTES + Short.toUnsignedInt(bytes.getShort(from + 3));
  }

  private TlsBuffers.Packets packets() {
    return ofNative != null ? buffers.get().direct() : buffers.get().onHeap();
  }

  @Override
  public boolean hasPendingReads() {
    PooledBuffer kept = received;
    return decrypted != null
        || (kept != null && isWhole(kept.bytes, kept.bytes.position(), kept.bytes.limit()));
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

  /** One record of several parts, for which Conscrypt would keep a buffer with each connection. */
  private int wrapGathered(ByteBuffer[] sources, int offset, int length, ByteBuffer target)
      throws SSLException {
    ByteBuffer record = buffers.get().plain.clear().limit(TlsBuffers.RECORD_BYTES);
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
      throw new SSLException("the connection takes no more: " + wrapped.getStatus());
    }
    return wrapped.bytesConsumed();
  }

  /** As many bytes as there are, and have room; their number. */
  private static int move(ByteBuffer source, ByteBuffer target) {
    int count = Math.min(target.remaining(), source.remaining());
    target.put(target.position(), source, source.position(), count);
    target.position(target.position() + count);
    source.position(source.position() + count);
    return count;
  }

  /** Reads the file piece by piece, and encrypts each in place of copying it elsewhere first. */
  @Override
  public long transferFrom(FileChannel file, long positionBytes, long countBytes)
      throws IOException {
    long count = 0;
    while (count < countBytes && flush()) {
      ByteBuffer piece = buffers.get().plain.clear();
      piece.limit((int) Math.min(piece.capacity(), countBytes - count));
      if (file.read(piece, positionBytes + count) <= 0) {
        break;
      }
      count += write(piece.flip());
    }
    return count;
  }

  private void send(ByteBuffer encrypted) throws IOException {
    channel.write(encrypted);
    if (encrypted.hasRemaining()) {
      PooledBuffer rest = pool.acquire(encrypted.remaining());
      rest.bytes.clear().put(encrypted).flip();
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

  /** Says to the peer that nothing more comes, if the socket takes it at once. */
  public void endOutput() throws IOException {
    engine.closeOutbound();
    if (isBegun && unsent == null) {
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
   * Gives back the files and native memory of a connection that nobody will {@link #close}. On any
   * thread.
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
