package io.milena.api.peer;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.milena.network.handler.MalformedFrameException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.utils.Utils;

/**
 * Encodes records as the JSON bodies of private APIs that are not on the data path. Fields can be
 * added without a new version, because unknown ones are ignored.
 */
public final class JsonFrames {

  private static final JsonMapper MAPPER =
      JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();

  private JsonFrames() {}

  public static byte[] encode(Record message) {
    try {
      return MAPPER.writeValueAsBytes(message);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
  }

  /** Decodes the body of a request. */
  public static <T extends Record> T request(ByteBuffer body, Class<T> type)
      throws MalformedFrameException {
    try {
      return response(body, type);
    } catch (IOException malformed) {
      throw new MalformedFrameException("the body is not a valid " + type.getSimpleName());
    }
  }

  /** Decodes the body of a response. */
  public static <T extends Record> T response(ByteBuffer body, Class<T> type) throws IOException {
    T message = MAPPER.readValue(Utils.toArray(body), type);
    if (message == null) {
      throw new IOException("the body is null");
    }
    return message;
  }
}
