package io.milena.connect.converters;

import io.milena.schema.client.LoadedSchema;
import io.milena.schema.payload.Envelope;
import java.nio.ByteBuffer;
import java.util.Map;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.Schema;

/** Runs a converter with schemas that the test registers itself, so that it needs no registry. */
public final class OfflineConverter {
  private final RegistryConverter converter;

  /** Creates the converter for AVRO, PROTOBUF or JSON. */
  public OfflineConverter(String type) {
    converter =
        switch (type) {
          case "AVRO" -> new AvroConverter();
          case "PROTOBUF" -> new ProtobufConverter();
          default -> new JsonSchemaConverter();
        };
    converter.configure(Map.of("schema.registry.url", "http://127.0.0.1:1"), false);
  }

  public String schemaText(Schema schema) {
    return converter.schemaText(schema);
  }

  public byte[] write(LoadedSchema target, Schema schema, Object value) {
    Object plain = new PlainValues(converter.settings(), converter.unionName()).of(schema, value);
    return Envelope.wrap(
        target.id(),
        target.codec(),
        converter.encoding(target, target.codec(), true, true).apply(plain));
  }

  public Object read(LoadedSchema schema, byte[] bytes) {
    Envelope.Payload payload =
        Envelope.of(ByteBuffer.wrap(bytes), new Header[0], false)
            .orElseThrow()
            .open(schema.codec());
    return converter
        .decoding(schema, payload.codec(), schema, null)
        .read(Utils.toArray(payload.bytes()));
  }
}
