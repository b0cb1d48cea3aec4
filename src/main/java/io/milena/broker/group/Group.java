package io.milena.broker.group;

import io.milena.broker.coordinator.CoordinatorEvent;
import io.milena.broker.coordinator.CoordinatorRecord;
import io.milena.broker.coordinator.CoordinatorRequest;
import io.milena.broker.coordinator.CoordinatorStateMachine;
import io.milena.broker.coordinator.CoordinatorTask;
import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.coordinator.WriteErrors;
import io.milena.broker.group.GroupRequest.CommitOffsets;
import io.milena.broker.group.GroupRequest.Delete;
import io.milena.broker.group.GroupRequest.DeleteOffsets;
import io.milena.broker.group.GroupRequest.FetchOffsets;
import io.milena.common.notation.Excerpts;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.Mirror;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one group ID. It stores the committed offsets, deletes and lists the group,
 * and passes everything that concerns members to the {@link GroupProtocol} of the group's current
 * type. Offsets belong to the group ID, so they survive a change of type.
 */
public final class Group implements CoordinatorStateMachine {

  /** The heap of a group that has no members and no offsets. */
  private static final long EMPTY_BYTES = 1024;

  private record Deferred(long requestId, GroupRequest<?> request) {}

  private record Version(GroupProtocol protocol, Object status, long offsetChanges) {}

  private final String groupId;
  private final GroupKind kind;
  private final Context context = new Context();
  private final Appends appends = new Appends();
  private final MembershipLog log;
  private final OffsetRules offsets;
  private GroupProtocol protocol;

  /** The requests that wait for pending writes before the group is deleted or changes its type. */
  private List<Deferred> deferred = List.of();

  private int snapshotsInFlight;
  private boolean isDeleting;
  private boolean isStopped;

  Group(String groupId, GroupKind kind) {
    this.groupId = groupId;
    this.kind = kind;
    log = new MembershipLog(groupId, appends, this::rollBack);
    offsets = new OffsetRules(groupId, kind.environment(), appends);
    protocol = kind.factory(GroupType.CLASSIC).create(context);
  }

  @Override
  public String key() {
    return groupId;
  }

  public GroupType type() {
    return protocol.type();
  }

  public GroupState state() {
    return isDeleting || isStopped ? GroupState.DEAD : protocol.state();
  }

  /** Returns the group epoch, which a classic group calls its generation. */
  public int epoch() {
    return protocol.epoch();
  }

  @Override
  public boolean exists() {
    return !log.isEmpty()
        || !offsets.table().isEmpty()
        || protocol.hasUnstoredState()
        || !appends.isEmpty();
  }

  @Override
  public boolean needsActorOnResume() {
    return !load(log.type()).isDormant();
  }

  @Override
  public boolean isDormant() {
    return protocol.isDormant() && appends.isEmpty() && deferred.isEmpty();
  }

  @Override
  public long wakeAtMs() {
    return isStopped || isChanging() ? Long.MAX_VALUE : protocol.wakeAtMs();
  }

  @Override
  public int appendsInFlight() {
    return appends.count();
  }

  @Override
  public long retainedBytes() {
    return EMPTY_BYTES + log.heapBytes() + protocol.unstoredBytes() + offsets.table().heapBytes();
  }

  @Override
  public long growthBytes(CoordinatorRequest<?> request) {
    return switch ((GroupRequest<?>) request) {
      case ProtocolRequest<?> it -> it.growthBytes();
      case CommitOffsets it -> offsets.growthBytes(it);
      case FetchOffsets _, DeleteOffsets _, Delete _ -> 0;
    };
  }

  @Override
  public boolean isShort(CoordinatorRequest<?> request) {
    return writesOnlyOffsets()
        && switch ((GroupRequest<?>) request) {
          case CommitOffsets it -> it.partitionCount() <= SHORT_STEP_ITEMS_MAX;
          case ProtocolRequest<?> it -> protocol.isRoutine(it);
          case FetchOffsets _, DeleteOffsets _, Delete _ -> false;
        };
  }

  @Override
  public boolean isAppendCompletionShort() {
    return writesOnlyOffsets();
  }

  /** The completion of any other write can respond to all members, or continue a rebalance. */
  private boolean writesOnlyOffsets() {
    return deferred.isEmpty() && !log.isWriting() && snapshotsInFlight == 0 && !isDeleting;
  }

  /**
   * Returns true while the group is being deleted or converted to classic. The classic protocol
   * appends directly, so it must not run until the conversion is in the log.
   */
  private boolean isChanging() {
    return isDeleting || (protocol.type() == GroupType.CLASSIC && log.isWriting());
  }

  // ---- records

  @Override
  public void replay(CoordinatorRecord record) {
    switch ((GroupRecord) record) {
      case GroupRecord.Stored it -> log.replay(it.recordKey(), it.value());
      case GroupRecord.Tombstone it -> log.replay(it.recordKey(), null);
      case GroupRecord other -> offsets.replay(other, null);
    }
  }

  @Override
  public void replay(CoordinatorRecord record, long producerId) {
    if (!(record instanceof GroupRecord.OffsetStored stored)) {
      throw new IllegalStateException("group " + groupId + " has " + record + " in a transaction");
    }
    offsets.replay(stored, producerId);
  }

  @Override
  public Effects resume(Moment now) {
    Effects out = new Effects();
    start(log.type(), now, out);
    return finish(now, out);
  }

  private GroupProtocol load(GroupType type) {
    GroupProtocol loaded = kind.factory(type).create(context);
    log.forEach((key, value) -> {
      if (key.type().owner() == type) {
        loaded.replay(key, value);
      }
    });
    return loaded;
  }

  private void start(GroupType type, Moment now, Effects out) {
    protocol = load(type);
    protocol.resume(now, out);
  }

  private void rollBack(Moment now, Effects out) {
    protocol.stop(Errors.COORDINATOR_NOT_AVAILABLE, out);
    start(log.type(), now, out);
    // Retrying these requests here would repeat the failed write without any backoff.
    for (Deferred each : deferred) {
      out.reply(each.requestId(), each.request().errorResponse(Errors.COORDINATOR_NOT_AVAILABLE));
    }
    deferred = List.of();
  }

  @Override
  public Effects appended(long appendId, Errors error, Moment now) {
    Effects out = new Effects();
    Appends.Pending append = appends.end(appendId);
    if (WriteErrors.isInLog(error)) {
      Effects.Producer producer = append.producer();
      for (GroupRecord record : append.records()) {
        offsets.replay(record, producer == null ? null : producer.id());
      }
    }
    append.completion().completed(error, now, out);
    return retryDeferred(now, out);
  }

  private Effects finish(Moment now, Effects out) {
    log.flush(now, out);
    return out;
  }

  // ---- requests

  @Override
  public Effects handle(long requestId, CoordinatorRequest<?> request, Moment now) {
    Effects out = new Effects();
    dispatch(requestId, (GroupRequest<?>) request, now, out);
    return finish(now, out);
  }

  private void dispatch(long requestId, GroupRequest<?> request, Moment now, Effects out) {
    if (isStopped || isDeleting) {
      out.reply(requestId, request.deadGroupResponse());
      return;
    }
    if (isChanging()) {
      defer(requestId, request);
      return;
    }
    if (protocol.type() != GroupType.CLASSIC && log.isEmpty() && protocol.isDormant()) {
      start(GroupType.CLASSIC, now, out); // The request that chose this type was rejected.
    }
    switch (request) {
      case ProtocolRequest<?> it -> route(requestId, it, now, out);
      case CommitOffsets it ->
          offsets.commit(requestId, it, protocol, exists(), !log.isEmpty(), now, out);
      case FetchOffsets it -> offsets.fetch(requestId, it, protocol, out);
      case DeleteOffsets it -> {
        protocol.onTimer(now, out); // Expired members must not block this if the timer is late.
        offsets.delete(requestId, it, protocol, exists(), out);
      }
      case Delete it -> {
        protocol.onTimer(now, out);
        delete(requestId, it, now, out);
      }
    }
  }

  private void route(long requestId, ProtocolRequest<?> request, Moment now, Effects out) {
    if (!protocol.accepts(request)) {
      if (request.createsGroup() && (snapshotsInFlight > 0 || log.isWriting())) {
        defer(requestId, request);
        return;
      }
      String rejection = changeTypeFor(request, now, out);
      if (rejection != null) {
        out.reply(requestId, request.notFound(rejection));
        return;
      }
      if (isChanging()) {
        defer(requestId, request);
        return;
      }
    }
    protocol.handle(requestId, request, now, out);
  }

  /** Gives the group the request's type, or returns the reason why it cannot. */
  private @Nullable String changeTypeFor(ProtocolRequest<?> request, Moment now, Effects out) {
    if (!request.createsGroup()) {
      return exists()
          ? context.wrongTypeMessage(request.type())
          : "Group " + groupId + " not found.";
    }
    if (!protocol.isEmpty()) {
      return kind.factory(request.type()).migrate(protocol, context, now, out);
    }
    if (exists() && !protocol.type().mayBecome(request.type())) {
      return context.wrongTypeMessage(request.type());
    }
    context.convert(request.type(), Map.of(), now, out);
    return null;
  }

  private void defer(long requestId, GroupRequest<?> request) {
    if (deferred.isEmpty()) {
      deferred = new ArrayList<>();
    }
    deferred.add(new Deferred(requestId, request));
  }

  private Effects retryDeferred(Moment now, Effects out) {
    log.flush(now, out);
    List<Deferred> requests = deferred;
    deferred = List.of();
    for (Deferred each : requests) {
      dispatch(each.requestId(), each.request(), now, out);
      log.flush(now, out);
    }
    return out;
  }

  private void delete(long requestId, Delete request, Moment now, Effects out) {
    if (!exists()) {
      out.reply(requestId, request.errorResponse(Errors.GROUP_ID_NOT_FOUND));
    } else if (!protocol.isEmpty()) {
      out.reply(requestId, request.errorResponse(Errors.NON_EMPTY_GROUP));
    } else if (!protocol.prepareDeletion(now, out) || snapshotsInFlight > 0 || log.isWriting()) {
      defer(requestId, request);
    } else {
      appendDeletion(requestId, request, out);
    }
  }

  private void appendDeletion(long requestId, Delete request, Effects out) {
    List<GroupRecord> records = offsets.tombstonesForAll();
    List<RecordKey> keys = keysInDeletionOrder();
    keys.forEach(key -> records.add(new GroupRecord.Tombstone(groupId, key)));
    if (keys.isEmpty()) {
      // As in Kafka, a group that only stores offsets ends with a classic group's tombstone.
      for (RecordType type : kind.factory(GroupType.CLASSIC).recordTypes()) {
        records.add(new GroupRecord.Tombstone(groupId, type.key()));
      }
    }
    isDeleting = true;
    appends.begin(
        records,
        (error, now, effects) -> {
          isDeleting = false;
          if (WriteErrors.isInLog(error)) {
            keys.forEach(key -> log.replay(key, null));
            start(GroupType.CLASSIC, now, effects);
          }
          effects.reply(requestId, request.errorResponse(WriteErrors.toClient(error)));
        },
        out);
  }

  /** Returns the keys of all membership records, in the order that Kafka's loader requires. */
  private List<RecordKey> keysInDeletionOrder() {
    return log.keys().stream().sorted(kind.deletionOrder()).toList();
  }

  // ---- listing

  @Override
  public @Nullable Object listedState() {
    return isListed()
        ? new Version(protocol, protocol.statusVersion(), offsets.table().changes())
        : null;
  }

  @Override
  public Optional<GroupStatus> listingEntry() {
    return isListed() ? Optional.of(protocol.status()) : Optional.empty();
  }

  private boolean isListed() {
    return exists() && !isDeleting && !isStopped;
  }

  // ---- timers, tasks and events

  @Override
  public Effects onTimer(Moment now) {
    Effects out = new Effects();
    if (!isStopped && !isChanging()) {
      protocol.onTimer(now, out);
    }
    return finish(now, out);
  }

  @Override
  public Effects onTaskCompleted(CoordinatorTask task, @Nullable Object result, Moment now) {
    Effects out = new Effects();
    if (!isDeleting) {
      protocol.onTaskCompleted(task, result, now, out);
    }
    return retryDeferred(now, out);
  }

  /** Deletes expired offsets, and the group itself if it has no members and no offsets left. */
  @Override
  public Effects expire(Moment now) {
    Effects out = new Effects();
    if (!isStopped && !isDeleting) {
      List<GroupRecord> expired = offsets.expired(protocol, now.expiryTimeMs());
      logExpiration(expired);
      if (isUnused() && expired.size() == offsets.tombstonesForAll().size()) {
        appendDeletion(Effects.NO_REQUEST, new Delete(groupId), out);
      } else {
        appendIfAny(expired, out);
      }
    }
    return out;
  }

  private void logExpiration(List<GroupRecord> tombstones) {
    if (!tombstones.isEmpty()) {
      String group = "group " + Excerpts.quote(groupId);
      List<TopicPartition> partitions =
          tombstones.stream().map(it -> ((GroupRecord.OffsetTombstone) it).partition()).toList();
      kind.environment()
          .events()
          .accept(
              group,
              "Deleting offsets of %s that have expired (offsets.retention.minutes) or whose topic was deleted: %s"
                  .formatted(group, Excerpts.list(partitions)));
    }
  }

  @Override
  public boolean hasSomethingToExpire(Moment now) {
    return (isUnused() && offsets.table().isEmpty())
        || !offsets.expired(protocol, now.expiryTimeMs()).isEmpty();
  }

  private boolean isUnused() {
    return exists() && isDormant() && protocol.expiresWhenEmpty();
  }

  /**
   * Deletes the offsets of deleted topics, or applies or discards the offsets of a transaction that
   * has ended.
   */
  @Override
  public Effects onEvent(CoordinatorEvent event, Moment now) {
    Effects out = new Effects();
    switch (event) {
      case CoordinatorEvent.TopicsDeleted(Set<String> topics) -> {
        if (!isStopped && !isDeleting) {
          appendIfAny(offsets.tombstonesForTopics(topics), out);
        }
      }
      case CoordinatorEvent.PartitionsAdded(Map<Uuid, Integer> previousCounts) -> {
        if (!isStopped && !isDeleting) {
          appendIfAny(startsOfAddedPartitions(previousCounts, now.wallClockMs()), out);
        }
      }
      case CoordinatorEvent.TransactionEnded(long producerId, boolean committed) ->
          offsets.table().end(producerId, committed);
    }
    return out;
  }

  @Override
  public boolean isAffectedBy(CoordinatorEvent event) {
    return switch (event) {
      case CoordinatorEvent.TopicsDeleted(Set<String> topics) ->
          !offsets.tombstonesForTopics(topics).isEmpty();
      case CoordinatorEvent.PartitionsAdded(Map<Uuid, Integer> previousCounts) ->
          !startsOfAddedPartitions(previousCounts, 0).isEmpty();
      case CoordinatorEvent.TransactionEnded(long producerId, boolean _) ->
          offsets.table().hasPending(producerId);
    };
  }

  private List<GroupRecord> startsOfAddedPartitions(Map<Uuid, Integer> counts, long wallClockMs) {
    Map<TopicPartition, CommittedOffset> starts =
        AddedPartitions.starts(
            counts,
            context.offsets(),
            protocol::consumesByOffsets,
            context.metadata(),
            wallClockMs);
    appends.forEachOffset((partition, _) -> starts.remove(partition));
    // A link stops copying the offsets of a group once anything else has changed them.
    if (state() == GroupState.EMPTY) {
      starts.keySet().removeIf(this::isMirrored);
    }
    return starts.entrySet().stream()
        .<GroupRecord>map(it -> new GroupRecord.OffsetStored(groupId, it.getKey(), it.getValue()))
        .toList();
  }

  private boolean isMirrored(TopicPartition partition) {
    Mirror mirror = context.metadata().topics().mirror(partition.topic());
    return mirror != null && mirror.state().followsSource();
  }

  private void appendIfAny(List<GroupRecord> records, Effects out) {
    if (!records.isEmpty()) {
      appends.begin(records, (_, _, _) -> {}, out);
    }
  }

  @Override
  public Effects stop() {
    Effects out = new Effects();
    isStopped = true;
    protocol.stop(Errors.NOT_COORDINATOR, out);
    return out;
  }

  /** Checks the invariants that must hold between calls. For tests. */
  public void checkInvariants() {
    protocol.checkInvariants();
    offsets.table().checkInvariants();
  }

  private final class Context implements GroupContext {

    @Override
    public String groupId() {
      return groupId;
    }

    @Override
    public boolean exists() {
      return Group.this.exists();
    }

    @Override
    public GroupConfig coordinatorConfig() {
      return kind.environment().config();
    }

    @Override
    public EffectiveGroupConfig config() {
      return kind.environment().groupConfigs().of(groupId);
    }

    @Override
    public MetadataImage metadata() {
      return kind.environment().metadata().get();
    }

    @Override
    public Map<String, ? extends Map<Integer, CommittedOffset>> offsets() {
      return offsets.table().all();
    }

    @Override
    public long storedBytes() {
      return log.sizeBytes();
    }

    @Override
    public void write(RecordKey key, RecordValue value) {
      log.write(key, value);
      protocol.replay(key, value);
    }

    @Override
    public void delete(RecordKey key) {
      if (log.contains(key)) {
        log.write(key, null);
        protocol.replay(key, null);
      }
    }

    @Override
    public void writeOffset(TopicPartition partition, CommittedOffset offset) {
      log.add(new GroupRecord.OffsetStored(groupId, partition, offset));
    }

    @Override
    public <R extends Message> void reply(long requestId, GroupRequest<R> request, R response) {
      log.afterWrites((error, _, out) ->
          out.reply(
              requestId,
              error == Errors.NONE
                  ? response
                  : request.errorResponse(WriteErrors.toClient(error))));
    }

    @Override
    public void afterWrites(Completion completion) {
      log.afterWrites(completion);
    }

    @Override
    public void writeSnapshot(
        RecordKey key, RecordValue value, Completion completion, Effects out) {
      snapshotsInFlight++;
      appends.begin(
          List.of(new GroupRecord.Stored(groupId, key, value)),
          (error, now, effects) -> {
            snapshotsInFlight--;
            if (WriteErrors.isInLog(error)) {
              log.replay(key, value);
            }
            completion.completed(error, now, effects);
          },
          out);
    }

    @Override
    public void convert(
        GroupType type, Map<RecordKey, RecordValue> records, Moment now, Effects out) {
      protocol.stop(Errors.REBALANCE_IN_PROGRESS, out);
      keysInDeletionOrder().forEach(key -> log.write(key, null));
      records.forEach(log::write);
      start(type, now, out);
    }

    @Override
    public void logRebalance(String cause) {
      kind.environment()
          .events()
          .accept(
              "rebalances",
              "Group %s is rebalancing because %s".formatted(Excerpts.quote(groupId), cause));
    }

    @Override
    public String wrongTypeMessage(GroupType expected) {
      return "Group %s is not a %s group.".formatted(groupId, expected.protocolName());
    }
  }
}
