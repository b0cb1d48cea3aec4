package io.milena.link.api;

import java.util.List;
import java.util.Map;

/**
 * The result of a dry run.
 *
 * @param groups the groups with offsets of the selected topics
 * @param blockers what prevents the move
 * @param differences what is not copied, is treated differently, or could not be checked
 * @param diskBytes the space that all replicas need, or -1 if it is unknown
 * @param freeBytes the free space of this cluster
 * @param seconds the estimated duration of the initial copy, or -1 if it is unknown
 */
public record Assessment(
    String sourceClusterId,
    List<TopicPlan> topics,
    List<String> groups,
    List<String> acls,
    List<String> quotas,
    List<String> users,
    List<String> blockers,
    List<String> differences,
    long diskBytes,
    long freeBytes,
    long seconds) {

  /**
   * A topic as it would be created.
   *
   * @param bytes the size of one replica of all partitions, or -1 if it is unknown
   */
  public record TopicPlan(
      String name,
      int partitions,
      int replicationFactor,
      long bytes,
      Map<String, String> settings) {}
}
