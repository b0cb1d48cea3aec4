package io.milena.share;

import io.milena.share.ResendStep.Action;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnknownServerException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/**
 * Appends the records of dead letters to their source partitions again, for all interfaces. Each
 * record is sent {@linkplain ResendStep at most once}, and not if it is {@linkplain LaterRecords
 * outdated}. The records of a partition keep their order. If a letter has no payload, its record is
 * read from the source partition.
 *
 * <p>The job of a share group has the format of {@link Redrive}. Anyone who may write to a
 * dead-letter topic can forge a letter, so a job is sent only to a partition that its group
 * consumes.
 */
public final class Redriver {

  /** The size up to which copies share a batch. */
  private static final int BATCH_BYTES = 16 * 1024;

  private static final String NO_PAYLOAD =
      "it has no copy of the job (see errors.deadletterqueue.copy.record.enable), and ";

  private static final String NO_OFFSET =
      "it does not state the offset of its original, so a later record may have replaced that";

  /**
   * Blocking access to the source partitions, with the user's permissions. A method that fails
   * throws an {@link ApiException} with a message for the user.
   */
  public interface Partitions {

    /** Returns a topic, or null if it does not exist. */
    @Nullable SourceTopic topic(String name);

    /** Returns the effective {@code cleanup.policy} of a topic. */
    String cleanupPolicy(String topic);

    /** Returns the partitions for which a share group has state. */
    Set<TopicPartition> consumedBy(String group);

    /** Passes the records that exist at the given offsets to a reader, in order. */
    void read(
        TopicPartition partition,
        NavigableSet<Long> offsets,
        BiConsumer<Long, SimpleRecord> reader);

    /**
     * Passes the records from an offset to the high watermark to a reader, including those of
     * aborted and open transactions. It may stop once the reader has returned false.
     *
     * @return the offset from which to continue
     */
    long scan(TopicPartition partition, long fromOffset, Predicate<Stored> reader);

    /**
     * Produces a batch with {@code acks=all} and without retries, and returns its base offset. A
     * {@link RetriableException} means that the batch may have been appended.
     */
    long append(TopicPartition partition, MemoryRecords batch);

    /** Applies a step, and returns the state that each of its offsets had before. */
    List<ResendState> mark(ResendStep step);
  }

  /** A topic in which records have failed. */
  public record SourceTopic(Uuid id, int partitionCount) {}

  /** A record of a source partition. Its value is rarely needed, and may be too large to read. */
  public record Stored(
      long offset,
      @Nullable ByteBuffer key,
      Header[] headers,
      Supplier<@Nullable ByteBuffer> value) {}

  /**
   * The user's choices.
   *
   * @param sendsOutdated whether to send a letter without checking for later records
   * @param sendsUnconfirmed whether to send a letter that an interrupted request may have sent
   */
  public record Options(boolean isDryRun, boolean sendsOutdated, boolean sendsUnconfirmed) {}

  /** The kind of an outcome. */
  public enum Result {
    /** It was sent, or would be if this were not a dry run. */
    SENT,
    ALREADY_SENT,
    OUTDATED,
    /** This or another request may have sent it. */
    UNCONFIRMED,
    FAILED;

    /** Returns the name in responses and reports. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * The result for one dead letter.
   *
   * @param offset the offset of the copy, or -1 if none was appended
   * @param error why the record was not sent, or null if it was or would be
   */
  public record Outcome(Result result, long offset, @Nullable String error) {}

  /** The properties that all letters of one instance share. */
  private record Origin(
      TopicPartition at,
      TopicPartition source,
      String group,
      String topicId,
      boolean hasOffset,
      boolean isLoss) {

    static Origin of(Letter letter) {
      ShareDeadLetter job = letter.job();
      return new Origin(
          letter.at(),
          letter.source(),
          letter.group(),
          job == null ? "" : job.topicId(),
          letter.offset() >= 0,
          job != null && job.cause().equals(FailureCause.DELETED.label()));
    }
  }

  private final Partitions partitions;
  private final Origin origin;
  private final Options options;
  private final long nowMs;

  /** The letters that have no outcome and are not in the batch, in the order of their records. */
  private final Deque<Letter> waiting = new ArrayDeque<>();

  private final Map<Letter, Outcome> outcomes;

  /** The further letters of a record, each with the one that is sent for it. */
  private final Map<Letter, Letter> duplicates = new IdentityHashMap<>();

  private final List<Letter> batch = new ArrayList<>();
  private final List<SimpleRecord> copies = new ArrayList<>();
  private long batchBytes;
  private @Nullable String writeError;

  /** Whether the letters state where their records are in the current source topic. */
  private boolean isLocated;

  private Redriver(
      Partitions partitions,
      Origin origin,
      Options options,
      long nowMs,
      Map<Letter, Outcome> outcomes) {
    this.partitions = partitions;
    this.origin = origin;
    this.options = options;
    this.nowMs = nowMs;
    this.outcomes = outcomes;
  }

  /**
   * Sends letters back. A record that has several of these letters is sent once.
   *
   * @return the outcome for each letter, in order
   */
  public static List<Outcome> resend(
      List<Letter> letters, Partitions partitions, Options options, long nowMs) {
    Map<Letter, Outcome> outcomes = new IdentityHashMap<>();
    Map<String, Set<TopicPartition>> consumedByGroup = new HashMap<>();
    byOrigin(letters)
        .forEach((origin, own) ->
            new Redriver(partitions, origin, options, nowMs, outcomes).run(own, consumedByGroup));
    return letters.stream().map(each -> Objects.requireNonNull(outcomes.get(each))).toList();
  }

  /** Returns for each letter whether it has been sent back, or empty if that is unknown. */
  public static List<Optional<ResendState>> states(List<Letter> letters, Partitions partitions) {
    Map<Letter, ResendState> states = new IdentityHashMap<>();
    byOrigin(letters)
        .forEach((origin, own) -> {
          try {
            SourceTopic topic = origin.isLoss() ? null : partitions.topic(origin.source().topic());
            if (topic != null) {
              boolean isLocated = own.getFirst().isLocatedIn(topic.id());
              List<ResendState> found = partitions.mark(stepOf(Action.READ, own, isLocated));
              IntStream.range(0, own.size()).forEach(i -> states.put(own.get(i), found.get(i)));
            }
          } catch (ApiException _) {
            // The letters can still be listed, and a request to send them reports the cause.
          }
        });
    return letters.stream().map(each -> Optional.ofNullable(states.get(each))).toList();
  }

  private static Map<Origin, List<Letter>> byOrigin(List<Letter> letters) {
    return letters.stream()
        .sorted(Comparator.comparingLong(Letter::offset))
        .collect(Collectors.groupingBy(Origin::of, LinkedHashMap::new, Collectors.toList()));
  }

  /** Returns a step for letters of one origin, of which there is at least one. */
  private static ResendStep stepOf(Action action, List<Letter> letters, boolean isLocated) {
    Letter first = letters.getFirst();
    TopicPartition partition = isLocated ? first.source() : first.at();
    return new ResendStep(
        action,
        isLocated ? first.group() : "",
        partition.topic(),
        partition.partition(),
        !isLocated,
        letters.stream().map(isLocated ? Letter::offset : Letter::atOffset).toList());
  }

  private void run(List<Letter> letters, Map<String, Set<TopicPartition>> consumedByGroup) {
    waiting.addAll(letters);
    List<Letter> claimed = List.of();
    try {
      Uuid topicId = checkedTopic(consumedByGroup).id();
      isLocated = letters.getFirst().isLocatedIn(topicId);
      Action claim = options.sendsUnconfirmed() ? Action.RECLAIM : Action.CLAIM;
      dropMarked(Action.READ, claim);
      LaterRecords later =
          new LaterRecords(isLocated ? List.copyOf(waiting) : List.of(), origin.group());
      dropOutdated(later);
      dropDuplicates();
      if (!options.isDryRun()) {
        dropMarked(claim, claim);
        claimed = List.copyOf(waiting);
        dropOutdated(later); // Reading and claiming take time, in which records may have arrived.
      }
      String reason =
          topicId.toString().equals(origin.topicId())
              ? readOriginals()
              : "topic %s may have been re-created since the job failed"
                  .formatted(origin.source().topic());
      copyUpTo(Long.MAX_VALUE, reason);
      flush();
    } catch (ApiException failure) {
      end(waiting, Result.FAILED, String.valueOf(failure.getMessage()));
    } finally {
      report(claimed);
    }
    duplicates.forEach(
        (each, sent) -> outcomes.put(each, Objects.requireNonNull(outcomes.get(sent))));
  }

  /** Returns the source topic, or throws an {@link ApiException} if nothing may be sent to it. */
  private SourceTopic checkedTopic(Map<String, Set<TopicPartition>> consumedByGroup) {
    TopicPartition source = origin.source();
    if (origin.isLoss()) {
      throw new ApiException(
          "it reports jobs that retention or DeleteRecords removed, and has no copy of them");
    }
    SourceTopic topic = partitions.topic(source.topic());
    if (topic == null || source.partition() < 0 || source.partition() >= topic.partitionCount()) {
      throw new ApiException("its source partition " + source + " does not exist");
    }
    if (origin.group().isEmpty()) {
      return topic;
    }
    if (!consumedByGroup.computeIfAbsent(origin.group(), partitions::consumedBy).contains(source)) {
      throw new ApiException(
          "share group %s does not consume %s: the letter is forged, or the group's offsets or the topic were deleted"
              .formatted(origin.group(), source));
    }
    if (partitions.cleanupPolicy(source.topic()).contains(TopicConfig.CLEANUP_POLICY_COMPACT)) {
      throw new ApiException(
          "topic %s is compacted, so the copy would replace the latest job of its key, which other groups would then lose: produce a new job instead"
              .formatted(source.topic()));
    }
    return topic;
  }

  /** Applies an action, and ends the letters that a claim does not or would not obtain. */
  private void dropMarked(Action action, Action claim) {
    if (waiting.isEmpty()) {
      return;
    }
    for (ResendState state : partitions.mark(stepOf(action, List.copyOf(waiting), isLocated))) {
      Letter letter = waiting.remove();
      if (claim.changes(state)) {
        waiting.add(letter);
      } else if (state == ResendState.SENT) {
        end(letter, Result.ALREADY_SENT, "it has already been sent back");
      } else {
        end(
            letter,
            Result.UNCONFIRMED,
            state == ResendState.SENDING
                ? "another request is sending it, or was interrupted in the last two minutes"
                : "an earlier request was interrupted, and may have sent it");
      }
    }
  }

  private void dropOutdated(LaterRecords later) {
    if (options.sendsOutdated() || waiting.isEmpty()) {
      return;
    }
    try {
      later.catchUp(partitions, origin.source());
    } catch (ApiException failure) {
      List<Letter> unchecked = waiting.stream().filter(LaterRecords::needsCheck).toList();
      waiting.removeIf(LaterRecords::needsCheck);
      end(
          new ArrayList<>(unchecked),
          Result.FAILED,
          "%s cannot be checked for later records: %s"
              .formatted(origin.source(), failure.getMessage()));
    }
    for (int left = waiting.size(); left > 0; left--) {
      Letter letter = waiting.remove();
      String reason = later.whyOutdated(letter);
      if (reason == null) {
        waiting.add(letter);
      } else {
        end(letter, Result.OUTDATED, origin.hasOffset() ? reason : NO_OFFSET);
      }
    }
  }

  private void dropDuplicates() {
    Letter kept = null;
    for (Iterator<Letter> each = waiting.iterator(); isLocated && each.hasNext(); ) {
      Letter letter = each.next();
      if (kept != null && kept.offset() == letter.offset()) {
        duplicates.put(letter, kept);
        each.remove();
      } else {
        kept = letter;
      }
    }
  }

  /** Copies the records whose letters have no payload, and returns why any others are missing. */
  private String readOriginals() {
    String deleted = "the original is no longer in " + origin.source();
    NavigableSet<Long> offsets = new TreeSet<>();
    waiting.stream().filter(each -> !each.hasPayload()).forEach(each -> offsets.add(each.offset()));
    try {
      if (!offsets.isEmpty()) {
        partitions.read(
            origin.source(),
            offsets,
            (offset, original) -> {
              copyUpTo(offset, deleted);
              add(waiting.remove(), original);
            });
      }
      return deleted;
    } catch (ApiException failure) {
      return "the original cannot be read: " + failure.getMessage();
    }
  }

  /** Copies the waiting letters below an offset, or fails them if they have no payload. */
  private void copyUpTo(long endOffset, String reason) {
    while (!waiting.isEmpty() && waiting.getFirst().offset() < endOffset) {
      Letter letter = waiting.remove();
      if (letter.hasPayload()) {
        add(letter, letter.content());
      } else {
        end(letter, Result.FAILED, NO_PAYLOAD + reason);
      }
    }
  }

  private void add(Letter letter, SimpleRecord original) {
    SimpleRecord copy = letter.copyOf(original, nowMs);
    int sizeBytes = DefaultRecordBatch.sizeInBytes(List.of(copy));
    if (batchBytes + sizeBytes > BATCH_BYTES) {
      flush();
    }
    batch.add(letter);
    copies.add(copy);
    batchBytes += sizeBytes;
  }

  private void flush() {
    if (writeError != null) {
      end(
          batch,
          Result.FAILED,
          "it was not sent, because an earlier write to %s failed: %s"
              .formatted(origin.source(), writeError));
    } else if (!batch.isEmpty()) {
      append();
    }
    copies.clear();
    batchBytes = 0;
  }

  private void append() {
    TopicPartition source = origin.source();
    try {
      long offset =
          options.isDryRun()
              ? -1
              : partitions.append(source, Redrive.batchOf(copies, !origin.group().isEmpty()));
      for (Letter letter : batch) {
        outcomes.put(letter, new Outcome(Result.SENT, options.isDryRun() ? -1 : offset++, null));
      }
      batch.clear();
    } catch (RuntimeException failure) {
      if (isRejection(failure)) {
        end(batch, Result.FAILED, "%s rejected it: %s".formatted(source, failure.getMessage()));
        return;
      }
      // Each further batch could wait for the same timeout.
      writeError = String.valueOf(failure.getMessage());
      end(
          batch,
          Result.UNCONFIRMED,
          "the write to %s was not confirmed, so it may or may not have been sent: %s"
              .formatted(source, writeError));
    }
  }

  /** Returns whether a failed write has certainly appended nothing. */
  private static boolean isRejection(RuntimeException failure) {
    return switch (failure) {
      case NotEnoughReplicasException _ -> true;
      case RetriableException _, UnknownServerException _ -> false;
      default -> failure instanceof ApiException;
    };
  }

  /** Records the results of the claims. An unconfirmed write keeps its claim. */
  private void report(List<Letter> claimed) {
    for (Action action : List.of(Action.CONFIRM, Action.RELEASE)) {
      List<Letter> letters = claimed.stream().filter(each -> reportOf(each) == action).toList();
      try {
        if (!letters.isEmpty()) {
          var _ = partitions.mark(stepOf(action, letters, isLocated));
        }
      } catch (ApiException _) {
        // The claims remain, so the letters appear as unconfirmed and are not sent twice.
      }
    }
  }

  private Action reportOf(Letter letter) {
    Outcome outcome = outcomes.get(letter);
    return switch (outcome == null ? Result.FAILED : outcome.result()) {
      case SENT -> Action.CONFIRM;
      case UNCONFIRMED, ALREADY_SENT -> Action.READ;
      case OUTDATED, FAILED -> Action.RELEASE;
    };
  }

  private void end(Collection<Letter> letters, Result result, String error) {
    letters.forEach(letter -> end(letter, result, error));
    letters.clear();
  }

  private void end(Letter letter, Result result, String error) {
    outcomes.put(letter, new Outcome(result, -1, error));
  }
}
