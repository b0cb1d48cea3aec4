package io.milena.connect.transforms;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Map;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.json.JsonConverter;
import org.jspecify.annotations.Nullable;

/**
 * Converts Connect data to plain JSON: without a schema, with decimals as numbers, and with nulls
 * preserved.
 */
public final class PlainJson {

  private final JsonConverter converter = new JsonConverter();

  public PlainJson() {
    converter.configure(
        Map.of(
            "schemas.enable",
            "false",
            "decimal.format",
            "NUMERIC",
            "replace.null.with.default",
            "false"),
        false);
  }

  /**
   * Returns the data as one line of JSON.
   *
   * @throws DataException if the data does not match the schema
   */
  public String of(@Nullable Schema schema, @Nullable Object data) {
    return data == null ? "null" : new String(converter.fromConnectData("", schema, data), UTF_8);
  }
}
