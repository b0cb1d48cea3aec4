package io.milena.feature;

import io.milena.broker.group.GroupProtocol;
import io.milena.broker.monitor.jmx.FeatureBeans;
import io.milena.broker.retention.ReaderSource;
import io.milena.http.port.HttpExtension;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.PrivateApi;
import java.util.List;
import java.util.Map;

/**
 * A part of Milena that the core does not depend on, such as share groups or SQL. To add a feature,
 * implement this interface in a new package, and add one line to {@code io.milena.node.Features}.
 *
 * <p>An implementation has no state, because the command line creates it too.
 */
public interface Feature {

  /** Returns the picocli classes of the commands that follow {@code milena}. */
  default List<Class<?>> commands() {
    return List.of();
  }

  /**
   * Returns the picocli classes that the feature adds to top-level commands, such as {@code milena
   * topics}, by the class of that command.
   */
  default Map<Class<?>, List<Class<?>>> subcommands() {
    return Map.of();
  }

  /**
   * Returns the types of groups that the feature adds to the group coordinator, which stores their
   * records in {@code __consumer_offsets}.
   */
  default List<GroupProtocol.Factory> groupTypes() {
    return List.of();
  }

  /**
   * Creates the feature's part of a starting node. The node has not joined its cluster yet, so the
   * metadata may be empty or outdated. This method must not leave a thread behind if it fails.
   */
  Service create(NodeServices node);

  /**
   * A feature's part of one incarnation of a node. The node calls each method at most once, in the
   * order of their declaration. It calls the inherited methods when its first HTTP client connects.
   */
  interface Service extends HttpExtension, AutoCloseable {

    /** Returns handlers for Kafka APIs. The node advertises them in ApiVersions. */
    default List<ApiHandler> kafkaApis() {
      return List.of();
    }

    /** Returns the sources of the readers for which the built-in retention keeps records. */
    default List<ReaderSource> readers() {
      return List.of();
    }

    /** Returns the APIs for other nodes and for the command line. */
    default List<PrivateApi> privateApis() {
      return List.of();
    }

    /**
     * Starts whatever must run before the first request. Logs may be appended to from now on, but
     * the node is still fenced.
     */
    default void onLogsRecovered() {}

    /**
     * Lists the current MBeans. Unlike the other methods, it is called every few seconds if JMX is
     * enabled.
     */
    default void addBeans(FeatureBeans beans) {}

    /** Starts background work. The node is unfenced, and is serving requests. */
    default void onReady() {}

    /**
     * Stops the threads and connections of the service. The node calls this before it closes its
     * listeners and logs, and also if its startup fails. Actors stop with the actor system.
     */
    @Override
    default void close() {}
  }
}
