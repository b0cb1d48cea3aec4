package io.milena.sql.http;

import io.milena.http.HttpFailure;
import io.milena.network.handler.Caller;
import io.milena.sql.http.RelayMessage.Poll;
import io.milena.sql.http.RelayMessage.Request;
import java.net.InetAddress;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/** A SQL server that polls this node, and its calls in progress. This class is thread-safe. */
final class ConnectedServer {

  private final Poll registration;
  private final Handoff<RelayMessage> requests = new Handoff<>();
  private final Map<UUID, RelayedCall> calls = new ConcurrentHashMap<>();
  private volatile Caller latestPoll;
  private CompletableFuture<Boolean> nextPoll = new CompletableFuture<>();
  private volatile boolean isClosed;

  ConnectedServer(Poll registration, Caller caller) {
    this.registration = registration;
    this.latestPoll = caller;
  }

  Poll registration() {
    return registration;
  }

  KafkaPrincipal principal() {
    return latestPoll.principal();
  }

  InetAddress address() {
    return latestPoll.clientAddress().getAddress();
  }

  /**
   * Returns whether this server may receive a user's requests. It may if it can already act as that
   * user, so a user who registers a server gains nothing.
   */
  boolean mayActAs(KafkaPrincipal user) {
    return principal().equals(user)
        || latestPoll.allows(AclOperation.CREATE_TOKENS, ResourceType.USER, user.toString());
  }

  /** Records a poll, and returns a future that the next poll completes with true. */
  synchronized CompletableFuture<Boolean> recordPoll(Caller caller) {
    latestPoll = caller;
    nextPoll.complete(true);
    nextPoll = new CompletableFuture<>();
    return nextPoll;
  }

  /** Returns the next request. To stop waiting, the caller completes the future itself. */
  CompletableFuture<RelayMessage> nextRequest() {
    return requests.take();
  }

  /** Queues a request for the server. */
  RelayedCall submit(Request request) {
    RelayedCall call = new RelayedCall();
    calls.put(request.id(), call);
    var _ =
        call.ended()
            .thenRun(() -> {
              calls.remove(request.id());
              requests.remove(request);
            });
    if (isClosed) {
      call.abort(disconnected());
    } else {
      requests.put(request);
    }
    return call;
  }

  @Nullable RelayedCall call(UUID id) {
    return calls.get(id);
  }

  /** Aborts all calls. */
  void close() {
    isClosed = true;
    calls.values().forEach(call -> call.abort(disconnected()));
  }

  private static HttpFailure disconnected() {
    return new HttpFailure(
        502,
        50200,
        "the SQL server has disconnected, and may or may not have executed the request: see"
            + " 'bin/milena sql status' on its machine");
  }
}
