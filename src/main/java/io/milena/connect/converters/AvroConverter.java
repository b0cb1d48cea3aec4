package io.milena.connect.converters;

import io.milena.schema.client.LoadedSchema;
import io.milena.schema.mapping.Convention;
import io.milena.schema.type.AvroSchema;
import java.util.List;
import java.util.Set;
import org.apache.avro.Schema;
import org.apache.kafka.common.config.ConfigDef;

/** Converts between Connect data and Avro records whose schemas are in a schema registry. */
public class AvroConverter extends RegistryConverter {

  static final String ENHANCED = "enhanced.avro.schema.support";
  private static final String METADATA = "connect.meta.data";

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
  Set<Convention> conventions() {
    return settings().is(METADATA) ? Set.of() : Set.of(Convention.NO_METADATA);
  }

  @Override
  String recordName(LoadedSchema schema) {
    Schema root = ((AvroSchema) schema.schema()).schema();
    List<Schema> types =
        (root.isUnion() ? root.getTypes() : List.of(root))
            .stream().filter(each -> !each.isNullable()).toList();
    return types.size() == 1 && types.getFirst().getType() == Schema.Type.RECORD
        ? types.getFirst().getFullName()
        : "";
  }
}
