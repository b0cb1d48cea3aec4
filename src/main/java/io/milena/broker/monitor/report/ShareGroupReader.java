package io.milena.broker.monitor.report;

import io.milena.broker.group.GroupStatus;
import io.milena.broker.monitor.share.ShareGroupReport;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Collects the status of share groups from the leaders of their partitions. */
@FunctionalInterface
public interface ShareGroupReader {

  /**
   * Returns the report of each share group among the given groups, by group ID. The future never
   * fails. The caller applies permissions.
   *
   * @param timeout how long the leaders wait for the status of a partition
   */
  CompletableFuture<Map<String, ShareGroupReport>> read(
      Collection<GroupStatus> groups, Duration timeout);
}
