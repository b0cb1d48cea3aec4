package io.milena.connect.converters;

import io.milena.schema.client.LoadedSchema;
import io.milena.schema.payload.Codec;
import io.milena.schema.type.AvroSchema;
import java.io.IOException;
import java.util.function.Function;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.io.DecoderFactory;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;

/** Converts between Connect data and Avro records whose schemas are in a schema registry. */
public class AvroConverter extends RegistryConverter {

  static final String NAMESPACE = "io.confluent.connect.avro";
  static final String UNION = NAMESPACE + ".Union";
  static final String ENUM = NAMESPACE + ".Enum";
  static final String MAP_ENTRY = "MapEntry";
  static final String PRECISION = "connect.decimal.precision";
  static final String ENHANCED = "enhanced.avro.schema.support";
  static final String METADATA = "connect.meta.data";

  public AvroConverter() {
    super("AVRO");
  }

  @Override
  public ConfigDef config() {
    ConfigDef all = ConverterSettings.definition();
    ConverterSettings.flag(all, ENHANCED, false, "Whether enums and namespaces are preserved.");
    ConverterSettings.flag(all, METADATA, true, "Whether schemas have connect.* properties.");
    ConverterSettings.flag(all, ConverterSettings.SCRUB_NAMES, false, "Whether to rename fields.");
    ConverterSettings.fixed(all, "generalized.sum.type.support", false);
    ConverterSettings.fixed(all, "allow.optional.map.keys", false);
    ConverterSettings.fixed(all, "flatten.singleton.unions", false);
    return all;
  }

  @Override
  String unionName() {
    return UNION;
  }

  @Override
  String schemaText(Schema schema) {
    return new AvroSchemas(settings()).of(schema).toString();
  }

  @Override
  String recordName(LoadedSchema schema) {
    org.apache.avro.Schema type = AvroWriter.withoutNull(avro(schema));
    return type.getType() == org.apache.avro.Schema.Type.RECORD ? type.getFullName() : "";
  }

  @Override
  Function<Object, byte[]> encoding(
      LoadedSchema target, Codec codec, boolean isDerived, boolean isStrict) {
    return value -> AvroWriter.encode(avro(target), value, isStrict);
  }

  @Override
  Mapping decoding(
      LoadedSchema writer, Codec codec, LoadedSchema reader, @Nullable Integer version) {
    GenericDatumReader<Object> datums = AvroReader.datumReader(avro(writer), avro(reader));
    return new AvroReader(settings(), avro(reader), version)
        .mapping()
        .after(payload -> {
          // Avro allocates whatever length a payload claims, so the limits are checked first.
          codec.validate((byte[]) payload);
          try {
            return datums.read(null, DecoderFactory.get().binaryDecoder((byte[]) payload, null));
          } catch (IOException failure) {
            throw new DataException("The Avro payload is invalid", failure);
          }
        });
  }

  private static org.apache.avro.Schema avro(LoadedSchema entry) {
    return ((AvroSchema) entry.schema()).schema();
  }
}
