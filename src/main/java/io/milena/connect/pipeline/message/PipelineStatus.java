package io.milena.connect.pipeline.message;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The status of a pipeline.
 *
 * @param type "source" or "sink", or empty if unknown
 * @param connector the simple name of the connector class
 * @param topics the topics that it has read or written
 * @param deadLetterTopic the dead-letter topic, or empty if it has none
 * @param deadLetters the number of records in the dead-letter topic
 * @param skippedByWorker how many records {@code errors.tolerance=all} has skipped, including dead
 *     letters, by the worker that skipped them; absent in the reports of older workers
 * @param note additional information; may be empty
 * @param parts the connector and its tasks
 * @param health absent in the reports of older workers
 */
public record PipelineStatus(
    String name,
    String type,
    String connector,
    List<String> topics,
    String deadLetterTopic,
    long deadLetters,
    @JsonSetter(nulls = Nulls.AS_EMPTY) Map<String, Long> skippedByWorker,
    String note,
    List<Part> parts,
    @JsonSetter(nulls = Nulls.AS_EMPTY) PipelineHealth health) {

  /** Returns the status of a pipeline of which only the name is known. */
  public static PipelineStatus named(String name) {
    return new PipelineStatus(
        name, "", "", List.of(), "", 0, Map.of(), "", List.of(), PipelineHealth.UNKNOWN);
  }

  /** The states, from best to worst. A pipeline has the state of its worst part. */
  public enum State {
    RUNNING,
    PAUSED,
    STOPPED,
    /** Waiting to be assigned to a worker, or for a topic that it cannot read. */
    WAITING,
    /** Failed, and will be retried automatically. */
    RETRYING,
    /** The pipeline's file has errors. */
    REJECTED,
    /** Failed, and needs an operator to intervene. */
    FAILED
  }

  /**
   * The status of a connector or task on one worker.
   *
   * @param name "connector", "task N", "file" for a rejected file, or "topics" for a stalled sink
   * @param records the number of records since it started
   * @param rate the recent rate in records per second
   * @param cause a one-sentence description of its last error; may be empty
   */
  public record Part(
      String name, String worker, State state, long records, double rate, String cause) {}

  /** Returns the state of the worst part. */
  @JsonProperty
  public State state() {
    return parts.stream().map(Part::state).max(Comparator.naturalOrder()).orElse(State.WAITING);
  }

  /** Returns the total rate of all tasks, in records per second. */
  @JsonProperty
  public double rate() {
    return parts.stream().mapToDouble(Part::rate).sum();
  }

  /** Returns the total number of records of all tasks, each counted since it started. */
  @JsonProperty
  public long records() {
    return parts.stream().mapToLong(Part::records).sum();
  }

  /** Returns how many records were skipped since the pipeline was created. */
  @JsonProperty
  public long skipped() {
    return skippedByWorker.values().stream().mapToLong(Long::longValue).sum();
  }

  /** Returns the error of the worst part that has one, or else the note. */
  @JsonProperty
  public String cause() {
    return parts.stream()
        .filter(part -> !part.cause.isEmpty())
        .max(Comparator.comparing(Part::state))
        .map(Part::cause)
        .orElse(note);
  }

  /** Returns a copy with the given parts. */
  public PipelineStatus with(List<Part> others) {
    return new PipelineStatus(
        name,
        type,
        connector,
        topics,
        deadLetterTopic,
        deadLetters,
        skippedByWorker,
        note,
        others,
        health);
  }

  /** Returns this status with the larger of its own and an earlier report's skipped counts. */
  PipelineStatus mergedWith(PipelineStatus earlier) {
    Map<String, Long> merged = new TreeMap<>(skippedByWorker);
    earlier.skippedByWorker.forEach((worker, count) -> merged.merge(worker, count, Math::max));
    return new PipelineStatus(
        name,
        type,
        connector,
        topics,
        deadLetterTopic,
        deadLetters,
        merged,
        note,
        parts,
        health.mergedWith(earlier.health));
  }
}
