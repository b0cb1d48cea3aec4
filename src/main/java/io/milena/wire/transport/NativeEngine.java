package io.milena.wire.transport;

import io.milena.files.FileBudget;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * BoringSSL's part of one connection. It holds two files (a pipe of Conscrypt's) and up to 50 KiB
 * outside the heap, so there are only so many in a process, and each must be closed.
 */
final class NativeEngine implements AutoCloseable {
  private static final int FILES = 2;
  private static final int ENGINES_MAX = 4_096;

  /** They take a quarter at most of the files that connections may have. */
  private static final Semaphore FREE =
      new Semaphore(Math.min(ENGINES_MAX, FileBudget.ofProcess().connectionsMax() / 4 / FILES));

  private final SSLEngine engine;
  private final AtomicBoolean isClosed = new AtomicBoolean();

  private NativeEngine(SSLEngine engine) {
    this.engine = engine;
    FileBudget.ofProcess().countConnections(FILES);
  }

  /** Empty where there is no room for another: the JDK needs neither files nor native memory. */
  static Optional<NativeEngine> open(SSLContext context) {
    if (!FileBudget.ofProcess().hasRoomForConnection() || !FREE.tryAcquire()) {
      return Optional.empty();
    }
    try {
      return Optional.of(new NativeEngine(context.createSSLEngine()));
    } catch (RuntimeException noPipe) {
      FREE.release();
      return Optional.empty();
    }
  }

  SSLEngine engine() {
    return engine;
  }

  /** On any thread, any number of times. */
  @Override
  public void close() {
    if (isClosed.getAndSet(true)) {
      return;
    }
    try {
      // Conscrypt lets go once there is nothing left to say or to hear.
      engine.closeOutbound();
      if (!engine.isOutboundDone()) {
        engine.wrap(ByteBuffer.allocate(0), ByteBuffer.allocate(TlsBuffers.PACKET_BYTES_MAX));
      }
      engine.closeInbound();
    } catch (SSLException ignored) {
      // Then it does when it is collected.
    } finally {
      FileBudget.ofProcess().countConnections(-FILES);
      FREE.release();
    }
  }
}
