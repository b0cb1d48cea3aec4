package io.milena.share.api;

import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.RequestContext;
import io.milena.replication.Replica;
import io.milena.share.AcquireLimits;
import io.milena.share.SharePartitionKey;
import io.milena.share.actor.Delivery;
import io.milena.share.actor.Waiter;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;

/**
 * Acquires the records of one ShareFetch request. It visits the partitions one after another,
 * because they share the request's limits. If none has a record or an error, it waits without a
 * thread until one of them wakes it. Its state is confined to the connection's network thread.
 */
final class SharePoll implements Waiter {

  /** The partitions that have records, and those that have an error. */
  record Result(
      Map<SharePartitionKey, Delivery> deliveries, Map<SharePartitionKey, ApiError> errors) {}

  /**
   * How long the request waits in total for partitions that have records but must renew their
   * leases first. Without this wait, a slow consumer would always find the lease of a rarely used
   * partition expired, and would fetch from another one for as long as that has records.
   */
  private static final int LEASE_WAIT_MS = 250;

  private final ShareAccess access;
  private final RequestContext context;
  private final ShareSession session;
  private final Result result = new Result(new LinkedHashMap<>(), new LinkedHashMap<>());
  private final CompletableFuture<Result> done = new CompletableFuture<>();
  private final SequencedSet<SharePartitionKey> unvisited;

  /** The unvisited partitions that have woken this request instead of another. */
  private final Set<SharePartitionKey> woken = new HashSet<>();

  private final MinBytes minBytes;
  private AcquireLimits limits;
  private ConnectionContext.@Nullable TimerTask timer;

  /** Ends the waits for leases. It starts with the first of them. */
  private ConnectionContext.@Nullable TimerTask leaseTimer;

  /** The partition that is renewing its lease. No partition is visited while it is set. */
  private @Nullable SharePartitionKey renewing;

  private boolean mayAwaitLease = true;
  private boolean isVisiting;
  private boolean mayWait;

  SharePoll(
      ShareAccess access,
      RequestContext context,
      ShareSession session,
      List<SharePartitionKey> partitions,
      AcquireLimits limits,
      int minBytes) {
    this.minBytes = new MinBytes(Math.min(minBytes, limits.maxBytes()));
    this.access = access;
    this.context = context;
    this.session = session;
    this.unvisited = new LinkedHashSet<>(partitions);
    this.limits = limits;
  }

  CompletableFuture<Result> start(int maxWaitMs) {
    mayWait = maxWaitMs > 0 && !unvisited.isEmpty() && !limits.isExhausted();
    if (mayWait) {
      timer = context.schedule(maxWaitMs, this::stopWaiting);
      context.onClose(this::stopWaiting);
    } else {
      minBytes.waive();
    }
    proceed();
    return done;
  }

  @Override
  public boolean isWaiting() {
    return !done.isDone();
  }

  @Override
  public boolean accepts(SharePartitionKey key, LongSupplier availableBytes) {
    return minBytes.offer(key, availableBytes);
  }

  @Override
  public void wake(SharePartitionKey key) {
    context.execute(() -> {
      if (done.isDone() || result.deliveries().containsKey(key)) {
        access.partitions().wakeNext(key);
      } else {
        woken.add(key);
        if (key.equals(renewing)) {
          renewing = null;
          unvisited.addFirst(key);
        } else {
          unvisited.add(key);
        }
        proceed();
      }
    });
  }

  private void stopWaiting() {
    mayWait = false;
    minBytes.waive();
    stopAwaitingLease();
  }

  private void stopAwaitingLease() {
    mayAwaitLease = false;
    renewing = null;
    proceed();
  }

  private void proceed() {
    if (renewing != null) {
      return;
    }
    unvisited.addAll(minBytes.takeDeclined());
    while (!isVisiting && !done.isDone() && !unvisited.isEmpty() && !limits.isExhausted()) {
      SharePartitionKey key = unvisited.removeFirst();
      if (!result.deliveries().containsKey(key) && !result.errors().containsKey(key)) {
        woken.remove(key);
        visit(key);
      }
    }
    boolean hasResult = !result.deliveries().isEmpty() || !result.errors().isEmpty();
    if (!isVisiting && !done.isDone() && (hasResult || !mayWait)) {
      if (timer != null) {
        timer.cancel();
      }
      if (leaseTimer != null) {
        leaseTimer.cancel();
      }
      done.complete(result);
      woken.forEach(access.partitions()::wakeNext);
    }
  }

  private void visit(SharePartitionKey key) {
    try {
      Replica replica = access.replica(context, key);
      CompletableFuture<Delivery> delivery = session.acquire(key, replica, limits, this);
      if (delivery == null) {
        mayWait = false;
        return;
      }
      isVisiting = true;
      var _ =
          delivery.whenCompleteAsync(
              (delivered, failure) -> {
                isVisiting = false;
                if (failure != null) {
                  result.errors().put(key, ApiError.fromThrowable(failure));
                } else if (!delivered.ranges().isEmpty()) {
                  add(key, replica, delivered);
                } else if (delivered.renewsLease() && shouldAwaitLease()) {
                  awaitLease(key);
                }
                proceed();
              },
              context::execute);
    } catch (ApiException failure) {
      result.errors().put(key, ApiError.fromThrowable(failure));
    }
  }

  private boolean shouldAwaitLease() {
    // Otherwise the request has nothing to return yet, and waits for this partition anyway.
    boolean hasAlternative = !unvisited.isEmpty() || !result.deliveries().isEmpty();
    return mayAwaitLease && mayWait && hasAlternative;
  }

  private void awaitLease(SharePartitionKey key) {
    renewing = key;
    if (leaseTimer == null) {
      leaseTimer = context.schedule(LEASE_WAIT_MS, this::stopAwaitingLease);
    }
  }

  private void add(SharePartitionKey key, Replica replica, Delivery delivery) {
    result.deliveries().put(key, delivery);
    limits = delivery.remaining();
    session.rotate(key);
    int sizeBytes = delivery.records().sizeInBytes();
    replica.served().read(sizeBytes);
    access
        .lookup()
        .traffic()
        .read(
            replica.partition().topic(),
            context.clientId(),
            context.principal().getName(),
            context.clientAddress().getAddress(),
            sizeBytes);
  }
}
