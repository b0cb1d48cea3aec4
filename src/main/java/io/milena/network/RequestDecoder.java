package io.milena.network;

import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApi;
import io.milena.network.peer.ServedVersions;
import io.milena.network.protocol.DecodedRequest;
import io.milena.network.protocol.MessageCodec;
import io.milena.network.sasl.AuthenticationSession;
import io.milena.network.transport.BufferPool;
import io.milena.network.transport.PooledBuffer;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the frames of a {@link Connection}, calls their handlers, and adds the requests to the
 * {@link RequestPipeline}. It is confined to the connection's event loop.
 */
final class RequestDecoder {
  /**
   * A waiting request smaller than this is copied, so that it does not retain the shared read
   * buffer.
   */
  private static final int COPY_BYTES_MAX = 16 * 1024;

  private final Connection connection;
  private final NetworkLoop loop;
  private final ConnectionIdentity identity;
  private final RequestPipeline pipeline;

  RequestDecoder(Connection connection, RequestPipeline pipeline) {
    this.connection = connection;
    this.loop = connection.loop;
    this.identity = connection.identity;
    this.pipeline = pipeline;
  }

  /**
   * Starts the request in a frame, or closes the connection if the request is malformed or not
   * allowed.
   *
   * @param from the position of the frame in the source, after its size field
   * @param pool provides the memory for a request that is copied out of the source
   */
  void start(PooledBuffer source, int from, int sizeBytes, BufferPool pool) {
    RequestHeader header = null;
    try {
      ByteBuffer frame = source.bytes.limit(from + sizeBytes).position(from);
      AuthenticationSession sasl = identity.sasl();
      if (sasl != null && sasl.expectsRawToken()) {
        pipeline.add(TokenRequest.start(connection, sasl, frame, pool));
        return;
      }
      if (sasl != null && sasl.expectsSaslAuthenticate()) {
        respondIfApiVersions(frame);
      }
      if (!identity.admits(frame)) {
        return;
      }
      if (sizeBytes >= Short.BYTES && PrivateApi.isPrivate(frame.getShort(from))) {
        startPrivate(frame);
        return;
      }
      header = MessageCodec.header(frame);
      loop.workFor(connection, header);
      ApiKeys api = header.apiKey();
      ApiHandler handler = loop.dispatcher.handler(api);
      if (handler == null) {
        throw new MalformedFrameException("the API is not supported");
      }
      if (!identity.isNode() && !connection.listener.security().serves(api)) {
        throw new MalformedFrameException(
            "the API is not served on a controller listener: use a client listener");
      }
      loop.metrics.countRequest(api, header.apiVersion());
      if (header.apiVersion() < handler.minVersion()
          || header.apiVersion() > handler.maxVersion()) {
        respondToUnsupportedVersion(header, handler);
        return;
      }
      boolean views = api.requiresDelayedAllocation;
      if (views && mayWait(api, sizeBytes)) {
        PooledBuffer copy = pool.acquire(sizeBytes, source.tenant);
        try {
          ByteBuffer own = copy.bytes.clear().put(0, source.bytes, from, sizeBytes);
          own.limit(sizeBytes).position(frame.position() - from);
          start(header, handler, MessageCodec.body(header, own), sizeBytes, copy);
        } finally {
          copy.release();
        }
      } else {
        start(header, handler, MessageCodec.body(header, frame), sizeBytes, views ? source : null);
      }
    } catch (MalformedFrameException e) {
      connection.reject(
          header == null
              ? "a frame of " + sizeBytes + " bytes: " + e.getMessage()
              : header.apiKey().name + " v" + header.apiVersion() + ": " + e.getMessage());
    } finally {
      source.bytes.clear();
    }
  }

  /** Returns whether a request is likely to outlast this round, so that a copy saves memory. */
  private boolean mayWait(ApiKeys api, int sizeBytes) {
    return api != ApiKeys.PRODUCE || (pipeline.areProducesWaiting() && sizeBytes < COPY_BYTES_MAX);
  }

  private void start(
      RequestHeader header,
      ApiHandler handler,
      DecodedRequest decoded,
      int sizeBytes,
      @Nullable PooledBuffer views) {
    Request request = new Request(connection, header, decoded, sizeBytes);
    InvalidRequestException rejection = decoded.rejection();
    if (rejection == null) {
      request.start(handler, views);
    } else {
      // Many responses have no field for a message, so the log must state the reason.
      loop.peerLog.warn(
          connection.peer.getHostString(),
          "Rejected %s from %s: %s".formatted(request, connection.peer, rejection.getMessage()));
      request.reject(rejection, views);
    }
    pipeline.add(request);
  }

  /** Gives Kafka's reason for closing the connection. No other request is parsed in this state. */
  private void respondIfApiVersions(ByteBuffer frame) throws MalformedFrameException {
    if (frame.remaining() >= Short.BYTES
        && frame.getShort(frame.position()) == ApiKeys.API_VERSIONS.id) {
      RequestHeader header = MessageCodec.header(frame.duplicate());
      var response = new ApiVersionsResponseData().setErrorCode(Errors.ILLEGAL_SASL_STATE.code());
      short version = header.isApiVersionSupported() ? header.apiVersion() : 0;
      loop.batch.add(header.correlationId(), (short) 0, response, version, connection.tenant());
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
    loop.batch.add(header.correlationId(), (short) 0, response, (short) 0, connection.tenant());
  }

  private void startPrivate(ByteBuffer frame) throws MalformedFrameException {
    if (frame.remaining() < PrivateApi.HEADER_BYTES) {
      throw new MalformedFrameException("the inter-node request header is incomplete");
    }
    short key = frame.getShort();
    short version = frame.getShort();
    int correlationId = frame.getInt();
    if (key == PrivateApi.NODE_PROOF) {
      identity.onNodeProof(version, frame);
      return;
    }
    PrivateApi api = loop.dispatcher.privateApi(key);
    if (api == null) {
      throw new MalformedFrameException("inter-node API " + key + " is not supported");
    }
    identity.authorize(api);
    if (version < api.minVersion() || version > api.maxVersion()) {
      rejectVersion(api, version, correlationId);
      return;
    }
    PrivateRequest request = new PrivateRequest(connection, api, version, correlationId);
    request.start(frame);
    if (!api.isOneWay()) {
      pipeline.add(request);
    } else if (request.failure != null) {
      connection.failed(request, request.failure);
      connection.close();
    }
  }

  /**
   * Responds to an unsupported version. A one-way request is dropped, because its sender finds out
   * from its other requests.
   */
  private void rejectVersion(PrivateApi api, short version, int correlationId) {
    if (!api.isOneWay()) {
      PrivateRequest rejected = new PrivateRequest(connection, api, version, ~correlationId);
      rejected.await(CompletableFuture.completedFuture(ServedVersions.of(api).response()));
      pipeline.add(rejected);
    }
  }
}
