package io.milena.network;

import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.ClientSoftware;
import io.milena.network.handler.RequestContext;
import io.milena.network.handler.SaslAuthentication;
import io.milena.network.protocol.DecodedRequest;
import io.milena.network.transport.PooledBuffer;
import io.milena.security.Authorizer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/** An in-flight request of a Kafka API. */
final class Request extends InFlightRequest<ApiMessage> implements RequestContext {
  /** A smaller request is not counted in {@link NetworkLoop#requestHeap}, which has a lock. */
  private static final int UNCHARGED_HEAP_BYTES = 16 * 1024;

  final RequestHeader header;
  final ApiMessage body;

  /** See {@link DecodedRequest#hasLongText}. */
  final boolean hasLongText;

  /** The principal when the request started. Re-authentication affects only later requests. */
  private final KafkaPrincipal principal;

  private final Authorizer authorizer;
  private final boolean isNode;

  /** The size of the frame, excluding its size field. */
  final int sizeBytes;

  /** The throttle time caused by the partitions that this request created or deleted. */
  int throttleMs;

  /** The start time of the loop round that read the request. */
  final long readNanos;

  /** The round of the loop in which it was started. */
  final long round;

  private final AtomicReference<@Nullable PooledBuffer> memory = new AtomicReference<>();

  private String chargedTenant = "";
  private long chargedBytes;

  Request(Connection connection, RequestHeader header, DecodedRequest decoded, int sizeBytes) {
    super(connection);
    this.header = header;
    this.body = decoded.body();
    this.hasLongText = decoded.hasLongText();
    this.sizeBytes = sizeBytes;
    if (decoded.heapBytes() > UNCHARGED_HEAP_BYTES) {
      chargedTenant = connection.tenant();
      chargedBytes = decoded.heapBytes();
      connection.loop.requestHeap.add(chargedTenant, chargedBytes);
    }
    this.principal = connection.identity.principal();
    this.authorizer = connection.identity.authorizer().forRequest(header);
    this.isNode = connection.identity.isNode();
    this.readNanos = connection.loop.nowNanos();
    this.round = connection.loop.round();
  }

  /**
   * Calls the handler.
   *
   * @param views the buffer that the decoded body references, which is retained until the request
   *     completes, or null if it references none
   */
  void start(ApiHandler handler, @Nullable PooledBuffer views) {
    // Retain it first, because the handler's stage may complete and release it on another thread
    // immediately.
    retain(views);
    CompletableFuture<? extends ApiMessage> future;
    try {
      future = handler.handle(this, body).toCompletableFuture();
    } catch (RuntimeException e) {
      fail(e);
      return;
    } catch (Error e) {
      releaseBytes();
      throw e;
    }
    await(future);
  }

  /** Fails the request without calling its handler. See {@link #start}. */
  void reject(ApiException reason, @Nullable PooledBuffer views) {
    retain(views);
    fail(reason);
  }

  private void retain(@Nullable PooledBuffer views) {
    if (views != null) {
      memory.setPlain(views.retain());
    }
  }

  @Override
  public boolean isNode() {
    return isNode;
  }

  @Override
  boolean isProduce() {
    return header.apiKey() == ApiKeys.PRODUCE;
  }

  @Override
  void releaseBytes() {
    releaseRequestBytes();
    if (chargedBytes > 0) {
      connection.loop.requestHeap.release(chargedTenant, chargedBytes);
      chargedBytes = 0;
    }
  }

  @Override
  public RequestHeader header() {
    return header;
  }

  @Override
  public KafkaPrincipal principal() {
    return principal;
  }

  @Override
  public @Nullable SaslAuthentication saslAuthentication() {
    return connection.identity.sasl();
  }

  @Override
  public Authorizer authorizer() {
    return authorizer;
  }

  @Override
  public ClientSoftware clientSoftware() {
    return connection.software;
  }

  @Override
  public void clientSoftware(ClientSoftware software) {
    connection.software = software;
  }

  @Override
  public int fetchBytesMax() {
    return connection.throttle.fetchBytesMax(this);
  }

  @Override
  public Errors countMutations(int partitions, int strictSince) {
    return connection.throttle.countMutations(this, partitions, header.apiVersion() >= strictSince);
  }

  @Override
  public void releaseRequestBytes() {
    if (memory.get() != null) {
      PooledBuffer held = memory.getAndSet(null);
      if (held != null) {
        held.release();
      }
    }
  }

  @Override
  public String toString() {
    return header.apiKey().name
        + " v"
        + header.apiVersion()
        + " (correlation id "
        + header.correlationId()
        + ")";
  }
}
