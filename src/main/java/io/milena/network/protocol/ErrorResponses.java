package io.milena.network.protocol;

import io.milena.common.protocol.KeyedLists;
import io.milena.common.protocol.MessageField;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Collections;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;

/** Builds the response to a request that has failed as a whole. */
public final class ErrorResponses {

  private static final String ERROR_CODE = "error_code";
  private static final String ERROR_MESSAGE = "error_message";

  private ErrorResponses() {}

  /**
   * Returns the API's error response for a failure, or null if there is none for this request.
   *
   * <p>Kafka's request classes build it, and colliding keys make several of them take quadratic or
   * cubic time. Only the first 32 entries of each list therefore get a result if the request is
   * invalid, or if its API has {@link KeyedLists}. A handler must not fail a valid request with
   * such lists or with partitions as a whole, unless the response has a top-level error.
   */
  public static @Nullable ApiMessage of(RequestHeader header, ApiMessage request, Throwable error) {
    ApiKeys api = header.apiKey();
    short version = header.apiVersion();
    // Unknown tagged fields are unused, and the codec reads duplicates but cannot write them.
    request.unknownTaggedFields().clear();
    try {
      ByteBuffer encoded = MessageUtil.toByteBufferAccessor(request, version).buffer();
      if (error instanceof InvalidRequestException
          || KeyedListReader.hasKeyedList(request.getClass())
          || KeyedListReader.hasKeyedList(api.messageType.newResponse().getClass())) {
        encoded = MessageCodec.shortened(api, version, encoded);
      }
      AbstractResponse response =
          AbstractRequest.parseRequest(api, version, new ByteBufferAccessor(encoded))
              .request
              .getErrorResponse(error);
      return response == null ? null : response.data();
    } catch (RuntimeException unexpected) {
      // Kafka's request classes fail on some inputs that clients can send, such as a null list.
      return generic(header, request, error);
    }
  }

  /**
   * Returns a response with a top-level error, or with an error for each entry of the request's
   * list, or null if the API has neither.
   */
  private static @Nullable ApiMessage generic(
      RequestHeader header, ApiMessage request, Throwable error) {
    ApiMessageType api = header.apiKey().messageType;
    ApiMessage response = api.newResponse();
    Schema schema = api.responseSchemas()[header.apiVersion()];
    if (setError(response, schema, error)) {
      return response;
    }
    for (BoundField field : schema.fields()) {
      if (field.def.type.arrayElementType().orElse(null) instanceof Schema entry
          && entry.get(ERROR_CODE) != null) {
        MessageField list = MessageField.of(response.getClass(), field.def.name);
        Message result = MessageField.newMessage(list.valueType());
        if (!list.isKeyedList() && setError(result, entry, error)) {
          list.set(response, Collections.nCopies(entries(request), result));
          return response;
        }
      }
    }
    return null;
  }

  private static boolean setError(Message message, Schema schema, Throwable error) {
    if (schema.get(ERROR_CODE) == null) {
      return false;
    }
    MessageField.of(message.getClass(), ERROR_CODE).set(message, Errors.forException(error).code());
    if (schema.get(ERROR_MESSAGE) != null) {
      MessageField.of(message.getClass(), ERROR_MESSAGE).set(message, error.getMessage());
    }
    return true;
  }

  /** Returns the size of a request's longest list, and at least 1. */
  private static int entries(ApiMessage request) {
    return MessageField.of(request.getClass()).stream()
        .mapToInt(field -> field.get(request) instanceof Collection<?> list ? list.size() : 0)
        .reduce(1, Math::max);
  }
}
