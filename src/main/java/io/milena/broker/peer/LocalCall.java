package io.milena.broker.peer;

import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.Caller;
import io.milena.network.handler.RequestContext;
import io.milena.network.protocol.RequestRules;
import io.milena.security.Authorizer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * The context of a request that is passed to a local handler without a connection. Its tasks run
 * one at a time, as they would on a network thread.
 */
public final class LocalCall implements RequestContext {

  private static final AtomicLong NEXT_ID = new AtomicLong(Long.MAX_VALUE / 2);

  private record Self(
      KafkaPrincipal principal, Authorizer authorizer, InetSocketAddress clientAddress)
      implements Caller {}

  /** The caller for the requests that a node makes itself, which has every permission. */
  public static final Caller THIS_NODE =
      new Self(
          KafkaPrincipal.ANONYMOUS,
          Authorizer.NONE,
          new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));

  /** Schedules delayed tasks. */
  @FunctionalInterface
  public interface Timers {
    TimerTask schedule(long delayMs, Runnable task);
  }

  /**
   * Charges partitions that are to be created or deleted to a quota. It may reject them only in
   * strict mode.
   */
  @FunctionalInterface
  public interface MutationQuota {
    boolean admits(int partitions, boolean isStrict);
  }

  private final RequestHeader header;
  private final Caller client;
  private final String listenerName;
  private final Executor executor;
  private final Timers timers;
  private final MutationQuota quota;
  private final long id = NEXT_ID.incrementAndGet();
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private boolean running;

  /**
   * Creates a call.
   *
   * @param client the caller whose permissions apply
   * @param listenerName the listener whose endpoints appear in the response
   * @param executor runs the handler and the stages that depend on it
   * @param quota the client's controller mutation quota
   */
  public LocalCall(
      RequestHeader header,
      Caller client,
      String listenerName,
      Executor executor,
      Timers timers,
      MutationQuota quota) {
    this.header = header;
    this.client = client;
    this.listenerName = listenerName;
    this.executor = executor;
    this.timers = timers;
    this.quota = quota;
  }

  /**
   * Invokes a handler. The returned stage completes on an executor thread with the handler's
   * response or failure.
   */
  public <T extends ApiMessage> CompletionStage<T> invoke(
      ApiHandler handler, ApiMessage request, Class<T> responseType) {
    CompletableFuture<T> result = new CompletableFuture<>();
    execute(() -> {
      try {
        // The data path has no names of clients, and should not pay for the check.
        if (header.apiKey() != ApiKeys.PRODUCE && header.apiKey() != ApiKeys.FETCH) {
          RequestRules.check(header, request);
        }
        handler
            .handle(this, request)
            .whenCompleteAsync(
                (value, failure) -> {
                  if (failure != null) {
                    result.completeExceptionally(Errors.maybeUnwrapException(failure));
                  } else {
                    result.complete(responseType.cast(value));
                  }
                },
                executor);
      } catch (RuntimeException failure) {
        result.completeExceptionally(failure);
      }
    });
    return result;
  }

  @Override
  public RequestHeader header() {
    return header;
  }

  @Override
  public KafkaPrincipal principal() {
    return client.principal();
  }

  @Override
  public boolean isNode() {
    return client.isNode();
  }

  @Override
  public Authorizer authorizer() {
    return client.authorizer().forRequest(header);
  }

  @Override
  public InetSocketAddress clientAddress() {
    return client.clientAddress();
  }

  @Override
  public Errors countMutations(int partitions, int strictSince) {
    return quota.admits(partitions, header.apiVersion() >= strictSince)
        ? Errors.NONE
        : Errors.THROTTLING_QUOTA_EXCEEDED;
  }

  @Override
  public long connectionId() {
    return id;
  }

  @Override
  public String listenerName() {
    return listenerName;
  }

  @Override
  public TimerTask schedule(long delayMs, Runnable task) {
    return timers.schedule(delayMs, () -> execute(task));
  }

  @Override
  public void execute(Runnable task) {
    synchronized (tasks) {
      tasks.add(task);
      if (running) {
        return;
      }
      running = true;
    }
    executor.execute(this::drain);
  }

  private void drain() {
    while (true) {
      Runnable next;
      synchronized (tasks) {
        next = tasks.poll();
        if (next == null) {
          running = false;
          return;
        }
      }
      next.run();
    }
  }

  @Override
  public void onClose(Runnable task) {
    // A local call has no connection that could close. It either completes or times out.
  }
}
