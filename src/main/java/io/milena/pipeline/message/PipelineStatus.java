package io.milena.pipeline.message;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * How a pipeline is.
 *
 * @param type source or sink; empty where that is not known
 * @param connector simple name of its class
 * @param topics that it has read or written
 * @param deadLetterTopic empty if it has none
 * @param deadLetters how many records are there
 * @param skippedByWorker how many records {@code errors.tolerance=all} has skipped, including dead
 *     letters, by the worker that skipped them; absent in the reports of older workers
 * @param remark what else is to be known of it; may be empty
 * @param parts the connector and its tasks
 */
public record PipelineStatus(
    String name,
    String type,
    String connector,
    List<String> topics,
    String deadLetterTopic,
    long deadLetters,
    @JsonSetter(nulls = Nulls.AS_EMPTY) Map<String, Long> skippedByWorker,
    String remark,
    List<Part> parts) {

  /** From good to bad: a pipeline is as its worst part. */
  public enum State {
    RUNNING,
    PAUSED,
    STOPPED,
    /** For a worker to take it. */
    WAITING,
    /** It has failed, and is tried again by itself. */
    RETRYING,
    /** Its file has faults. */
    REFUSED,
    /** It waits for a person. */
    FAILED
  }

  /**
   * Something of a pipeline that is on one worker.
   *
   * @param name "connector", "task N", or "file" for one that was refused
   * @param records since it was started
   * @param rate records a second, of late
   * @param cause of its last trouble, in a sentence; may be empty
   */
  public record Part(
      String name, String worker, State state, long records, double rate, String cause) {}

  /** That of its worst part. */
  @JsonProperty
  public State state() {
    return parts.stream().map(Part::state).max(Comparator.naturalOrder()).orElse(State.WAITING);
  }

  /** Records a second, of all tasks. */
  @JsonProperty
  public double rate() {
    return parts.stream().mapToDouble(Part::rate).sum();
  }

  /** Of all tasks, since each was started. */
  @JsonProperty
  public long records() {
    return parts.stream().mapToLong(Part::records).sum();
  }

  /** Returns how many records were skipped since the pipeline was created. */
  @JsonProperty
  public long skipped() {
    return skippedByWorker.values().stream().mapToLong(Long::longValue).sum();
  }

  /** That of its worst part that has one, else the remark. */
  @JsonProperty
  public String cause() {
    return parts.stream()
        .filter(part -> !part.cause.isEmpty())
        .max(Comparator.comparing(Part::state))
        .map(Part::cause)
        .orElse(remark);
  }

  /** The same with other parts. */
  public PipelineStatus with(List<Part> others) {
    return new PipelineStatus(
        name,
        type,
        connector,
        topics,
        deadLetterTopic,
        deadLetters,
        skippedByWorker,
        remark,
        others);
  }

  /** Returns this status with the larger of its own and an earlier report's skipped counts. */
  PipelineStatus mergedWith(PipelineStatus earlier) {
    Map<String, Long> merged = new TreeMap<>(skippedByWorker);
    earlier.skippedByWorker.forEach((worker, count) -> merged.merge(worker, count, Math::max));
    return new PipelineStatus(
        name, type, connector, topics, deadLetterTopic, deadLetters, merged, remark, parts);
  }
}
