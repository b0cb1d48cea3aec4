package io.milena.share;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/**
 * Appends the jobs of dead letters to their source partitions again, in the format of {@link
 * Redrive}. The jobs of a partition keep their order. If a letter has no payload, the job is read
 * from the source partition.
 *
 * <p>Anyone who may write to a dead-letter topic can forge a letter, so a job is sent only to a
 * partition that its group consumes.
 */
public final class Redriver {

  /** The size up to which copies share a batch. */
  private static final int BATCH_BYTES = 16 * 1024;

  private static final String NO_PAYLOAD =
      "it has no copy of the job (see errors.deadletterqueue.copy.record.enable), and ";

  /**
   * Blocking access to the source partitions, with the user's permissions. A method that fails
   * throws an {@link ApiException} with a message for the user.
   */
  public interface Partitions {

    /** Returns a topic to which jobs are to be resent, or null if it does not exist. */
    @Nullable SourceTopic topic(String name);

    /** Returns the partitions for which a share group has state. */
    Set<TopicPartition> consumedBy(String group);

    /** Passes the records that exist at the given offsets to a reader, in order. */
    void read(
        TopicPartition partition,
        NavigableSet<Long> offsets,
        BiConsumer<Long, SimpleRecord> reader);

    /** Produces a batch with {@code acks=all} and without retries, and returns its base offset. */
    long append(TopicPartition partition, MemoryRecords batch);
  }

  /**
   * The result for one dead letter.
   *
   * @param offset the offset of the copy, or -1 after an error or in a dry run
   * @param error why the job was not resent, or null if it was or would be
   */
  public record Outcome(long offset, @Nullable String error) {}

  /** A topic in which jobs have failed, with its effective {@code cleanup.policy}. */
  public record SourceTopic(Uuid id, int partitionCount, String cleanupPolicy) {}

  private final Partitions partitions;
  private final TopicPartition source;
  private final boolean isDryRun;
  private final long nowMs;

  /** The letters whose copies have not been made yet, by the offset of the failed record. */
  private final NavigableMap<Long, ShareDeadLetter> waiting = new TreeMap<>();

  private final SequencedMap<Long, SimpleRecord> batch = new LinkedHashMap<>();
  private final Map<Long, Outcome> outcomes = new HashMap<>();
  private long batchBytes;
  private @Nullable String writeError;

  private Redriver(Partitions partitions, TopicPartition source, boolean isDryRun, long nowMs) {
    this.partitions = partitions;
    this.source = source;
    this.isDryRun = isDryRun;
    this.nowMs = nowMs;
  }

  private record Origin(String group, TopicPartition source, String topicId, boolean isLoss) {
    static Origin of(ShareDeadLetter letter) {
      return new Origin(
          letter.group(),
          letter.source(),
          letter.topicId(),
          letter.cause().equals(FailureCause.DELETED.label()));
    }
  }

  /**
   * Resends jobs. A job that has several of these letters is sent once.
   *
   * @return the outcome for each letter, in order
   */
  public static List<Outcome> resend(
      List<ShareDeadLetter> letters, Partitions partitions, boolean isDryRun, long nowMs) {
    Map<Origin, Redriver> byOrigin = new LinkedHashMap<>();
    List<Redriver> owners = new ArrayList<>();
    for (ShareDeadLetter letter : letters) {
      Redriver owner =
          byOrigin.computeIfAbsent(
              Origin.of(letter), _ -> new Redriver(partitions, letter.source(), isDryRun, nowMs));
      owner.waiting.put(letter.offset(), letter);
      owners.add(owner);
    }
    Map<String, Set<TopicPartition>> consumedByGroup = new HashMap<>();
    byOrigin.forEach((origin, owner) -> owner.run(origin, consumedByGroup));
    return IntStream.range(0, letters.size())
        .mapToObj(i -> Objects.requireNonNull(owners.get(i).outcomes.get(letters.get(i).offset())))
        .toList();
  }

  private void run(Origin origin, Map<String, Set<TopicPartition>> consumedByGroup) {
    if (origin.isLoss()) {
      failAll(
          waiting,
          "it reports jobs that retention or DeleteRecords removed, and has no copy of them");
      return;
    }
    try {
      boolean isSameTopic =
          checkedTopic(origin.group(), consumedByGroup).id().toString().equals(origin.topicId());
      String reason =
          isSameTopic
              ? readOriginals()
              : "topic %s may have been re-created since the job failed".formatted(source.topic());
      copyUpTo(Long.MAX_VALUE, reason);
      flush();
    } catch (ApiException failure) {
      failAll(waiting, String.valueOf(failure.getMessage()));
    }
  }

  /**
   * Returns the source topic, or throws an {@link ApiException} if the jobs must not be sent to it.
   */
  private SourceTopic checkedTopic(String group, Map<String, Set<TopicPartition>> consumedByGroup) {
    SourceTopic topic = partitions.topic(source.topic());
    if (topic == null || source.partition() < 0 || source.partition() >= topic.partitionCount()) {
      throw new ApiException("its source partition " + source + " does not exist");
    }
    if (!consumedByGroup.computeIfAbsent(group, partitions::consumedBy).contains(source)) {
      throw new ApiException(
          "share group %s does not consume %s: the letter is forged, or the group's offsets or the topic were deleted"
              .formatted(group, source));
    }
    if (topic.cleanupPolicy().contains(TopicConfig.CLEANUP_POLICY_COMPACT)) {
      throw new ApiException(
          "topic %s is compacted, so the copy would replace the latest job of its key, which other groups would then lose: produce a new job instead"
              .formatted(source.topic()));
    }
    return topic;
  }

  /** Copies the jobs whose letters have no payload, and returns why any others are missing. */
  private String readOriginals() {
    String deleted = "the original is no longer in " + source;
    NavigableSet<Long> offsets = new TreeSet<>(waiting.keySet());
    offsets.removeIf(offset -> Objects.requireNonNull(waiting.get(offset)).hasPayload());
    try {
      if (!offsets.isEmpty()) {
        partitions.read(
            source,
            offsets,
            (offset, original) -> {
              copyUpTo(offset, deleted);
              add(Objects.requireNonNull(waiting.remove(offset)), original);
            });
      }
      return deleted;
    } catch (ApiException failure) {
      return "the original cannot be read: " + failure.getMessage();
    }
  }

  /** Copies the waiting letters below an offset, or fails them if they have no payload. */
  private void copyUpTo(long endOffset, String reason) {
    while (!waiting.isEmpty() && waiting.firstKey() < endOffset) {
      ShareDeadLetter letter = waiting.pollFirstEntry().getValue();
      if (letter.hasPayload()) {
        add(letter, letter.content());
      } else {
        outcomes.put(letter.offset(), new Outcome(-1, NO_PAYLOAD + reason));
      }
    }
  }

  private void add(ShareDeadLetter letter, SimpleRecord original) {
    SimpleRecord copy = letter.redriven(original, nowMs);
    int sizeBytes = DefaultRecordBatch.sizeInBytes(List.of(copy));
    if (batchBytes + sizeBytes > BATCH_BYTES) {
      flush();
    }
    batch.put(letter.offset(), copy);
    batchBytes += sizeBytes;
  }

  private void flush() {
    batchBytes = 0;
    if (writeError != null) {
      failAll(
          batch,
          "it was not sent, because an earlier write to %s failed: %s"
              .formatted(source, writeError));
    }
    if (batch.isEmpty()) {
      return;
    }
    try {
      long offset =
          isDryRun ? -1 : partitions.append(source, Redrive.batchOf(List.copyOf(batch.values())));
      for (Long failed : batch.keySet()) {
        outcomes.put(failed, new Outcome(isDryRun ? -1 : offset++, null));
      }
      batch.clear();
    } catch (RetriableException failure) {
      // Each further batch could wait for the same timeout.
      writeError = String.valueOf(failure.getMessage());
      failAll(
          batch,
          "the write to %s was not confirmed, so the job may or may not have been resent: %s"
              .formatted(source, writeError));
    } catch (ApiException failure) {
      failAll(batch, "%s rejected it: %s".formatted(source, failure.getMessage()));
    }
  }

  private void failAll(Map<Long, ?> records, String error) {
    records.keySet().forEach(offset -> outcomes.put(offset, new Outcome(-1, error)));
    records.clear();
  }
}
