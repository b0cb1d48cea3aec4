package io.milena.broker.group.heartbeat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.broker.group.GroupRecord;
import io.milena.broker.group.GroupRequest;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.RecordKey;
import io.milena.broker.group.VirtualGroup;
import io.milena.broker.group.heartbeat.MemberRecords.Current;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;

/**
 * Runs clients against one group in virtual time. For 40 s, requests and responses are lost,
 * duplicated and delayed, writes fail, and the coordinator moves. After another 40 s without
 * faults, the group must be stable. A subclass provides the clients and their invariants.
 *
 * @param <C> the type of the clients
 */
public abstract class HeartbeatSimulation<C extends HeartbeatSimulation.Client> {

  private static final int TICK_MS = 50;
  private static final int FAULTY_MS = 40_000;
  private static final int QUIET_MS = 40_000;

  /** Defects of a coordinator, which the simulation imitates from the outside. */
  public enum Bug {
    DOES_NOT_WAIT_FOR_REVOCATION,
    /** This applies only to streams groups. */
    IGNORES_PROCESS_IDS,
    FORGETS_REVOCATIONS_ON_LOAD,
    FORGETS_PREVIOUS_EPOCH_ON_LOAD,
    NEVER_EXPIRES_SESSIONS
  }

  /** A member of the group, which has at most one request in flight. */
  public abstract static class Client {
    boolean isAwaitingResponse;
    long nextRequestMs;
  }

  private record LateHeartbeat(GroupRequest<?> request, BooleanSupplier isOutdated) {}

  protected final Random random;
  protected final Bug bug;
  protected final List<C> clients = new ArrayList<>();
  private final VirtualGroup driver;
  private final List<LateHeartbeat> late = new ArrayList<>();
  private boolean isFaulty = true;

  /**
   * @param bug the planted bug, or null
   */
  protected HeartbeatSimulation(VirtualGroup driver, long seed, Bug bug) {
    this.driver = driver;
    this.random = new Random(new SplittableRandom(seed).nextLong());
    this.bug = bug;
  }

  /** Runs a simulation for each seed, and reports the seed of the first that fails. */
  public static void runSeeds(List<Long> seeds, LongFunction<HeartbeatSimulation<?>> simulations) {
    for (long seed : seeds) {
      try {
        simulations.apply(seed).run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
    }
  }

  /** Asserts that one of the first 200 seeds violates an invariant. */
  public static void assertCaught(LongFunction<HeartbeatSimulation<?>> simulations) {
    assertThatThrownBy(
            () -> LongStream.range(0, 200).forEach(seed -> simulations.apply(seed).run()))
        .isInstanceOf(AssertionError.class);
  }

  /** Randomly starts and stops clients, and changes topics and settings. */
  protected abstract void disturb();

  /** Provides what the group needs in order to converge. */
  protected abstract void onFaultsEnded();

  /** Lets a client work between its requests. */
  protected void work(C client) {}

  protected abstract GroupRequest<?> nextRequest(C client);

  /**
   * Passes a response to a client, or a connection failure if it is null.
   *
   * @return the time until the client's next request
   */
  protected abstract int receive(C client, Message response);

  /**
   * Returns the condition under which a copy of a heartbeat may arrive late. Heartbeats have no
   * sequence numbers, so no coordinator can recognize an overtaken one unless its epoch is
   * outdated.
   */
  protected abstract BooleanSupplier isOutdated(C sender, GroupRequest<?> heartbeat);

  /** Checks the invariants that hold at all times. */
  protected abstract void checkOwners();

  /** Checks the final assignment of a group that has members. */
  protected abstract void checkConvergence();

  /** Returns true with a probability of 1/count, but never after the faults have ended. */
  protected final boolean oneIn(int count) {
    return isFaulty && random.nextInt(count) == 0;
  }

  protected final boolean isFaulty() {
    return isFaulty;
  }

  private void run() {
    while (driver.nowMs < FAULTY_MS) {
      disturb();
      if (oneIn(100)) {
        driver.move(random.nextBoolean(), this::load);
      }
      tick();
    }
    isFaulty = false;
    onFaultsEnded();
    while (driver.nowMs < FAULTY_MS + QUIET_MS) {
      tick();
    }
    assertThat(driver.group.state())
        .isEqualTo(clients.isEmpty() ? GroupState.EMPTY : GroupState.STABLE);
    if (!clients.isEmpty()) {
      assertThat(driver.group.listingEntry().orElseThrow().members()).hasSameSizeAs(clients);
      checkConvergence();
    }
  }

  private List<GroupRecord> load(List<GroupRecord> records) {
    Collections.shuffle(records, random);
    records.replaceAll(record ->
        record instanceof GroupRecord.Stored(String group, RecordKey key, Current<?> current)
            ? new GroupRecord.Stored(group, key, withBug(current))
            : record);
    return records;
  }

  private <T> Current<T> withBug(Current<T> record) {
    CurrentAssignment<T> stored = record.assignment();
    return new Current<>(
        record.codec(),
        new CurrentAssignment<>(
            stored.epoch(),
            bug == Bug.FORGETS_PREVIOUS_EPOCH_ON_LOAD ? 0 : stored.previousEpoch(),
            stored.state(),
            stored.assigned(),
            bug == Bug.FORGETS_REVOCATIONS_ON_LOAD ? Map.of() : stored.revoking()));
  }

  private void tick() {
    if (bug == Bug.NEVER_EXPIRES_SESSIONS) {
      driver.nowMs += TICK_MS;
    } else {
      driver.advance(TICK_MS);
    }
    for (C client : clients) {
      work(client);
      if (!client.isAwaitingResponse && client.nextRequestMs <= driver.nowMs) {
        send(client, nextRequest(client));
      }
    }
    deliverLateHeartbeat();
    boolean hasMore = true;
    while (hasMore && !oneIn(2)) {
      hasMore =
          driver.completeAppend(
              oneIn(25)
                  ? Errors.NOT_ENOUGH_REPLICAS
                  : oneIn(25) ? Errors.REQUEST_TIMED_OUT : Errors.NONE);
    }
    checkOwners();
  }

  private void send(C client, GroupRequest<?> request) {
    Consumer<Message> respond =
        response -> {
          client.isAwaitingResponse = false;
          if (clients.contains(client)) {
            client.nextRequestMs = driver.nowMs + receive(client, oneIn(8) ? null : response);
          }
        };
    client.isAwaitingResponse = true;
    if (request instanceof HeartbeatRequest<?> heartbeat) {
      if (oneIn(10)) {
        driver.send(request, _ -> {});
      }
      if (oneIn(10) && !heartbeat.createsGroup()) {
        late.add(new LateHeartbeat(request, isOutdated(client, request)));
      }
    }
    if (oneIn(10)) {
      respond.accept(null);
    } else {
      driver.send(request, respond);
    }
  }

  private void deliverLateHeartbeat() {
    if (!late.isEmpty() && oneIn(2)) {
      int index = random.nextInt(late.size());
      if (late.get(index).isOutdated().getAsBoolean()) {
        driver.send(late.remove(index).request(), _ -> {});
      }
    }
  }
}
