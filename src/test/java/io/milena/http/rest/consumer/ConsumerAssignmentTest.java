package io.milena.http.rest.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.http.HttpFailure;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** Tests what a consumer reads while leaders are unavailable and its group rebalances. */
class ConsumerAssignmentTest {

  private static final TopicPartition A = new TopicPartition("orders", 0);
  private static final TopicPartition B = new TopicPartition("orders", 1);

  private static final Uuid ID = new Uuid(1, 1);

  /** One lookup of the partitions' start offsets. */
  private record Lookup(
      List<TopicPartition> partitions,
      Consumer<Map<TopicPartition, Long>> found,
      CompletableFuture<Void> end) {}

  private Uuid topicId = ID;
  private final List<Lookup> requested = new ArrayList<>();
  private final Deque<Runnable> later = new ArrayDeque<>();
  private final ConsumerAssignment assignment =
      new ConsumerAssignment(_ -> topicId, this::find, later::add);

  private CompletionStage<Void> find(
      List<TopicPartition> partitions, Consumer<Map<TopicPartition, Long>> found) {
    requested.add(new Lookup(partitions, found, new CompletableFuture<>()));
    return requested.getLast().end();
  }

  @Test
  void partitionStartsOnceItsLeaderIsAvailableWithoutBlockingOthers() {
    CompletionStage<Void> started = assignment.assign(List.of(A, B));
    requested.getFirst().found().accept(Map.of(B, 7L));
    assertThat(assignment.readable()).isEqualTo(Map.of(B, 7L));
    requested.getFirst().end().complete(null);
    assertThat(started).isCompleted();
    later.remove().run();
    requested.get(1).end().completeExceptionally(new HttpFailure(503, 503, "no coordinator"));
    later.remove().run();
    assertThat(requested.get(2).partitions()).containsExactly(A);
    requested.get(2).found().accept(Map.of(A, 3L));
    requested.get(2).end().complete(null);
    assertThat(assignment.readable()).isEqualTo(Map.of(A, 3L, B, 7L));
    assertThat(later).isEmpty();
  }

  @Test
  void ignoresLateResultsForEarlierAssignment() {
    var _ = assignment.assign(List.of(A));
    var _ = assignment.assign(List.of(B));
    requested.get(0).found().accept(Map.of(A, 1L));
    assertThat(assignment.readable()).isEmpty();
    // Another member may have consumed from it in the meantime.
    var _ = assignment.assign(List.of(A));
    requested.get(0).found().accept(Map.of(A, 1L));
    requested.get(0).end().complete(null);
    assertThat(assignment.readable()).isEmpty();
    assertThat(later).isEmpty();
    requested.get(2).found().accept(Map.of(A, 5L));
    assertThat(assignment.readable()).isEqualTo(Map.of(A, 5L));
  }

  @Test
  void nothingIsReadWhileTheGroupRebalances() {
    var _ = assignment.assign(List.of(A, B));
    requested.getFirst().found().accept(Map.of(A, 1L, B, 1L));
    assertThat(assignment.move(A, ID, 1, 4)).isTrue();
    assertThat(assignment.suspend()).isEqualTo(Map.of(A, 4L, B, 1L));
    assertThat(assignment.readable()).isEmpty();
    assertThat(assignment.move(A, ID, 4, 9)).isFalse();
    var _ = assignment.assign(List.of(A));
    assertThat(assignment.readable()).isEqualTo(Map.of(A, 4L));
    assertThat(assignment.move(B, ID, 1, 2)).isFalse();
  }

  @Test
  void partitionsTakeTurns() {
    var _ = assignment.assign(List.of(A, B));
    requested.getFirst().found().accept(Map.of(A, 1L, B, 1L));
    assertThat(assignment.move(A, ID, 1, 1)).isTrue();
    assertThat(assignment.readable().keySet()).containsExactly(A, B);
    assertThat(assignment.move(A, ID, 1, 2)).isTrue();
    assertThat(assignment.readable().keySet()).containsExactly(B, A);
    assignment.putLast(B);
    assertThat(assignment.readable().keySet()).containsExactly(A, B);
  }

  @Test
  void allowsSeekBeforeStartOffsetIsKnown() {
    var _ = assignment.assign(List.of(A));
    CompletableFuture<Void> changed = assignment.changed();
    assignment.seek(Map.of(A, 9L));
    assertThat(changed).isCompleted();
    requested.getFirst().found().accept(Map.of(A, 0L));
    assertThat(assignment.readable()).isEqualTo(Map.of(A, 9L));
    assertThatThrownBy(() -> assignment.seek(Map.of(B, 0L))).hasMessageContaining("orders-1");
  }

  @Test
  void aRequestWaitsUntilTheGroupHasGivenPartitions() {
    assignment.await();
    CompletableFuture<Void> settled = assignment.settled();
    CompletableFuture<Void> changed = assignment.changed();
    var _ = assignment.assign(List.of(A));
    assertThat(settled).isNotDone();
    requested.getFirst().end().complete(null);
    assertThat(settled).isCompleted();
    assertThat(changed).isCompleted();
    assignment.fail(new HttpFailure(403, 403, "not this group"));
    assertThatThrownBy(assignment::readable).hasMessage("not this group");
  }

  @Test
  void positionsDoNotApplyToRecreatedTopic() {
    var _ = assignment.assign(List.of(A, B));
    requested.getFirst().found().accept(Map.of(A, 0L, B, 7L));
    assertThat(assignment.readable()).isEqualTo(Map.of(A, 0L, B, 7L));
    topicId = new Uuid(2, 2);
    assertThat(assignment.readable()).isEqualTo(Map.of(A, 0L, B, 0L));
    // A late result from the deleted topic.
    assertThat(assignment.move(A, ID, 0, 4)).isFalse();
    assertThat(assignment.move(A, topicId, 0, 1)).isTrue();
    topicId = new Uuid(3, 3);
    assignment.seek(Map.of(A, 5L));
    assertThat(assignment.positions()).isEqualTo(Map.of(A, 5L, B, 0L));
  }
}
