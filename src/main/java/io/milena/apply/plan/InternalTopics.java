package io.milena.apply.plan;

import io.milena.connect.pipeline.WorkerGroup;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Recognizes the topics in which programs keep their own state. They are not pruned or exported.
 */
public final class InternalTopics {

  /** The names that Kafka Streams and SQL give to their topics. */
  private static final Pattern GENERATED =
      Pattern.compile(
          "_.*|.+-(changelog|repartition|subscription-(registration|response)-topic|sql-dead-letters(-expiring)?)"
              + "|.+-KTABLE-FK-JOIN-SUBSCRIPTION-.*-topic");

  private InternalTopics() {}

  /** Returns whether a topic of a cluster is internal. */
  public static boolean contains(String topic, Actual cluster) {
    return GENERATED.matcher(topic).matches()
        || WorkerGroup.ofTopic(topic).filter(group -> exists(group, cluster)).isPresent();
  }

  /** Returns whether Connect workers of a group have run, which a single topic does not prove. */
  public static boolean exists(WorkerGroup group, Actual cluster) {
    Set<String> topics = cluster.topics().keySet();
    return (topics.contains(group.reports().topic()) && topics.contains(group.requests().topic()))
        || topics.containsAll(group.storage().values());
  }
}
