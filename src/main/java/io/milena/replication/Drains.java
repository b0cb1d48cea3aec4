package io.milena.replication;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The {@linkplain Drain drains} that a replica has joined. It can join one before it learns that it
 * leads, so they outlast its roles.
 */
final class Drains {

  /** A drain, and the progress of this replica in it. */
  private static final class Draining {
    final Drain drain;

    boolean isReported;

    Draining(Drain drain) {
      this.drain = drain;
    }

    void report() {
      if (!isReported) {
        isReported = true;
        drain.onDrained();
      }
    }
  }

  private List<Draining> drains = List.of();

  boolean isEmpty() {
    return drains.isEmpty();
  }

  void add(Drain drain, long nowNanos) {
    drains =
        Stream.concat(
                drains.stream().filter(each -> each.drain.pauseNanos(nowNanos) > 0),
                Stream.of(new Draining(drain)))
            .toList();
  }

  /** Returns how long the longest drain still lasts, or 0. */
  long pauseNanos(long nowNanos) {
    if (drains.isEmpty()) {
      return 0;
    }
    long longest = 0;
    for (Draining draining : drains) {
      longest = Math.max(longest, draining.drain.pauseNanos(nowNanos));
    }
    if (longest == 0) {
      drains = List.of();
    }
    return longest;
  }

  /** Reports the drains in which the replica has no acknowledged record that a successor lacks. */
  void review(RoleState role, int leaderEpoch) {
    if (drains.isEmpty()) {
      return;
    }
    List<Draining> remaining = new ArrayList<>();
    for (Draining draining : drains) {
      if (leaderEpoch < draining.drain.leaderEpoch) {
        remaining.add(draining);
      } else if (role instanceof Leading leading) {
        remaining.add(draining);
        if (leading.canHandOverTo(draining.drain.successor)) {
          draining.report();
        }
      } else {
        draining.report(); // This replica will acknowledge nothing in that epoch.
      }
    }
    drains = remaining;
  }
}
