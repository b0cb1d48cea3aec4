package io.milena.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.notation.DeadLetter;
import io.milena.share.Redriver.Options;
import io.milena.share.Redriver.Outcome;
import io.milena.share.Redriver.Result;
import io.milena.share.state.ResendMarks;
import io.milena.share.state.ShareState;
import io.milena.share.state.StateRange;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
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
  private static final TopicPartition LETTERS = new TopicPartition("letters", 0);
  private static final Options DEFAULTS = new Options(false, false, false);

  private final Log log = new Log();

  private static final class Log implements Redriver.Partitions {
    final NavigableMap<Long, SimpleRecord> originals = new TreeMap<>();
    final List<Record> appended = new ArrayList<>();
    Uuid topicId = TOPIC_ID;
    boolean isCompacted;
    boolean isForGroup = true;
    Map<String, Set<TopicPartition>> consumed = Map.of("g", Set.of(new TopicPartition("jobs", 0)));
    Errors readError = Errors.NONE;
    final Deque<Errors> appendErrors = new ArrayDeque<>();

    final Map<SharePartitionKey, NavigableMap<Long, StateRange>> marks = new HashMap<>();
    long nowMs = NOW_MS;

    /** Runs once, just before the next claim. */
    Runnable beforeClaim = () -> {};

    @Override
    public Redriver.SourceTopic topic(String name) {
      return new Redriver.SourceTopic(topicId, 1);
    }

    @Override
    public String cleanupPolicy(String topic) {
      return isCompacted ? "compact,delete" : "delete";
    }

    @Override
    public List<ResendState> mark(ResendStep step) {
      if (step.action() == ResendStep.Action.CLAIM) {
        Runnable action = beforeClaim;
        beforeClaim = () -> {};
        action.run();
      }
      var stored = marks.computeIfAbsent(ResendMarks.keyOf(step, topicId), _ -> new TreeMap<>());
      ResendMarks result =
          ResendMarks.of(new ShareState(0, 0, List.copyOf(stored.values())), step, nowMs);
      result.changes().forEach(range -> stored.put(range.firstOffset(), range));
      return result.before();
    }

    @Override
    public long scan(TopicPartition partition, long from, Predicate<Redriver.Stored> reader) {
      readError.maybeThrow();
      originals
          .tailMap(from)
          .forEach((offset, it) ->
              reader.test(new Redriver.Stored(offset, it.key(), it.headers(), it::value)));
      return originals.isEmpty() ? from : originals.lastKey() + 1;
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
          .isEqualTo(isForGroup);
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
    assertThat(errorOf(letter(1, null, "rejected"))).contains("cannot be checked");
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
                .toArray(Letter[]::new));

    assertThat(outcomes.get(0).error()).contains("rejected it");
    assertThat(outcomes.get(1)).isEqualTo(new Outcome(Result.SENT, 100, null));
    assertThat(outcomes.get(2).error()).contains("may or may not");
    assertThat(outcomes.get(3).error()).contains("was not sent");
    assertThat(log.appended).hasSize(1);
    assertThat(
            Redriver.states(
                LongStream.range(0, 4).mapToObj(i -> letter(i, large, "rejected")).toList(), log))
        .map(Optional::orElseThrow)
        .containsExactly(ResendState.NEW, ResendState.SENT, ResendState.SENDING, ResendState.NEW);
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
    assertThat(
            Redriver.resend(
                List.of(letter(0, "job", "rejected")),
                log,
                new Options(true, false, false),
                NOW_MS))
        .containsExactly(new Outcome(Result.SENT, -1, null));
    assertThat(log.appended).isEmpty();
    assertThat(log.marks.values()).allMatch(Map::isEmpty);
  }

  @Test
  void jobIsSentOnceWhicheverOfItsLettersIsSelected() {
    assertThat(resultOf(letter(1, "job", "rejected"), DEFAULTS)).isEqualTo(Result.SENT);
    assertThat(resultOf(letter(1, "job", "unknown"), new Options(false, true, true)))
        .isEqualTo(Result.ALREADY_SENT);
    assertThat(log.appended).hasSize(1);
  }

  @Test
  void requestThatIsOvertakenSendsNothing() {
    log.beforeClaim = () -> resend(letter(1, "job", "rejected"));
    assertThat(resultOf(letter(1, "job", "rejected"), DEFAULTS)).isEqualTo(Result.ALREADY_SENT);
    assertThat(log.appended).hasSize(1);
  }

  @Test
  void unconfirmedLetterIsSentAgainOnlyOnRequestAndAfterItsClaimHasEnded() {
    Letter letter = letter(1, "job", "rejected");
    Options unconfirmed = new Options(false, false, true);
    log.appendErrors.add(Errors.NETWORK_EXCEPTION);

    assertThat(resultOf(letter, DEFAULTS)).isEqualTo(Result.UNCONFIRMED);
    assertThat(resultOf(letter, unconfirmed)).isEqualTo(Result.UNCONFIRMED);
    log.nowMs += 120_000;
    assertThat(resultOf(letter, DEFAULTS)).isEqualTo(Result.UNCONFIRMED);
    assertThat(log.appended).isEmpty();
    assertThat(resultOf(letter, unconfirmed)).isEqualTo(Result.SENT);
  }

  @Test
  void letterIsOutdatedByALaterRecordWithItsKeyOrByTheLossOfItsOriginal() {
    log.originals.put(1L, record("a", "a1"));
    log.originals.put(2L, record("b", "b1"));
    log.originals.put(3L, record("a", "a2"));
    log.originals.put(4L, record("b", "b1", "__dlq.redrive.group=other"));

    assertThat(resend(keyed(0, "c", "c1"), keyed(1, "a", "a1"), keyed(2, "b", "b1")))
        .extracting(Outcome::result)
        .containsExactly(Result.OUTDATED, Result.OUTDATED, Result.SENT);
    assertThat(errorOf(letter(1, null, "rejected"))).contains("same key at offset 3");
    assertThat(resultOf(keyed(1, "a", "a1"), new Options(false, true, false)))
        .isEqualTo(Result.SENT);
  }

  @Test
  void recordThatArrivesDuringTheCheckOutdatesALetterAndReleasesIt() {
    log.originals.put(1L, record("a", "a1"));
    log.beforeClaim = () -> log.originals.put(2L, record("a", "a2"));

    assertThat(resultOf(keyed(1, "a", "a1"), DEFAULTS)).isEqualTo(Result.OUTDATED);
    assertThat(Redriver.states(List.of(keyed(1, "a", "a1")), log))
        .containsExactly(Optional.of(ResendState.NEW));
  }

  @Test
  void letterOfConnectMustEqualItsOriginal() {
    log.isForGroup = false;
    log.isCompacted = true;
    log.originals.put(0L, record(null, "genuine"));

    assertThat(resend(ofConnect(0, "forged", "offset=0"), ofConnect(1, "genuine", "offset=0")))
        .extracting(Outcome::result)
        .containsExactly(Result.OUTDATED, Result.SENT);
    assertThat(headersOf(0)).containsExactly("own=1");
  }

  @Test
  void letterWithoutAnOffsetIsRecordedByItsOwnPosition() {
    log.isForGroup = false;
    assertThat(resend(ofConnect(0, "one", "other=0"), ofConnect(1, "two", "other=0")))
        .extracting(Outcome::offset)
        .containsExactly(100L, 101L);
    assertThat(resultOf(ofConnect(1, "two", "other=0"), DEFAULTS)).isEqualTo(Result.ALREADY_SENT);
  }

  private static SimpleRecord record(@Nullable String key, String value, String... headers) {
    return new SimpleRecord(
        0, key == null ? null : Utils.utf8(key), Utils.utf8(value), headers(headers));
  }

  private static Letter keyed(long offset, String key, String value) {
    Header[] headers = letter(offset, value, "rejected").content().headers();
    SimpleRecord content = new SimpleRecord(0, Utils.utf8(key), Utils.utf8(value), headers);
    return Letter.of(LETTERS, 0, ShareDeadLetter.of(content).orElseThrow());
  }

  private static Letter ofConnect(long at, String value, String header) {
    String prefix = "__connect.errors.";
    SimpleRecord content =
        record(
            null, value, "own=1", prefix + "topic=jobs", prefix + "partition=0", prefix + header);
    return Letter.of(LETTERS, at, content, DeadLetter.of(content.headers()).orElseThrow(), 0);
  }

  private Result resultOf(Letter letter, Options options) {
    return Redriver.resend(List.of(letter), log, options, NOW_MS).getFirst().result();
  }

  private List<Outcome> resend(Letter... letters) {
    return Redriver.resend(List.of(letters), log, DEFAULTS, NOW_MS);
  }

  private @Nullable String errorOf(Letter letter) {
    return resend(letter).getFirst().error();
  }

  private List<String> headersOf(int index) {
    return Stream.of(log.appended.get(index).headers())
        .map(header -> header.key() + "=" + Utils.utf8(header.value()))
        .toList();
  }

  private static Letter letter(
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
        .map(job -> Letter.of(LETTERS, 0, job))
        .orElseThrow();
  }

  private static Header[] headers(String... pairs) {
    return Stream.of(pairs)
        .map(pair -> pair.split("=", 2))
        .map(pair -> new RecordHeader(pair[0], Utils.utf8(pair[1])))
        .toArray(Header[]::new);
  }
}
