package io.milena.http;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.POJONode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.milena.common.notation.InputException;
import io.milena.common.notation.StrictJson;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Validates bytes as JSON for embedding in other JSON. */
public final class JsonDocument {

  private JsonDocument() {}

  /**
   * Returns a node that embeds the value verbatim, so numbers keep their digits. Line breaks, which
   * can only occur between tokens, become spaces.
   *
   * @return null if the bytes are not exactly one JSON document
   */
  public static @Nullable JsonNode parse(byte[] bytes) {
    try (JsonParser json = StrictJson.parser(bytes)) {
      if (json.nextToken() == null) {
        return null;
      }
      String text = StandardCharsets.UTF_8.decode(StrictJson.raw(json, bytes)).toString();
      StrictJson.end(json);
      return new POJONode(new RawValue(text.replace('\n', ' ').replace('\r', ' ')));
    } catch (IOException | InputException _) {
      return null;
    }
  }
}
