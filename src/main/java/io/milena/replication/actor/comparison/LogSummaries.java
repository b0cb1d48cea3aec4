package io.milena.replication.actor.comparison;

import io.milena.metadata.command.TopicPartitions;
import io.milena.metadata.placement.LogSummary;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads the summaries of a node's logs for an election. */
@FunctionalInterface
public interface LogSummaries {

  /**
   * The state of one replica.
   *
   * @param summary the summary of its log, or null if the log cannot be read
   */
  record Response(@Nullable LogSummary summary) {}

  /**
   * Blocks until a node has responded.
   *
   * @param leaderEpoch the epoch of the replica set, which has no leader. The replicas must have
   *     stopped leading and following in it, so that their logs no longer change.
   * @return a response for each partition, in the order of the request
   * @throws IOException if the node is unavailable, or a replica is not ready
   */
  List<Response> read(int nodeId, int leaderEpoch, List<TopicPartitions> partitions)
      throws IOException;
}
