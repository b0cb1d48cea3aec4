package io.milena.broker.group.heartbeat;

import io.milena.broker.coordinator.RecordReader;
import io.milena.broker.coordinator.RecordWriter;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The parts of the assignment records whose format depends on the type of group.
 *
 * @param <T> the unit of assignment
 */
public interface AssignmentCodec<T> {

  /** Returns Kafka's code for the first {@link CurrentAssignment.State}. */
  int firstStateCode();

  /**
   * Reads partitions and their assignment epochs.
   *
   * @param defaultEpoch the epoch of partitions that were stored without one
   */
  Map<T, Integer> read(RecordReader in, int defaultEpoch);

  /** Writes partitions, with their assignment epochs unless these are null. */
  void write(RecordWriter out, Set<T> partitions, @Nullable Map<T, Integer> epochs);

  /** Reads the partition numbers of one topic or subtopology, and passes on each with its epoch. */
  static void readIndexes(RecordReader in, int defaultEpoch, BiConsumer<Integer, Integer> action) {
    List<Integer> indexes = in.compactArray(in::int32);
    RecordReader field = in.taggedFields().get(0);
    List<Integer> epochs = field == null ? List.of() : field.compactArray(field::int32);
    for (int i = 0; i < indexes.size(); i++) {
      action.accept(indexes.get(i), i < epochs.size() ? epochs.get(i) : defaultEpoch);
    }
  }

  /**
   * Writes the partition numbers of one topic or subtopology.
   *
   * @param epochOf returns the assignment epoch of a partition, or is null if none are stored
   */
  static void writeIndexes(
      RecordWriter out, List<Integer> indexes, @Nullable Function<Integer, Integer> epochOf) {
    out.compactArray(indexes, out::int32);
    if (epochOf == null) {
      out.noTaggedFields();
    } else {
      List<Integer> epochs = indexes.stream().map(epochOf).toList();
      out.taggedField(0, field -> field.compactArray(epochs, field::int32));
    }
  }
}
