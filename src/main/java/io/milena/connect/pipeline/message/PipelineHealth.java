package io.milena.connect.pipeline.message;

import java.util.List;
import java.util.stream.Stream;

/**
 * The measurements and warnings that the state of a pipeline does not show.
 *
 * @param delaySeconds for a source, how far its topics are behind the database; for a sink, the age
 *     of the oldest record that it has not committed; -1 if unknown
 * @param slotRetainedBytes the log that PostgreSQL retains for a source's slot; -1 if unknown
 * @param warnings why the copy may differ from its source, each with the remedy; they quote no
 *     records
 */
public record PipelineHealth(long delaySeconds, long slotRetainedBytes, List<String> warnings) {

  /** The health of a pipeline that has not been measured. */
  public static final PipelineHealth UNKNOWN = new PipelineHealth(-1, -1, List.of());

  /** Creates the value for the report of an older worker, which has none. */
  PipelineHealth() {
    this(-1, -1, List.of());
  }

  /** Combines the measurements of two workers. */
  PipelineHealth mergedWith(PipelineHealth other) {
    return new PipelineHealth(
        Math.max(delaySeconds, other.delaySeconds),
        Math.max(slotRetainedBytes, other.slotRetainedBytes),
        Stream.concat(warnings.stream(), other.warnings.stream()).distinct().toList());
  }
}
