package io.milena.broker;

import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.RequestContext;
import io.milena.security.Authorizer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * A connection without a network. Requests and responses pass through their codec in the requested
 * version, so a message that cannot be serialized fails the test. The test controls the time.
 */
public final class TestConnection {

  private final String listener;
  private final List<Timer> timers = new ArrayList<>();
  private long nowMs;
  private int releases;
  private boolean mayBeClosed;
  private boolean closed;
  private Authorizer authorizer = Authorizer.NONE;
  private KafkaPrincipal principal = KafkaPrincipal.ANONYMOUS;

  public TestConnection(String listener) {
    this.listener = listener;
  }

  public static TestConnection onInsideListener() {
    return new TestConnection(DirectMetadata.LISTENER);
  }

  private static final class Timer implements ConnectionContext.TimerTask {
    private final long dueMs;
    private final Runnable task;
    private boolean over;

    Timer(long dueMs, Runnable task) {
      this.dueMs = dueMs;
      this.task = task;
    }

    @Override
    public void cancel() {
      over = true;
    }

    void runIfDue(long nowMs) {
      if (!over && dueMs <= nowMs) {
        over = true;
        task.run();
      }
    }
  }

  /** Sets the authorizer for subsequent requests. */
  public TestConnection with(Authorizer newest) {
    authorizer = newest;
    return this;
  }

  /** Sets the principal for subsequent requests. */
  public TestConnection as(KafkaPrincipal newest) {
    principal = newest;
    return this;
  }

  /** Advances the time and runs the timers that become due. */
  public void advance(long ms) {
    nowMs += ms;
    List.copyOf(timers).forEach(timer -> timer.runIfDue(nowMs));
  }

  /** Returns how many times a handler has released a request's buffer. */
  public int releases() {
    return releases;
  }

  /** Allows handlers to close the connection. Without this call, closing it fails the test. */
  public void mayBeClosed() {
    mayBeClosed = true;
  }

  public boolean isClosed() {
    return closed;
  }

  /** Returns the number of timers that have neither run nor been cancelled. */
  public long pendingTimers() {
    return timers.stream().filter(timer -> !timer.over).count();
  }

  /** Sends a request that must complete immediately and returns the response. */
  public <R extends ApiMessage> R send(ApiHandler handler, int version, ApiMessage request) {
    CompletionStage<R> stage = sendAsync(handler, version, request);
    if (!stage.toCompletableFuture().isDone()) {
      throw new AssertionError("no response yet to " + request);
    }
    return stage.toCompletableFuture().join();
  }

  /** Sends a request and returns a stage that completes with the response. */
  @SuppressWarnings("unchecked")
  public <R extends ApiMessage> CompletionStage<R> sendAsync(
      ApiHandler handler, int version, ApiMessage request) {
    short v = (short) version;
    ApiKeys api = handler.api();
    ApiMessage decoded = api.messageType.newRequest();
    decoded.read(MessageUtil.toByteBufferAccessor(request, v), v);
    return handler
        .handle(context(api, v), decoded)
        .thenApply(response -> {
          ApiMessage written = api.messageType.newResponse();
          written.read(MessageUtil.toByteBufferAccessor(response, v), v);
          return (R) written;
        });
  }

  private RequestContext context(ApiKeys api, short version) {
    return new RequestContext() {
      private final RequestHeader header = new RequestHeader(api, version, "client-7", 1);

      @Override
      public RequestHeader header() {
        return header;
      }

      @Override
      public InetSocketAddress clientAddress() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), 40_000);
      }

      @Override
      public long connectionId() {
        return 1;
      }

      @Override
      public KafkaPrincipal principal() {
        return principal;
      }

      @Override
      public Authorizer authorizer() {
        return authorizer;
      }

      @Override
      public String listenerName() {
        return listener;
      }

      @Override
      public TimerTask schedule(long delayMs, Runnable task) {
        Timer timer = new Timer(nowMs + delayMs, task);
        timers.add(timer);
        return timer;
      }

      @Override
      public void execute(Runnable task) {
        task.run();
      }

      @Override
      public void attach(Attachment attachment) {
        // This connection never closes, so the attachment is never notified.
      }

      @Override
      public void onClose(Runnable task) {}

      @Override
      public void releaseRequestBytes() {
        releases++;
      }

      @Override
      public void closeConnection(String reason) {
        if (!mayBeClosed) {
          throw new AssertionError("connection closed: " + reason);
        }
        closed = true;
      }
    };
  }
}
