package io.milena.share.state;

import io.milena.share.ResendState;
import io.milena.share.ResendStep;
import io.milena.share.SharePartitionKey;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Utils;

/**
 * Expresses a {@link ResendStep} as share state, which is already replicated, fenced, backed up and
 * deleted with its topic. A sent offset is complete, and a claimed one is due when its claim ends.
 *
 * @param before the state of each of the step's offsets, in their order
 * @param changes the ranges to write
 */
public record ResendMarks(List<ResendState> before, List<StateRange> changes) {

  /** The time after which a claim without a result counts as unconfirmed. */
  static final long CLAIM_MS = 120_000;

  /** Returns the key of a step's state. No group can reach it, since its partition is negative. */
  public static SharePartitionKey keyOf(ResendStep step, Uuid topicId) {
    String kind = step.isOfLetters() ? "\0letters " : "\0records ";
    return new SharePartitionKey(
        kind + UUID.nameUUIDFromBytes(Utils.utf8(step.group())), topicId, -1 - step.partition());
  }

  /** Decides a step. */
  public static ResendMarks of(ShareState stored, ResendStep step, long nowMs) {
    NavigableMap<Long, ResendState> states = new TreeMap<>();
    step.offsets().forEach(offset -> states.put(offset, ResendState.NEW));
    for (StateRange range : stored.ranges()) {
      states
          .subMap(range.firstOffset(), true, range.lastOffset(), true)
          .replaceAll((_, _) -> stateOf(range, nowMs));
    }
    return new ResendMarks(
        step.offsets().stream().map(offset -> Objects.requireNonNull(states.get(offset))).toList(),
        states.entrySet().stream()
            .filter(each -> step.action().changes(each.getValue()))
            .map(each -> rangeOf(each.getKey(), step.action(), nowMs))
            .toList());
  }

  private static ResendState stateOf(StateRange range, long nowMs) {
    if (range.state().isComplete()) {
      return ResendState.SENT;
    }
    if (range.dueAtMs() == 0) {
      return ResendState.NEW;
    }
    return nowMs < range.dueAtMs() ? ResendState.SENDING : ResendState.UNCONFIRMED;
  }

  private static StateRange rangeOf(long offset, ResendStep.Action action, long nowMs) {
    return switch (action) {
      case CLAIM, RECLAIM ->
          new StateRange(offset, offset, DeliveryState.AVAILABLE, 1, nowMs + CLAIM_MS);
      case CONFIRM -> new StateRange(offset, offset, DeliveryState.ARCHIVED, 0, 0);
      case READ, RELEASE -> new StateRange(offset, offset, DeliveryState.AVAILABLE, 1, 0);
    };
  }
}
