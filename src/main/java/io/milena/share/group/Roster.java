package io.milena.share.group;

import io.milena.broker.group.GroupContext;
import io.milena.broker.group.RecordKey;
import io.milena.broker.group.RecordType;
import io.milena.broker.group.RecordValue;
import io.milena.broker.group.heartbeat.TargetEpoch;
import io.milena.share.group.ShareRecords.Current;
import io.milena.share.group.ShareRecords.Epoch;
import io.milena.share.group.ShareRecords.Member;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of a share group, which changes only by replaying records. Each record is kept
 * independently of the others, so they can be replayed in any order.
 */
final class Roster {

  private final GroupContext context;
  private final Map<String, Member> members = new TreeMap<>();
  private final Map<String, Assignment> targets = new HashMap<>();
  private final Map<String, Current> currents = new HashMap<>();
  private Epoch epoch = Epoch.NONE;
  private TargetEpoch targetEpoch = TargetEpoch.NONE;
  private StateTopics topics = StateTopics.NONE;
  private long version;

  Roster(GroupContext context) {
    this.context = context;
  }

  void replay(RecordKey key, @Nullable RecordValue value) {
    version++;
    RecordType type = key.type();
    if (type.equals(ShareRecords.MEMBER)) {
      members.compute(key.name(), (_, _) -> (Member) value);
    } else if (type.equals(ShareRecords.TARGET)) {
      targets.compute(key.name(), (_, _) -> (Assignment) value);
    } else if (type.equals(ShareRecords.CURRENT)) {
      currents.compute(key.name(), (_, _) -> (Current) value);
    } else if (type.equals(ShareRecords.EPOCH)) {
      epoch = value == null ? Epoch.NONE : (Epoch) value;
    } else if (type.equals(ShareRecords.TARGET_EPOCH)) {
      targetEpoch = value == null ? TargetEpoch.NONE : (TargetEpoch) value;
    } else {
      topics = value == null ? StateTopics.NONE : (StateTopics) value;
    }
  }

  /** Returns a number that increases with every record. */
  long version() {
    return version;
  }

  Map<String, Member> members() {
    return Collections.unmodifiableMap(members);
  }

  Map<String, Assignment> targets() {
    return Collections.unmodifiableMap(targets);
  }

  Assignment target(String memberId) {
    return targets.getOrDefault(memberId, Assignment.EMPTY);
  }

  Current current(String memberId) {
    return currents.getOrDefault(memberId, Current.NONE);
  }

  Epoch epoch() {
    return epoch;
  }

  TargetEpoch targetEpoch() {
    return targetEpoch;
  }

  boolean isAssignmentCurrent() {
    return targetEpoch.epoch() >= epoch.value();
  }

  StateTopics topics() {
    return topics;
  }

  /** Returns the IDs of the subscribers of each topic, by topic name. */
  Map<String, List<String>> subscribers() {
    Map<String, List<String>> byTopic = new TreeMap<>();
    members.forEach((id, member) -> {
      for (String topic : member.topics()) {
        byTopic.computeIfAbsent(topic, _ -> new ArrayList<>()).add(id);
      }
    });
    return byTopic;
  }

  /** Raises the group epoch above both its current value and the given one. */
  void raiseEpochAbove(int other) {
    context.write(
        ShareRecords.EPOCH.key(),
        new Epoch(Math.max(epoch.value(), other) + 1, epoch.metadataHash()));
  }

  void remove(String memberId) {
    context.delete(ShareRecords.CURRENT.key(memberId));
    context.delete(ShareRecords.TARGET.key(memberId));
    context.delete(ShareRecords.MEMBER.key(memberId));
  }
}
