package io.milena.connect.copy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.milena.connect.converters.AvroConverter;
import io.milena.connect.converters.ExactJsonConverter;
import io.milena.connect.converters.JsonSchemaConverter;
import io.milena.connect.converters.ProtobufConverter;
import io.milena.schema.payload.Envelope;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.storage.Converter;
import org.jspecify.annotations.Nullable;

/**
 * A worker's default converter. It writes JSON with schemas, and reads whatever describes itself:
 * the registry's formats, JSON with or without schemas, and keys that are plain text.
 */
public final class DetectingConverter implements Converter {

  private static final String SCHEMAS = "schemas.enable";
  private static final JsonFactory JSON = new JsonFactory();
  private static final org.apache.kafka.common.header.Header[] NO_HEADERS = {};

  private final Converter configured = new ExactJsonConverter();
  private final Converter plain = new ExactJsonConverter();

  /** The converter that succeeded last is first. They are created for the first such record. */
  private final Deque<Converter> ofRegistry = new ArrayDeque<>();

  private Map<String, ?> settings = Map.of();
  private boolean isKey;

  /** The text before the last payload. Comparing it is much faster than parsing the schema. */
  private byte[] lastStart = {};

  @Override
  public ConfigDef config() {
    return configured.config();
  }

  @Override
  public void configure(Map<String, ?> given, boolean isKey) {
    this.isKey = isKey;
    settings = new HashMap<>(given);
    Map<String, Object> json = new HashMap<>(given);

    configured.configure(json, isKey);
    json.put(SCHEMAS, "false");
    plain.configure(json, isKey);
  }

  @Override
  public byte @Nullable [] fromConnectData(
      String topic, @Nullable Schema schema, @Nullable Object value) {
    return configured.fromConnectData(topic, schema, value);
  }

  @Override
  public SchemaAndValue toConnectData(String topic, byte @Nullable [] bytes) {
    return toConnectData(topic, null, bytes);
  }

  @Override
  public SchemaAndValue toConnectData(
      String topic, @Nullable Headers headers, byte @Nullable [] bytes) {
    if (bytes == null) {
      return SchemaAndValue.NULL;
    }
    if (Envelope.of(ByteBuffer.wrap(bytes), headers == null ? NO_HEADERS : headers.toArray(), isKey)
        .isPresent()) {
      return fromRegistry(topic, headers, bytes);
    }
    if (isKey && (bytes.length == 0 || "{[\"".indexOf(bytes[0]) < 0)) {
      return text(bytes);
    }
    boolean hasLastSchema =
        lastStart.length > 0
            && bytes.length > lastStart.length
            && Arrays.equals(bytes, 0, lastStart.length, lastStart, 0, lastStart.length);
    if (!hasLastSchema) {
      int payload = payloadOffset(bytes);
      if (payload < 0) {
        return plain.toConnectData(topic, bytes);
      }
      lastStart = Arrays.copyOf(bytes, payload);
    }
    return configured.toConnectData(topic, bytes);
  }

  /** Returns whether the bytes are in JsonConverter's format with an embedded schema. */
  public static boolean hasSchema(byte[] bytes) {
    return payloadOffset(bytes) >= 0;
  }

  /**
   * Returns the length of the text up to and including the name of a payload that follows its
   * schema; 0 if the payload is first; -1 if the bytes have another format.
   */
  private static int payloadOffset(byte[] bytes) {
    try (JsonParser json = JSON.createParser(bytes)) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        return -1;
      }
      int fields = 0;
      for (String name = json.nextFieldName(); name != null; name = json.nextFieldName()) {
        if (!name.equals("schema") && !name.equals("payload")) {
          return -1;
        }
        // Connect writes the payload last, which spares it a second pass.
        if (++fields == 2 && name.equals("payload")) {
          long start = json.currentTokenLocation().getByteOffset();
          return start < 0 ? 0 : (int) start + "\"payload\"".length();
        }
        json.nextToken();
        json.skipChildren();
      }
      return fields == 2 ? 0 : -1;
    } catch (IOException _) {
      return -1;
    }
  }

  private static SchemaAndValue text(byte[] bytes) {
    try {
      String text = UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      if (text.indexOf('\0') < 0) {
        return new SchemaAndValue(Schema.STRING_SCHEMA, text);
      }
    } catch (CharacterCodingException _) {
      // It is reported below.
    }
    throw new DataException("The key is binary, so its type is unknown: set key.converter");
  }

  private SchemaAndValue fromRegistry(String topic, @Nullable Headers headers, byte[] bytes) {
    if (ofRegistry.isEmpty()) {
      List<Converter> all =
          List.of(new AvroConverter(), new ProtobufConverter(), new JsonSchemaConverter());
      try {
        all.forEach(converter -> converter.configure(settings, isKey));
      } catch (ConfigException failure) {
        throw new DataException("The record needs the schema registry", failure);
      }
      ofRegistry.addAll(all);
    }
    List<DataException> failures = new ArrayList<>();
    for (int i = 0; i < ofRegistry.size(); i++) {
      try {
        return ofRegistry.getFirst().toConnectData(topic, headers, bytes);
      } catch (DataException failure) {
        failures.add(failure);
        ofRegistry.addLast(ofRegistry.removeFirst());
      }
    }
    // The converters of the other two formats only advise to use the right one.
    throw failures.stream()
        .filter(failure -> !String.valueOf(failure.getMessage()).contains("Converter"))
        .findFirst()
        .orElse(failures.getFirst());
  }

  @Override
  public void close() {
    ofRegistry.forEach(converter -> Utils.closeQuietly(converter, "a converter"));
  }
}
