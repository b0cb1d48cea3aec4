package io.milena.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.share.Redriver.Outcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RedriverTest {

  private static final Uuid TOPIC_ID = new Uuid(1, 2);
  private static final long NOW_MS = 5_000;

  private final Log log = new Log();

  private static final class Log implements Redriver.Partitions {
    final Map<Long, SimpleRecord> originals = new TreeMap<>();
    final List<Record> appended = new ArrayList<>();
    Uuid topicId = TOPIC_ID;
    boolean isCompacted;
    Map<String, Set<TopicPartition>> consumed = Map.of("g", Set.of(new TopicPartition("jobs", 0)));
    Errors readError = Errors.NONE;
    final Deque<Errors> appendErrors = new ArrayDeque<>();

    @Override
    public Redriver.SourceTopic topic(String name) {
      return new Redriver.SourceTopic(topicId, 1, isCompacted ? "compact,delete" : "delete");
    }

    @Override
    public Set<TopicPartition> consumedBy(String group) {
      return consumed.getOrDefault(group, Set.of());
    }

    @Override
    public void read(
        TopicPartition partition,
        NavigableSet<Long> offsets,
        BiConsumer<Long, SimpleRecord> reader) {
      readError.maybeThrow();
      originals.forEach((offset, record) -> {
        if (offsets.contains(offset)) {
          reader.accept(offset, record);
        }
      });
    }

    @Override
    public long append(TopicPartition partition, MemoryRecords batch) {
      Objects.requireNonNullElse(appendErrors.poll(), Errors.NONE).maybeThrow();
      assertThat(
              Redrive.isMarked(batch.firstBatch().producerId(), batch.firstBatch().baseSequence()))
          .isTrue();
      long baseOffset = 100 + appended.size();
      batch.records().forEach(appended::add);
      return baseOffset;
    }
  }

  @Test
  void resendsEachJobOnceAndInItsOriginalOrder() {
    log.originals.put(2L, new SimpleRecord(0, null, Utils.utf8("two"), headers("trace=t")));
    List<Outcome> outcomes =
        resend(
            letter(3, "three", "rejected"),
            letter(2, null, "rejected"),
            letter(1, "one", "rejected"),
            letter(3, "three", "unknown"));

    assertThat(outcomes).extracting(Outcome::offset).containsExactly(102L, 101L, 100L, 102L);
    assertThat(log.appended)
        .extracting(record -> Utils.utf8(record.value()))
        .containsExactly("one", "two", "three");
    assertThat(headersOf(1)).containsExactly("trace=t", "__dlq.redrive.group=g");
    assertThat(Redrive.isForOtherGroup(log.appended.getFirst().headers(), "g")).isFalse();
    assertThat(Redrive.isForOtherGroup(log.appended.getFirst().headers(), "h")).isTrue();
  }

  @Test
  void dropsTimesThatHavePassedButNeverRunsAJobEarly() {
    resend(
        letter(
            0,
            "stale",
            "expired",
            "expires-at=4000",
            "deliver-at=1000",
            "deliver-after-ms=9",
            "__dlq.redrive.group=old"),
        letter(1, "invalid", "invalid-header", "expires-at=soon", "deliver-after-ms=later"),
        letter(
            2,
            "not due",
            "invalid-header",
            "deliver-at=6000",
            "deliver-after-ms=9",
            "expires-at=7000"));

    assertThat(headersOf(0)).containsExactly("__dlq.redrive.group=g");
    assertThat(headersOf(1)).containsExactly("__dlq.redrive.group=g");
    assertThat(headersOf(2))
        .containsExactly(
            "deliver-at=6000", "deliver-after-ms=9", "expires-at=7000", "__dlq.redrive.group=g");
  }

  @Test
  void letterWithoutPayloadFailsUnlessItsOriginalCanBeRead() {
    log.originals.put(1L, new SimpleRecord(Utils.utf8("one")));
    assertThat(errorOf(letter(0, null, "rejected"))).contains("no longer in jobs-0");
    assertThat(errorOf(letter(1, null, "deleted"))).contains("retention");
    log.readError = Errors.TOPIC_AUTHORIZATION_FAILED;
    assertThat(errorOf(letter(1, null, "rejected"))).contains("cannot be read");
    log.readError = Errors.NONE;
    log.topicId = new Uuid(3, 4);
    assertThat(errorOf(letter(1, null, "rejected"))).contains("re-created");
    assertThat(log.appended).isEmpty();
  }

  @Test
  void continuesAfterARejectedBatchButNotAfterATimeout() {
    String large = "x".repeat(20_000);
    log.appendErrors.addAll(
        List.of(Errors.MESSAGE_TOO_LARGE, Errors.NONE, Errors.REQUEST_TIMED_OUT));
    List<Outcome> outcomes =
        resend(
            LongStream.range(0, 4)
                .mapToObj(offset -> letter(offset, large, "rejected"))
                .toArray(ShareDeadLetter[]::new));

    assertThat(outcomes.get(0).error()).contains("rejected it");
    assertThat(outcomes.get(1)).isEqualTo(new Outcome(100, null));
    assertThat(outcomes.get(2).error()).contains("may or may not");
    assertThat(outcomes.get(3).error()).contains("was not sent");
    assertThat(log.appended).hasSize(1);
  }

  @Test
  void rejectsACompactedSourceTopic() {
    log.isCompacted = true;
    assertThat(errorOf(letter(0, "job", "rejected"))).contains("jobs is compacted");
    assertThat(log.appended).isEmpty();
  }

  @Test
  void rejectsAPartitionThatTheGroupDoesNotConsume() {
    log.consumed =
        Map.of(
            "g",
            Set.of(new TopicPartition("other", 0)),
            "h",
            Set.of(new TopicPartition("jobs", 0)));
    assertThat(errorOf(letter(0, "forged", "rejected"))).contains("g does not consume jobs-0");
    assertThat(log.appended).isEmpty();
  }

  @Test
  void dryRunAppendsNothing() {
    assertThat(Redriver.resend(List.of(letter(0, "job", "rejected")), log, true, NOW_MS))
        .containsExactly(new Outcome(-1, null));
    assertThat(log.appended).isEmpty();
  }

  private List<Outcome> resend(ShareDeadLetter... letters) {
    return Redriver.resend(List.of(letters), log, false, NOW_MS);
  }

  private @Nullable String errorOf(ShareDeadLetter letter) {
    return resend(letter).getFirst().error();
  }

  private List<String> headersOf(int index) {
    return Stream.of(log.appended.get(index).headers())
        .map(header -> header.key() + "=" + Utils.utf8(header.value()))
        .toList();
  }

  private static ShareDeadLetter letter(
      long offset, @Nullable String value, String cause, String... original) {
    Stream<String> added =
        Stream.of(
                "topic=jobs",
                "topic.id=" + TOPIC_ID,
                "partition=0",
                "offset=" + offset,
                "group=g",
                "cause=" + cause)
            .map(ShareDeadLetter.HEADER_PREFIX::concat);
    Header[] headers = headers(Stream.concat(Stream.of(original), added).toArray(String[]::new));
    return ShareDeadLetter.of(
            new SimpleRecord(0, null, value == null ? null : Utils.utf8(value), headers))
        .orElseThrow();
  }

  private static Header[] headers(String... pairs) {
    return Stream.of(pairs)
        .map(pair -> pair.split("=", 2))
        .map(pair -> new RecordHeader(pair[0], Utils.utf8(pair[1])))
        .toArray(Header[]::new);
  }
}
