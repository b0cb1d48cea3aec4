package io.milena.broker.group.streams;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskOffset;
import org.jspecify.annotations.Nullable;

/**
 * The latest reports of the members about their tasks. A heartbeat omits whatever is unchanged. The
 * reports are not stored, so a new coordinator starts without them.
 */
final class MemberReports {

  /** Further offsets are ignored, which can only make the placement of tasks less accurate. */
  private static final int OFFSETS_MAX = 100_000;

  private final Map<String, Set<Task>> owned = new HashMap<>();
  private final Offsets offsets = new Offsets();
  private final Offsets endOffsets = new Offsets();

  /** Sums of changelog offsets, by member and by the task in its active role. */
  static final class Offsets {
    private final Map<String, Map<Task, Long>> byMember = new HashMap<>();

    Map<Task, Long> of(String memberId) {
      return byMember.getOrDefault(memberId, Map.of());
    }

    /** Replaces the offsets of a member, unless the report is null. */
    void update(String memberId, @Nullable List<TaskOffset> report, TopicLayout layout) {
      if (report == null) {
        return;
      }
      byMember.remove(memberId);
      int room = OFFSETS_MAX - byMember.values().stream().mapToInt(Map::size).sum();
      Map<Task, Long> ofMember = new HashMap<>();
      for (TaskOffset entry : report) {
        Task task = Task.active(entry.subtopologyId(), entry.partition());
        if (ofMember.size() < room && layout.isStateful(task)) {
          ofMember.put(task, entry.offset());
        }
      }
      byMember.put(memberId, ofMember);
    }
  }

  /** Returns the tasks that a member runs, or null if they are unknown. */
  @Nullable Set<Task> owned(String memberId) {
    return owned.get(memberId);
  }

  void setOwned(String memberId, @Nullable Set<Task> tasks) {
    owned.compute(memberId, (_, _) -> tasks);
  }

  /** Returns how far the local state of the members reaches. */
  Offsets offsets() {
    return offsets;
  }

  /** Returns the ends of the changelogs as the members have seen them. */
  Offsets endOffsets() {
    return endOffsets;
  }

  /** Discards the reports of former members. */
  void retain(Set<String> memberIds) {
    owned.keySet().retainAll(memberIds);
    offsets.byMember.keySet().retainAll(memberIds);
    endOffsets.byMember.keySet().retainAll(memberIds);
  }
}
