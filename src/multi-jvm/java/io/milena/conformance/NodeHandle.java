package io.milena.conformance;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A node in this JVM. The interface uses only JDK types, so the node can have its own loader. */
public interface NodeHandle {

  record Broker(int id, long epoch, boolean isFenced, String rack, Map<String, Integer> ports) {}

  record Partition(List<Integer> replicas, List<Integer> isr, int leader, int leaderEpoch) {}

  record Topic(String id, List<Partition> partitions) {}

  record Replica(int leader, int leaderEpoch, long start, long end, long highWatermark) {}

  /** The bytes are the codes of Kafka's enumerations. */
  record Binding(
      byte type,
      String name,
      byte pattern,
      String principal,
      String host,
      byte operation,
      byte permission) {}

  record User(
      String name,
      byte mechanism,
      byte[] salt,
      byte[] storedKey,
      byte[] serverKey,
      int iterations) {}

  void start(Path data, Map<String, String> settings);

  void stop();

  /** Stops the node without a controlled shutdown, which takes seconds. */
  void discard();

  /** Creates users, and lowers Kafka's features to the given levels, or to 0 if they have none. */
  void format(Map<String, Short> levels, List<User> users) throws Exception;

  /**
   * Deletes all topics, ACLs, dynamic settings, quotas and new credentials. It requires a call of
   * {@link #format}.
   *
   * @return whether the cluster is then as it was after that call
   */
  boolean clean() throws Exception;

  /**
   * Waits until the node has closed each connection that its client has closed, or returns false.
   */
  boolean awaitClosedConnections();

  /** Returns the leader of the metadata quorum, or -1. */
  int quorumLeader();

  void awaitVoters(int count);

  short metadataVersion();

  /** Returns the IDs of the registered dedicated controllers. */
  List<Integer> controllers();

  Optional<Double> userQuota(String user, String name);

  long expiredSessions();

  long failedReauthentications();

  long uncleanElections();

  long appliedIndex();

  /** Waits until the node has applied an index of the metadata log. */
  void awaitIndex(long index);

  List<Broker> brokers();

  Map<String, Topic> topics();

  /** Returns the dynamic settings of the resources of a type, such as {@code TOPIC}, by name. */
  Map<String, Map<String, String>> configs(String type);

  /** Returns the explicit settings as of the last reload of the certificates. */
  Map<?, ?> appliedSettings();

  Optional<Replica> replica(String topic, int partition);

  List<Binding> acls();

  void createAcl(Binding acl) throws Exception;

  void deleteAcl(Binding acl) throws Exception;

  boolean hasUser(String name, String mechanism);

  Set<String> tokenIds();
}
