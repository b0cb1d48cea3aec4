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

/** Log directories that their nodes cannot use (KIP-112). */
final class DeadLogDirectories {

  private static final Logger LOG = LoggerFactory.getLogger(DeadLogDirectories.class);

  /** For a node that does not answer: it has none to name. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private DeadLogDirectories() {}

  /** Asks every node that serves; paths by node, of the nodes that have any. */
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
    // No topics: what lies in the directories is not asked for.
    DescribeLogDirsRequestData request =
        new DescribeLogDirsRequestData().setTopics(new DescribableLogDirTopicCollection());
    return apis.callAt(node, ApiKeys.DESCRIBE_LOG_DIRS, request, DescribeLogDirsResponseData.class)
        .toCompletableFuture()
        .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .thenApply(answer ->
            answer.results().stream()
                .filter(each -> each.errorCode() != Errors.NONE.code())
                .map(DescribeLogDirsResult::logDir)
                .sorted()
                .toList())
        .exceptionally(failure -> {
          LOG.debug("node {} does not tell its log directories: {}", node, failure.toString());
          return List.of();
        });
  }
}
