package io.milena.wire.handler;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;

/**
 * Answers one of the APIs by which Milena's nodes talk to each other, on the Kafka listeners. Their
 * keys lie far above Kafka's, whose codec never sees these frames:
 *
 * <pre>
 * request   int32 size | int16 key | int16 version | int32 correlation id | body
 * answer    int32 size | int32 correlation id | body
 * </pre>
 *
 * <p>A request in a version that is not served is answered as {@link io.milena.wire.ServedVersions}
 * says. Sizes do not count themselves; integers are big-endian. A connection answers these requests
 * in order with its others, one at a time; requests without an answer do not wait. A handler is
 * shared by all connections and called on the network thread of the connection, so it never blocks.
 */
public interface PrivateApi {

  /** Lowest key of a private API. */
  short KEY_MIN = 0x4D00;

  /** Highest key of a private API, inclusive. */
  short KEY_MAX = 0x4DFF;

  /** {@link io.milena.wire.PrivateClient}: what a node tells one that wants to join its cluster. */
  short CLUSTER_INFO = 0x4D00;

  /** One round of replication, asked for by a follower's node: see the package wire.exchange. */
  short EXCHANGE = 0x4D01;

  /** What a follower's node has to say between rounds. */
  short EXCHANGE_UPDATE = 0x4D02;

  /** Where clients reach the node by HTTP, if they do. */
  short HTTP_ADDRESS = 0x4D03;

  /** How the load lies on the nodes of the cluster. */
  short CLUSTER_LOAD = 0x4D04;

  /** How far consumer groups are behind in partitions that the node leads. */
  short BACKLOGS = 0x4D05;

  /**
   * {@link io.milena.wire.PrivateServer}: what a node that looks for a cluster tells others that
   * look for one too.
   */
  short NEWCOMER = 0x4D06;

  /** What keeps replicas of the node back. */
  short HINDRANCES = 0x4D07;

  /** Who a node is and where it is now. */
  short WHEREABOUTS = 0x4D08;

  /** Who has transactions open, and where committed readers wait for them. */
  short PRODUCER_REPORT = 0x4D09;

  /** A node shows that it is one of the cluster, see {@link io.milena.wire.NodeProof}. */
  short NODE_PROOF = 0x4D0A;

  /** A node asks to be let into a secured cluster. */
  short JOIN = 0x4D0B;

  /** Who uses most of the client quotas at the node. */
  short QUOTA_USES = 0x4D0C;

  /** Records for the log of the schema registry, see the package wire.schema. */
  short SCHEMA_APPEND = 0x4D0D;

  /** A schema, for commands that write or read records by it. */
  short SCHEMA = 0x4D0E;

  /** What only the node knows of itself, its partitions and groups, for the console. */
  short NODE_REPORT = 0x4D0F;

  /** The logs that the node has quarantined. */
  short QUARANTINED_LOGS = 0x4D18;

  /** Whether a frame of this API key is Milena's own. */
  static boolean isPrivate(short key) {
    return key >= KEY_MIN && key <= KEY_MAX;
  }

  /** The API that this handler serves, from {@link #KEY_MIN} to {@link #KEY_MAX}. */
  short key();

  /** Its name, for logs. */
  String name();

  /** Lowest version served. */
  short minVersion();

  /** Highest version served, inclusive. */
  short maxVersion();

  /** Who may ask. */
  enum Asker {
    /** Nodes of the cluster only. */
    NODE,
    /** Also clients that may describe the cluster. */
    CLIENT,
    /**
     * Whoever has logged in, where one has to: the handler minds the rights of its context, which
     * is a {@link Caller}.
     */
    USER,
    /** Anybody who reaches the listener: a node that is to join has no secret yet. */
    NEWCOMER,
    /** Anybody, also where others must log in first: the request itself shows what allows it. */
    ANYBODY
  }

  /** Who may ask. */
  default Asker askedBy() {
    return Asker.NODE;
  }

  /**
   * Whether requests have no answer: such a request is served at once, also while another one waits
   * for its answer, and what {@link #handle} returns is not looked at.
   */
  default boolean isOneWay() {
    return false;
  }

  /** Whether requests are served while the node still starts; all others wait until it serves. */
  default boolean isServedAtStart() {
    return false;
  }

  /**
   * Serves one request.
   *
   * @param version from {@link #minVersion()} to {@link #maxVersion()}
   * @param body the request from its position to its limit, which are the handler's to move; it is
   *     a view of a network buffer and valid during this call only
   * @return the answer, now or later. A stage that fails closes the connection.
   * @throws MalformedFrameException when the body is not one of this API: the connection is closed
   *     with one log line
   */
  CompletionStage<? extends PrivateAnswer> handle(
      ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException;
}
