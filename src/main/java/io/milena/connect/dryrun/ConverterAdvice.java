package io.milena.connect.dryrun;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.connect.copy.DetectingConverter;
import java.io.IOException;
import java.util.Arrays;

/** Infers from a record's bytes which converter can read them. */
final class ConverterAdvice {

  private static final ObjectMapper JSON =
      new ObjectMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  private ConverterAdvice() {}

  /**
   * Returns a description of the format of the bytes, with the settings that read it.
   *
   * @param side "key" or "value"
   */
  static String of(String side, byte[] bytes) {
    String advice;
    JsonNode json = parse(bytes);
    if (bytes.length > Integer.BYTES && bytes[0] == 0) {
      advice =
          "SIDEs appear to be in the schema registry's wire format: set SIDE.converter ="
              + " AvroConverter, ProtobufConverter or JsonSchemaConverter";
    } else if (DetectingConverter.hasSchema(bytes)) {
      advice =
          "SIDEs are JSON with schemas: set SIDE.converter = JsonConverter and"
              + " SIDE.converter.schemas.enable = true";
    } else if (json.isContainerNode() || json.isTextual()) {
      advice =
          "SIDEs are JSON without schemas: set SIDE.converter = JsonConverter and"
              + " SIDE.converter.schemas.enable = false";
    } else if (Arrays.equals(new String(bytes, UTF_8).getBytes(UTF_8), bytes)) {
      advice = "SIDEs are plain text: set SIDE.converter = StringConverter";
    } else {
      advice =
          "SIDEs are binary: set SIDE.converter ="
              + " org.apache.kafka.connect.converters.ByteArrayConverter";
    }
    return "the " + advice.replace("SIDE", side);
  }

  private static JsonNode parse(byte[] bytes) {
    try {
      return JSON.readTree(bytes);
    } catch (IOException _) {
      return JSON.missingNode();
    }
  }
}
