package io.milena.network.handler;

/**
 * The keys of the inter-node APIs. The keys 0x4D0A ({@link PrivateApi#NODE_PROOF}) and 0x4D0B
 * ({@link PrivateApi#JOIN}) belong to authentication. A key is never reused, because nodes of two
 * releases can share a cluster.
 */
public final class PrivateApiKeys {

  /** Describes the cluster to a node that wants to join it. */
  public static final short CLUSTER_INFO = 0x4D00;

  /**
   * One round of replica fetching, requested by a follower's node; see the package {@code
   * replication.transport}.
   */
  public static final short REPLICA_FETCH = 0x4D01;

  /** A one-way update from a follower's node between fetch rounds. */
  public static final short REPLICA_FETCH_UPDATE = 0x4D02;

  /** Returns the node's advertised HTTP address, if it has one. */
  public static final short HTTP_ADDRESS = 0x4D03;

  /** Returns the distribution of load across the nodes of the cluster. */
  public static final short CLUSTER_LOAD = 0x4D04;

  /** Returns the consumer group lag for the partitions that the node leads. */
  public static final short BACKLOGS = 0x4D05;

  /** Peer discovery between nodes that do not belong to a cluster yet. */
  public static final short PEER_DISCOVERY = 0x4D06;

  /** Returns the reasons why replicas on the node are stalled. */
  public static final short REPLICA_STALLS = 0x4D07;

  /** Exchanges the identities and current addresses of two nodes. */
  public static final short NODE_ADDRESS = 0x4D08;

  /**
   * Returns the open transactions and the partitions in which they block read_committed consumers.
   */
  public static final short PRODUCER_REPORT = 0x4D09;

  /** Returns the clients with the highest quota utilization on the node. */
  public static final short QUOTA_UTILIZATION = 0x4D0C;

  /** Appends records to the schema registry's log; see the package {@code schema.store}. */
  public static final short SCHEMA_APPEND = 0x4D0D;

  /** Returns a schema, for CLI commands that serialize or deserialize records. */
  public static final short SCHEMA = 0x4D0E;

  /** Returns node-local state about the node, its partitions and its groups, for the console. */
  public static final short NODE_REPORT = 0x4D0F;

  /** Lists the controller-only nodes, for the CLI. */
  public static final short CONTROLLERS = 0x4D13;

  /** Returns the logs that the node has quarantined. */
  public static final short QUARANTINED_LOGS = 0x4D18;

  /** Returns the replicas and background tasks of the node that have failed. */
  public static final short TASK_FAILURES = 0x4D19;

  /** Returns the time of the node's machine. */
  public static final short CLOCK = 0x4D1C;

  /** Returns the voters whose cluster port the node cannot reach. */
  public static final short UNREACHABLE_VOTERS = 0x4D1D;

  /** Describes the node's clock, file limit, exposed listeners and certificates. */
  public static final short NODE_ENVIRONMENT = 0x4D78;

  /** Returns the findings of Diagnostics, for the CLI. */
  public static final short FINDINGS = 0x4D79;

  /** Returns the principal and the groups of the caller, for the CLI. */
  public static final short IDENTITY = 0x4D7A;

  /** Returns the clients and groups of a topic that the node knows, for the CLI. */
  public static final short TOPIC_CLIENTS = 0x4D5B;

  /** Reads or changes the state of share-partitions; see the package {@code share.state.api}. */
  public static final short SHARE_STATE = 0x4D20;

  /** Ends the share sessions of members whose group sessions have expired. */
  public static final short SHARE_MEMBERS_EXPIRED = 0x4D21;

  /** Takes and acknowledges jobs for HTTP workers; see the package {@code share.relay}. */
  public static final short SHARE_RELAY = 0x4D22;

  /** Returns the status of share-partitions that the node leads. */
  public static final short SHARE_STATUS = 0x4D28;

  /** Returns the details of a group that the node coordinates, for the CLI. */
  public static final short GROUP_REPORT = 0x4D29;

  /** Unblocks a key of a share-partition that the node leads, for the CLI. */
  public static final short UNBLOCK_KEY = 0x4D2A;

  /** Reads or changes the record of which dead letters have been sent back, for the CLI. */
  public static final short RESEND_MARKS = 0x4D2B;

  /** Relays HTTP requests to a SQL server that polls; see the package {@code sql.http}. */
  public static final short SQL_RELAY = 0x4D30;

  /** Verifies and returns batches of a replica, for a node that is repairing its own. */
  public static final short REPLICA_BATCHES = 0x4D40;

  /** Returns the progress of scrubbing on the node, and optionally starts a pass. */
  public static final short SCRUB = 0x4D41;

  /** Summarizes the logs of replicas, for the node that compares them in an election. */
  public static final short LOG_SUMMARIES = 0x4D42;

  /** Returns the results that unclean elections would have, for the CLI. */
  public static final short ELECTION_PREVIEW = 0x4D44;

  /** Lists the nodes whose metadata has diverged, or makes one discard it, for the CLI. */
  public static final short DIVERGED_NODES = 0x4D45;

  /** Returns or discards the node's metadata if it has diverged. */
  public static final short DIVERGED_METADATA = 0x4D46;

  /** Returns the usage of the node's disks and the sizes of its replicas. */
  public static final short REPLICA_USAGE = 0x4D50;

  /** Controls replica balancing and reports its progress, for the CLI. */
  public static final short BALANCE = 0x4D51;

  /** Prepares planned changes of the leaders on the node. */
  public static final short DRAIN_LEADERS = 0x4D52;

  /** Returns the readers that the built-in retention waits for, and the age of local records. */
  public static final short RETENTION = 0x4D54;

  /** Runs a phase of a restore point; see the package {@code tier.backup}. */
  public static final short TIER_CUT = 0x4D58;

  /** Reports on tiered storage, requests a restore point, or restores a topic. */
  public static final short TIER = 0x4D59;

  /** Returns the local and remote sizes of a topic's partitions, for the CLI. */
  public static final short TOPIC_STORAGE = 0x4D5A;

  /** Creates, observes and changes cluster links, for the CLI. */
  public static final short LINK = 0x4D68;

  /** Forwards a {@link #LINK} request that has been authorized to the node that controls links. */
  public static final short LINK_FORWARD = 0x4D69;

  /** Returns the state of the node's replicas of a link's topics. */
  public static final short LINK_REPLICAS = 0x4D6A;

  /** Lists, configures and deletes the subjects of the schema registry, for the CLI. */
  public static final short SUBJECTS = 0x4D70;

  private PrivateApiKeys() {}
}
