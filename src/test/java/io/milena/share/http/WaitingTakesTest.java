package io.milena.share.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.share.relay.GroupTopic;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** Tests that waiting takes are resumed one at a time, and that no report of jobs is lost. */
class WaitingTakesTest {

  private static final GroupTopic QUEUE = new GroupTopic("group", new Uuid(1, 1));

  private final List<Runnable> timers = new ArrayList<>();
  private final List<String> resumed = new ArrayList<>();
  private final WaitingTakes takes = new WaitingTakes((_, task) -> timers.add(task));

  private WaitingTakes.Take add(String name) {
    takes.add(QUEUE);
    return partition -> resumed.add(name + "@" + partition);
  }

  private WaitingTakes.Take addWaiting(String name) {
    WaitingTakes.Take take = add(name);
    takes.await(QUEUE, take, takes.beginRound(QUEUE), false);
    return take;
  }

  @Test
  void resumesOnlyTheOldestTakeWhichKeepsItsPlace() {
    WaitingTakes.Take first = addWaiting("first");
    addWaiting("second");

    takes.wake(QUEUE.partition(3));
    takes.await(QUEUE, first, takes.beginRound(QUEUE), true);
    takes.wake(QUEUE.partition(4));
    takes.wakeNext(QUEUE);

    assertThat(resumed).containsExactly("first@3", "first@4", "second@-1");
    assertThat(takes.cancel(QUEUE, first)).isFalse();
  }

  @Test
  void reportDuringARoundRepeatsThatRound() {
    WaitingTakes.Take take = add("take");
    long round = takes.beginRound(QUEUE);

    takes.wake(QUEUE.partition(0));
    takes.await(QUEUE, take, round, false);

    assertThat(resumed).containsExactly("take@-1");
  }

  @Test
  void queueIsPolledOnceHoweverManyTakesWait() {
    for (String name : List.of("first", "second", "third")) {
      addWaiting(name);
      takes.pollAfter(QUEUE, WaitingTakes.POLL);
    }

    timers.forEach(Runnable::run);

    assertThat(resumed).containsExactly("first@-1");
  }
}
