package io.milena.connect.converters;

import io.milena.schema.client.LoadedSchema;
import io.milena.schema.data.Conversion;
import io.milena.schema.mapping.Convention;
import io.milena.schema.mapping.Identifiers;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.InvalidPayloadException;
import java.util.EnumSet;
import java.util.Set;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.data.Schema;
import org.jspecify.annotations.Nullable;

/** Converts between Connect data and Protobuf messages whose schemas are in a schema registry. */
public class ProtobufConverter extends RegistryConverter {

  static final String ENHANCED = "enhanced.protobuf.schema.support";
  private static final String OPTIONAL = "optional.for.nullables";
  private static final String WRAPPERS = "wrapper.for.nullables";
  static final String FLATTEN_UNIONS = "flatten.unions";
  static final String INDEX_UNIONS = "generate.index.for.unions";

  static final String EMPTY_COLLECTIONS = "empty.for.null.collections";
  static final String TIME_PRECISION = "time.precision";

  public ProtobufConverter() {
    super("PROTOBUF");
  }

  @Override
  public ConfigDef config() {
    ConfigDef all =
        ConverterSettings.definition()
            .define(
                TIME_PRECISION,
                ConfigDef.Type.STRING,
                "millis",
                ConfigDef.ValidString.in("millis", "micros", "nanos"),
                ConfigDef.Importance.MEDIUM,
                "The precision with which timestamps and times of day are read.");
    ConverterSettings.flagUndeclared(all);
    ConverterSettings.flag(all, EMPTY_COLLECTIONS, false, "Whether a null array or map is empty.");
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
  Set<Convention> conventions() {
    Set<Convention> all = EnumSet.of(Convention.UNVALIDATED, Convention.WELL_KNOWN_STRUCTS);
    all.add(settings().is(WRAPPERS) ? Convention.NULLS_AS_WRAPPERS : Convention.WRAPPER_STRUCTS);
    if (!settings().is(OPTIONAL)) {
      all.add(Convention.NULLS_AS_ZEROS);
    }
    return all;
  }

  /** Chooses the message that is named like the struct, or else the file's first. */
  @Override
  Codec codecFor(LoadedSchema target, @Nullable Schema schema) {
    try {
      return schema == null || schema.name() == null
          ? target.codec()
          : target.codec().message(Identifiers.simple(schema.name()));
    } catch (InvalidPayloadException _) {
      return target.codec();
    }
  }

  /** With optional.for.nullables=false, the user has chosen zero values in place of null. */
  @Override
  Conversion conversion(boolean isStrict) {
    return new Conversion(!isStrict, !isStrict || !settings().is(OPTIONAL));
  }
}
