package io.milena.http.rest;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.common.notation.StartOffset;
import io.milena.http.HttpFailure;
import io.milena.http.PartitionOffsets;
import io.milena.http.group.Groups.Committed;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;

/** The target of a group's offset reset, as in {@code milena groups reset-offsets}. */
sealed interface ResetTarget {

  /** The same position in every partition. */
  record To(StartOffset position) implements ResetTarget {}

  /** A positive or negative shift from the committed offsets. */
  record Shift(long by) implements ResetTarget {}

  /**
   * Parses {@code to} or {@code shift_by} from a request body.
   *
   * @param nowMs the reference time for relative times
   */
  static ResetTarget parse(JsonNode body, long nowMs) {
    if (body.has("to") == body.has("shift_by")) {
      throw HttpFailure.badRequest(
          "specify either a position, {\"to\": \"earliest\"}, or a shift, {\"shift_by\": -100}");
    }
    return body.has("to")
        ? new To(StartOffset.parse(body.path("to").asText(), nowMs))
        : new Shift(body.path("shift_by").asLong());
  }

  /**
   * Returns the target offsets, clamped to the range of each partition.
   *
   * @param committed the group's committed offsets; a shift skips partitions without one
   */
  default CompletionStage<Map<TopicPartition, Long>> in(
      PartitionOffsets offsets,
      Collection<TopicPartition> partitions,
      Map<TopicPartition, Committed> committed) {
    return switch (this) {
      case To(StartOffset position) ->
          offsets
              .at(partitions, position, false)
              .thenApply(found -> {
                position.rejectBeyondEnd(found.values(), StartOffset.TIMESTAMP_MIN_MS);
                return found;
              });
      case Shift(long by) -> {
        Map<TopicPartition, Committed> moved = new HashMap<>(committed);
        moved.keySet().retainAll(partitions);
        List<TopicPartition> known = List.copyOf(moved.keySet());
        yield offsets
            .at(known, PartitionOffsets.EARLIEST, false)
            .thenCombine(
                offsets.at(known, PartitionOffsets.LATEST, false),
                (first, end) -> {
                  Map<TopicPartition, Long> found = new HashMap<>();
                  moved.forEach((partition, before) -> {
                    long least = first.getOrDefault(partition, 0L);
                    long most = Math.max(least, end.getOrDefault(partition, least));
                    long origin = before.offset();
                    // Clamp before adding, to avoid overflow.
                    found.put(partition, origin + Math.clamp(by, least - origin, most - origin));
                  });
                  return found;
                });
      }
    };
  }
}
