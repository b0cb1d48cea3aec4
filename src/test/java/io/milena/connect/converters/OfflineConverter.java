package io.milena.connect.converters;

import io.milena.schema.client.LoadedSchema;
import io.milena.schema.payload.Envelope;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;

/** Runs a converter with schemas that the test registers itself, so that it needs no registry. */
public final class OfflineConverter {
  private final RegistryConverter converter;

  /** Creates the converter for AVRO, PROTOBUF or JSON. */
  public OfflineConverter(String type) {
    this(type, "");
  }

  /** Creates a converter with settings that are separated by spaces. */
  OfflineConverter(String type, String settings) {
    converter =
        switch (type) {
          case "AVRO" -> new AvroConverter();
          case "PROTOBUF" -> new ProtobufConverter();
          default -> new JsonSchemaConverter();
        };
    Map<String, String> all = new HashMap<>(Map.of("schema.registry.url", "http://127.0.0.1:1"));
    all.putAll(Utils.parseMap(settings, "=", " "));
    converter.configure(all, false);
  }

  public String schemaText(Schema schema) {
    return converter.schemaText(schema, null);
  }

  public byte[] write(LoadedSchema target, Schema schema, Object value) {
    return converter.encoding(target, schema, null).apply(value);
  }

  public Object read(LoadedSchema schema, byte[] bytes) {
    return readWithSchema(schema, bytes).value();
  }

  public SchemaAndValue readWithSchema(LoadedSchema schema, byte[] bytes) {
    Envelope.Payload payload =
        Envelope.of(ByteBuffer.wrap(bytes), new Header[0], false)
            .orElseThrow()
            .open(schema.codec());
    return converter
        .decoding(schema, payload.codec(), schema, null)
        .apply(Utils.toArray(payload.bytes()));
  }
}
