package io.milena.api;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;

/**
 * Handles one of Milena's inter-node APIs, which are served on the Kafka listeners. Their API keys
 * are far above Kafka's, and their frames bypass Kafka's codec:
 *
 * <pre>
 * request   int32 size | int16 key | int16 version | int32 correlation id | body
 * response  int32 size | int32 correlation id | body
 * </pre>
 *
 * <p>{@link io.milena.network.ServedVersions} defines the response to an unsupported version. The
 * size excludes the size field, and integers are big-endian. A connection handles these requests
 * one at a time, in order with its other requests; one-way requests do not wait. A handler is
 * shared by all connections and is called on the connection's network thread, so it must not block.
 */
public interface PrivateApi {

  /** The lowest inter-node API key. */
  short KEY_MIN = 0x4D00;

  /** The highest inter-node API key, inclusive. */
  short KEY_MAX = 0x4DFF;

  /**
   * Describes the cluster to a node that wants to join it; see {@link
   * io.milena.network.PrivateClient}.
   */
  short CLUSTER_INFO = 0x4D00;

  /**
   * One round of replica fetching, requested by a follower's node; see the package {@code
   * wire.exchange}.
   */
  short EXCHANGE = 0x4D01;

  /** A one-way update from a follower's node between fetch rounds. */
  short EXCHANGE_UPDATE = 0x4D02;

  /** Returns the node's advertised HTTP address, if it has one. */
  short HTTP_ADDRESS = 0x4D03;

  /** Returns the distribution of load across the nodes of the cluster. */
  short CLUSTER_LOAD = 0x4D04;

  /** Returns the consumer group lag for the partitions that the node leads. */
  short BACKLOGS = 0x4D05;

  /**
   * Peer discovery between nodes that do not belong to a cluster yet; see {@link
   * io.milena.network.PrivateServer}.
   */
  short PEER_DISCOVERY = 0x4D06;

  /** Returns the reasons why replicas on the node are stalled. */
  short REPLICA_STALLS = 0x4D07;

  /** Exchanges the identities and current addresses of two nodes. */
  short NODE_ADDRESS = 0x4D08;

  /**
   * Returns the open transactions and the partitions in which they block read_committed consumers.
   */
  short PRODUCER_REPORT = 0x4D09;

  /**
   * Authenticates a node as a member of the cluster; see {@link
   * io.milena.network.NodeAuthentication}.
   */
  short NODE_PROOF = 0x4D0A;

  /** Requests admission to a secured cluster. */
  short JOIN = 0x4D0B;

  /** Returns the clients with the highest quota utilization on the node. */
  short QUOTA_UTILIZATION = 0x4D0C;

  /** Appends records to the schema registry's log; see the package {@code wire.schema}. */
  short SCHEMA_APPEND = 0x4D0D;

  /** Returns a schema, for CLI commands that serialize or deserialize records. */
  short SCHEMA = 0x4D0E;

  /** Returns node-local state about the node, its partitions and its groups, for the console. */
  short NODE_REPORT = 0x4D0F;

  /** The logs that the node has quarantined. */
  short QUARANTINED_LOGS = 0x4D18;

  /** Returns whether an API key is in the inter-node range. */
  static boolean isPrivate(short key) {
    return key >= KEY_MIN && key <= KEY_MAX;
  }

  /** Returns the API key that this handler serves, from {@link #KEY_MIN} to {@link #KEY_MAX}. */
  short key();

  /** Returns the API's name for log messages. */
  String name();

  /** Returns the lowest supported version. */
  short minVersion();

  /** Returns the highest supported version, inclusive. */
  short maxVersion();

  /** The kinds of callers that an API can be open to. */
  enum AccessLevel {
    /** Nodes of the cluster only. */
    NODE,
    /** Nodes, and clients with the DESCRIBE permission on the cluster. */
    CLIENT,
    /**
     * Any client that has authenticated, if the listener requires it. The handler checks
     * permissions itself using its context, which is a {@link Caller}.
     */
    USER,
    /**
     * Any client that has access to the listener, because a joining node does not have the cluster
     * secret yet.
     */
    JOINING_NODE,
    /** Any client, even before authentication. The request carries its own credentials. */
    ANYBODY
  }

  /** Returns which callers may use this API. */
  default AccessLevel accessLevel() {
    return AccessLevel.NODE;
  }

  /**
   * Returns whether requests have no response. A one-way request is handled immediately, even while
   * another request is pending, and the result of {@link #handle} is ignored.
   */
  default boolean isOneWay() {
    return false;
  }

  /**
   * Returns whether requests are handled while the node is still starting. Requests of other APIs
   * wait until startup is complete.
   */
  default boolean isServedAtStart() {
    return false;
  }

  /**
   * Handles one request.
   *
   * @param version the request version, from {@link #minVersion()} to {@link #maxVersion()}
   * @param body the request bytes from position to limit, both of which the handler may change. It
   *     is a view of a network buffer and is valid only during this call.
   * @return the response. A failed stage closes the connection.
   * @throws MalformedFrameException if the body is not a valid request of this API; the connection
   *     is closed and one line is logged
   */
  CompletionStage<? extends PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException;
}
