package io.milena.node.joining;

import io.milena.cluster.ClusterInfo;
import io.milena.cluster.KnownNodes;
import io.milena.log.LogDirectory;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import io.milena.node.disks.DataDirectory;
import io.milena.node.settings.ClusterSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartupException;
import io.milena.security.ClusterSecret;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.Uuid;

/**
 * Which node of which cluster this is: what its data directory says, or for a new directory what
 * {@link ClusterSearch} finds.
 *
 * @param nodeId this node
 * @param isIdChosen whether nobody but this class has settled on the id: then another will do
 * @param clusterId of the cluster
 * @param secret that its nodes know each other by
 * @param directoryId of the data directory
 * @param founder whether the node began as the only voter of a new cluster
 * @param copyOf the cluster of which this one is a copy, if it has begun so
 * @param known the nodes of the cluster as far as known, itself included or not
 */
public record Belonging(
    int nodeId,
    boolean isIdChosen,
    Uuid clusterId,
    ClusterSecret secret,
    Uuid directoryId,
    boolean founder,
    Optional<Uuid> copyOf,
    List<ClusterInfo.Member> known) {

  /** Node id of a data directory that is used for the first time, when none is configured. */
  private static final int FIRST_NODE_ID = 1;

  private static final String CLUSTER_ID = "milena.cluster.id";

  /**
   * For a node that knows its cluster, and can do without an answer. Others that are starting too
   * accept the connection, and answer only once they serve.
   */
  private static final int OWNER_ASK_TIMEOUT_MS = 1_000;

  /** Whether there is another node that this one may have to find. */
  public boolean hasOthers() {
    return known.stream().anyMatch(node -> node.nodeId() != nodeId);
  }

  /** Where the cluster had this node last, as far as known. */
  public Optional<ClusterAddress> lastAddress() {
    return known.stream()
        .filter(node -> node.nodeId() == nodeId)
        .map(ClusterInfo.Member::address)
        .filter(address -> !address.equals(ClusterAddress.UNKNOWN))
        .findFirst();
  }

  /**
   * Finds out, looking for the cluster for as long as it takes where the directory is new; and
   * marks a new directory.
   *
   * @throws StartupException for a directory of another node or cluster
   */
  public static Belonging of(NodeConfig config, DataDirectory data) {
    Optional<LogDirectory.Meta> owner = data.owner();
    if (owner.isPresent()) {
      return ofOwner(config, data, copied(config, data, owner.get()));
    }
    Optional<Integer> configured = configuredId(config);
    ClusterSearch search = new ClusterSearch(config);
    Optional<ClusterInfo> cluster =
        config.isSecured() && !config.cluster().join().isEmpty()
            ? Optional.of(search.enter(Entrance.of(config)))
            : search.joinOrFound();
    cluster.ifPresent(joined -> configured.ifPresent(id -> refuseIdOfAnother(config, joined, id)));
    Belonging found =
        cluster
            .map(joined ->
                new Belonging(
                    configured.orElseGet(joined::nextNodeId),
                    configured.isEmpty(),
                    joined.clusterId(),
                    joinedSecret(config, data, joined),
                    Uuid.randomUuid(),
                    false,
                    Optional.empty(),
                    joined.nodes()))
            .orElseGet(() -> {
              Uuid clusterId = newClusterId(config);
              return new Belonging(
                  configured.orElse(FIRST_NODE_ID),
                  false,
                  clusterId,
                  keep(config, data, ClusterSecret.random(), clusterId),
                  Uuid.randomUuid(),
                  true,
                  Optional.empty(),
                  List.of());
            });
    if (cluster.isPresent()) {
      write(data, KnownNodes.of(false, cluster.get(), Optional.empty()));
    } else if (read(data).isPresent()) {
      // Of a cluster that the node was about to join when it ended, and that is not there any more.
      write(data, new KnownNodes(true, List.of(), null));
    }
    found.mark(data);
    return found;
  }

  /**
   * {@code milena.cluster.id}, for who wants to know it ahead. Kafka's are UUIDs, but people name
   * their clusters, too.
   */
  private static Uuid newClusterId(NodeConfig config) {
    if (!config.akka().hasPath(CLUSTER_ID)) {
      return Uuid.randomUuid();
    }
    String id = config.akka().getString(CLUSTER_ID).strip();
    try {
      return Uuid.fromString(id);
    } catch (IllegalArgumentException name) {
      UUID ofName = UUID.nameUUIDFromBytes(id.getBytes(StandardCharsets.UTF_8));
      return new Uuid(ofName.getMostSignificantBits(), ofName.getLeastSignificantBits());
    }
  }

  /** The metadata group would refuse it too; but nobody can answer a node that has its own id. */
  private static void refuseIdOfAnother(NodeConfig config, ClusterInfo cluster, int id) {
    for (ClusterInfo.Member node : cluster.nodes()) {
      if (node.nodeId() == id) {
        throw StartupException.wrongConfiguration(
            "node id "
                + id
                + " belongs to the node at "
                + node.address()
                + ", with another data directory: give this node another "
                + idSetting(config)
                + ", or unregister that one first if it is gone for good (kafka-cluster.sh"
                + " unregister --id "
                + id
                + ")");
      }
    }
  }

  private void mark(DataDirectory data) {
    data.mark(clusterId.toString(), nodeId, directoryId);
  }

  /** The same directory under another node id: the one that was chosen is another node's. */
  public Belonging withAnotherId(NodeConfig config, DataDirectory data) {
    ClusterInfo cluster = ClusterSearch.ofMember(config, secret).join();
    Belonging other =
        new Belonging(
            Math.max(cluster.nextNodeId(), nodeId + 1),
            isIdChosen,
            clusterId,
            secret,
            directoryId,
            founder,
            copyOf,
            cluster.nodes());
    other.mark(data);
    return other;
  }

  /**
   * A copy of a cluster's directories that is to be a cluster of its own gets that one's id, and
   * forgets where the nodes of the original are. Nothing that it says can reach those then.
   */
  private static LogDirectory.Meta copied(
      NodeConfig config, DataDirectory data, LogDirectory.Meta owner) {
    Optional<String> copy = config.cluster().copy().map(Uuid::toString);
    if (copy.isEmpty() || copy.get().equals(owner.clusterId())) {
      return owner;
    }
    KnownNodes known = read(data).orElse(new KnownNodes(true, List.of(), null));
    write(data, known.ofCopy(owner.clusterId()));
    return data.moveToCluster(owner, copy.get());
  }

  private static Belonging ofOwner(NodeConfig config, DataDirectory data, LogDirectory.Meta owner) {
    data.checkMetadata();
    configuredId(config)
        .filter(id -> id != owner.nodeId())
        .ifPresent(id -> {
          throw StartupException.wrongConfiguration(
              "data directory "
                  + data.root()
                  + " belongs to node "
                  + owner.nodeId()
                  + ", but "
                  + idSetting(config)
                  + " says "
                  + id
                  + ": start node "
                  + id
                  + " on its own directory, or drop the setting");
        });
    Uuid clusterId = Uuid.fromString(owner.clusterId());
    Optional<KnownNodes> known = read(data);
    List<ClusterInfo.Member> members = known.map(KnownNodes::members).orElse(List.of());
    ClusterSecret secret = ownedSecret(config, data, clusterId);
    // Until a secured node has made its certificates, it would ask without TLS.
    Optional<ClusterInfo> asked =
        config.isSecured() && config.security().ofNodes() == null
            ? Optional.empty()
            : ClusterSearch.ofMember(config, secret).askOnce(OWNER_ASK_TIMEOUT_MS);
    if (asked.isPresent() && !asked.get().clusterId().equals(clusterId)) {
      throw StartupException.wrongConfiguration(
          "data directory "
              + data.root()
              + " belongs to cluster "
              + clusterId
              + ", but the nodes to join are of cluster "
              + asked.get().clusterId()
              + ": join with an empty --data directory, or start without --join");
    }
    return new Belonging(
        owner.nodeId(),
        false,
        clusterId,
        secret,
        owner.directoryId(),
        known.map(KnownNodes::founder).orElse(true),
        known.flatMap(file -> Optional.ofNullable(file.copyOf())).map(Uuid::fromString),
        asked.map(ClusterInfo::nodes).orElse(members));
  }

  private static ClusterSecret joinedSecret(
      NodeConfig config, DataDirectory data, ClusterInfo joined) {
    if (joined.secret().isEmpty() && config.cluster().secret().isEmpty()) {
      throw StartupException.wrongConfiguration(
          "cluster %s has a secret, which joining nodes must know: set %s to what its nodes have"
              .formatted(joined.clusterId(), ClusterSettings.SECRET));
    }
    return keep(config, data, joined.secret(), joined.clusterId());
  }

  /** One that is configured is not kept: it may change, at all nodes at once. */
  private static ClusterSecret keep(
      NodeConfig config, DataDirectory data, String secret, Uuid clusterId) {
    Optional<String> configured = config.cluster().secret();
    if (configured.isPresent()) {
      return new ClusterSecret(configured.get(), clusterId);
    }
    try {
      SecretFile.write(data.metadata(), secret);
      return new ClusterSecret(secret, clusterId);
    } catch (IOException failure) {
      throw unusable(data.metadata(), failure);
    }
  }

  /** A cluster that is older than its secret has its id in its place, at all of its nodes. */
  private static ClusterSecret ownedSecret(NodeConfig config, DataDirectory data, Uuid clusterId) {
    try {
      Optional<String> kept = SecretFile.read(data.metadata());
      return new ClusterSecret(
          config.cluster().secret().or(() -> kept).orElseGet(clusterId::toString), clusterId);
    } catch (IOException failure) {
      throw unusable(data.metadata(), failure);
    }
  }

  private static String idSetting(NodeConfig config) {
    return config.kafka().containsKey("node.id") ? "node.id" : "broker.id";
  }

  private static Optional<Integer> configuredId(NodeConfig config) {
    String setting = idSetting(config);
    if (!config.kafka().containsKey(setting)) {
      return Optional.empty();
    }
    int configured = config.kafkaInt(setting, FIRST_NODE_ID);
    if (configured < 0) {
      throw StartupException.wrongConfiguration(
          setting + " is " + configured + ": it must be 0 or more");
    }
    return Optional.of(configured);
  }

  private static Optional<KnownNodes> read(DataDirectory data) {
    try {
      return KnownNodes.read(data.metadata());
    } catch (IOException failure) {
      throw unusable(data.metadata(), failure);
    }
  }

  private static void write(DataDirectory data, KnownNodes known) {
    try {
      known.write(data.metadata());
    } catch (IOException failure) {
      throw unusable(data.metadata(), failure);
    }
  }

  private static StartupException unusable(Path directory, IOException failure) {
    return new StartupException("cannot use " + directory + ": " + failure.getMessage(), failure);
  }
}
