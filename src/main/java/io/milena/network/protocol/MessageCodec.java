package io.milena.network.protocol;

import io.milena.common.budget.RecordLimits;
import io.milena.common.notation.Excerpts;
import io.milena.common.protocol.KeyedLists;
import io.milena.network.handler.MalformedFrameException;
import java.nio.BufferOverflowException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Decodes Kafka messages in time and memory that are proportional to their size. It measures a
 * request with its {@link Layout} before the generated decoder of kafka-clients allocates anything.
 * This class is thread-safe.
 */
public final class MessageCodec {

  /** The heap that one request may need, as estimated by {@link DecodedRequest#heapBytes}. */
  public static final long HEAP_BYTES_MAX = RecordLimits.MESSAGE_BYTES_MAX;

  /** The heap for one entry of a list: its objects, its result, and the handler's state. */
  private static final int ENTRY_HEAP_BYTES = 400;

  /** A string exists in the request, and twice while a response that echoes it is encoded. */
  private static final int COPIES = 3;

  private static final int SHORTENED_BYTES_MAX = 2 * 1024 * 1024;

  /** The result of one entry of these APIs lists all settings of a topic or another resource. */
  private static final int CONFIGS_HEAP_BYTES = 8 * 1024;

  /** No version defines a tagged field in the header. */
  private static final int HEADER_TAGS_MAX = 100;

  /** The client ID follows the API key, the version and the correlation ID in the header. */
  private static final int CLIENT_ID_OFFSET = 8;

  // The layouts by API and version are created on first use, because loading the classes of all
  // APIs would delay the startup. They are immutable, so a race only creates one twice.
  private static final Layout.@Nullable Struct[][] REQUESTS = newLayouts();
  private static final Layout.@Nullable Struct[][] RESPONSES = newLayouts();

  private MessageCodec() {}

  private static Layout.@Nullable Struct[][] newLayouts() {
    return Arrays.stream(ApiKeys.values())
        .map(api -> new Layout.Struct[api.latestVersion(true) + 1])
        .toArray(Layout.Struct[][]::new);
  }

  @SuppressWarnings("EnumOrdinal") // The arrays are built from ApiKeys.values().
  private static Layout.Struct layout(ApiKeys api, short version, boolean isRequest) {
    Layout.@Nullable Struct[] versions = (isRequest ? REQUESTS : RESPONSES)[api.ordinal()];
    Layout.Struct layout = versions[version];
    if (layout == null) {
      ApiMessageType type = api.messageType;
      layout =
          isRequest
              ? Layout.of(type.requestSchemas()[version], type.newRequest().getClass())
              : Layout.of(type.responseSchemas()[version], type.newResponse().getClass());
      versions[version] = layout;
    }
    return layout;
  }

  /**
   * Decodes the body of a response from another node, which may echo the keys of a client. Its long
   * {@link KeyedLists} cannot be searched by key.
   *
   * @throws RuntimeException if the bytes are malformed
   */
  public static ApiMessage response(ApiKeys api, short version, ByteBuffer body) {
    ApiMessage response = api.messageType.newResponse();
    Layout.Struct layout = layout(api, version, false);
    Layout.Counts counts = new Layout.Counts();
    layout.skip(body.duplicate(), counts);
    if (counts.hasLongKeyedList) {
      KeyedListReader.read(response, layout, body, version, ByteBufferAccessor::new);
    } else {
      response.read(new ByteBufferAccessor(body), version);
    }
    return response;
  }

  /** Parses the request header at the buffer's position, and advances the position past it. */
  public static RequestHeader header(ByteBuffer frame) throws MalformedFrameException {
    int from = frame.position();
    if (frame.remaining() < Short.BYTES) {
      throw new MalformedFrameException("too short for a Kafka request");
    }
    short apiKey = frame.getShort(from);
    if (!ApiKeys.hasId(apiKey)) {
      throw new MalformedFrameException("unknown API key " + apiKey);
    }
    ApiKeys api = ApiKeys.forId(apiKey);
    if (frame.remaining() < 2 * Short.BYTES) {
      throw new MalformedFrameException(
          "%s: the frame ends before the API version".formatted(api.name));
    }
    short version = frame.getShort(from + Short.BYTES);
    try {
      if (api.requestHeaderVersion(version) >= 2) {
        int clientIdBytes = Math.max(0, frame.getShort(from + CLIENT_ID_OFFSET));
        int tagsFrom = from + CLIENT_ID_OFFSET + Short.BYTES + clientIdBytes;
        int tags = ByteUtils.readUnsignedVarint(frame.position(Math.min(tagsFrom, frame.limit())));
        if (tags > HEADER_TAGS_MAX) {
          throw new IllegalArgumentException("it has " + tags + " tagged fields");
        }
      }
      return RequestHeader.parse(frame.position(from));
    } catch (RuntimeException e) {
      if (!api.isVersionSupported(version)) {
        throw new MalformedFrameException(
            "%s v%d: only versions %d to %d are known"
                .formatted(api.name, version, api.oldestVersion(), api.latestVersion()));
      }
      throw new MalformedFrameException(
          "%s v%d: its header cannot be read: %s".formatted(api.name, version, reason(e)));
    }
  }

  /**
   * Decodes a request body, and checks it against the {@link RequestRules}. As in Kafka, trailing
   * bytes are ignored, because librdkafka 2.1 and later sends three extra bytes when it requests
   * all topics.
   *
   * @throws MalformedFrameException if the bytes do not conform to the schema
   */
  public static DecodedRequest body(RequestHeader header, ByteBuffer frame)
      throws MalformedFrameException {
    return body(header, frame, HEAP_BYTES_MAX);
  }

  static DecodedRequest body(RequestHeader header, ByteBuffer frame, long heapBytesMax)
      throws MalformedFrameException {
    try {
      return decode(header, frame, heapBytesMax);
    } catch (RuntimeException e) {
      throw new MalformedFrameException("the body cannot be read: " + reason(e));
    }
  }

  private static DecodedRequest decode(RequestHeader header, ByteBuffer frame, long heapBytesMax) {
    ApiKeys api = header.apiKey();
    short version = header.apiVersion();
    ApiMessage body = api.messageType.newRequest();
    Layout.Struct layout = layout(api, version, true);
    Layout.Counts counts = new Layout.Counts();
    int from = frame.position();
    layout.skip(frame, counts);
    frame.position(from);
    long heapBytes = counts.entries * ENTRY_HEAP_BYTES + counts.copiedBytes * COPIES;

    StrictReader.Findings found = new StrictReader.Findings();
    if (heapBytes > heapBytesMax) {
      ByteBuffer shortened;
      try {
        shortened = shortened(api, version, frame);
      } catch (BufferOverflowException stillTooLarge) {
        throw new IllegalArgumentException(tooLarge(heapBytes, heapBytesMax));
      }
      body.read(new StrictReader(shortened, found), version);
    } else if (counts.hasLongKeyedList) {
      KeyedListReader.read(body, layout, frame, version, bytes -> new StrictReader(bytes, found));
    } else {
      body.read(new StrictReader(frame, found), version);
    }
    heapBytes += (long) resourcesWithConfigs(body) * CONFIGS_HEAP_BYTES;

    String violation;
    if (heapBytes > heapBytesMax) {
      violation = tooLarge(heapBytes, heapBytesMax);
    } else if (found.invalidText != null) {
      violation = "The string '%s' is not valid UTF-8.".formatted(Excerpts.of(found.invalidText));
    } else {
      violation = RequestRules.violation(header, body, found.textBytesMax, counts.entries);
    }
    return new DecodedRequest(
        body,
        heapBytes,
        found.textBytesMax > Excerpts.CHARACTERS_MAX,
        violation == null ? null : new InvalidRequestException(violation));
  }

  private static int resourcesWithConfigs(ApiMessage body) {
    if (body instanceof CreateTopicsRequestData create) {
      return create.topics().size();
    }
    return body instanceof DescribeConfigsRequestData describe ? describe.resources().size() : 0;
  }

  private static String tooLarge(long heapBytes, long heapBytesMax) {
    return ("The request needs about %d MiB of heap, and this node allows %d MiB. Split it into"
            + " smaller requests, or increase MILENA_HEAP.")
        .formatted(Math.ceilDiv(heapBytes, 1 << 20), heapBytesMax >> 20);
  }

  /**
   * Returns a copy of a request body with only the first entries of each list.
   *
   * @throws BufferOverflowException if the copy is large nevertheless
   */
  static ByteBuffer shortened(ApiKeys api, short version, ByteBuffer body) {
    ByteBuffer copy = ByteBuffer.allocate(Math.min(body.remaining(), SHORTENED_BYTES_MAX));
    layout(api, version, true).copy(body, copy, KeyedLists.SHORT_MAX);
    return copy.flip();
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
