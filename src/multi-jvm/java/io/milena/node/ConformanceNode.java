package io.milena.node;

import io.milena.broker.PartitionDescription;
import io.milena.conformance.NodeHandle;
import io.milena.feature.Feature;
import io.milena.feature.NodeServices;
import io.milena.metadata.command.MetadataCommand.AclFilter;
import io.milena.metadata.command.MetadataCommand.AlterClientQuotas;
import io.milena.metadata.command.MetadataCommand.AlterConfigs;
import io.milena.metadata.command.MetadataCommand.AlterScramCredentials;
import io.milena.metadata.command.MetadataCommand.ChangeDelegationToken;
import io.milena.metadata.command.MetadataCommand.ConfigChanges;
import io.milena.metadata.command.MetadataCommand.CreateAcls;
import io.milena.metadata.command.MetadataCommand.DeleteAcls;
import io.milena.metadata.command.MetadataCommand.DeleteTopics;
import io.milena.metadata.command.MetadataCommand.FeatureUpdate;
import io.milena.metadata.command.MetadataCommand.QuotaChange;
import io.milena.metadata.command.MetadataCommand.QuotaChanges;
import io.milena.metadata.command.MetadataCommand.ScramChange;
import io.milena.metadata.command.MetadataCommand.TopicReference;
import io.milena.metadata.command.MetadataCommand.UpdateFeatures;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.security.Acl;
import io.milena.metadata.image.security.QuotaEntity;
import io.milena.metadata.image.security.ScramCredentialImage;
import io.milena.metadata.raft.RaftStatus;
import io.milena.network.LoopReport;
import io.milena.node.settings.NodeConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler;
import org.assertj.core.util.introspection.FieldSupport;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** The node on which Apache Kafka's tests run. */
public final class ConformanceNode implements NodeHandle {
  private static final List<String> FEATURES =
      List.of(
          "transaction.version",
          "group.version",
          "share.version",
          "streams.version",
          "eligible.leader.replicas.version");

  private TestNode node;
  private MetadataImage formatted;
  private volatile NodeServices services;

  @Override
  public void start(Path data, Map<String, String> settings) {
    Feature probe =
        given -> {
          services = given;
          return new Feature.Service() {};
        };
    Map<String, String> withKafkasDefaults = new HashMap<>(settings);
    withKafkasDefaults.putIfAbsent(
        "sasl.server.callback.handler.class",
        OAuthBearerUnsecuredValidatorCallbackHandler.class.getName());
    withKafkasDefaults.putIfAbsent("log.durability", "replicated");
    withKafkasDefaults.putIfAbsent("log.retention.hours", "168");
    withKafkasDefaults.putIfAbsent("offsets.retention.minutes", "10080");
    if (settings.containsKey("milena.tier")) {
      withKafkasDefaults.putIfAbsent("milena.tier.all-topics", "false");
    }
    withKafkasDefaults.putIfAbsent("milena.oidc.groups-claim", "");
    withKafkasDefaults.putIfAbsent("connections.max.reauth.ms", "0");
    withKafkasDefaults.putIfAbsent("group.share.auto.offset.reset", "latest");
    withKafkasDefaults.putIfAbsent("group.share.isolation.level", "read_uncommitted");
    withKafkasDefaults.putIfAbsent("group.share.retry.backoff.ms", "0");
    withKafkasDefaults.putIfAbsent("group.errors.deadletterqueue.topic.name", "");
    ClassLoader previous = Thread.currentThread().getContextClassLoader();
    Thread.currentThread().setContextClassLoader(Node.class.getClassLoader());
    try {
      node = TestNode.start(data, withKafkasDefaults, probe);
    } finally {
      Thread.currentThread().setContextClassLoader(previous);
    }
  }

  @Override
  public void stop() {
    node.close();
  }

  @Override
  public void discard() {
    node.node().stop(ShutdownStack.Reason.REMOVED);
  }

  @Override
  public void format(Map<String, Short> levels, List<User> users) throws Exception {
    for (String name : FEATURES) {
      var update = new FeatureUpdate(name, levels.getOrDefault(name, (short) 0), true);
      node.submit(new UpdateFeatures(List.of(update), false));
    }
    // The tests' default is an unreleased level, which is rejected.
    short level = levels.getOrDefault(ClusterFeatures.METADATA_VERSION, metadataVersion());
    node.submit(
        new UpdateFeatures(
            List.of(new FeatureUpdate(ClusterFeatures.METADATA_VERSION, level, true)), false));
    for (User user : users) {
      var credential =
          new ScramCredentialImage(
              user.salt(), user.storedKey(), user.serverKey(), user.iterations());
      var mechanism = ScramMechanism.fromType(user.mechanism());
      var change = new ScramChange(user.name(), mechanism, Optional.of(credential));
      node.submit(new AlterScramCredentials(List.of(change)));
    }
    formatted = node.image();
  }

  @Override
  public boolean clean() throws Exception {
    for (Binding acl : acls()) {
      deleteAcl(acl);
    }
    for (String name : topics().keySet()) {
      var topic = new TopicReference(Optional.of(name), Optional.empty());
      node.submit(new DeleteTopics(List.of(topic)));
    }
    for (ConfigResource resource : node.image().configs().keySet()) {
      if (!resource.name().startsWith("static-")) { // Nodes register their files as these.
        node.submit(new AlterConfigs(List.of(new ConfigChanges(resource, List.of(), true)), false));
      }
    }
    for (var quotas : node.image().security().quotas().entrySet()) {
      List<QuotaChange> removals =
          quotas.getValue().keySet().stream()
              .map(name -> new QuotaChange(name, OptionalDouble.empty()))
              .toList();
      node.submit(
          new AlterClientQuotas(List.of(new QuotaChanges(quotas.getKey(), removals)), false));
    }
    deleteNewCredentials();
    return topics().isEmpty()
        && node.image().security().equals(formatted.security())
        && node.image().features().equals(formatted.features());
  }

  private void deleteNewCredentials() throws Exception {
    for (String id : tokenIds()) {
      node.submit(new ChangeDelegationToken(id, Optional.empty()));
    }
    var users = node.image().security().scramCredentials();
    for (var user : users.minusAll(formatted.security().scramCredentials().keySet()).entrySet()) {
      for (ScramMechanism mechanism : user.getValue().keySet()) {
        var removal = new ScramChange(user.getKey(), mechanism, Optional.empty());
        node.submit(new AlterScramCredentials(List.of(removal)));
      }
    }
  }

  @Override
  public boolean awaitClosedConnections() {
    String ports =
        node.node().kafkaAddresses().stream()
            .map(address -> "%04X".formatted(address.port()))
            .collect(Collectors.joining("|"));
    Pattern closeWait = Pattern.compile(":(" + ports + ") \\S+ 08 ");
    Path ipv6 = Path.of("/proc/net/tcp6");
    Path sockets = Files.exists(ipv6) ? ipv6 : Path.of("/proc/net/tcp");
    try {
      Awaitility.await()
          .pollDelay(Duration.ZERO)
          .atMost(Duration.ofSeconds(5))
          .until(() -> !closeWait.matcher(Files.readString(sockets)).find());
      return true;
    } catch (ConditionTimeoutException _) {
      return false;
    }
  }

  @Override
  public int quorumLeader() {
    return quorum().leaderId();
  }

  @Override
  public void awaitVoters(int count) {
    Await.until(() -> quorum().membership().voters().size() == count, "all controllers vote");
  }

  private RaftStatus quorum() {
    return node.node().metadata().status().toCompletableFuture().join();
  }

  @Override
  public short metadataVersion() {
    return ClusterFeatures.level(
        node.image(), ClusterFeatures.find(ClusterFeatures.METADATA_VERSION));
  }

  @Override
  public List<Integer> controllers() {
    return node.image().members().values().stream()
        .filter(NodeImage::isControllerOnly)
        .map(NodeImage::id)
        .toList();
  }

  @Override
  public Optional<Double> userQuota(String user, String name) {
    var entity = new QuotaEntity(Map.of("user", Optional.of(user)));
    return Optional.ofNullable(node.image().security().quotas().get(entity))
        .map(it -> it.get(name));
  }

  @Override
  public long expiredSessions() {
    return listeners().mapToLong(LoopReport.Listener::expiredSessions).sum();
  }

  @Override
  public long failedReauthentications() {
    return listeners().mapToLong(LoopReport.Listener::failedReauthentications).sum();
  }

  @Override
  public long uncleanElections() {
    return node.node().metrics().snapshot().events().uncleanElections();
  }

  private Stream<LoopReport.Listener> listeners() {
    return node.node().metrics().sources().server().loopReports().join().stream()
        .flatMap(loop -> loop.listeners().values().stream());
  }

  @Override
  public long appliedIndex() {
    return node.image().appliedIndex();
  }

  @Override
  public void awaitIndex(long index) {
    Await.until(() -> appliedIndex() >= index, "the node has the current metadata");
  }

  @Override
  public List<Broker> brokers() {
    List<Broker> brokers = new ArrayList<>();
    for (var it : node.image().nodes().values()) {
      Map<String, Integer> ports = new HashMap<>();
      it.endpoints().forEach(endpoint -> ports.put(endpoint.listener(), endpoint.port()));
      brokers.add(new Broker(it.id(), it.nodeEpoch(), it.fenced(), it.rack().orElse(null), ports));
    }
    return brokers;
  }

  @Override
  public Map<String, Topic> topics() {
    MetadataImage image = node.image();
    Map<String, Topic> topics = new HashMap<>();
    for (var topic : image.topicsByName().values()) {
      List<Partition> partitions =
          topic.partitions().stream()
              .map(partition -> PartitionDescription.of(image, partition, ""))
              .map(it ->
                  new Partition(
                      it.set().replicas(), it.isr(), it.set().leader(), it.set().leaderEpoch()))
              .toList();
      topics.put(topic.name(), new Topic(topic.id().toString(), partitions));
    }
    return topics;
  }

  @Override
  public Map<String, Map<String, String>> configs(String type) {
    return node.image().configs().entrySet().stream()
        .filter(entry -> entry.getKey().type().name().equals(type))
        .collect(Collectors.toMap(entry -> entry.getKey().name(), Map.Entry::getValue));
  }

  @Override
  public Map<?, ?> appliedSettings() {
    FieldSupport fields = FieldSupport.extraction();
    Object security = fields.fieldValue("config", NodeConfig.class, node.node()).security();
    synchronized (security) {
      return fields.fieldValue("settings", Map.class, security);
    }
  }

  @Override
  public Optional<Replica> replica(String topic, int partition) {
    return Optional.ofNullable(services.replicas().find(new TopicPartition(topic, partition)))
        .map(replica -> replica.view())
        .map(view ->
            new Replica(
                view.leaderId(),
                view.leaderEpoch(),
                view.log().logStartOffset(),
                view.log().logEndOffset(),
                view.highWatermark()));
  }

  @Override
  public List<Binding> acls() {
    return node.image().security().acls().stream()
        .map(it ->
            new Binding(
                it.type().code(),
                it.name(),
                it.pattern().code(),
                it.principal(),
                it.host(),
                it.operation().code(),
                it.permission().code()))
        .toList();
  }

  @Override
  public void createAcl(Binding acl) throws Exception {
    node.submit(new CreateAcls(List.of(toAcl(acl))));
  }

  @Override
  public void deleteAcl(Binding acl) throws Exception {
    Acl it = toAcl(acl);
    var filter =
        new AclFilter(
            it.type(),
            it.name(),
            it.pattern(),
            it.principal(),
            it.host(),
            it.operation(),
            it.permission());
    node.submit(new DeleteAcls(List.of(filter)));
  }

  private static Acl toAcl(Binding it) {
    return new Acl(
        ResourceType.fromCode(it.type()),
        it.name(),
        PatternType.fromCode(it.pattern()),
        it.principal(),
        it.host(),
        AclOperation.fromCode(it.operation()),
        AclPermissionType.fromCode(it.permission()));
  }

  @Override
  public boolean hasUser(String name, String mechanism) {
    var type = ScramMechanism.fromMechanismName(mechanism);
    return node.image().security().scramCredential(name, type) != null;
  }

  @Override
  public Set<String> tokenIds() {
    return node.image().security().delegationTokens().keySet();
  }
}
