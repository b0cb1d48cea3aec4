package io.milena.metadata;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.ConfigChange;
import io.milena.metadata.command.MetadataCommand.ConfigChanges;
import io.milena.metadata.command.MetadataCommand.NewTopic;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.ReplicaState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;

/**
 * A single-member metadata quorum without Raft. Each decision is applied and checked immediately.
 */
public final class MetadataFixture {

  static final Uuid CLUSTER = new Uuid(7, 7);

  private MetadataImage image = MetadataImage.EMPTY;
  private boolean hasHealthyNodes = true;
  private long nextTopicId = 100;
  private long nextIncarnation = 1000;
  private Map<Integer, Long> loadBySet = Map.of();
  private DecisionContext context = context(Map.of());
  private List<MetadataRecord> lastRecords = List.of();

  public MetadataFixture withNodeConfig(Map<String, String> nodeConfig) {
    context = context(nodeConfig);
    return this;
  }

  /** Stops sending the commands of {@link HealthyNodes}, which otherwise follow each decision. */
  MetadataFixture withPassiveNodes() {
    hasHealthyNodes = false;
    return this;
  }

  /** Finalizes a format level without any check, as another release could. */
  MetadataFixture atFormatLevel(int level) {
    image =
        MetadataReplay.replay(
            image, new MetadataRecord.FeatureChanged(ClusterFeatures.FORMATS, (short) level));
    return this;
  }

  /** Sets the load that each replica set puts on its leader. */
  void load(Map<Integer, Long> newLoadBySet) {
    loadBySet = newLoadBySet;
  }

  /** Returns a fixture with nodes 0 to count - 1 registered and unfenced. */
  public static MetadataFixture withNodes(int count) {
    return withNodes(count, Map.of());
  }

  /** Returns a fixture with unfenced nodes that have the given static configuration. */
  public static MetadataFixture withNodes(int count, Map<String, String> nodeConfig) {
    MetadataFixture fixture = new MetadataFixture().withNodeConfig(nodeConfig);
    for (int id = 0; id < count; id++) {
      fixture.start(id, Optional.empty());
    }
    return fixture;
  }

  public MetadataImage image() {
    return image;
  }

  /** The records of the last decision. */
  public List<MetadataRecord> lastRecords() {
    return lastRecords;
  }

  public <R extends MetadataReply> R submit(MetadataCommand<R> command) {
    return apply(MetadataCore.decide(image, command, context));
  }

  /** Simulates the given live replicas of a set catching up with the leader. */
  public void catchUp(ReplicaSetImage set, Integer... nodes) {
    Draft draft = new Draft(image);
    ReplicaSetImage.Builder next = set.next();
    for (int node : nodes) {
      next.state(node, ReplicaState.IN_SYNC);
    }
    draft.change(set, next.build());
    ReplicaSets.reviewEligibility(draft, context.nodeConfig());
    MetadataReply.Done _ =
        apply(
            ReplicaSetReconciler.of(
                draft.decided(
                    new MetadataReply.Done(org.apache.kafka.common.protocol.Errors.NONE, "")),
                context));
  }

  @SuppressWarnings("unchecked")
  private <R extends MetadataReply> R apply(Decision<? extends MetadataReply> decision) {
    commit(decision);
    while (hasHealthyNodes
        && HealthyNodes.nextCommand(image).orElse(null) instanceof MetadataCommand<?> next) {
      commit(MetadataCore.decide(image, next, context));
    }
    lastRecords = decision.records();
    return (R) decision.reply();
  }

  private void commit(Decision<? extends MetadataReply> decision) {
    lastRecords = decision.records();
    if (!lastRecords.isEmpty()) {
      List<MetadataRecord> read =
          MetadataRecordCodec.decode(
              MetadataRecordCodec.encode(lastRecords, ClusterFeatures.formats(decision.image())));
      MetadataImage next = MetadataReplay.apply(image, image.appliedIndex() + 1, read).image();
      MetadataInvariants.check(next);
      MetadataInvariants.checkOrder(image, next);
      image = next;
    }
  }

  static MetadataCommand.RegisterNode registration(
      int id, Uuid incarnation, Optional<String> rack) {
    return registration(id, incarnation, rack, false, false);
  }

  static MetadataCommand.RegisterNode registration(
      int id,
      Uuid incarnation,
      Optional<String> rack,
      boolean recordsMayBeLost,
      boolean fsyncByDefault) {
    return registration(
        id,
        incarnation,
        rack,
        recordsMayBeLost,
        fsyncByDefault ? Map.of("log.durability", "fsync") : Map.of());
  }

  private static MetadataCommand.RegisterNode registration(
      int id,
      Uuid incarnation,
      Optional<String> rack,
      boolean recordsMayBeLost,
      Map<String, String> staticConfig) {
    return new MetadataCommand.RegisterNode(
        id,
        incarnation,
        CLUSTER,
        List.of(new NodeImage.Endpoint("PLAINTEXT", "host" + id, 9092, "PLAINTEXT")),
        clusterAddress(id),
        rack,
        List.of(new Uuid(3, id)),
        recordsMayBeLost,
        "fsync".equals(staticConfig.get("log.durability")),
        ClusterFeatures.ofThisRelease(),
        0,
        RegisteredSettings.select(staticConfig),
        null,
        false);
  }

  static NodeImage.ClusterAddress clusterAddress(int id) {
    return new NodeImage.ClusterAddress("host" + id, 19092);
  }

  long register(int id, Optional<String> rack) {
    return register(id, rack, false);
  }

  private long register(int id, Optional<String> rack, boolean recordsMayBeLost) {
    return submit(
            registration(
                id, new Uuid(1, nextIncarnation++), rack, recordsMayBeLost, context.nodeConfig()))
        .nodeEpoch();
  }

  /** Registers a node again after a machine crash. The node remains fenced. */
  void registerAfterCrash(int id) {
    register(id, Optional.empty(), true);
  }

  /** Registers a node again after one of its disks was replaced. The node remains fenced. */
  void registerWithEmptyDisk(int id) {
    MetadataCommand.RegisterNode usual =
        registration(id, new Uuid(1, nextIncarnation++), Optional.empty());
    submit(
        new MetadataCommand.RegisterNode(
            id,
            usual.incarnation(),
            CLUSTER,
            usual.endpoints(),
            usual.clusterAddress(),
            usual.rack(),
            usual.logDirs(),
            true,
            true,
            usual.features(),
            0,
            Map.of(),
            null,
            true));
  }

  public void start(int id, Optional<String> rack) {
    long nodeEpoch = register(id, rack);
    submit(new MetadataCommand.UnfenceNode(id, nodeEpoch));
  }

  /** Registers and unfences a node with its own static configuration. */
  MetadataReply.NodeRegistered startWith(int id, Map<String, String> staticConfig) {
    MetadataReply.NodeRegistered reply =
        submit(
            registration(
                id, new Uuid(1, nextIncarnation++), Optional.empty(), false, staticConfig));
    submit(new MetadataCommand.UnfenceNode(id, reply.nodeEpoch()));
    return reply;
  }

  /** Starts a node that is ready to serve and reports the given maximum heap size. */
  public void startWithHeap(int id, long heapBytes) {
    MetadataCommand.RegisterNode command =
        withHeap(registration(id, new Uuid(5, id), Optional.empty()), heapBytes);
    submit(new MetadataCommand.UnfenceNode(id, submit(command).nodeEpoch()));
  }

  static MetadataCommand.RegisterNode withHeap(
      MetadataCommand.RegisterNode command, long heapBytes) {
    return new MetadataCommand.RegisterNode(
        command.nodeId(),
        command.incarnation(),
        command.clusterId(),
        command.endpoints(),
        command.clusterAddress(),
        command.rack(),
        command.logDirs(),
        command.recordsMayBeLost(),
        command.fsyncByDefault(),
        command.features(),
        heapBytes,
        Map.of(),
        null,
        false);
  }

  public MetadataReply.Done fence(int id) {
    return submit(new MetadataCommand.FenceNode(id, image.members().get(id).nodeEpoch()));
  }

  public MetadataReply.Done unfence(int id) {
    return submit(new MetadataCommand.UnfenceNode(id, image.members().get(id).nodeEpoch()));
  }

  public static NewTopic topic(String name, int partitions, int replicationFactor) {
    return new NewTopic(name, partitions, replicationFactor, Map.of(), Map.of(), false);
  }

  public static NewTopic topic(String name, Map<Integer, List<Integer>> assignments) {
    return new NewTopic(name, -1, -1, assignments, Map.of(), false);
  }

  public static NewTopic topic(String name, Map<String, String> configs, int partitions) {
    return new NewTopic(name, partitions, 1, Map.of(), configs, false);
  }

  public MetadataReply.TopicCreated create(NewTopic topic) {
    return submit(new MetadataCommand.CreateTopics(List.of(topic), false)).topics().getFirst();
  }

  MetadataReply.ItemResult<ConfigResource> alter(ConfigResource resource, ConfigChange... changes) {
    return submit(
            new MetadataCommand.AlterConfigs(
                List.of(new ConfigChanges(resource, List.of(changes), false)), false))
        .results()
        .getFirst();
  }

  static ConfigChange set(String name, String value) {
    return new ConfigChange(name, ConfigChange.Operation.SET, Optional.of(value));
  }

  static ConfigResource topicResource(String name) {
    return new ConfigResource(ConfigResource.Type.TOPIC, name);
  }

  static ConfigResource nodeResource(String name) {
    return new ConfigResource(ConfigResource.Type.BROKER, name);
  }

  /** The replicas of each partition of a topic. */
  public List<List<Integer>> replicasOf(String topic) {
    List<List<Integer>> replicas = new ArrayList<>();
    for (PartitionImage partition : image.topic(topic).partitions()) {
      replicas.add(image.replicaSetOf(partition).replicas());
    }
    return replicas;
  }

  public ReplicaSetImage setOf(String topic, int partition) {
    return image.replicaSetOf(image.topic(topic).partitions().get(partition));
  }

  private DecisionContext context(Map<String, String> nodeConfig) {
    return new DecisionContext(nodeConfig, () -> new Uuid(9, nextTopicId++), () -> loadBySet);
  }
}
