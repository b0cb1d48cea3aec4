package io.milena.apply;

import static java.util.Objects.requireNonNull;

import io.milena.apply.plan.Change;
import io.milena.apply.plan.Plan;
import io.milena.apply.plan.Step;
import io.milena.broker.balance.BalanceApi;
import io.milena.cli.CliException;
import io.milena.cli.ConfigOperations;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.cluster.BalanceClient;
import io.milena.cli.users.Users;
import io.milena.metadata.config.GroupConfigDefinitions;
import io.milena.schema.RegistryException;
import io.milena.schema.SchemaContent;
import io.milena.schema.client.RegistryClient;
import io.milena.schema.store.SchemaChoice;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterClientQuotasOptions;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.jspecify.annotations.Nullable;

/** Validates and applies the changes of the {@link Planner}, with one request for each batch. */
final class ClusterWriter {

  /** A topic with the default number of partitions is assumed to have at most this many. */
  private static final int DEFAULT_PARTITIONS_MAX = 100;

  private final Connection connection;
  private final Admin admin;
  private final Output output;
  private final Map<String, Password> passwords;
  private final Map<String, List<UserScramCredentialAlteration>> credentials = new HashMap<>();

  ClusterWriter(
      Connection connection, Admin admin, Output output, Map<String, Password> passwords) {
    this.connection = connection;
    this.admin = admin;
    this.output = output;
    this.passwords = passwords;
  }

  /**
   * Adds what the cluster would reject to the errors of a plan.
   *
   * @param needsPasswords false in a dry run, which a job without the secrets can then perform
   */
  void validate(Plan plan, boolean needsPasswords) {
    Set<String> newTopics = names(plan, Step.CreateTopic.class);
    Set<String> newVersions = names(plan, Step.Register.class);
    Set<String> newLevels = names(plan, Step.SetCompatibility.class);
    BiConsumer<Change, CliException> reject =
        (change, failure) -> {
          String reason = String.valueOf(failure.getMessage());
          boolean needsEarlierChange =
              switch (change.step()) {
                case Step.Register(SchemaContent content) ->
                    content.references().stream()
                            .anyMatch(each -> newVersions.contains(each.subject()))
                        || (newLevels.contains(change.name())
                            && failure.getCause() instanceof RegistryException rejected
                            && rejected.code() == RegistryException.INCOMPATIBLE);
                case Step.Configure configure ->
                    newTopics.contains(configure.set().get(GroupConfigDefinitions.DLQ_TOPIC))
                        && reason.contains(configure.set().get(GroupConfigDefinitions.DLQ_TOPIC));
                default -> false;
              };
          if (failure.exitCode() == ExitCode.UNREACHABLE) {
            throw failure;
          } else if (needsEarlierChange) {
            plan.notes().add(Report.deferred(change.kind() + " " + change.name(), reason));
          } else {
            plan.reject(change, reason);
          }
        };
    for (List<Change> stage : stages(plan.changes())) {
      if (stage.getFirst().step() instanceof Step.SetPassword) {
        each(stage, change -> readPassword(change, needsPasswords), reject);
      } else {
        send(stage, true, reject);
      }
    }
  }

  private static Set<String> names(Plan plan, Class<? extends Step> type) {
    return plan.changes().stream()
        .filter(change -> type.isInstance(change.step()))
        .map(Change::name)
        .collect(Collectors.toCollection(HashSet::new));
  }

  /** Divides sorted changes into their stages. */
  static Collection<List<Change>> stages(List<Change> changes) {
    return changes.stream()
        .collect(Collectors.groupingBy(Change::stage, TreeMap::new, Collectors.toList()))
        .values();
  }

  private void readPassword(Change change, boolean isNeeded) {
    if (change.action() == Change.Action.CREATE) {
      Users.validateName(change.name());
    }
    if (isNeeded) {
      credentials.computeIfAbsent(
          change.name(),
          user -> Users.upsertions(user, requireNonNull(passwords.get(user)).read(), output));
    }
  }

  /** Applies or only validates one stage, and reports the changes that fail. */
  void send(List<Change> stage, boolean isDryRun, BiConsumer<Change, CliException> failed) {
    switch (stage.getFirst().step()) {
      case Step.CreateTopic _ -> batched(stage, batch -> create(batch, isDryRun), failed);
      case Step.Configure _ -> batched(stage, batch -> configure(batch, isDryRun), failed);
      case Step.AddPartitions _ -> batched(stage, batch -> grow(batch, isDryRun), failed);
      case Step.SetQuotas _ -> batched(stage, batch -> setQuotas(batch, isDryRun), failed);
      case Step.Register _ -> each(stage, change -> register(change, isDryRun), failed);
      case Step.SetReplicas _ when isDryRun -> checkReplicas(stage, failed);
      case Step _ when isDryRun -> {} // The cluster cannot validate the other steps.
      case Step.SetReplicas _ -> setReplicas(stage, failed);
      case Step.DeleteTopic _ -> batched(stage, this::deleteTopics, failed);
      case Step.SetCompatibility _, Step.DeleteSubject _ ->
          each(stage, this::changeSubject, failed);
      case Step.SetPassword _ -> setPasswords(stage, failed);
      case Step.DeleteUser _ -> batched(stage, this::deleteUsers, failed);
      case Step.AddAcl _ -> batched(stage, this::addAcls, failed);
      case Step.RemoveAcl _ -> batched(stage, this::removeAcls, failed);
      case Step.ApplyPipeline _, Step.RemovePipeline _, Step.ApplySql _ ->
          throw new IllegalArgumentException("a node cannot apply " + stage.getFirst().kind());
    }
  }

  /** The result of a request for each of its changes. */
  private interface Results {
    @Nullable KafkaFuture<?> of(Change change);
  }

  private static void batched(
      List<Change> stage,
      Function<List<Change>, Results> request,
      BiConsumer<Change, CliException> failed) {
    for (List<Change> batch : Batches.of(stage, ClusterWriter::newPartitions)) {
      Results results = request.apply(batch);
      each(batch, change -> Failures.await(results.of(change), Report.action(change)), failed);
    }
  }

  private static int newPartitions(Change change) {
    return switch (change.step()) {
      case Step.CreateTopic topic ->
          Objects.requireNonNullElse(topic.partitions(), DEFAULT_PARTITIONS_MAX);
      case Step.AddPartitions(int total) -> total;
      default -> 0;
    };
  }

  /** Performs an action for each change, and continues after a failure. */
  static void each(
      List<Change> changes, Consumer<Change> action, BiConsumer<Change, CliException> failed) {
    for (Change change : changes) {
      try {
        action.accept(change);
      } catch (CliException | RegistryException failure) {
        failed.accept(change, Failures.failed(Report.action(change), failure));
      }
    }
  }

  private Results create(List<Change> batch, boolean isDryRun) {
    List<NewTopic> topics = new ArrayList<>();
    for (Change change : batch) {
      Step.CreateTopic step = (Step.CreateTopic) change.step();
      topics.add(
          new NewTopic(
                  change.name(),
                  Optional.ofNullable(step.partitions()),
                  Optional.ofNullable(step.replicas()).map(Integer::shortValue))
              .configs(step.config()));
    }
    var result = admin.createTopics(topics, new CreateTopicsOptions().validateOnly(isDryRun));
    if (isDryRun) {
      topics.forEach(topic ->
          ConfigOperations.warnAboutMinInSync(
              topic.configs(),
              topic.name(),
              () -> Failures.await(result.replicationFactor(topic.name()), "validate a topic"),
              output));
    }
    var values = result.values();
    return change -> values.get(change.name());
  }

  private Results configure(List<Change> batch, boolean isDryRun) {
    Function<Change, ConfigResource> resource =
        change -> new ConfigResource(((Step.Configure) change.step()).type(), change.name());
    Map<ConfigResource, Collection<AlterConfigOp>> operations = new HashMap<>();
    for (Change change : batch) {
      Step.Configure step = (Step.Configure) change.step();
      operations.put(resource.apply(change), ConfigOperations.of(step.set(), step.removed()));
    }
    var values =
        admin
            .incrementalAlterConfigs(operations, new AlterConfigsOptions().validateOnly(isDryRun))
            .values();
    return change -> values.get(resource.apply(change));
  }

  private Results grow(List<Change> batch, boolean isDryRun) {
    Map<String, NewPartitions> totals = new HashMap<>();
    batch.forEach(
        change -> totals.put(change.name(), NewPartitions.increaseTo(newPartitions(change))));
    var values =
        admin
            .createPartitions(totals, new CreatePartitionsOptions().validateOnly(isDryRun))
            .values();
    return change -> values.get(change.name());
  }

  private void checkReplicas(List<Change> stage, BiConsumer<Change, CliException> failed) {
    int nodes =
        Failures.await(
                admin
                    .describeCluster(new DescribeClusterOptions().includeFencedBrokers(true))
                    .nodes(),
                "list the nodes")
            .size();
    each(
        stage,
        change -> {
          if (((Step.SetReplicas) change.step()).factor() > nodes) {
            throw CliException.usage(
                "the cluster has only %d node(s): lower the replication-factor, or add nodes"
                    .formatted(nodes));
          }
        },
        failed);
  }

  private void setReplicas(List<Change> stage, BiConsumer<Change, CliException> failed) {
    BalanceClient client = new BalanceClient(connection, output);
    each(
        stage,
        change ->
            client.send(
                new BalanceApi.ChangeReplicationFactor(
                    change.name(), ((Step.SetReplicas) change.step()).factor()),
                Report.action(change)),
        failed);
  }

  private Results deleteTopics(List<Change> batch) {
    Function<Change, Uuid> id = change -> ((Step.DeleteTopic) change.step()).id();
    var values =
        admin
            .deleteTopics(TopicCollection.ofTopicIds(batch.stream().map(id).toList()))
            .topicIdValues();
    return change -> values.get(id.apply(change));
  }

  private void register(Change change, boolean isDryRun) {
    SchemaContent content = ((Step.Register) change.step()).content();
    RegistryClient registry = connection.registry();
    var _ =
        isDryRun
            ? registry.checkUnder(change.name(), content)
            : registry.locate("", SchemaChoice.ofSubject(change.name(), content, -1));
  }

  private void changeSubject(Change change) {
    if (change.step() instanceof Step.SetCompatibility(String level)) {
      var _ = connection.registry().compatibility(change.name(), level);
    } else {
      var _ = connection.registry().delete(change.name(), null, false);
    }
  }

  /** The client derives the keys while the request's timeout runs, so each user has its own. */
  private void setPasswords(List<Change> stage, BiConsumer<Change, CliException> failed) {
    each(
        stage,
        change ->
            Failures.await(
                admin.alterUserScramCredentials(credentials.get(change.name())).all(),
                Report.action(change)),
        failed);
  }

  private Results deleteUsers(List<Change> batch) {
    List<UserScramCredentialAlteration> deletions = new ArrayList<>();
    for (Change change : batch) {
      ((Step.DeleteUser) change.step())
          .mechanisms()
          .forEach(each -> deletions.add(new UserScramCredentialDeletion(change.name(), each)));
    }
    var values = admin.alterUserScramCredentials(deletions).values();
    return change -> values.get(change.name());
  }

  private Results addAcls(List<Change> batch) {
    Function<Change, AclBinding> binding =
        change -> ((Step.AddAcl) change.step()).acl().toBinding();
    var values = admin.createAcls(batch.stream().map(binding).toList()).values();
    return change -> values.get(binding.apply(change));
  }

  private Results removeAcls(List<Change> batch) {
    Function<Change, AclBindingFilter> filter =
        change -> ((Step.RemoveAcl) change.step()).acl().toBinding().toFilter();
    var values = admin.deleteAcls(batch.stream().map(filter).toList()).values();
    return change -> values.get(filter.apply(change));
  }

  private Results setQuotas(List<Change> batch, boolean isDryRun) {
    List<ClientQuotaAlteration> alterations = new ArrayList<>();
    for (Change change : batch) {
      Step.SetQuotas step = (Step.SetQuotas) change.step();
      List<ClientQuotaAlteration.Op> operations = new ArrayList<>();
      step.set().forEach((key, value) -> operations.add(new ClientQuotaAlteration.Op(key, value)));
      step.removed().forEach(key -> operations.add(new ClientQuotaAlteration.Op(key, null)));
      alterations.add(new ClientQuotaAlteration(step.entity(), operations));
    }
    var values =
        admin
            .alterClientQuotas(alterations, new AlterClientQuotasOptions().validateOnly(isDryRun))
            .values();
    return change -> values.get(((Step.SetQuotas) change.step()).entity());
  }
}
