package io.milena.schema.payload;

import java.io.StringWriter;
import java.io.Writer;
import org.apache.avro.Schema;

/** Payloads in Avro's binary encoding. */
record AvroCodec(Schema schema) implements Codec {

  @Override
  public String name() {
    return schema.getFullName();
  }

  @Override
  public String toJson(byte[] payload) {
    StringWriter json = new StringWriter();
    AvroToJson.convert(schema, payload, json);
    return json.toString();
  }

  @Override
  public byte[] fromJson(String json) {
    return JsonToAvro.convert(schema, JsonCodec.tree(json), new Budget(json.length()));
  }

  @Override
  public void validate(byte[] payload) {
    AvroToJson.convert(schema, payload, Writer.nullWriter());
  }
}
