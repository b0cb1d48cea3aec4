package io.milena.sql.catalog;

import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.format.TopicInference;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.Topic;
import io.milena.sql.model.Definition;
import io.milena.sql.model.SqlException;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.translate.Catalog;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Resolves the names in one statement: first to the streams and tables that users have created, and
 * then to topics, whose definitions are inferred. A user sees only the definitions of the topics
 * that they may describe. This class is not thread-safe.
 */
public final class TopicCatalog implements Catalog {

  /** The number of records from each end of a topic from which its columns are inferred. */
  private static final int SAMPLED_RECORDS = 5_000;

  private final Cluster cluster;
  private final Metastore.Snapshot stored;
  private final Predicate<String> isOwner;
  private final Predicate<String> isTrusted;
  private final Map<String, Definition> resolved = new LinkedHashMap<>();

  /**
   * Creates the catalog of a user.
   *
   * @param isOwner whether the user may act as the given owner
   * @param isTrusted whether a definition of the given owner may hide a topic from the user
   */
  public TopicCatalog(
      Cluster cluster,
      Metastore.Snapshot stored,
      Predicate<String> isOwner,
      Predicate<String> isTrusted) {
    this.isTrusted = isTrusted;
    this.isOwner = isOwner;
    this.cluster = cluster;
    this.stored = stored;
  }

  /** Returns a catalog that has only the given definitions. */
  public static Catalog of(List<Definition> definitions) {
    return new Catalog() {
      @Override
      public Optional<Definition> find(Identifier name) {
        return name.select(definitions, Definition::name).stream().findFirst();
      }

      @Override
      public Collection<String> names() {
        return definitions.stream().map(Definition::name).toList();
      }
    };
  }

  @Override
  public Optional<Definition> find(Identifier name) {
    Optional<Definition> found =
        findStored(name)
            .map(source -> unlessItHidesTopic(source, name))
            .or(() ->
                findTopic(name)
                    .map(
                        topic -> resolved.containsKey(topic) ? resolved.get(topic) : infer(topic)));
    found.ifPresent(definition -> resolved.put(definition.name(), definition));
    return found;
  }

  /** Otherwise, any user could capture what others insert into a topic, or forge what they read. */
  private Definition unlessItHidesTopic(StoredSource source, Identifier name) {
    Definition definition = source.definition();
    if (isTrusted.test(source.owner())) {
      return definition;
    }
    List<String> topics = List.copyOf(cluster.topicNames());
    for (String topic : name.select(topics, each -> each)) {
      if (!topic.equals(definition.topic())) {
        throw new SqlException(
            name.position(),
            "The name %s matches both topic '%s' and a %s of user '%s' on topic '%s'."
                .formatted(
                    name.text(), topic, definition.kind(), source.owner(), definition.topic()),
            "Put the exact name in backticks, or CREATE a stream with another name for the topic"
                + " that you mean.");
      }
    }
    return definition;
  }

  /** Finds a stream or table that a statement has created. */
  public Optional<StoredSource> findStored(Identifier name) {
    // A topic with the same name must not silently take the place of the definition.
    if (only(name, stored.unreadableSources()).isPresent()) {
      throw new SqlException(
          name.position(),
          "The stored definition of %s is corrupt, or is from a later release.".formatted(name),
          "CREATE it again, which replaces the definition.");
    }
    Optional<StoredSource> found = only(name, stored.sources().keySet()).map(stored.sources()::get);
    // This fails if the user may not describe the topic.
    found
        .filter(source -> !isOwner.test(source.owner()))
        .ifPresent(source -> cluster.find(source.definition().topic()));
    return found;
  }

  /** Finds the exact name of a topic. */
  public Optional<String> findTopic(Identifier name) {
    Set<String> topics = cluster.topicNames();
    return topics.contains(name.text()) ? Optional.of(name.text()) : only(name, topics);
  }

  private static Optional<String> only(Identifier name, Collection<String> candidates) {
    List<String> matches = name.select(List.copyOf(candidates), each -> each);
    if (matches.size() > 1) {
      throw new SqlException(
          name.position(),
          "The name %s matches %s.".formatted(name.text(), String.join(" and ", matches)),
          "Put the exact name in backticks.");
    }
    return matches.stream().findFirst();
  }

  private Definition infer(String name) {
    Topic topic = cluster.require(name, AclOperation.READ);
    Map<String, String> config = cluster.config(topic);
    if (!config.containsKey(TopicConfig.CLEANUP_POLICY_CONFIG)) {
      throw new StatementException(
          "You are denied the cleanup.policy of topic '%s', which determines whether it is a stream or a table. Declare it with CREATE STREAM or CREATE TABLE, or request DescribeConfigs on it."
              .formatted(name));
    }
    boolean isCompacted = Cluster.isCompacted(config);
    try {
      Definition inferred =
          TopicInference.infer(
              name, isCompacted, cluster.sample(topic, SAMPLED_RECORDS), cluster.schemas());
      if (inferred.kind() == Definition.Kind.TABLE
          && !isCompacted
          && cluster.startOffsets(topic.partitions()).values().stream()
              .anyMatch(start -> start > 0)) {
        throw new StatementException(
            "Topic '%s' is a captured table, but it is not known to be compacted and has lost its oldest records, so rows can be missing. Set its cleanup.policy to compact and take a new snapshot, or declare it with CREATE TABLE to read the remaining rows."
                .formatted(name));
      }
      return inferred;
    } catch (InvalidPayloadException unusable) {
      throw new StatementException(
          "Cannot derive the columns of topic '%s': %s. Declare them with CREATE STREAM."
              .formatted(name, unusable.getMessage()));
    }
  }

  /** Returns the definitions that {@link #find} has returned. */
  public List<Definition> resolved() {
    return List.copyOf(resolved.values());
  }

  @Override
  public Collection<String> names() {
    return Stream.concat(
            visibleSources().stream().map(Definition::name),
            cluster.topicNames().stream().filter(topic -> !isHidden(topic)))
        .toList();
  }

  /** Returns the streams and tables that the user has created or whose topics they can see. */
  public List<Definition> visibleSources() {
    Set<String> topics = cluster.topicNames();
    return stored.sources().values().stream()
        .filter(
            source -> isOwner.test(source.owner()) || topics.contains(source.definition().topic()))
        .map(StoredSource::definition)
        .toList();
  }

  /** Returns whether a topic is internal to Kafka or to a tool, and therefore not listed. */
  public static boolean isHidden(String topic) {
    return topic.startsWith("_");
  }
}
