package io.milena.group.streams;

import io.milena.coordinator.RecordReader;
import io.milena.coordinator.RecordWriter;
import io.milena.group.GroupType;
import io.milena.group.RecordType;
import io.milena.group.RecordValue;
import io.milena.group.heartbeat.CurrentAssignment;
import io.milena.group.heartbeat.MemberRecords;
import io.milena.group.heartbeat.TargetEpoch;
import io.milena.group.streams.Task.Role;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The records of a streams group in the formats of Kafka 4.4, apart from {@link MemberMetadata} and
 * {@link Topology}.
 */
final class StreamsRecords {

  /** Kafka's StreamsGroupTargetAssignmentMetadata record. */
  static final RecordType TARGET_EPOCH = TargetEpoch.type(20, GroupType.STREAMS);

  static final MemberRecords<Task> MEMBERS =
      new MemberRecords<>(
          MemberMetadata.TYPE, Current.TYPE, Target.TYPE, TARGET_EPOCH, Current::new, Target::new);

  /** All record types, in the order in which Kafka writes their tombstones. */
  static final List<RecordType> TYPES =
      List.of(
          Current.TYPE,
          Target.TYPE,
          TARGET_EPOCH,
          MemberMetadata.TYPE,
          GroupEpoch.TYPE,
          Topology.TYPE);

  private StreamsRecords() {}

  /**
   * Kafka's StreamsGroupMetadata record.
   *
   * @param metadataHash a hash of the topology's topics at this epoch
   * @param validatedTopologyEpoch the topology epoch if its topics are ready, and otherwise -1
   * @param assignmentConfigs the settings that the assignment of this epoch depends on
   */
  record GroupEpoch(
      int epoch,
      long metadataHash,
      int validatedTopologyEpoch,
      Map<String, String> assignmentConfigs)
      implements RecordValue {
    static final RecordType TYPE = RecordType.single(17, GroupType.STREAMS, (in, _) -> read(in));

    @Override
    public void write(RecordWriter out) {
      Map<Integer, Consumer<RecordWriter>> tagged = new HashMap<>();
      if (validatedTopologyEpoch != -1) {
        tagged.put(0, field -> field.int32(validatedTopologyEpoch));
      }
      tagged.put(1, field -> writePairs(field, assignmentConfigs));
      out.int32(epoch).int64(metadataHash).taggedFields(tagged);
    }

    private static GroupEpoch read(RecordReader in) {
      int epoch = in.int32();
      long metadataHash = in.int64();
      Map<Integer, RecordReader> tagged = in.taggedFields();
      RecordReader validated = tagged.get(0);
      RecordReader configs = tagged.get(1);
      return new GroupEpoch(
          epoch,
          metadataHash,
          validated == null ? -1 : validated.int32(),
          configs == null ? Map.of() : readPairs(configs));
    }
  }

  /** Kafka's StreamsGroupTargetAssignmentMember record: the tasks that a member should run. */
  record Target(Set<Task> tasks) implements RecordValue {
    static final RecordType TYPE =
        RecordType.named(21, GroupType.STREAMS, (in, _) -> new Target(readTasks(in, 0).keySet()));

    Target {
      tasks = Set.copyOf(tasks);
    }

    @Override
    public void write(RecordWriter out) {
      writeTasks(out, tasks, null);
      out.noTaggedFields();
    }
  }

  /** Kafka's StreamsGroupCurrentMemberAssignment record. */
  record Current(CurrentAssignment<Task> assignment) implements RecordValue {
    static final RecordType TYPE = RecordType.named(22, GroupType.STREAMS, (in, _) -> read(in));

    /** Unlike those of consumer groups, the codes of the states do not start at 0. */
    private static final int FIRST_STATE_CODE = 1;

    @Override
    public void write(RecordWriter out) {
      out.int32(assignment.epoch())
          .int32(assignment.previousEpoch())
          .int8(FIRST_STATE_CODE + assignment.state().position());
      writeTasks(out, assignment.assigned().keySet(), assignment.assigned());
      writeTasks(out, assignment.revoking().keySet(), assignment.revoking());
      out.noTaggedFields();
    }

    private static Current read(RecordReader in) {
      int epoch = in.int32();
      return new Current(
          new CurrentAssignment<>(
              epoch,
              in.int32(),
              CurrentAssignment.State.at(in.int8() - FIRST_STATE_CODE),
              readTasks(in, Math.max(0, epoch)),
              readTasks(in, Math.max(0, epoch))));
    }
  }

  /**
   * Reads one array of tasks for each role, and their assignment epochs.
   *
   * @param defaultEpoch the epoch of tasks that were stored without one
   */
  private static Map<Task, Integer> readTasks(RecordReader in, int defaultEpoch) {
    Map<Task, Integer> tasks = new HashMap<>();
    for (Role role : Role.values()) {
      in.compactArray(() -> {
        String id = in.compactString();
        List<Integer> partitions = in.compactArray(in::int32);
        RecordReader field = in.taggedFields().get(0);
        List<Integer> epochs = field == null ? List.of() : field.compactArray(field::int32);
        for (int i = 0; i < partitions.size(); i++) {
          tasks.put(
              new Task(id, partitions.get(i), role),
              i < epochs.size() ? epochs.get(i) : defaultEpoch);
        }
        return id;
      });
    }
    return tasks;
  }

  /** Writes one array of tasks for each role. Only active tasks have assignment epochs. */
  private static void writeTasks(
      RecordWriter out, Set<Task> tasks, @Nullable Map<Task, Integer> epochs) {
    for (Role role : Role.values()) {
      out.compactArray(
          Task.bySubtopology(tasks, role, Map::entry),
          entry -> {
            out.compactString(entry.getKey()).compactArray(entry.getValue(), out::int32);
            if (epochs == null || role != Role.ACTIVE) {
              out.noTaggedFields();
            } else {
              List<Integer> ofEntry =
                  entry.getValue().stream()
                      .map(it -> epochs.getOrDefault(Task.active(entry.getKey(), it), 0))
                      .toList();
              out.taggedField(0, field -> field.compactArray(ofEntry, field::int32));
            }
          });
    }
  }

  static Map<String, String> readPairs(RecordReader in) {
    Map<String, String> pairs = new HashMap<>();
    in.compactArray(() -> {
      pairs.put(in.compactString(), in.compactString());
      return in.taggedFields();
    });
    return Map.copyOf(pairs);
  }

  static RecordWriter writePairs(RecordWriter out, Map<String, String> pairs) {
    return out.compactArray(
        new TreeMap<>(pairs).entrySet(),
        pair -> out.compactString(pair.getKey()).compactString(pair.getValue()).noTaggedFields());
  }
}
