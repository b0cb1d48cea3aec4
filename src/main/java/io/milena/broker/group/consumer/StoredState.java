package io.milena.broker.group.consumer;

import io.milena.broker.group.RecordType;
import io.milena.broker.group.RecordValue;
import io.milena.broker.group.assignor.PartitionId;
import io.milena.broker.group.consumer.ConsumerRecords.GroupEpoch;
import io.milena.broker.group.consumer.ConsumerRecords.ResolvedRegex;
import io.milena.broker.group.heartbeat.MemberTable;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The durable state of a consumer group, which changes only when records are replayed. */
final class StoredState extends MemberTable<MemberMetadata, PartitionId> {

  private static final GroupEpoch NO_GROUP_EPOCH = new GroupEpoch(FIRST_EPOCH, 0);

  private final Map<String, ResolvedRegex> resolved = new HashMap<>();
  private GroupEpoch groupEpoch = NO_GROUP_EPOCH;

  private final Map<String, Integer> topicSubscribers = new HashMap<>();
  private final Map<String, Integer> regexSubscribers = new HashMap<>();
  private int classicMembers;
  private long subscriptionChanges;

  StoredState() {
    super(ConsumerRecords.MEMBERS);
  }

  @Override
  protected void apply(RecordType type, String name, @Nullable RecordValue value) {
    if (type.equals(MemberMetadata.TYPE)) {
      index(putMember(name, (MemberMetadata) value), -1);
      index((MemberMetadata) value, 1);
      subscriptionChanges++;
    } else if (type.equals(ResolvedRegex.TYPE)) {
      resolved.compute(name, (_, _) -> (ResolvedRegex) value);
      subscriptionChanges++;
    } else {
      groupEpoch = value == null ? NO_GROUP_EPOCH : (GroupEpoch) value;
    }
  }

  private void index(@Nullable MemberMetadata member, int delta) {
    if (member == null) {
      return;
    }
    member.topics().forEach(topic -> count(topicSubscribers, topic, delta));
    if (!member.regex().isEmpty()) {
      count(regexSubscribers, member.regex(), delta);
    }
    classicMembers += member.classic() == null ? 0 : delta;
  }

  /** Returns the number of replayed records that may have changed the subscribed topics. */
  long subscriptionChanges() {
    return subscriptionChanges;
  }

  GroupEpoch groupEpoch() {
    return groupEpoch;
  }

  @Override
  public int epoch() {
    return groupEpoch.epoch();
  }

  int classicMembers() {
    return classicMembers;
  }

  /** Returns the patterns that at least one member subscribes to. */
  Set<String> regexes() {
    return Collections.unmodifiableSet(regexSubscribers.keySet());
  }

  boolean isResolved(String regex) {
    return resolved.containsKey(regex);
  }

  /** Returns the topics that matched a pattern when it was last evaluated. */
  Set<String> topicsMatching(String regex) {
    ResolvedRegex result = resolved.get(regex);
    return result == null ? Set.of() : result.topics();
  }

  /** Returns the names of all subscribed topics, whether or not they exist. */
  Set<String> subscribedTopics() {
    Set<String> topics = new HashSet<>(topicSubscribers.keySet());
    regexes().forEach(regex -> topics.addAll(topicsMatching(regex)));
    return topics;
  }

  boolean isSubscribed(String topic) {
    return topicSubscribers.containsKey(topic)
        || regexes().stream().anyMatch(regex -> topicsMatching(regex).contains(topic));
  }

  boolean subscribes(MemberMetadata member, String topic) {
    return member.topics().contains(topic) || topicsMatching(member.regex()).contains(topic);
  }

  /** Returns the patterns that have a stored result but no subscriber. */
  List<String> unusedRegexes() {
    return resolved.keySet().stream().filter(it -> !regexes().contains(it)).sorted().toList();
  }
}
