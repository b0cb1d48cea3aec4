package io.milena.connect.dryrun;

import static io.milena.connect.pipeline.Finding.Step.TOPICS;

import io.milena.common.Spelling;
import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.Finding.Severity;
import io.milena.connect.pipeline.RequiredAcl;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.internals.SecurityUtils;

/**
 * Step 3: checks that the topics exist or can be created, and that the worker has the permissions
 * that it needs.
 */
final class TopicsStep {

  private static final String SOURCE_REPLICAS = "topic.creation.default.replication.factor";
  private static final String LETTER_REPLICAS = "errors.deadletterqueue.topic.replication.factor";

  private final PipelineDryRun dryRun;
  private final Admin admin;
  private final List<RequiredAcl> needsOfSources;
  private final List<ConsumerRecord<byte[], byte[]>> wouldBeWritten;

  TopicsStep(
      PipelineDryRun dryRun,
      List<RequiredAcl> needsOfSources,
      List<ConsumerRecord<byte[], byte[]>> wouldBeWritten) {
    this.dryRun = dryRun;
    this.admin = dryRun.worker.admin();
    this.needsOfSources = needsOfSources;
    this.wouldBeWritten = wouldBeWritten;
  }

  void run() throws ExecutionException, InterruptedException {
    int nodes = admin.describeCluster().nodes().get().size();
    for (String setting : List.of(SOURCE_REPLICAS, LETTER_REPLICAS)) {
      if (dryRun.setting(setting).matches("\\d{1,5}")
          && Integer.parseInt(dryRun.setting(setting)) > nodes) {
        dryRun.fault(
            TOPICS,
            setting,
            "replication factor %s exceeds the number of nodes (%d): remove %s"
                .formatted(dryRun.setting(setting), nodes, setting));
      }
    }
    if (dryRun.settings.keySet().stream()
        .anyMatch(setting -> setting.matches("\\w+\\.override\\.(bootstrap|sasl|ssl)\\..*"))) {
      dryRun.add(TOPICS, Severity.SKIPPED, "", "this pipeline uses its own credentials or cluster");
      return;
    }
    Set<String> topics = admin.listTopics().names().get();
    for (RequiredAcl need : needs()) {
      try {
        check(need, topics);
      } catch (ExecutionException failure) {
        switch (failure.getCause()) {
          case AuthorizationException _ -> denied(need);
          case UnknownTopicOrPartitionException _ -> missing(need, topics);
          case TransactionalIdNotFoundException _, TopicExistsException _ -> {}
          case null, default -> dryRun.fault(TOPICS, need.setting(), Causes.summary(failure));
        }
      }
    }
    String pattern = dryRun.setting("topics.regex");
    if (!pattern.isEmpty()
        && !dryRun.isFaulty("topics.regex"::equals)
        && dryRun.samples.isEmpty()
        && topics.stream().noneMatch(topic -> topic.matches(pattern))) {
      dryRun.add(
          TOPICS,
          Severity.WARNING,
          "topics.regex",
          "no topic visible to the worker matches " + pattern + " yet");
    }
  }

  private Set<RequiredAcl> needs() {
    Set<RequiredAcl> needs =
        new LinkedHashSet<>(
            RequiredAcl.of(dryRun.worker.group(), dryRun.settings, dryRun.isSink()));
    if (!dryRun.isSink()) {
      dryRun.samples.stream()
          .map(stages -> stages.getLast().topic())
          .filter(topic -> !topic.isEmpty())
          .forEach(topic ->
              needs.add(
                  RequiredAcl.named(
                      "", ResourceType.TOPIC, topic, RequiredAcl.onRows(dryRun.settings))));
    }
    return needs;
  }

  private void check(RequiredAcl need, Set<String> topics)
      throws ExecutionException, InterruptedException {
    String name = need.resource().name();
    boolean isPrefix = need.resource().patternType() == PatternType.PREFIXED;
    switch (need.resource().resourceType()) {
      case GROUP -> admin.listConsumerGroupOffsets(name).all().get();
      case TRANSACTIONAL_ID -> {
        if (isPrefix && dryRun.worker.settings().exactlyOnceSourceEnabled()) {
          admin.describeTransactions(List.of(name + "0")).all().get();
        }
      }
      case TOPIC -> {
        if (!isPrefix) {
          checkTopic(need, topics.contains(name));
        }
      }
      default -> {}
    }
  }

  private void checkTopic(RequiredAcl need, boolean exists)
      throws ExecutionException, InterruptedException {
    String name = need.resource().name();
    if (!exists && need.operations().contains(AclOperation.CREATE)) {
      admin
          .createTopics(
              List.of(new NewTopic(name, Optional.empty(), Optional.empty())),
              new CreateTopicsOptions().validateOnly(true))
          .all()
          .get();
      return;
    }
    for (TopicDescription topic :
        admin
            .describeTopics(
                List.of(name), new DescribeTopicsOptions().includeAuthorizedOperations(true))
            .allTopicNames()
            .get()
            .values()) {
      Set<AclOperation> allowed = topic.authorizedOperations();
      if (allowed != null
          && need.operations().stream()
              .anyMatch(each -> each != AclOperation.CREATE && !allowed.contains(each))) {
        denied(need);
      }
    }
  }

  private void denied(RequiredAcl need) {
    dryRun.add(
        TOPICS,
        Severity.ERROR,
        need.setting(),
        "the worker lacks permissions on %s %s (%s): 'bin/milena connect grant %s' grants those that the file implies; use 'bin/milena acls add' for any others"
            .formatted(
                SecurityUtils.resourceTypeName(need.resource().resourceType()),
                    need.resource().name(),
                need.operations().stream()
                        .map(SecurityUtils::operationName)
                        .collect(Collectors.joining(", ")),
                    dryRun.pipeline.file().fileName()));
  }

  /**
   * Finds a topic for the same table. In PREFIX.MIDDLE.TABLE, the middle part is the database for
   * MySQL but the schema for PostgreSQL.
   */
  private static Optional<String> ofSameTable(String topic, Set<String> topics) {
    String table = "." + topic.substring(topic.lastIndexOf('.') + 1);
    return topics.stream().filter(each -> each.endsWith(table)).findFirst();
  }

  private void missing(RequiredAcl need, Set<String> existing) {
    String topic = need.resource().name();
    Set<String> topics = new TreeSet<>(existing);
    wouldBeWritten.forEach(record -> topics.add(record.topic()));
    Optional<String> suggestion =
        Spelling.nearest(topic, topics, 2).or(() -> ofSameTable(topic, topics));
    boolean mayBeCreated =
        needsOfSources.stream()
            .anyMatch(each ->
                new ResourcePatternFilter(ResourceType.TOPIC, topic, PatternType.MATCH)
                    .matches(each.resource()));
    if (topics.contains(topic) || (mayBeCreated && suggestion.isEmpty())) {
      dryRun.add(
          TOPICS,
          Severity.NOTE,
          need.setting(),
          "topic %s does not exist yet: a source among these files is expected to create it"
              .formatted(topic));
    } else {
      dryRun.add(
          TOPICS,
          Severity.WARNING,
          need.setting(),
          "topic %s does not exist: %s"
              .formatted(
                  topic,
                  suggestion
                      .map(each -> "did you mean " + each + "?")
                      .orElse(
                          "apply its source first, or run 'bin/milena topics create "
                              + topic
                              + "'")));
    }
  }
}
