package io.milena.metadata.image;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A registered node.
 *
 * @param id the non-negative node ID, which is stored in the node's data directory
 * @param incarnation a random ID that changes each time the process starts
 * @param nodeEpoch the version of the registration (Kafka's broker epoch), which increases with
 *     every registration in the cluster
 * @param endpoints the Kafka protocol endpoints, one for each listener; other nodes use the first
 * @param clusterAddress the Akka remoting address
 * @param rack the value of {@code broker.rack}, if set
 * @param logDirs the IDs of the node's log directories
 * @param fenced true from registration until the node has caught up, and after it is considered
 *     failed; a fenced node is never a leader and is hidden from clients
 * @param controlledShutdown true after the node has requested a controlled shutdown; it is then no
 *     longer elected leader
 * @param fsyncByDefault whether its static configuration gives {@code log.durability=fsync}, which
 *     determines the topics whose acknowledged records survive a machine crash in this incarnation
 * @param features the feature levels that its release supports, by name (KIP-584)
 * @param heapBytes the maximum heap size, used by {@code ReplicaCapacity}; 0 if unknown
 * @param role its {@code process.roles}
 */
public record NodeImage(
    int id,
    Uuid incarnation,
    long nodeEpoch,
    List<Endpoint> endpoints,
    ClusterAddress clusterAddress,
    Optional<String> rack,
    List<Uuid> logDirs,
    boolean fenced,
    boolean controlledShutdown,
    boolean fsyncByDefault,
    Map<String, ClusterFeatures.Levels> features,
    long heapBytes,
    NodeRole role) {

  public NodeImage {
    features = Map.copyOf(features);
    endpoints = List.copyOf(endpoints);
    logDirs = List.copyOf(logDirs);
  }

  /** Returns whether the node only takes part in the metadata quorum. */
  public boolean isControllerOnly() {
    return role == NodeRole.CONTROLLER;
  }

  /** Returns the endpoint that other nodes use for Kafka protocol requests. */
  public Endpoint endpointForNodes() {
    return endpoints.getFirst();
  }

  /** Returns the advertised endpoint of a listener, or null if the node has no such listener. */
  public @Nullable Endpoint endpoint(String listener) {
    for (Endpoint endpoint : endpoints) {
      if (endpoint.listener().equals(listener)) {
        return endpoint;
      }
    }
    return null;
  }

  /**
   * An advertised Kafka protocol endpoint.
   *
   * @param listener the listener name, such as PLAINTEXT, or {@link #INTER_NODE}
   * @param host the advertised host
   * @param port the advertised port
   * @param securityProtocol Kafka's name of the security protocol, such as PLAINTEXT
   */
  public record Endpoint(String listener, String host, int port, String securityProtocol) {

    /**
     * The pseudo listener name of the inter-node endpoint, for a node whose advertised addresses
     * are reachable only by clients. It cannot collide with real listener names, which are upper
     * case.
     */
    public static final String INTER_NODE = "nodes";
  }

  /**
   * The address on which a node's actor system listens for other nodes (Akka remoting over TCP).
   */
  public record ClusterAddress(String host, int port) {

    /** The placeholder for a node whose address is not known. */
    public static final ClusterAddress UNKNOWN = new ClusterAddress("", 0);

    @Override
    public String toString() {
      return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
  }
}
