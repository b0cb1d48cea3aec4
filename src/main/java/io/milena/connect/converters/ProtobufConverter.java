package io.milena.connect.converters;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.TypeRegistry;
import io.milena.schema.client.LoadedSchema;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.InvalidSchemaException;
import io.milena.schema.type.ProtobufSchema;
import java.util.function.Function;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;

/** Converts between Connect data and Protobuf messages whose schemas are in a schema registry. */
public class ProtobufConverter extends RegistryConverter {

  static final String NAMESPACE = "io.confluent.connect.protobuf";
  static final String UNION = NAMESPACE + ".Union";
  static final String TAG = NAMESPACE + ".Tag";
  static final String ENHANCED = "enhanced.protobuf.schema.support";
  static final String OPTIONAL = "optional.for.nullables";
  static final String WRAPPERS = "wrapper.for.nullables";
  static final String FLATTEN_UNIONS = "flatten.unions";
  static final String INDEX_UNIONS = "generate.index.for.unions";

  static final String DECIMAL = "confluent.type.Decimal";
  static final String DATE = "google.type.Date";
  static final String TIME = "google.type.TimeOfDay";
  static final String TIMESTAMP = "google.protobuf.Timestamp";

  public ProtobufConverter() {
    super("PROTOBUF");
  }

  @Override
  public ConfigDef config() {
    ConfigDef all = ConverterSettings.definition();
    ConverterSettings.flag(all, ENHANCED, false, "Whether struct names include the package.");
    ConverterSettings.flag(all, OPTIONAL, true, "Whether nullable fields are 'optional'.");
    ConverterSettings.flag(all, WRAPPERS, false, "Whether nullable fields have wrapper types.");
    ConverterSettings.flag(all, FLATTEN_UNIONS, false, "Whether oneof members are plain fields.");
    ConverterSettings.flag(all, INDEX_UNIONS, true, "Whether a oneof's name ends in its index.");
    ConverterSettings.flag(all, ConverterSettings.SCRUB_NAMES, false, "Whether to rename fields.");
    ConverterSettings.fixed(all, "connect.meta.data", true);
    ConverterSettings.fixed(all, "wrapper.for.raw.primitives", true);
    ConverterSettings.fixed(all, "int.for.enums", false);
    ConverterSettings.fixed(all, "generate.struct.for.nulls", false);
    ConverterSettings.fixed(all, "generalized.sum.type.support", false);
    return all;
  }

  @Override
  String unionName() {
    return UNION;
  }

  @Override
  String schemaText(Schema schema) {
    return new ProtobufSchemas(settings()).file(schema);
  }

  /** Chooses the message that is named like the struct, or else the file's first. */
  @Override
  Codec codecFor(LoadedSchema target, @Nullable Schema schema) {
    try {
      return schema == null || schema.name() == null
          ? target.codec()
          : target.codec().message(Names.simple(schema.name()));
    } catch (InvalidPayloadException _) {
      return target.codec();
    }
  }

  @Override
  Function<Object, byte[]> encoding(
      LoadedSchema target, Codec codec, boolean isDerived, boolean isStrict) {
    Descriptor type = message(target, codec.name());
    // With optional.for.nullables=false, the user has chosen zero values in place of null.
    ProtobufWriter writer = new ProtobufWriter(isStrict, isStrict && settings().is(OPTIONAL));
    return value -> writer.message(type, value).toByteArray();
  }

  @Override
  Mapping decoding(
      LoadedSchema writer, Codec codec, LoadedSchema reader, @Nullable Integer version) {
    Descriptor type = message(reader, codec.name());
    return new ProtobufReader(settings(), (ProtobufSchema) reader.schema())
        .mapping(type, version)
        .after(payload -> {
          try {
            return DynamicMessage.parseFrom(type, (byte[]) payload);
          } catch (InvalidProtocolBufferException failure) {
            throw new DataException("The Protobuf payload is invalid", failure);
          }
        });
  }

  private static Descriptor message(LoadedSchema schema, String name) {
    try {
      Descriptor found =
          TypeRegistry.newBuilder()
              .add(((ProtobufSchema) schema.schema()).descriptor().getMessageTypes())
              .build()
              .find(name);
      if (found == null) {
        throw new DataException("Schema %d has no message %s".formatted(schema.id(), name));
      }
      return found;
    } catch (InvalidSchemaException failure) {
      throw new DataException("The schema is invalid: " + failure.getMessage());
    }
  }

  /** Checks for a type of {@code google/protobuf/wrappers.proto}. */
  static boolean isWrapper(Descriptor type) {
    return type.getFile().getPackage().equals("google.protobuf")
        && type.getName().endsWith("Value")
        && type.findFieldByName("value") != null;
  }
}
