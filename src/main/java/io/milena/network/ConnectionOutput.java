package io.milena.network;

import io.milena.common.DiskTasks;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.transport.OutputQueue;
import io.milena.network.transport.Transport;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the responses of a {@link Connection} to its socket, and queues what the socket does not
 * accept. It is confined to the connection's event loop, but sends file regions in a disk task.
 */
final class ConnectionOutput {
  /**
   * The number of consecutive writable events without progress after which a file region is
   * considered truncated.
   */
  private static final int STALLED_WRITES_MAX = 16;

  /** How long a shared connection waits for a blocked send before it is closed. */
  private static final long BLOCKED_SEND_MS_MAX = 100;

  /** Sending more than this would delay the other connections of the loop by a millisecond. */
  private static final int BULK_BYTES = 1 << 20;

  private static final Logger log = LoggerFactory.getLogger("io.milena.network");

  private final Connection connection;
  private final NetworkLoop loop;
  private final Transport transport;
  private final SocketChannel channel;
  private final OutputQueue queue = new OutputQueue();

  /**
   * The disk task that is sending file regions, or null. Until it completes with the number of
   * bytes written, the transport and the output queue belong to it.
   */
  private @Nullable CompletableFuture<Long> sending;

  private int stalledWrites;

  ConnectionOutput(Connection connection, Transport transport, SocketChannel channel) {
    this.connection = connection;
    this.loop = connection.loop;
    this.transport = transport;
    this.channel = channel;
  }

  /**
   * Returns whether a disk task owns the transport, which must then be neither read nor written.
   */
  boolean isInDiskTask() {
    return sending != null;
  }

  /** Returns whether earlier responses are still being sent, so that no other may be added. */
  boolean isBusy() {
    return sending != null || !queue.isEmpty();
  }

  /** Sends the responses in the loop's batch, or discards them if the connection is closed. */
  void flush() throws IOException {
    if (loop.batch.isEmpty()) {
      return;
    }
    if (connection.isClosed()) {
      loop.batch.discard();
      return;
    }
    loop.metrics.bytesOut.add(loop.batch.flush(transport, queue));
    connection.markActive();
    if (queue.needsFile(transport)) {
      sendRegions(false);
    }
  }

  void onWritable() throws IOException {
    if (!transport.flush()) {
      return;
    }
    long written = queue.writeMemoryTo(transport);
    if (queue.needsFile(transport)) {
      loop.metrics.bytesOut.add(written);
      sendRegions(written == 0);
    } else {
      onWritten(written, true);
    }
  }

  /**
   * Continues after a write.
   *
   * @param wasWritable whether the selector had reported the socket as writable
   */
  private void onWritten(long written, boolean wasWritable) {
    loop.metrics.bytesOut.add(written);
    if (written > 0 || queue.isEmpty()) {
      connection.markActive();
      stalledWrites = 0;
    } else if (wasWritable && ++stalledWrites > STALLED_WRITES_MAX) {
      connection.closeWithWarning(
          "a response cannot be completed, because its log file was truncated");
      return;
    }
    connection.pump();
  }

  /** Sends the output queue, whose next write includes a file region, in a disk task. */
  private void sendRegions(boolean wasWritable) {
    CompletableFuture<Long> send = new CompletableFuture<>();
    sending = send;
    Runnable task =
        () -> {
          try {
            send.complete(queue.writeTo(transport));
          } catch (IOException | RuntimeException | Error e) {
            send.completeExceptionally(e);
          }
        };
    ConnectionContext.Attachment attachment = connection.attachment;
    boolean isShared = attachment != null && attachment.isSharedByPartitions();
    if (!isShared && queue.regionBytes() > BULK_BYTES) {
      DiskTasks.inBackground(() -> DiskTasks.run(task));
    } else {
      DiskTasks.run(task);
    }
    // This runs after the disk task, unless that has blocked or has been passed to another thread.
    loop.execute(() -> {
      if (send.isDone()) {
        onSent(send, wasWritable);
        return;
      }
      send.whenCompleteAsync((_, _) -> onSent(send, wasWritable), loop);
      if (isShared) {
        loop.schedule(BLOCKED_SEND_MS_MAX * loop.slowdown(), () -> abortIfBlocked(send));
      }
    });
  }

  private void onSent(CompletableFuture<Long> send, boolean wasWritable) {
    sending = null;
    if (connection.isClosed()) {
      return;
    }
    if (!send.isCompletedExceptionally()) {
      onWritten(send.resultNow(), wasWritable);
      return;
    }
    if (send.exceptionNow() instanceof IOException e) {
      connection.logDisconnect(e);
    } else {
      connection.failed("sending records", send.exceptionNow());
    }
    connection.close();
  }

  /** A response cannot be withdrawn once it has begun, but the peer can reconnect at once. */
  private void abortIfBlocked(CompletableFuture<Long> send) {
    if (!send.isDone() && !connection.isClosed()) {
      connection.closeWithWarning(
          "sending records blocks on a slow disk, and other partitions must not wait");
      try {
        channel.shutdownOutput();
      } catch (IOException e) {
        connection.logDisconnect(e);
      }
    }
  }

  /** Closes the socket and releases the queue, as soon as no disk task is using them. */
  void close() {
    if (sending == null) {
      closeTransport();
    } else {
      sending.whenComplete((_, _) -> closeTransport());
    }
  }

  private void closeTransport() {
    try {
      transport.close();
    } catch (IOException e) {
      log.debug("Failed to close connection {} from {}", connection.id, connection.peer, e);
    }
    queue.clear();
  }
}
