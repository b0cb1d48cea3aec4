package io.milena.apply;

import static java.util.Objects.requireNonNull;

import io.milena.apply.plan.Actual;
import io.milena.apply.plan.Declared;
import io.milena.apply.plan.Kind;
import io.milena.apply.plan.Losses;
import io.milena.broker.security.IdentityApi;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.cluster.AnyNode;
import io.milena.cli.users.Users;
import io.milena.link.api.LinkRequest;
import io.milena.link.api.LinkStatus;
import io.milena.metadata.image.security.Acl;
import io.milena.network.rpc.Empty;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaContent;
import io.milena.schema.SchemaReference;
import io.milena.schema.client.RegistryClient;
import io.milena.schema.store.SchemaApi.SchemaResponse;
import io.milena.schema.store.SchemaChoice;
import io.milena.schema.store.SubjectsApi;
import io.milena.security.UserWithGroups;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.jspecify.annotations.Nullable;

/**
 * Reads parts of a cluster into one {@link Actual}, so that a caller needs only their permissions.
 */
final class ClusterReader {

  private static final String OPEN = "allow.everyone.if.no.acl.found";

  final Actual actual = new Actual();

  private final Connection connection;
  private final Admin admin;

  ClusterReader(Connection connection, Admin admin) {
    this.connection = connection;
    this.admin = admin;
  }

  /** Lists all topics, but describes only some. The others have no partitions and no settings. */
  void topics(Predicate<String> isDescribed) {
    Actual.Settings none = new Actual.Settings(Map.of(), Map.of());
    Failures.await(
            admin.listTopics(new ListTopicsOptions().listInternal(true)).listings(),
            "list the topics")
        .forEach(each ->
            actual.topics().put(each.name(), new Actual.Topic(each.topicId(), 0, 0, 0, none)));
    List<String> names = actual.topics().keySet().stream().filter(isDescribed).toList();
    Map<TopicPartition, PartitionReassignment> moves = names.isEmpty() ? Map.of() : moves();
    for (List<String> batch : Batches.of(names)) {
      var described = admin.describeTopics(batch).topicNameValues();
      Map<String, Actual.Settings> configs = configs(Kind.TOPIC, batch);
      for (String name : batch) {
        TopicDescription topic =
            Failures.await(described.get(name), "describe topic '" + name + "'");
        IntSummaryStatistics replicas =
            topic.partitions().stream()
                .mapToInt(
                    each -> replicas(each, moves.get(new TopicPartition(name, each.partition()))))
                .summaryStatistics();
        actual
            .topics()
            .put(
                name,
                new Actual.Topic(
                    topic.topicId(),
                    topic.partitions().size(),
                    replicas.getMin(),
                    replicas.getMax(),
                    requireNonNull(configs.get(name))));
      }
    }
  }

  /** A partition that is moving has additional replicas, which are no difference. */
  private static int replicas(TopicPartitionInfo partition, @Nullable PartitionReassignment move) {
    return move == null
        ? partition.replicas().size()
        : move.replicas().size() - move.removingReplicas().size();
  }

  private Map<TopicPartition, PartitionReassignment> moves() {
    return unless(
            AuthorizationException.class,
            admin.listPartitionReassignments().reassignments(),
            "list the reassignments")
        .orElse(Map.of());
  }

  private Map<String, Actual.Settings> configs(Kind kind, List<String> names) {
    boolean isTopic = kind == Kind.TOPIC;
    ConfigResource.Type type = isTopic ? ConfigResource.Type.TOPIC : ConfigResource.Type.GROUP;
    ConfigEntry.ConfigSource own =
        isTopic
            ? ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG
            : ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG;
    Map<String, Actual.Settings> all = new HashMap<>();
    admin
        .describeConfigs(names.stream().map(name -> new ConfigResource(type, name)).toList())
        .values()
        .forEach((resource, future) -> {
          Actual.Settings settings = new Actual.Settings(new TreeMap<>(), new TreeMap<>());
          String action = "read the configuration of %s '%s'".formatted(kind, resource.name());
          for (ConfigEntry entry : Failures.await(future, action).entries()) {
            if (entry.value() != null && (entry.source() == own || Losses.examines(entry.name()))) {
              (entry.source() == own ? settings.own() : settings.inherited())
                  .put(entry.name(), entry.value());
            }
          }
          all.put(resource.name(), settings);
        });
    return all;
  }

  /** Reads the groups that have settings, and those of the declared ones that exist. */
  void groups(Set<String> declared) {
    Set<String> names = new TreeSet<>();
    Failures.await(
            admin
                .listConfigResources(
                    Set.of(ConfigResource.Type.GROUP), new ListConfigResourcesOptions())
                .all(),
            "list the groups that have settings")
        .forEach(resource -> names.add(resource.name()));
    if (!names.containsAll(declared)) {
      Failures.await(admin.listGroups().all(), "list the groups").stream()
          .map(GroupListing::groupId)
          .filter(declared::contains)
          .forEach(names::add);
    }
    Batches.of(names).forEach(batch -> actual.groups().putAll(configs(Kind.GROUP, batch)));
  }

  /** Reads the latest versions of some subjects, and finds the declared schemas in them. */
  void subjects(Predicate<String> isWanted, Map<String, Declared.Schema> declared) {
    RegistryClient registry = connection.registry();
    List<SubjectsApi.Summary> summaries =
        registry.subjects().stream().filter(each -> isWanted.test(each.subject())).toList();
    for (SubjectsApi.Summary each : summaries) {
      SchemaResponse latest = registry.locate("", SchemaChoice.ofSubject(each.subject(), null, -1));
      List<SchemaReference> references = latest.references();
      if (references == null) {
        throw new CliException(
            ExitCode.FAILURE, "a node is too old to describe schemas: finish the upgrade first");
      }
      SchemaContent content =
          new SchemaContent(latest.type(), latest.text(), references, null, null);
      actual
          .subjects()
          .put(
              each.subject(),
              new Actual.Subject(latest.version(), content, each.compatibility(), 0));
    }
    for (SubjectsApi.Summary each : summaries) {
      Declared.Schema wanted = declared.get(each.subject());
      if (wanted != null && !actual.isLatest(each.subject(), wanted.content())) {
        int version = versionOf(registry, each, wanted.content());
        actual
            .subjects()
            .computeIfPresent(
                each.subject(),
                (_, old) ->
                    new Actual.Subject(old.version(), old.content(), old.compatibility(), version));
      }
    }
  }

  /** Only the registry knows which texts are the same schema. */
  private static int versionOf(
      RegistryClient registry, SubjectsApi.Summary subject, SchemaContent schema) {
    try {
      int version = registry.checkUnder(subject.subject(), schema).version();
      return subject.versions().contains(version) ? version : 0;
    } catch (RegistryException rejected) {
      if (rejected.code() == RegistryException.UNAVAILABLE) {
        throw rejected;
      }
      return 0; // The validation of the plan reports it.
    }
  }

  void users() {
    Users.all(admin)
        .forEach((name, user) ->
            actual
                .users()
                .put(
                    name,
                    user.credentialInfos().stream()
                        .map(ScramCredentialInfo::mechanism)
                        .sorted()
                        .toList()));
  }

  /** Reads the ACLs, and returns whether the cluster has an authorizer. */
  boolean acls() {
    var acls =
        unless(
            SecurityDisabledException.class,
            admin.describeAcls(AclBindingFilter.ANY).values(),
            "list the ACLs");
    acls.ifPresent(all -> all.forEach(binding -> actual.acls().add(Acl.of(binding))));
    return acls.isPresent();
  }

  /** Returns whether a resource without ACLs is open to all, or the caller may not know. */
  boolean isOpenWithoutAcls() {
    ConfigResource node =
        new ConfigResource(ConfigResource.Type.BROKER, nodes().getFirst().idString());
    return unless(
            AuthorizationException.class,
            admin.describeConfigs(List.of(node)).values().get(node),
            "read the configuration of a node")
        .map(config -> config.get(OPEN) != null && Boolean.parseBoolean(config.get(OPEN).value()))
        .orElse(true);
  }

  void quotas() {
    actual
        .quotas()
        .putAll(
            Failures.await(
                admin.describeClientQuotas(ClientQuotaFilter.all()).entities(), "list the quotas"));
  }

  void caller() {
    IdentityApi.Response identity =
        AnyNode.call(connection, nodes(), IdentityApi.RPC, Empty.BODY, "determine your identity");
    actual.caller().add(identity.principal());
    identity.groups().forEach(name -> actual.caller().add(UserWithGroups.GROUP_TYPE + ":" + name));
  }

  /** Records the topics of links, without those that have been promoted unless all are wanted. */
  void links(boolean includesPromoted) {
    LinkRequest request = LinkRequest.of(LinkRequest.Action.STATUS, "", LinkRequest.ALL_TOPICS);
    for (LinkStatus link :
        AnyNode.call(connection, nodes(), LinkRequest.RPC, request, "list the links").links()) {
      link.topics().stream()
          .filter(topic -> includesPromoted || !topic.mirror().state().acceptsWrites())
          .forEach(topic -> actual.uses().put(topic.name(), "it belongs to link " + link.name()));
    }
  }

  private List<Node> nodes() {
    return List.copyOf(Failures.await(admin.describeCluster().nodes(), "list the nodes"));
  }

  private static <T> Optional<T> unless(
      Class<? extends Exception> expected, @Nullable KafkaFuture<T> future, String action) {
    try {
      return Optional.of(Failures.await(future, action));
    } catch (CliException failure) {
      if (expected.isInstance(failure.getCause())) {
        return Optional.empty();
      }
      throw failure;
    }
  }
}
