package io.milena.network.settings;

import io.milena.common.budget.MemoryPlan;
import io.milena.common.threads.PoolSize;

/**
 * The settings of the Kafka listeners, under Kafka's names where Kafka has one.
 *
 * @param networkThreads {@code milena.network.threads}: the number of event loops, 1 or more
 * @param sendBufferBytes {@code socket.send.buffer.bytes}, or -1 for the operating system's default
 * @param receiveBufferBytes {@code socket.receive.buffer.bytes}, or -1 for the operating system's
 *     default
 * @param backlog {@code socket.listen.backlog.size}: the number of connections that the kernel
 *     queues before they are accepted
 * @param requestMaxBytes {@code socket.request.max.bytes}: the maximum frame size, excluding the
 *     size field
 * @param queuedRequestMaxBytes {@code queued.max.request.bytes}: when the node's buffered and
 *     in-flight requests use this much memory, connections are not read
 * @param idleMaxMs {@code connections.max.idle.ms}: the time after which a connection without
 *     traffic or in-flight requests is closed, or -1 for never
 * @param connections the initial connection limits, which can be changed at run time
 */
public record NetworkConfig(
    int networkThreads,
    int sendBufferBytes,
    int receiveBufferBytes,
    int backlog,
    int requestMaxBytes,
    long queuedRequestMaxBytes,
    long idleMaxMs,
    ConnectionLimits connections) {

  /**
   * The default of both socket buffers, which lets the kernel size them. Kafka's default limits a
   * connection to about 100 KiB per round trip.
   */
  public static final int SOCKET_BUFFER_BYTES_DEFAULT = -1;

  /**
   * The default of {@code socket.listen.backlog.size}. With Kafka's default of 50, the kernel drops
   * most of 2,000 simultaneous connection attempts, which are retried after 1, 3 and 7 s. The
   * system limit ({@code net.core.somaxconn}, 4096 on Linux) applies if it is lower.
   */
  public static final int BACKLOG_DEFAULT = 4096;

  /** Kafka's default of {@code socket.request.max.bytes}. */
  public static final int REQUEST_MAX_BYTES_DEFAULT = 100 * 1024 * 1024;

  /** Kafka's default of {@code connections.max.idle.ms}. */
  public static final long IDLE_MAX_MS_DEFAULT = 600_000;

  public NetworkConfig {
    atLeast("milena.network.threads", networkThreads, 1);
    atLeast("socket.send.buffer.bytes", sendBufferBytes, -1);
    atLeast("socket.receive.buffer.bytes", receiveBufferBytes, -1);
    atLeast("socket.listen.backlog.size", backlog, 1);
    atLeast("socket.request.max.bytes", requestMaxBytes, 1);
    atLeast("queued.max.request.bytes", queuedRequestMaxBytes, 1);
    atLeast("connections.max.idle.ms", idleMaxMs, -1);
  }

  /**
   * Returns the default settings, with one event loop per two cores. With more loops, handing work
   * between them costs more than the parallelism gains.
   */
  public static NetworkConfig defaults() {
    return new NetworkConfig(
        PoolSize.NETWORK_LOOPS.threads(),
        SOCKET_BUFFER_BYTES_DEFAULT,
        SOCKET_BUFFER_BYTES_DEFAULT,
        BACKLOG_DEFAULT,
        REQUEST_MAX_BYTES_DEFAULT,
        MemoryPlan.DEFAULT_REQUEST_BUFFER_BYTES,
        IDLE_MAX_MS_DEFAULT,
        ConnectionLimits.NONE);
  }

  static void atLeast(String name, long value, long min) {
    if (value < min) {
      throw new IllegalArgumentException(name + " is " + value + "; it must be at least " + min);
    }
  }
}
