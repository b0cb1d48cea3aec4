package io.milena.network.transport;

import java.io.IOException;
import java.nio.channels.SelectionKey;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Advances a connection's TLS handshake whenever its socket is ready. Signatures and keys are
 * computed on other threads, so that they do not delay the event loop's other connections. It is
 * confined to one event loop, which runs the attachment of each ready key.
 */
public final class TlsHandshake implements Runnable {
  private final TlsTransport transport;
  private final SelectionKey key;
  private final @Nullable Object attachment;
  private final Executor loop;
  private final Executor threads;
  private final Consumer<@Nullable IOException> end;

  private TlsHandshake(
      TlsTransport transport,
      SelectionKey key,
      Executor loop,
      Executor threads,
      Consumer<@Nullable IOException> end) {
    this.transport = transport;
    this.key = key;
    this.attachment = key.attachment();
    this.loop = loop;
    this.threads = threads;
    this.end = end;
  }

  /**
   * Starts a handshake. Must be called on the event loop's thread.
   *
   * @param key the key of the connected socket. The handshake controls its interest set and
   *     attachment until it ends.
   * @param loop runs tasks on the event loop's thread
   * @param threads runs the cryptographic computations
   * @param end called once on the event loop's thread with the failure, or with null on success. It
   *     is not called after the key is cancelled.
   */
  public static void begin(
      TlsTransport transport,
      SelectionKey key,
      Executor loop,
      Executor threads,
      Consumer<@Nullable IOException> end) {
    TlsHandshake handshake = new TlsHandshake(transport, key, loop, threads, end);
    key.attach(handshake);
    handshake.run();
  }

  @Override
  public void run() {
    if (!key.isValid()) {
      return;
    }
    try {
      Awaited awaited = transport.handshake();
      if (awaited == Awaited.NOTHING) {
        key.attach(attachment);
        end.accept(null);
        return;
      }
      key.interestOps(awaited.operation);
      if (awaited == Awaited.TASK) {
        threads.execute(this::compute);
      }
    } catch (IOException failure) {
      end.accept(failure);
    } catch (RejectedExecutionException stopping) {
      end.accept(new IOException("this node is shutting down", stopping));
    }
  }

  private void compute() {
    try {
      transport.compute();
    } finally {
      loop.execute(this);
    }
  }
}
