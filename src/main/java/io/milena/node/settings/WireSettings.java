package io.milena.node.settings;

import io.milena.network.WireConfig;
import java.util.Map;

/** The settings of the Kafka listeners, from the node's configuration. */
public final class WireSettings {

  private static final String THREADS = "milena.network.threads";

  /** More than any machine needs. The limit catches typing errors. */
  private static final int THREADS_MAX = 1_000;

  private WireSettings() {}

  /**
   * @param values the node's effective static configuration, under Kafka's names
   */
  public static WireConfig of(NodeConfig config, Map<String, String> values) {
    WireConfig defaults = WireConfig.defaults();
    try {
      return new WireConfig(
          config.akka().hasPath(THREADS)
              ? ClusterSettings.readInt(config.akka(), THREADS, THREADS_MAX)
              : defaults.networkThreads(),
          config.kafkaInt("socket.send.buffer.bytes", defaults.sendBufferBytes()),
          config.kafkaInt("socket.receive.buffer.bytes", defaults.receiveBufferBytes()),
          config.kafkaInt("socket.listen.backlog.size", defaults.backlog()),
          config.kafkaInt("socket.request.max.bytes", defaults.requestMaxBytes()),
          config.kafkaLong("queued.max.request.bytes", defaults.queuedRequestMaxBytes()),
          config.kafkaLong("connections.max.idle.ms", defaults.idleMaxMs()),
          NodeSettings.connections(values));
    } catch (IllegalArgumentException outOfRange) {
      throw StartupException.wrongConfiguration(
          String.valueOf(outOfRange.getMessage()), outOfRange);
    }
  }
}
