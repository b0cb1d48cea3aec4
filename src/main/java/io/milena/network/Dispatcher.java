package io.milena.network;

import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApi;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;

/** Decodes request frames and finds their handlers. This class is immutable. */
final class Dispatcher {
  /** Largest API id that the codec knows. */
  static final int API_ID_MAX =
      Arrays.stream(ApiKeys.values()).mapToInt(api -> api.id).max().orElseThrow();

  private static final String ERROR_CODE = "error_code";
  private static final String ERROR_MESSAGE = "error_message";

  private final @Nullable ApiHandler[] handlers;
  private final @Nullable PrivateApi[] privateApis =
      new PrivateApi[PrivateApi.KEY_MAX - PrivateApi.KEY_MIN + 1];

  /**
   * Creates a dispatcher.
   *
   * @throws IllegalArgumentException if two handlers serve the same API, a handler declares
   *     versions that the codec does not support, or an inter-node API's key is out of range
   */
  Dispatcher(
      Collection<? extends ApiHandler> served, Collection<? extends PrivateApi> servedPrivately) {
    handlers = new ApiHandler[API_ID_MAX + 1];
    for (ApiHandler handler : served) {
      ApiKeys api = handler.api();
      if (handlers[api.id] != null) {
        throw new IllegalArgumentException("Two handlers serve " + api.name);
      }
      if (handler.minVersion() > handler.maxVersion()
          || !api.isVersionSupported(handler.minVersion())
          || !api.isVersionSupported(handler.maxVersion())) {
        throw new IllegalArgumentException(
            "The handler of %s serves versions %d to %d; the codec knows %d to %d"
                .formatted(
                    api.name,
                    handler.minVersion(),
                    handler.maxVersion(),
                    api.oldestVersion(),
                    api.latestVersion()));
      }
      handlers[api.id] = handler;
    }
    for (PrivateApi api : servedPrivately) {
      if (!PrivateApi.isPrivate(api.key())) {
        throw new IllegalArgumentException(
            "The key %d of %s is outside the inter-node range".formatted(api.key(), api.name()));
      }
      int index = api.key() - PrivateApi.KEY_MIN;
      if (privateApis[index] != null) {
        throw new IllegalArgumentException("Two handlers serve " + api.name());
      }
      privateApis[index] = api;
    }
  }

  /** Parses the request header at the buffer's position, and advances the position past it. */
  static RequestHeader header(ByteBuffer frame) throws MalformedFrameException {
    int from = frame.position();
    if (frame.remaining() < Short.BYTES) {
      throw new MalformedFrameException("too short for a Kafka request");
    }
    short apiKey = frame.getShort(from);
    if (!ApiKeys.hasId(apiKey)) {
      throw new MalformedFrameException("unknown API key " + apiKey);
    }
    try {
      return RequestHeader.parse(frame);
    } catch (RuntimeException e) {
      ApiKeys api = ApiKeys.forId(apiKey);
      if (frame.limit() - from < 2 * Short.BYTES) {
        throw new MalformedFrameException(
            "%s: the frame ends before the API version".formatted(api.name));
      }
      short version = frame.getShort(from + Short.BYTES);
      if (!api.isVersionSupported(version)) {
        throw new MalformedFrameException(
            "%s v%d: only versions %d to %d are known"
                .formatted(api.name, version, api.oldestVersion(), api.latestVersion()));
      }
      throw new MalformedFrameException(
          "%s v%d: its header cannot be read: %s".formatted(api.name, version, reason(e)));
    }
  }

  /** Returns the handler of a Kafka API, or null if there is none. */
  @Nullable ApiHandler handler(ApiKeys api) {
    return handlers[api.id];
  }

  /** Returns the handler of an inter-node API, or null if there is none. */
  @Nullable PrivateApi privateApi(short key) {
    return privateApis[key - PrivateApi.KEY_MIN];
  }

  /** Returns whether the inter-node API with this key is one-way. */
  boolean isOneWay(short key) {
    PrivateApi api = privateApi(key);
    return api != null && api.isOneWay();
  }

  /** Returns whether requests with this API key are handled while the node is starting. */
  boolean isServedAtStart(short key) {
    PrivateApi api = PrivateApi.isPrivate(key) ? privateApi(key) : null;
    return key == PrivateApi.NODE_PROOF || (api != null && api.isServedAtStart());
  }

  /**
   * Decodes a request body. As in Kafka, trailing bytes are ignored, because librdkafka 2.1 and
   * later sends three extra bytes when it requests all topics.
   */
  static ApiMessage body(RequestHeader header, ByteBuffer frame) throws MalformedFrameException {
    ApiMessage body = header.apiKey().messageType.newRequest();
    try {
      body.read(BoundedReader.of(frame, BoundedReader.FIELDS_MAX), header.apiVersion());
    } catch (RuntimeException e) {
      throw new MalformedFrameException("the body cannot be read: " + reason(e));
    }
    return body;
  }

  /** Returns the API's error response for a failure, or null if there is none for this request. */
  static @Nullable ApiMessage errorResponse(
      RequestHeader header, ApiMessage request, Throwable error) {
    // Unknown tagged fields are unused, and the codec reads duplicates but cannot write them.
    request.unknownTaggedFields().clear();
    try {
      ByteBufferAccessor encoded = MessageUtil.toByteBufferAccessor(request, header.apiVersion());
      AbstractResponse response =
          AbstractRequest.parseRequest(header.apiKey(), header.apiVersion(), encoded)
              .request
              .getErrorResponse(error);
      return response == null ? null : response.data();
    } catch (RuntimeException unexpected) {
      // Kafka's request classes fail on some inputs that clients can send, such as a null list.
      return errorOfWhole(header, error);
    }
  }

  /**
   * Returns a response with only a top-level error, or null if the API has only per-item errors.
   */
  private static @Nullable ApiMessage errorOfWhole(RequestHeader header, Throwable error) {
    short version = header.apiVersion();
    ApiMessageType api = header.apiKey().messageType;
    Schema schema = api.responseSchemas()[version];
    if (schema.get(ERROR_CODE) == null) {
      return null;
    }
    ApiMessage response = api.newResponse();
    Struct fields = schema.read(MessageUtil.toByteBufferAccessor(response, version).buffer());
    fields.set(ERROR_CODE, Errors.forException(error).code());
    if (schema.get(ERROR_MESSAGE) != null) {
      fields.set(ERROR_MESSAGE, error.getMessage());
    }
    ByteBuffer encoded = ByteBuffer.allocate(fields.sizeOf());
    fields.writeTo(encoded);
    response.read(new ByteBufferAccessor(encoded.flip()), version);
    return response;
  }

  /** Returns a readable description of a decoding failure, preferring the codec's own message. */
  private static String reason(RuntimeException e) {
    Throwable cause = e.getCause() == null ? e : e.getCause();
    return switch (cause) {
      case BufferUnderflowException _ -> "it ends too early";
      case IndexOutOfBoundsException _, NegativeArraySizeException _, NullPointerException _ ->
          "it contains an invalid length or count";
      default ->
          cause.getMessage() == null ? "it does not conform to the protocol" : cause.getMessage();
    };
  }
}
