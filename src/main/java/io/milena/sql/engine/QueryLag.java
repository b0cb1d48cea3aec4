package io.milena.sql.engine;

import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.recovery.JobReport;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

/**
 * How far the committed results of a query are behind its sources. See {@link QueryStatus}.
 *
 * @param offsets null if it is unknown
 * @param delayMs null if it is unknown
 */
record QueryLag(@Nullable Long offsets, @Nullable Long delayMs) {

  private static final QueryLag UNKNOWN = new QueryLag(null, null);

  /** Requests the end offsets and the next records of the sources. */
  static QueryLag of(
      StoredQuery query,
      JobReport read,
      Optional<Long> checkpointAgeMs,
      OpenTransactions transactions,
      Cluster cluster) {
    JobReport committed = JobReport.at(read.committed());
    if (committed.positions().isEmpty()) {
      return UNKNOWN;
    }
    Long lag = null;
    try {
      // This fails quietly without a permission, whereas a request for offsets logs an error.
      query.topicIds().keySet().forEach(topic -> cluster.require(topic, AclOperation.READ));
      Map<TopicPartition, Long> written = cluster.highWatermarks(committed.partitions());
      Map<TopicPartition, Long> ends = cluster.endOffsets(committed.partitions());
      lag = Math.max(committed.unfetched(ends), committed.unfetched(written));
      long delayMs = ageMs(committed.behind(ends), cluster);
      if (read.unfetched(ends) == 0) {
        // Whatever their timestamps are, the records were read after the last checkpoint.
        delayMs = Math.min(delayMs, checkpointAgeMs.orElse(delayMs));
      }
      return new QueryLag(
          lag, Math.max(delayMs, transactions.waitMs(ends, written, System.nanoTime())));
    } catch (StatementException | KafkaException _) {
      return new QueryLag(lag, null); // The query reports the same problem as its failure.
    }
  }

  private static long ageMs(Map<TopicPartition, Long> behind, Cluster cluster) {
    long nowMs = System.currentTimeMillis();
    return behind.isEmpty() ? 0 : Math.max(0, nowMs - cluster.nextTimestamp(behind).orElse(nowMs));
  }
}
