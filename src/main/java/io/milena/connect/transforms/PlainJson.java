package io.milena.connect.transforms;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Map;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.json.JsonConverter;
import org.jspecify.annotations.Nullable;

/** Connect's data as the JSON that people expect: no schema, decimals as numbers, null as null. */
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
   * In one line.
   *
   * @throws DataException if the data is not what the schema says
   */
  public String of(@Nullable Schema schema, @Nullable Object data) {
    return data == null ? "null" : new String(converter.fromConnectData("", schema, data), UTF_8);
  }
}
