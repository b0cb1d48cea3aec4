package io.milena.sql.engine;

import io.milena.sql.catalog.StoredSource;
import io.milena.sql.format.RowCodec;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.Topic;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.plan.Translation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.TopicConfig;

/** Prepares the topics and the schemas that streams and tables are written to. */
final class SinkTopics {

  private SinkTopics() {}

  /** Returns whether a topic exists and has records. */
  static boolean hasRecords(Cluster cluster, String topic) {
    List<TopicPartition> partitions = cluster.find(topic).map(Topic::partitions).orElse(List.of());
    return !partitions.isEmpty()
        && !cluster.startOffsets(partitions).equals(cluster.highWatermarks(partitions));
  }

  /**
   * Creates the topic if it is missing, and returns whether it was.
   *
   * @param source the topic that provides the default number of partitions and retention
   */
  static boolean prepare(
      Request request, Translation.Sink sink, Optional<Topic> source, Position position) {
    Definition definition = sink.definition();
    Topic existing = request.cluster().find(definition.topic()).orElse(null);
    if (existing == null) {
      RowCodec.checkSchemas(definition);
      if (!request.session().isDryRun()) {
        var _ =
            request
                .cluster()
                .ensure(
                    new NewTopic(
                            definition.topic(),
                            Optional.of(
                                Objects.requireNonNullElse(
                                    sink.partitions(),
                                    source.map(Topic::partitionCount).orElse(1))),
                            Optional.ofNullable(sink.replicas()))
                        .configs(
                            topicConfig(
                                sink, source.map(request.cluster()::config).orElse(Map.of()))));
      }
      return true;
    }
    if ((sink.partitions() != null && sink.partitions() != existing.partitionCount())
        || (sink.replicas() != null && sink.replicas() != existing.replicas())) {
      throw new SqlException(
          position,
          "Topic '%s' exists with %d partitions and %d replicas."
              .formatted(existing.name(), existing.partitionCount(), existing.replicas()),
          "Remove PARTITIONS and REPLICAS, or choose another KAFKA_TOPIC.");
    }
    if (sink.retentionMs() != null
        && !sink.retentionMs()
            .toString()
            .equals(
                request
                    .cluster()
                    .config(existing.require(AclOperation.DESCRIBE_CONFIGS))
                    .get(TopicConfig.RETENTION_MS_CONFIG))) {
      throw new SqlException(
          position,
          "Topic '%s' exists with another retention.".formatted(existing.name()),
          "Change it with 'bin/milena topics alter', or remove the retention.");
    }
    return false;
  }

  private static Map<String, String> topicConfig(
      Translation.Sink sink, Map<String, String> source) {
    Map<String, String> config = new HashMap<>();
    if (sink.definition().kind() == Definition.Kind.TABLE) {
      // Old windows expire, whereas the rows of other tables remain until they are deleted.
      config.put(
          TopicConfig.CLEANUP_POLICY_CONFIG,
          sink.definition().window() == null ? "compact" : "compact,delete");
      // The deadline for erasing a deleted key also applies to what was computed from it.
      Optional.ofNullable(source.get(TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG))
          .filter(lagMs -> !lagMs.equals(Long.toString(Long.MAX_VALUE)))
          .ifPresent(lagMs -> config.put(TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG, lagMs));
    }
    if (sink.retentionMs() != null) {
      config.put(TopicConfig.RETENTION_MS_CONFIG, sink.retentionMs().toString());
    } else if (source.containsKey(TopicConfig.RETENTION_MS_CONFIG)
        && sink.definition().kind() == Definition.Kind.STREAM) {
      // Rows keep their timestamps, so a shorter retention would delete the oldest at once.
      config.put(TopicConfig.RETENTION_MS_CONFIG, source.get(TopicConfig.RETENTION_MS_CONFIG));
    }
    return config;
  }

  static void registerSchemas(Request request, Definition definition) {
    RowCodec codec = new RowCodec(definition, request.cluster().schemas());
    if (request.session().isDryRun()) {
      codec.checkRegistration();
    } else {
      codec.registerSchemas();
    }
  }

  static void requireWritable(Request request, Definition target, Position position) {
    StoredSource stored = request.stored().sources().get(target.name());
    if ((stored != null && stored.isReadOnly()) || !RowCodec.isWritable(target)) {
      throw new SqlException(
          position,
          Entities.label(target) + " is read-only.",
          "Write to a stream or table that was created without SOURCE.");
    }
  }
}
