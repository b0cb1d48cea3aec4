package io.milena.broker.group;

import io.milena.broker.coordinator.Moment;
import java.util.List;
import java.util.stream.Stream;

/** The causes of a group's most recent rebalances on this coordinator. */
public final class RebalanceHistory {

  private List<GroupStatus.Cause> causes = List.of();

  /**
   * Logs and records the start of a rebalance, with a cause such as "billing-1 at 10.0.0.7 joined".
   */
  public void add(GroupContext group, String cause, Moment now) {
    group.logRebalance(cause);
    prepend(cause, now);
  }

  private void prepend(String cause, Moment now) {
    causes =
        Stream.concat(Stream.of(new GroupStatus.Cause(now.wallClockMs(), cause)), causes.stream())
            .limit(GroupStatus.REBALANCE_HISTORY_SIZE)
            .toList();
  }

  /** Replaces the latest cause, because another change has become part of the same rebalance. */
  public void amend(String cause, Moment now) {
    causes = causes.stream().skip(1).toList();
    prepend(cause, now);
  }

  /** Returns the causes, newest first. */
  public List<GroupStatus.Cause> causes() {
    return causes;
  }
}
