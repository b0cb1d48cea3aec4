package io.milena.network.transport;

import io.milena.common.files.FileBudget;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * The BoringSSL engine of one connection. It holds two file descriptors (a Conscrypt pipe) and up
 * to 50 KiB of native memory, so the number of engines per process is limited and each must be
 * closed.
 */
final class NativeEngine implements AutoCloseable {
  private static final int FILES = 2;
  private static final int ENGINES_MAX = 4_096;

  /** Limits the engines to a quarter of the file descriptor budget for connections. */
  private static final Semaphore FREE =
      new Semaphore(Math.min(ENGINES_MAX, FileBudget.ofProcess().connectionsMax() / 4 / FILES));

  private final SSLEngine engine;
  private final AtomicBoolean isClosed = new AtomicBoolean();

  private NativeEngine(SSLEngine engine) {
    this.engine = engine;
    FileBudget.ofProcess().countConnections(FILES);
  }

  /**
   * Opens an engine, or returns empty if the limit is reached. The caller then uses the JDK's
   * engine, which needs neither file descriptors nor native memory.
   */
  static Optional<NativeEngine> open(SSLContext context) {
    if (!FileBudget.ofProcess().hasCapacityForConnection() || !FREE.tryAcquire()) {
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

  /** Closes the engine. This method is idempotent and may be called from any thread. */
  @Override
  public void close() {
    if (isClosed.getAndSet(true)) {
      return;
    }
    try {
      // Conscrypt frees its resources once both directions are closed and drained.
      engine.closeOutbound();
      if (!engine.isOutboundDone()) {
        engine.wrap(ByteBuffer.allocate(0), ByteBuffer.allocate(TlsBuffers.PACKET_BYTES_MAX));
      }
      engine.closeInbound();
    } catch (SSLException ignored) {
      // The resources are then freed when the engine is garbage collected.
    } finally {
      FileBudget.ofProcess().countConnections(-FILES);
      FREE.release();
    }
  }
}
