package io.milena.http.port;

import io.milena.http.KafkaApis;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopicCollection;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds offline log directories (KIP-112). */
final class DeadLogDirectories {

  private static final Logger LOG = LoggerFactory.getLogger(DeadLogDirectories.class);

  /** A node that does not respond within this time is treated as having no offline directories. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private DeadLogDirectories() {}

  /** Queries all live nodes. Returns the offline paths by node, omitting nodes without any. */
  static CompletionStage<Map<Integer, List<String>>> find(KafkaApis apis) {
    CompletionStage<Map<Integer, List<String>>> all =
        CompletableFuture.completedFuture(new TreeMap<>());
    for (int node : apis.liveNodes()) {
      all =
          all.thenCombine(
              of(apis, node),
              (some, paths) -> {
                if (!paths.isEmpty()) {
                  some.put(node, paths);
                }
                return some;
              });
    }
    return all;
  }

  private static CompletionStage<List<String>> of(KafkaApis apis, int node) {
    // An empty topic list, because the contents of the directories are not needed.
    DescribeLogDirsRequestData request =
        new DescribeLogDirsRequestData().setTopics(new DescribableLogDirTopicCollection());
    return apis.callAt(node, ApiKeys.DESCRIBE_LOG_DIRS, request, DescribeLogDirsResponseData.class)
        .toCompletableFuture()
        .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .thenApply(response ->
            response.results().stream()
                .filter(each -> each.errorCode() != Errors.NONE.code())
                .map(DescribeLogDirsResult::logDir)
                .sorted()
                .toList())
        .exceptionally(failure -> {
          LOG.debug(
              "Failed to describe the log directories of node {}: {}", node, failure.toString());
          return List.of();
        });
  }
}
