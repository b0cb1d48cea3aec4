package io.milena.node.joining;

import io.milena.cluster.ClusterInfo;
import io.milena.cluster.KnownNodes;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import io.milena.node.certificates.CaRotation;
import io.milena.node.certificates.RotationState.Step;
import io.milena.node.certificates.SecuritySetup;
import io.milena.node.disks.DataDirectory;
import io.milena.node.disks.Owner;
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
 * The identity of this node and its cluster. It is read from the data directory or, for a new
 * directory, determined by {@link ClusterSearch}.
 *
 * @param nodeId the ID of this node
 * @param isIdChosen whether the ID was chosen automatically and is not registered yet, so that it
 *     can be replaced if it is taken
 * @param clusterId the ID of the cluster
 * @param secret the secret with which the nodes authenticate each other
 * @param directoryId the ID of the data directory
 * @param founder whether this node bootstrapped the cluster, or knows no other node
 * @param bootstrapNodes the number of new nodes that have agreed that this process bootstraps the
 *     cluster, including itself; otherwise 1
 * @param copyOf the ID of the original cluster, if this one started as a copy
 * @param known the known nodes of the cluster, which may include this one
 */
public record ClusterIdentity(
    int nodeId,
    boolean isIdChosen,
    Uuid clusterId,
    ClusterSecret secret,
    Uuid directoryId,
    boolean founder,
    int bootstrapNodes,
    Optional<Uuid> copyOf,
    List<ClusterInfo.Member> known) {

  /** The ID of a node that bootstraps a cluster, if none is configured. */
  private static final int FIRST_NODE_ID = 1;

  private static final String CLUSTER_ID = "milena.cluster.id";

  /**
   * A short timeout for a node that already knows its cluster and does not depend on a response.
   * Other starting nodes accept the connection, but only respond once they are ready.
   */
  private static final int MEMBER_REQUEST_TIMEOUT_MS = 1_000;

  /** Returns whether the cluster has other nodes that this one may have to find. */
  public boolean hasOthers() {
    return known.stream().anyMatch(node -> node.nodeId() != nodeId);
  }

  /** Returns this node's last known address in the cluster. */
  public Optional<ClusterAddress> lastAddress() {
    return known.stream()
        .filter(node -> node.nodeId() == nodeId)
        .map(ClusterInfo.Member::address)
        .filter(address -> !address.equals(ClusterAddress.UNKNOWN))
        .findFirst();
  }

  /**
   * Determines the identity. For a new data directory, it searches for the cluster without a
   * timeout, and then marks the directory.
   *
   * @throws StartupException if the directory belongs to another node or cluster
   */
  public static ClusterIdentity of(NodeConfig config, DataDirectory data) {
    Optional<Owner> owner = data.loadOwner();
    boolean hasAuthority = SecuritySetup.install(config, owner.isPresent());
    if (owner.isPresent()) {
      return ofOwner(config, data, copied(config, data, owner.get()));
    }
    Optional<Integer> configured = configuredId(config);
    ClusterSearch search =
        hasAuthority ? ClusterSearch.withAuthority(config) : new ClusterSearch(config);
    Optional<ClusterInfo> cluster =
        config.isSecured() && !hasAuthority && !config.cluster().join().isEmpty()
            ? Optional.of(search.joinWithToken(JoinClient.of(config)))
            : search.joinOrBootstrap();
    cluster.ifPresent(joined -> configured.ifPresent(id -> rejectDuplicateId(config, joined, id)));
    ClusterIdentity found =
        cluster
            .map(joined ->
                new ClusterIdentity(
                    configured.orElseGet(joined::nextNodeId),
                    configured.isEmpty(),
                    joined.clusterId(),
                    joinedSecret(config, data, joined),
                    Uuid.randomUuid(),
                    false,
                    1,
                    Optional.empty(),
                    joined.nodes()))
            .orElseGet(() -> {
              Uuid clusterId = newClusterId(config);
              return new ClusterIdentity(
                  configured.orElse(FIRST_NODE_ID),
                  false,
                  clusterId,
                  storeSecret(config, data, ClusterSecret.random(), clusterId),
                  Uuid.randomUuid(),
                  true,
                  search.bootstrapNodes(),
                  Optional.empty(),
                  List.of());
            });
    if (cluster.isPresent()) {
      write(data, KnownNodes.of(false, cluster.get(), Optional.empty()));
    } else if (read(data).isPresent()) {
      // An earlier start was about to join a cluster that no longer exists. Discard its nodes.
      write(data, new KnownNodes(true, List.of(), null));
    }
    found.mark(data);
    return found;
  }

  /**
   * Returns the ID for a new cluster, which is random unless {@code milena.cluster.id} is set.
   * Kafka's cluster IDs are UUIDs, but some users specify a name, from which a UUID is then
   * derived.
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

  /**
   * Fails if another node has the configured ID. The metadata quorum would reject it too, but could
   * not route its response to a node with a duplicate ID.
   */
  private static void rejectDuplicateId(NodeConfig config, ClusterInfo cluster, int id) {
    for (ClusterInfo.Member node : cluster.nodes()) {
      if (node.nodeId() == id) {
        throw StartupException.wrongConfiguration(
            "node id "
                + id
                + " belongs to the node at "
                + node.address()
                + ", which has another data directory: give this node another "
                + idSetting(config)
                + ", or unregister that node first if it is permanently gone (bin/milena"
                + " unregister "
                + id
                + ")");
      }
    }
  }

  private void mark(DataDirectory data) {
    data.assignTo(new Owner(clusterId.toString(), nodeId, directoryId));
  }

  /** Assigns a new node ID to the data directory, because the automatically chosen one is taken. */
  public ClusterIdentity withAnotherId(NodeConfig config, DataDirectory data) {
    ClusterInfo cluster = ClusterSearch.ofMember(config, secret).join();
    ClusterIdentity other =
        new ClusterIdentity(
            Math.max(cluster.nextNodeId(), nodeId + 1),
            isIdChosen,
            clusterId,
            secret,
            directoryId,
            founder,
            bootstrapNodes,
            copyOf,
            cluster.nodes());
    other.mark(data);
    return other;
  }

  /**
   * Gives a copied data directory the new cluster ID, if one is configured for the copy. It also
   * forgets the addresses of the original nodes, so that the copy cannot contact them.
   */
  private static Owner copied(NodeConfig config, DataDirectory data, Owner owner) {
    Optional<String> copy = config.cluster().copy().map(Uuid::toString);
    if (copy.isEmpty() || copy.get().equals(owner.clusterId())) {
      return owner;
    }
    KnownNodes known = read(data).orElse(new KnownNodes(true, List.of(), null));
    write(data, known.ofCopy(owner.clusterId()));
    Owner moved = new Owner(copy.get(), owner.nodeId(), owner.directoryId());
    data.assignTo(moved);
    return moved;
  }

  private static ClusterIdentity ofOwner(NodeConfig config, DataDirectory data, Owner owner) {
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
                  + " is "
                  + id
                  + ": start node "
                  + id
                  + " on its own directory, or remove the setting");
        });
    Uuid clusterId = Uuid.fromString(owner.clusterId());
    Optional<KnownNodes> known = read(data);
    List<ClusterInfo.Member> members = known.map(KnownNodes::members).orElse(List.of());
    ClusterSecret secret = ownedSecret(config, data, clusterId);
    // A secured node without certificates would send the request without TLS.
    Optional<ClusterInfo> requested =
        config.isSecured() && config.security().ofNodes() == null
            ? Optional.empty()
            : ClusterSearch.ofMember(config, secret).queryOnce(MEMBER_REQUEST_TIMEOUT_MS);
    if (requested.isPresent() && !requested.get().clusterId().equals(clusterId)) {
      throw StartupException.wrongConfiguration(
          "data directory "
              + data.root()
              + " belongs to cluster "
              + clusterId
              + ", but the nodes to join belong to cluster "
              + requested.get().clusterId()
              + ": join with an empty --data directory, or start without --join");
    }
    return new ClusterIdentity(
        owner.nodeId(),
        false,
        clusterId,
        secret,
        owner.directoryId(),
        known.map(KnownNodes::founder).orElse(true),
        1,
        known.flatMap(file -> Optional.ofNullable(file.copyOf())).map(Uuid::fromString),
        requested.map(ClusterInfo::nodes).orElse(members));
  }

  private static ClusterSecret joinedSecret(
      NodeConfig config, DataDirectory data, ClusterInfo joined) {
    if (joined.secret().isEmpty() && config.cluster().secret().isEmpty()) {
      throw StartupException.wrongConfiguration(
          "cluster %s has a secret, which joining nodes must know: set %s to the same value as on its nodes"
              .formatted(joined.clusterId(), ClusterSettings.SECRET));
    }
    return storeSecret(config, data, joined.secret(), joined.clusterId());
  }

  /**
   * Stores the secret, unless it is configured. A configured secret may be changed, on all nodes at
   * once.
   */
  private static ClusterSecret storeSecret(
      NodeConfig config, DataDirectory data, String secret, Uuid clusterId) {
    Optional<String> configured = config.cluster().secret();
    if (configured.isPresent()) {
      return new ClusterSecret(configured.get(), clusterId);
    }
    try {
      data.storeSecret(secret);
      return new ClusterSecret(secret, clusterId);
    } catch (IOException failure) {
      throw unusable(data.metadata(), failure);
    }
  }

  private static ClusterSecret ownedSecret(NodeConfig config, DataDirectory data, Uuid clusterId) {
    try {
      Optional<String> configured = config.cluster().secret();
      String text = configured.isPresent() ? configured.get() : data.loadSecret();
      ClusterSecret secret =
          SecuritySetup.rotatedSecret(config, new ClusterSecret(text, clusterId));
      if (!secret.text().equals(text) && CaRotation.of(data.root()).isAt(Step.RETIRE)) {
        data.storeSecret(secret.text());
      }
      return secret;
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
