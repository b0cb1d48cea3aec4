package io.milena.network;

import io.milena.common.DiskTasks;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.ConnectionContext.TimerTask;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApi;
import io.milena.network.handler.PrivateResponse;
import io.milena.network.peer.NodeAuthentication;
import io.milena.network.peer.ServedVersions;
import io.milena.network.sasl.AuthenticationSession;
import io.milena.network.sasl.ClientEndpoint;
import io.milena.network.sasl.ListenerAuthenticator;
import io.milena.network.transport.BufferPool;
import io.milena.network.transport.FrameReader;
import io.milena.network.transport.OutputQueue;
import io.milena.network.transport.PooledBuffer;
import io.milena.network.transport.TlsFailure;
import io.milena.network.transport.TlsHandshake;
import io.milena.network.transport.TlsTransport;
import io.milena.network.transport.Transport;
import io.milena.security.Authorizer;
import io.milena.security.PrincipalPlugin;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.resource.Resource;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client connection, which reads requests and writes the responses in request order. It is
 * confined to one event loop: every method except the constructor runs on that loop's thread.
 *
 * <p>The socket is not read while a complete frame is waiting for earlier requests or the peer is
 * not reading its responses. This bounds the buffered data; see {@link FrameReader}.
 *
 * <p>As in Kafka, requests are processed one at a time, with two exceptions. A Produce request may
 * start while only Produce requests are in flight, because producers rely on pipelining. A one-way
 * inter-node request may start while any request is in flight.
 */
final class Connection {
  /** The maximum number of in-flight Produce requests per connection. Further ones are not read. */
  static final int IN_FLIGHT_MAX = 128;

  /** The read size while the node's request memory is exhausted. */
  static final int EXHAUSTED_READ_BYTES = 16 * 1024;

  /**
   * A waiting request smaller than this is copied, so that it does not retain the shared read
   * buffer.
   */
  private static final int COPY_BYTES_MAX = 16 * 1024;

  /**
   * The number of consecutive writable events without progress after which a file region is
   * considered truncated.
   */
  private static final int STALLED_WRITES_MAX = 16;

  /** The authentication timeout, which equals Kafka's default request timeout. */
  private static final long AUTHENTICATION_MS_MAX = 30_000;

  /**
   * The TLS handshake timeout. A handshake takes milliseconds, or seconds if thousands arrive at
   * once.
   */
  static final long HANDSHAKE_MS_MAX = 30_000;

  /**
   * The delay before closing after a failed TLS handshake. Closing with unread data resets the
   * connection, which could discard the alert before the client reads it.
   */
  private static final long CLOSE_DELAY_MS = 100;

  /** How long a shared connection waits for a blocked send before it is closed. */
  private static final long BLOCKED_SEND_MS_MAX = 100;

  private static final Logger log = LoggerFactory.getLogger("io.milena.network");

  final NetworkLoop loop;
  final long id;
  final InetSocketAddress peer;
  final ListenAddress listener;

  /**
   * The principal from SASL or the client certificate, or the one on whose behalf a node forwards
   * requests.
   */
  KafkaPrincipal principal = KafkaPrincipal.ANONYMOUS;

  /**
   * The client's address. It is the peer's, unless a node is forwarding another client's requests.
   */
  InetSocketAddress client;

  /** Decides the principal's permissions. */
  Authorizer authorizer;

  /** Whether the peer is a node of this cluster. */
  private boolean isNode;

  /** The SASL session, or null if the listener does not use SASL. */
  final @Nullable AuthenticationSession authentication;

  /** Closes the connection if it does not authenticate in time. Null once it has. */
  private @Nullable TimerTask authenticationTimeout;

  /** The pool for frames that are incomplete or waiting to be processed. */
  private BufferPool pool;

  private final Transport transport;
  private final SelectionKey key;
  private final ArrayDeque<InFlightRequest<?>> inFlight = new ArrayDeque<>();
  private final FrameReader frames;
  private final OutputQueue output = new OutputQueue();

  /**
   * The disk task that is sending file regions, or null. Until it completes with the number of
   * bytes written, the transport and the output queue belong to it.
   */
  private @Nullable CompletableFuture<Long> sending;

  /** State that a handler has attached for later requests. */
  ConnectionContext.@Nullable Attachment attachment;

  /** Enforces the client quotas. */
  final Throttle throttle;

  /** Whether the TLS handshake is in progress. */
  private boolean handshaking;

  /** Whether the first request is still to come. Used only on listeners without SASL. */
  private boolean awaitsFirstRequest = true;

  private boolean awaitingMemory;
  private boolean draining;
  private boolean closed;
  private boolean dirty;
  private boolean lastProduceWaited;
  private int stalledWrites;
  private final long acceptedNanos;
  private long lastActiveNanos;

  Connection(
      NetworkLoop loop,
      long id,
      InetSocketAddress peer,
      ListenAddress listener,
      Transport transport,
      SelectionKey key) {
    this.loop = loop;
    this.id = id;
    this.peer = peer;
    this.client = peer;
    this.authorizer = loop.guard.authorizer().forListener(listener.listenerName());
    this.listener = listener;
    this.transport = transport;
    this.key = key;
    ListenerAuthenticator authenticator = listener.security().authenticator();
    if (authenticator == null) {
      this.authentication = null;
      this.pool = loop.pool;
      this.frames = FrameReader.ofRequests(pool, loop.config.requestMaxBytes());
    } else {
      this.authentication = authenticator.begin(this::endpoint);
      this.pool = loop.unauthenticatedPool;
      this.frames = FrameReader.beforeAuthentication(pool, authentication.frameMaxBytes());
      this.authenticationTimeout =
          loop.schedule(AUTHENTICATION_MS_MAX, this::onAuthenticationTimeout);
    }
    this.lastActiveNanos = loop.nowNanos();
    this.acceptedNanos = lastActiveNanos;
    this.throttle = new Throttle(this, loop);
  }

  /** Starts the TLS handshake, which may also authenticate the peer. */
  void handshake(TlsTransport tls) {
    handshaking = true;
    Optional.ofNullable(loop.guard.nodes()).ifPresent(tls::expectNodes);
    TimerTask tooLate =
        loop.schedule(
            HANDSHAKE_MS_MAX,
            () -> {
              if (!closed) {
                reject("no complete TLS handshake within %d ms".formatted(HANDSHAKE_MS_MAX));
              }
            });
    TlsHandshake.begin(
        tls,
        key,
        loop,
        loop.handshakes,
        failure -> {
          tooLate.cancel();
          if (failure == null) {
            handshaking = false;
            if (authentication == null && listener.security().principals() == null) {
              principal = tls.principal(peer.getAddress());
            }
            updateInterest();
          } else if (failure instanceof EOFException && failure.getMessage() == null) {
            // The peer sent nothing, as a port probe does.
            close();
          } else {
            loop.metrics.malformed.increment();
            warn(TlsFailure.ofClient(failure));
            key.interestOps(0);
            loop.schedule(CLOSE_DELAY_MS, this::close);
          }
        });
  }

  boolean isClosed() {
    return closed;
  }

  boolean isOpenSince(long nanos) {
    return acceptedNanos - nanos <= 0;
  }

  boolean isIdleSince(long nanos) {
    return inFlight.isEmpty() && lastActiveNanos - nanos <= 0;
  }

  void onReady() {
    try {
      if (!key.isValid()) {
        close();
        return;
      }
      if (sending != null) {
        key.interestOps(0);
        return;
      }
      int pending = transport.hasPendingReads() ? SelectionKey.OP_READ : 0;
      int ready = (key.readyOps() | pending) & key.interestOps();
      if ((ready & SelectionKey.OP_WRITE) != 0) {
        onWritable();
      }
      if ((ready & SelectionKey.OP_READ) != 0 && !closed && sending == null) {
        onReadable();
      }
    } catch (IOException e) {
      // A reset or broken pipe is a normal way for a peer to disconnect.
      log.debug("Connection {} from {} ended: {}", id, peer, e.getMessage());
      close();
    } catch (RuntimeException | Error e) {
      // Catch Errors too, so that the loop's other connections are not affected.
      failed("processing its requests", e);
      close();
    }
  }

  private void onReadable() throws IOException {
    boolean exhausted = pool.isExhausted();
    if (exhausted && !inFlight.isEmpty()) {
      awaitMemory();
      return;
    }
    long count =
        frames.read(
            transport,
            loop.readBuffer(),
            exhausted ? EXHAUSTED_READ_BYTES : NetworkLoop.READ_BUFFER_BYTES,
            frames.isGathering() && mayStartNext());
    if (count < 0) {
      onEnd();
      return;
    }
    if (count == 0) {
      // TLS may have buffered another whole record, which the selector does not report.
      updateInterest();
      return;
    }
    loop.metrics.bytesIn.add(count);
    lastActiveNanos = loop.nowNanos();
    serve();
    flush();
    updateInterest();
  }

  /** Handles the end of the stream, and logs a warning if it falls within a frame. */
  private void onEnd() {
    if (frames.isEmpty() || frames.isWhole()) {
      close();
    } else {
      reject(frames.describePartialFrame());
    }
  }

  /** Starts the received requests that may be started, and retains the rest. */
  private void serve() {
    try {
      while (frames.hasNext() && mayStartNext()) {
        start(frames.memory(), frames.frameFrom(), frames.frameBytes());
        if (closed) {
          return;
        }
        frames.advance();
      }
    } catch (MalformedFrameException e) {
      reject(String.valueOf(e.getMessage()));
      return;
    }
    if (!frames.keep()) {
      awaitMemory();
    }
  }

  /**
   * Returns whether the next frame may be started. A frame that is too short for an API key is
   * started so that it is rejected.
   */
  private boolean mayStartNext() {
    if (authentication != null && !authentication.isDone() && !inFlight.isEmpty()) {
      return false;
    }
    return frames.frameBytes() < Short.BYTES
        || mayStart(frames.memory().bytes.getShort(frames.frameFrom()));
  }

  private boolean mayStart(short apiId) {
    if (draining || hasOutput() || throttle.holds(apiId)) {
      return false;
    }
    if (!loop.isServing() && !loop.dispatcher.isServedAtStart(apiId) && !isSaslRequest(apiId)) {
      return false;
    }
    if (inFlight.isEmpty()) {
      return true;
    }
    if (PrivateApi.isPrivate(apiId)) {
      return loop.dispatcher.isOneWay(apiId);
    }
    // Either all in-flight requests are Produce or there is only one, so checking the first is
    // enough.
    return apiId == ApiKeys.PRODUCE.id
        && inFlight.getFirst().isProduce()
        && inFlight.size() < IN_FLIGHT_MAX;
  }

  /**
   * Returns whether a request is part of SASL authentication. These are served during startup for
   * other nodes; clients send other requests first, and so wait.
   */
  private boolean isSaslRequest(short apiId) {
    return authentication != null
        && (apiId == ApiKeys.SASL_HANDSHAKE.id || apiId == ApiKeys.SASL_AUTHENTICATE.id);
  }

  private void start(PooledBuffer source, int from, int sizeBytes) {
    RequestHeader header = null;
    try {
      ByteBuffer frame = source.bytes.limit(from + sizeBytes).position(from);
      if (authentication != null && authentication.expectsRawToken()) {
        started(TokenRequest.start(this, authentication, frame, pool));
        return;
      }
      if (awaitsFirstRequest && authentication == null) {
        awaitsFirstRequest = false;
        loop.markAuthenticated(this);
        boolean isNodeProof =
            sizeBytes >= Short.BYTES && frame.getShort(from) == PrivateApi.NODE_PROOF;
        if (!isNodeProof && !buildPrincipal()) {
          return;
        }
      }
      String rejectionReason =
          authentication == null || sizeBytes < Short.BYTES
              ? null
              : authentication.rejectionReason(frame.getShort(from));
      if (rejectionReason != null) {
        closeWithWarning(rejectionReason);
        return;
      }
      if (sizeBytes >= Short.BYTES && PrivateApi.isPrivate(frame.getShort(from))) {
        startPrivate(frame);
        return;
      }
      header = Dispatcher.header(frame);
      ApiKeys api = header.apiKey();
      ApiHandler handler = loop.dispatcher.handler(api);
      if (handler == null) {
        throw new MalformedFrameException("the API is not supported");
      }
      if (!isNode && !listener.security().serves(api)) {
        throw new MalformedFrameException(
            "the API is not served on a controller listener: use a client listener");
      }
      loop.metrics.countRequest(api);
      if (header.apiVersion() < handler.minVersion()
          || header.apiVersion() > handler.maxVersion()) {
        respondToUnsupportedVersion(header, handler);
        return;
      }
      boolean views = api.requiresDelayedAllocation;
      if (views && mayWait(api, sizeBytes)) {
        PooledBuffer copy = pool.acquire(sizeBytes);
        try {
          ByteBuffer own = copy.bytes.clear().put(0, source.bytes, from, sizeBytes);
          own.limit(sizeBytes).position(frame.position() - from);
          start(header, handler, Dispatcher.body(header, own), sizeBytes, copy);
        } finally {
          copy.release();
        }
      } else {
        start(header, handler, Dispatcher.body(header, frame), sizeBytes, views ? source : null);
      }
    } catch (MalformedFrameException e) {
      reject(
          header == null
              ? "a frame of " + sizeBytes + " bytes: " + e.getMessage()
              : header.apiKey().name + " v" + header.apiVersion() + ": " + e.getMessage());
    } finally {
      source.bytes.clear();
    }
  }

  private ClientEndpoint endpoint() {
    return new ClientEndpoint(
        peer.getAddress(),
        transport instanceof TlsTransport tls ? Optional.of(tls.session()) : Optional.empty());
  }

  /** Applies a custom principal builder; returns false if it rejected the connection. */
  private boolean buildPrincipal() {
    PrincipalPlugin principals = listener.security().principals();
    try {
      if (principals != null) {
        principal = principals.build(peer.getAddress(), endpoint().session());
      }
      return true;
    } catch (KafkaException rejected) {
      closeWithWarning("principal.builder.class rejected the client: " + rejected.getMessage());
      return false;
    }
  }

  private void startPrivate(ByteBuffer frame) throws MalformedFrameException {
    if (frame.remaining() < PrivateApi.HEADER_BYTES) {
      throw new MalformedFrameException("the inter-node request header is incomplete");
    }
    short key = frame.getShort();
    short version = frame.getShort();
    int correlationId = frame.getInt();
    if (key == PrivateApi.NODE_PROOF) {
      if (loop.guard.nodes() != null
          && !(transport instanceof TlsTransport tls && tls.isWithNode())) {
        throw new MalformedFrameException(
            "the peer claims to be a node of this cluster, but presented no certificate from the"
                + " cluster's CA. Was it started without --secure?");
      }
      servesNode(NodeAuthentication.read(version, frame, loop.guard.secret()));
      return;
    }
    PrivateApi api = loop.dispatcher.privateApi(key);
    if (api == null) {
      throw new MalformedFrameException("inter-node API " + key + " is not supported");
    }
    if (!isAllowed(api)) {
      throw new MalformedFrameException(
          api.name()
              + switch (api.accessLevel()) {
                case NODE -> " is only for nodes that have authenticated with the cluster secret";
                case CLIENT ->
                    " requires the Describe permission on the cluster, which "
                        + principal
                        + " lacks";
                case JOINING_NODE ->
                    " is for joining nodes and requires the ClusterAction permission, which "
                        + principal
                        + " lacks";
                case USER, UNAUTHENTICATED ->
                    throw new IllegalStateException("This API is open to every caller");
              });
    }
    if (version < api.minVersion() || version > api.maxVersion()) {
      rejectVersion(api, version, correlationId);
      return;
    }
    PrivateRequest request = new PrivateRequest(this, api, version, correlationId);
    request.start(frame);
    if (!api.isOneWay()) {
      started(request);
    } else if (request.failure != null) {
      failed(request, request.failure);
      close();
    }
  }

  private void servesNode(NodeAuthentication proof) throws MalformedFrameException {
    NodeAuthentication.Client forwardedClient = proof.client();
    isNode = forwardedClient == null;
    throttle.exempt();
    try {
      principal =
          forwardedClient == null
              ? KafkaPrincipal.ANONYMOUS
              : loop.guard
                  .authorizer()
                  .deserialize(forwardedClient.principal(), forwardedClient.serialized());
    } catch (KafkaException unreadable) {
      throw new MalformedFrameException(
          "principal.builder.class cannot deserialize a forwarded principal: "
              + unreadable.getMessage());
    }
    client =
        forwardedClient == null
            ? peer
            : new InetSocketAddress(forwardedClient.address(), peer.getPort());
    authorizer = forwardedClient == null ? Authorizer.NONE : loop.guard.authorizer();
    if (authentication != null) {
      authentication.authenticateAsNode();
      onAuthenticated();
    }
  }

  private boolean isAllowed(PrivateApi api) {
    return isNode
        || switch (api.accessLevel()) {
          case NODE -> false;
          case CLIENT -> may(AclOperation.DESCRIBE);
          // The response contains the cluster secret, which grants every permission.
          case JOINING_NODE -> may(AclOperation.CLUSTER_ACTION);
          case USER, UNAUTHENTICATED -> true;
        };
  }

  private boolean may(AclOperation operation) {
    return authorizer.allows(
        principal, client.getAddress(), operation, ResourceType.CLUSTER, Resource.CLUSTER_NAME);
  }

  /**
   * Responds to an unsupported version. A one-way request is dropped, because its sender finds out
   * from its other requests.
   */
  private void rejectVersion(PrivateApi api, short version, int correlationId) {
    if (!api.isOneWay()) {
      PrivateRequest rejected = new PrivateRequest(this, api, version, ~correlationId);
      rejected.await(CompletableFuture.completedFuture(ServedVersions.of(api).response()));
      started(rejected);
    }
  }

  /** Returns whether a request is likely to outlast this round, so that a copy saves memory. */
  private boolean mayWait(ApiKeys api, int sizeBytes) {
    boolean producesWait =
        lastProduceWaited
            || (inFlight.peekFirst() instanceof Request first && first.round != loop.round());
    return api != ApiKeys.PRODUCE || (producesWait && sizeBytes < COPY_BYTES_MAX);
  }

  private void start(
      RequestHeader header,
      ApiHandler handler,
      ApiMessage body,
      int sizeBytes,
      @Nullable PooledBuffer views) {
    Request request = new Request(this, header, body, sizeBytes);
    request.start(handler, views);
    started(request);
  }

  private void started(InFlightRequest<?> request) {
    if (request.complete && inFlight.isEmpty()) {
      respond(request);
    } else if (closed) {
      request.connectionClosed();
    } else {
      inFlight.addLast(request);
    }
  }

  private void respondToUnsupportedVersion(RequestHeader header, ApiHandler handler)
      throws MalformedFrameException {
    ApiMessage response = handler.unsupportedVersionResponse();
    if (response == null) {
      throw new MalformedFrameException(
          "only versions %d to %d are supported"
              .formatted(handler.minVersion(), handler.maxVersion()));
    }
    loop.batch.add(header.correlationId(), (short) 0, response, (short) 0);
  }

  /** Called on the loop's thread when a request has completed. */
  void responseReady() {
    if (!dirty && !closed) {
      dirty = true;
      loop.addDirty(this);
    }
  }

  /** Sends the completed responses, and starts the requests that were waiting for them. */
  void pump() {
    dirty = false;
    if (closed) {
      return;
    }
    try {
      sendCompleted();
      if (!closed) {
        serve();
      }
      flush();
      updateInterest();
    } catch (IOException e) {
      log.debug("Connection {} from {} ended: {}", id, peer, e.getMessage());
      close();
    } catch (RuntimeException | Error e) {
      failed("processing its requests", e);
      close();
    }
  }

  private void sendCompleted() {
    while (!closed && !hasOutput()) {
      InFlightRequest<?> first = inFlight.peekFirst();
      if (first == null || !first.complete) {
        return;
      }
      inFlight.removeFirst();
      respond(first);
    }
  }

  private void respond(InFlightRequest<?> request) {
    try {
      String reason = request.closeReason;
      if (reason == null && authentication != null && !loop.isServing()) {
        // The node may not have loaded its users yet. Close without a response, so that the client
        // retries.
        reason = authentication.failure();
      }
      if (reason != null) {
        closeWithWarning(request + ": " + reason);
        return;
      }
      switch (request) {
        case Request kafka -> respond(kafka);
        case PrivateRequest own -> respond(own);
        case TokenRequest token -> token.respond(loop.batch);
      }
      if (authentication != null && !closed && isAuthenticationStep(request)) {
        onAuthenticationStep(authentication);
      }
    } catch (IOException e) {
      close();
    } catch (RuntimeException e) {
      failed("the response to " + request, e);
      close();
    } finally {
      request.releaseBytes();
    }
  }

  private boolean isAuthenticationStep(InFlightRequest<?> request) {
    return request instanceof TokenRequest
        || (request instanceof Request kafka && isSaslRequest(kafka.header.apiKey().id));
  }

  /**
   * Handles the result of an authentication step, which has succeeded, failed or is still in
   * progress.
   */
  private void onAuthenticationStep(AuthenticationSession authentication) {
    String failure = authentication.failure();
    KafkaPrincipal user = authentication.principal();
    if (failure != null) {
      closeWithWarning(failure);
    } else if (user != null) {
      principal = user;
      onAuthenticated();
    }
  }

  private void onAuthenticated() {
    if (authenticationTimeout != null) {
      authenticationTimeout.cancel();
      authenticationTimeout = null;
      loop.markAuthenticated(this);
      pool = loop.pool;
      frames.onAuthenticated(pool, loop.config.requestMaxBytes());
    }
  }

  private void onAuthenticationTimeout() {
    if (loop.isServing()) {
      closeWithWarning(
          "the client did not authenticate within %d ms".formatted(AUTHENTICATION_MS_MAX));
    } else {
      close();
    }
  }

  private void respond(Request request) throws IOException {
    loop.metrics.countResponse(request.header.apiKey(), loop.nanosSince(request.readNanos));
    if (request.isProduce()) {
      lastProduceWaited = request.round != loop.round();
    }
    Throwable failure = request.failure;
    ApiMessage response = request.response;
    if (failure != null) {
      response = errorResponse(request, failure);
      if (response == null) {
        flush();
        close();
        return;
      }
    }
    throttle.count(request, response);
    if (response != null) {
      RequestHeader header = request.header;
      short version = header.apiVersion();
      loop.batch.add(
          header.correlationId(),
          header.apiKey().responseHeaderVersion(version),
          response,
          version);
      if (loop.batch.isFull()) {
        flush();
      }
    }
  }

  private void respond(PrivateRequest request) throws IOException {
    PrivateResponse response = request.response;
    if (response == null) {
      failed(request, request.failure);
      flush();
      close();
      return;
    }
    loop.batch.add(request.correlationId, response);
    if (loop.batch.isFull()) {
      flush();
    }
  }

  /**
   * Returns the error response for a failed request. If there is none, logs the failure and returns
   * null.
   */
  private @Nullable ApiMessage errorResponse(Request request, Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    boolean wantsNone = request.body instanceof ProduceRequestData produce && produce.acks() == 0;
    if (cause instanceof ApiException && wantsNone) {
      loop.peerLog.warn(
          peer.getHostString(),
          "Closing connection from %s to report the failure of a Produce request with acks=0: %s"
              .formatted(peer, cause.getMessage()));
      return null;
    }
    if (cause instanceof ApiException) {
      ApiMessage response = Dispatcher.errorResponse(request.header, request.body, cause);
      if (response == null) {
        warn(request + " failed, and the API has no error response for it: " + cause.getMessage());
      }
      return response;
    }
    failed(request, cause);
    return null;
  }

  /** Stops reading until request memory is available. */
  private void awaitMemory() {
    if (!awaitingMemory) {
      awaitingMemory = true;
      updateInterest();
      // Always go through the task queue, even if memory is available now, to avoid reentrancy.
      pool.awaitSpace(() -> loop.execute(this::memoryFreed));
    }
  }

  private void memoryFreed() {
    if (closed) {
      return;
    }
    awaitingMemory = false;
    if (!frames.keep()) {
      awaitMemory();
    }
    updateInterest();
  }

  private void onWritable() throws IOException {
    if (!transport.flush()) {
      return;
    }
    long written = output.writeMemoryTo(transport);
    if (output.startsWithRegion()) {
      loop.metrics.bytesOut.add(written);
      sendRegions(written == 0);
    } else {
      onWritten(written, true);
    }
  }

  /**
   * Continues after a write.
   *
   * @param wasWritable whether the selector had reported the socket as writable
   */
  private void onWritten(long written, boolean wasWritable) {
    loop.metrics.bytesOut.add(written);
    if (written > 0 || output.isEmpty()) {
      lastActiveNanos = loop.nowNanos();
      stalledWrites = 0;
    } else if (wasWritable && ++stalledWrites > STALLED_WRITES_MAX) {
      closeWithWarning("a response cannot be completed, because its log file was truncated");
      return;
    }
    pump();
  }

  private boolean hasOutput() {
    return sending != null || !output.isEmpty();
  }

  /** Sends the output queue, which starts with a file region, in a disk task. */
  private void sendRegions(boolean wasWritable) {
    CompletableFuture<Long> send = new CompletableFuture<>();
    sending = send;
    DiskTasks.run(() -> {
      try {
        send.complete(output.writeTo(transport));
      } catch (IOException | RuntimeException | Error e) {
        send.completeExceptionally(e);
      }
    });
    // This runs after the disk task, unless that has blocked or has been passed to another thread.
    loop.execute(() -> {
      if (send.isDone()) {
        onSent(send, wasWritable);
        return;
      }
      send.whenCompleteAsync((_, _) -> onSent(send, wasWritable), loop);
      if (attachment != null && attachment.isSharedByPartitions()) {
        loop.schedule(BLOCKED_SEND_MS_MAX, () -> abortIfBlocked(send));
      }
    });
  }

  private void onSent(CompletableFuture<Long> send, boolean wasWritable) {
    sending = null;
    if (closed) {
      return;
    }
    if (!send.isCompletedExceptionally()) {
      onWritten(send.resultNow(), wasWritable);
      return;
    }
    if (send.exceptionNow() instanceof IOException e) {
      log.debug("Connection {} from {} ended: {}", id, peer, e.getMessage());
    } else {
      failed("sending records", send.exceptionNow());
    }
    close();
  }

  /** A response cannot be withdrawn once it has begun, but the peer can reconnect at once. */
  private void abortIfBlocked(CompletableFuture<Long> send) {
    if (!send.isDone() && !closed) {
      closeWithWarning("sending records blocks on a slow disk, and other partitions must not wait");
      try {
        ((SocketChannel) key.channel()).shutdownOutput();
      } catch (IOException e) {
        log.debug("Connection {} from {} ended: {}", id, peer, e.getMessage());
      }
    }
  }

  private void flush() throws IOException {
    if (loop.batch.isEmpty()) {
      return;
    }
    if (closed) {
      loop.batch.discard();
      return;
    }
    loop.metrics.bytesOut.add(loop.batch.flush(transport, output));
    lastActiveNanos = loop.nowNanos();
    if (output.startsWithRegion()) {
      sendRegions(false);
    }
  }

  private void updateInterest() {
    if (closed || sending != null) {
      return;
    }
    boolean writes = !output.isEmpty() || transport.hasPendingWrites();
    if (draining && inFlight.isEmpty() && !writes) {
      close();
      return;
    }
    if (handshaking) {
      return;
    }
    boolean reads =
        !draining
            && !awaitingMemory
            && output.isEmpty()
            && !frames.isWhole()
            && !throttle.keepsUnread();
    int wanted = (reads ? SelectionKey.OP_READ : 0) | (writes ? SelectionKey.OP_WRITE : 0);
    if (key.interestOps() != wanted) {
      key.interestOps(wanted);
    }
    if (reads && transport.hasPendingReads()) {
      loop.addReady(key);
    }
  }

  /** Stops starting requests, and closes the connection once the in-flight ones have completed. */
  void drain() {
    draining = true;
    frames.drop();
    updateInterest();
  }

  /** Closes the connection because the peer sent invalid data. */
  private void reject(String reason) {
    loop.metrics.malformed.increment();
    closeWithWarning("it sent " + reason);
  }

  /** Flushes the completed responses, logs one warning and closes the connection. */
  void closeWithWarning(String reason) {
    try {
      flush();
    } catch (IOException e) {
      log.debug("Connection {} from {} ended: {}", id, peer, e.getMessage());
    }
    warn(reason);
    close();
  }

  private void warn(String reason) {
    loop.peerLog.warn(
        peer.getHostString(), "Closing connection from %s: %s".formatted(peer, reason));
  }

  /** Logs that the connection is being closed because of an internal error. */
  private void failed(Object detail, @Nullable Throwable cause) {
    loop.peerLog.failed(
        peer.getHostString(),
        "Closing connection from %s: %s failed".formatted(peer, detail),
        cause);
  }

  void close() {
    if (closed) {
      return;
    }
    closed = true;
    if (authenticationTimeout != null) {
      authenticationTimeout.cancel();
    }
    throttle.end();
    loop.connectionClosed(this);
    key.cancel();
    if (sending == null) {
      closeTransport();
    } else {
      sending.whenComplete((_, _) -> closeTransport());
    }
    frames.drop();
    loop.batch.discard();
    if (attachment != null) {
      loop.runGuarded(attachment::connectionClosed);
    }
    for (InFlightRequest<?> request : inFlight) {
      request.connectionClosed();
      if (request.complete) {
        request.releaseBytes();
      }
    }
  }

  private void closeTransport() {
    try {
      transport.close();
    } catch (IOException e) {
      log.debug("Failed to close connection {} from {}", id, peer, e);
    }
    output.clear();
  }
}
