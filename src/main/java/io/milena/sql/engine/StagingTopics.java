package io.milena.sql.engine;

import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.Topic;
import io.milena.sql.model.Definition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * The topics in which rebuilds compute their results. They are used with the permissions of a
 * query's owner. The server deletes one itself if the owner may not, or no longer exists.
 */
record StagingTopics(Function<String, User> users) {

  /** A row that the table's topic accepts must be accepted here. */
  private static final Set<String> LIMITS =
      Set.of(
          TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
          TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG,
          TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG,
          TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG);

  private Cluster owner(StoredQuery query) {
    return users.apply(query.owner()).cluster();
  }

  private Cluster server() {
    return users.apply(User.OPERATOR).cluster();
  }

  /** Checks that the topic of a new query could be created. */
  void validate(StoredQuery query) {
    try {
      var _ =
          StatementException.await(
              owner(query)
                  .admin()
                  .createTopics(
                      List.of(new NewTopic(query.stagingTopic(), Optional.of(1), Optional.empty())),
                      new CreateTopicsOptions().validateOnly(true))
                  .all(),
              "create topic '" + query.stagingTopic() + "'");
    } catch (StatementException failure) {
      throw isDenial(failure) ? denial(query) : failure;
    }
  }

  /** Creates the topic, with the partitions, the replicas and the limits of the table's. */
  Topic create(StoredQuery query) {
    Cluster cluster = owner(query);
    Topic table = cluster.require(query.sink().topic(), AclOperation.WRITE);
    Map<String, String> config = new HashMap<>(cluster.config(table));
    config.keySet().retainAll(LIMITS);
    if (query.sink().kind() == Definition.Kind.TABLE) {
      config.put(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_COMPACT);
    } else {
      config.put(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_DELETE);
      config.put(TopicConfig.RETENTION_MS_CONFIG, "-1");
      config.put(TopicConfig.RETENTION_BYTES_CONFIG, "-1");
    }
    Topic staging =
        cluster.ensure(
            new NewTopic(query.stagingTopic(), table.partitionCount(), (short) table.replicas())
                .configs(config));
    // A node reports the permissions only for a topic that exists.
    if (!staging.operations().containsAll(List.of(AclOperation.READ, AclOperation.WRITE))
        || !(staging.operations().contains(AclOperation.DELETE) || serverMayDelete(staging))) {
      throw denial(query);
    }
    return staging;
  }

  private boolean serverMayDelete(Topic topic) {
    try {
      return server()
          .find(topic.name())
          .map(found -> found.operations().contains(AclOperation.DELETE))
          .orElse(true); // The server may describe it, and has queried a node that lags.
    } catch (StatementException failure) {
      if (!isDenial(failure)) {
        throw failure;
      }
      return false;
    }
  }

  private static boolean isDenial(StatementException failure) {
    return failure.getCause() instanceof TopicAuthorizationException;
  }

  private static StatementException denial(StoredQuery query) {
    return new StatementException(
        "A rebuild uses a temporary topic. You need Create, Read and Write on the topics that begin with '%s', and you or the server need Delete. An administrator can grant this with 'bin/milena acls add'."
            .formatted(query.stagingTopic().replaceFirst("[^-]+$", "")));
  }

  /** Returns the topic, unless it was deleted. The job's producer can have created it again. */
  Topic require(StoredQuery query) {
    String id = Objects.requireNonNull(query.rebuild()).stagingId();
    return owner(query)
        .find(query.stagingTopic())
        .filter(topic -> topic.id().toString().equals(id))
        .orElseThrow(() ->
            new StatementException(
                "Topic '%s' with the rows of the rebuild was deleted. Run CREATE OR REPLACE again."
                    .formatted(query.stagingTopic())));
  }

  /** Deletes the topic if it exists. */
  void delete(StoredQuery query) {
    if (query.takesOverStream()) {
      return;
    }
    try {
      delete(owner(query), query);
    } catch (StatementException failure) {
      if (query.owner().equals(User.OPERATOR)) {
        throw failure;
      }
      delete(server(), query);
    }
  }

  private static void delete(Cluster cluster, StoredQuery query) {
    try {
      cluster.delete(query.stagingTopic());
    } catch (StatementException failure) {
      if (!(failure.getCause() instanceof UnknownTopicOrPartitionException)) {
        throw failure;
      }
    }
  }
}
