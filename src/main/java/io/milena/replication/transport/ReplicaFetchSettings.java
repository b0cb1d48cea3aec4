package io.milena.replication.transport;

/**
 * The settings for fetching from leaders.
 *
 * @param maxWaitMs {@code replica.fetch.wait.max.ms}: how long a leader holds a poll when it has
 *     nothing to send
 * @param maxBytes {@code replica.fetch.response.max.bytes}: the maximum record bytes in one
 *     response, unless a single batch is larger
 * @param partitionMaxBytes {@code replica.fetch.max.bytes}: the maximum record bytes per partition
 *     in one response, unless a single batch is larger
 * @param backoffMs {@code replica.fetch.backoff.ms}: the delay before a partition is fetched again
 *     after its response could not be applied
 */
public record ReplicaFetchSettings(
    int maxWaitMs, int maxBytes, int partitionMaxBytes, int backoffMs) {

  /** Kafka's defaults. */
  public static final ReplicaFetchSettings DEFAULTS =
      new ReplicaFetchSettings(500, 10 * 1024 * 1024, 1024 * 1024, 1_000);

  public ReplicaFetchSettings {
    if (maxWaitMs < 1 || maxBytes < 1 || partitionMaxBytes < 1 || backoffMs < 0) {
      throw new IllegalArgumentException(
          "replica.fetch.wait.max.ms (%d), replica.fetch.response.max.bytes (%d) and replica.fetch.max.bytes (%d) must be at least 1, replica.fetch.backoff.ms (%d) at least 0"
              .formatted(maxWaitMs, maxBytes, partitionMaxBytes, backoffMs));
    }
  }
}
