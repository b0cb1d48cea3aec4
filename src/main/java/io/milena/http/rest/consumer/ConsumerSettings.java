package io.milena.http.rest.consumer;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.http.HttpFailure;
import io.milena.http.rest.EmbeddedFormat;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;

/**
 * The settings with which a client creates a consumer instance of the REST API v2.
 *
 * @param name empty if the node chooses one
 * @param fromEarliest {@code auto.offset.reset}: whether a partition without a committed offset is
 *     read from its start
 * @param autoCommit {@code auto.commit.enable}
 * @param minBytes {@code fetch.min.bytes}: a request waits for records of this total size, or until
 *     its timeout; at least 1
 * @param timeoutMs {@code consumer.request.timeout.ms}: the timeout of requests that specify none
 */
record ConsumerSettings(
    String name,
    EmbeddedFormat format,
    boolean fromEarliest,
    boolean autoCommit,
    int minBytes,
    OptionalLong timeoutMs) {

  /** The longest time for which a request waits for records. */
  static final long TIMEOUT_MS_MAX = 60_000;

  private static final String OFFSET_RESET = "auto.offset.reset";
  private static final String AUTO_COMMIT = "auto.commit.enable";
  private static final String MIN_BYTES = "fetch.min.bytes";
  private static final String TIMEOUT = "consumer.request.timeout.ms";

  private static final Map<String, String> ALIASES =
      Map.of(
          "autoOffsetReset", OFFSET_RESET,
          "autoCommitEnable", AUTO_COMMIT,
          "responseMinBytes", MIN_BYTES,
          "requestWaitMs", TIMEOUT);

  /**
   * Parses the body of a request that creates a consumer.
   *
   * @throws HttpFailure 422 for an invalid value; unknown names were rejected when the body was
   *     read
   */
  static ConsumerSettings of(JsonNode body) {
    Map<String, String> values = values(body);
    return new ConsumerSettings(
        values.getOrDefault("name", values.getOrDefault("id", "")),
        EmbeddedFormat.named(values.getOrDefault("format", "binary")),
        switch (values.getOrDefault(OFFSET_RESET, "latest")) {
          case "earliest", "smallest" -> true;
          case "latest", "largest" -> false;
          default -> throw invalid(OFFSET_RESET + " must be earliest or latest");
        },
        switch (values.getOrDefault(AUTO_COMMIT, "true").toLowerCase(Locale.ROOT)) {
          case "true" -> true;
          case "false" -> false;
          default ->
              throw invalid(AUTO_COMMIT + " must be true or false, not " + values.get(AUTO_COMMIT));
        },
        Math.clamp(number(values, MIN_BYTES), 1, Integer.MAX_VALUE),
        number(values, TIMEOUT) < 0
            ? OptionalLong.empty()
            : OptionalLong.of(Math.min(number(values, TIMEOUT), TIMEOUT_MS_MAX)));
  }

  private static Map<String, String> values(JsonNode body) {
    Map<String, String> values = new HashMap<>();
    for (Map.Entry<String, JsonNode> field : body.properties()) {
      String name = ALIASES.getOrDefault(field.getKey(), field.getKey());
      JsonNode value = field.getValue();
      if (value.isNull()) {
        continue;
      }
      if (!value.isValueNode()) {
        throw invalid(name + " must be a string, a number or a boolean");
      }
      String earlier = values.put(name, value.asText());
      if (earlier != null && !earlier.equals(value.asText())) {
        throw invalid(name + " and its alias have different values: remove one of them");
      }
    }
    return values;
  }

  /** Returns -1, which selects the default, if the setting is absent. */
  private static long number(Map<String, String> values, String name) {
    String text = values.getOrDefault(name, "-1");
    if (!text.matches("-1|\\d{1,18}")) {
      throw invalid(
          "%s is %s: it must be a number from 0, or -1 for the default".formatted(name, text));
    }
    return Long.parseLong(text);
  }

  private static HttpFailure invalid(String reason) {
    return new HttpFailure(422, 42204, "Invalid consumer configuration: " + reason);
  }
}
