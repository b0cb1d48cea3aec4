package io.milena.http.rest.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.Clock;
import io.milena.common.budget.TestMemory;
import io.milena.http.group.GroupMember;
import io.milena.http.group.Groups.Committed;
import io.milena.http.rest.EmbeddedFormat;
import io.milena.http.stream.Feed;
import io.milena.http.transport.ResponseMemory;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests a consumer whose group coordinator does not respond and whose partitions are empty. */
class ConsumerInstanceTest {

  private static final TopicPartition PARTITION = new TopicPartition("orders", 0);

  private final Queue<CompletableFuture<Void>> commits = new ConcurrentLinkedQueue<>();

  private final ConsumerInstance.Context context =
      new ConsumerInstance.Context() {
        @Override
        public Clock clock() {
          return Clock.system();
        }

        @Override
        public String tenant() {
          return "ana";
        }

        @Override
        public ResponseMemory newShare() {
          return ResponseMemory.ofRequest(TestMemory.ofNode(), tenant());
        }

        @Override
        public Uuid topicId(String topic) {
          return Uuid.ONE_UUID;
        }

        @Override
        public @Nullable Feed feed(TopicPartition partition) {
          return null;
        }

        @Override
        public CompletionStage<Map<TopicPartition, Long>> edges(
            Collection<TopicPartition> partitions, boolean first) {
          throw new UnsupportedOperationException();
        }

        @Override
        public GroupMember member(ConsumerInstance instance, Supplier<List<String>> topics) {
          throw new UnsupportedOperationException();
        }

        @Override
        public CompletionStage<Void> commit(String group, Map<TopicPartition, Committed> offsets) {
          CompletableFuture<Void> commit = new CompletableFuture<>();
          commits.add(commit);
          return commit;
        }

        @Override
        public Executor executor() {
          return ForkJoinPool.commonPool();
        }
      };

  private final ConsumerInstance consumer =
      new ConsumerInstance(
          "billing",
          "one",
          new ConsumerSettings("one", EmbeddedFormat.JSON, true, true, 1, OptionalLong.empty()),
          (partitions, found) -> {
            partitions.forEach(each -> found.accept(Map.of(each, 5L)));
            return CompletableFuture.completedFuture(null);
          },
          0,
          context);

  private CompletableFuture<List<Long>> poll(long timeoutMs, int atSecond) {
    return consumer
        .poll(
            OptionalLong.of(timeoutMs),
            1_000,
            false,
            TimeUnit.SECONDS.toNanos(atSecond),
            new CompletableFuture<>(),
            (_, record) -> record.offset())
        .toCompletableFuture();
  }

  @Test
  void noRequestForRecordsWaitsForTheCommit() throws Exception {
    var _ = consumer.assign(List.of(PARTITION));
    assertThat(poll(10, 6).get(30, TimeUnit.SECONDS)).isEmpty();
    assertThat(poll(10, 12).get(30, TimeUnit.SECONDS)).isEmpty();
    // A second one might arrive before the first, which would then undo it.
    assertThat(commits).hasSize(1);
    CompletionStage<Void> last = consumer.commitPositions();
    assertThat(commits).hasSize(1);
    commits.remove().complete(null);
    commits.remove().complete(null);
    assertThat(last).isCompleted();
  }

  @Test
  void queuedRequestCompletesAtItsOwnTimeout() throws Exception {
    CompletableFuture<List<Long>> first = poll(60_000, 0);
    CompletableFuture<List<Long>> second = poll(10, 0);
    CompletableFuture<List<Long>> third = poll(60_000, 0);
    assertThat(second.get(30, TimeUnit.SECONDS)).isEmpty();
    assertThat(first).isNotDone();
    assertThat(third).isNotDone();
  }
}
