package io.milena.connect.converters;

import io.milena.schema.client.LoadedSchema;
import io.milena.schema.mapping.Convention;
import io.milena.schema.type.JsonSchema;
import java.util.EnumSet;
import java.util.Set;
import org.apache.kafka.common.config.ConfigDef;

/** Converts between Connect data and JSON records whose schemas are in a schema registry. */
public class JsonSchemaConverter extends RegistryConverter {

  private static final String OPEN_OBJECTS = "object.additional.properties";
  private static final String USE_REQUIRED = "use.optional.for.nonrequired";

  private static final String DECIMAL_FORMAT = "decimal.format";
  private static final String VALIDATE = "json.fail.invalid.schema";

  public JsonSchemaConverter() {
    super("JSON");
  }

  @Override
  public ConfigDef config() {
    ConfigDef all =
        ConverterSettings.definition()
            .define(
                DECIMAL_FORMAT,
                ConfigDef.Type.STRING,
                "NUMERIC",
                ConfigDef.CaseInsensitiveValidString.in("NUMERIC", "BASE64"),
                ConfigDef.Importance.LOW,
                "How decimals are written. Both formats are read.");
    ConverterSettings.flag(all, OPEN_OBJECTS, true, "Whether objects allow other properties.");
    ConverterSettings.flag(all, USE_REQUIRED, false, "Whether 'required' expresses optionality.");
    ConverterSettings.flag(all, VALIDATE, false, "Whether every record is validated.");
    ConverterSettings.flagUndeclared(all);
    ConverterSettings.fixed(all, "connect.meta.data", true);
    ConverterSettings.fixed(all, "generalized.sum.type.support", false);
    return all;
  }

  @Override
  Set<Convention> conventions() {
    Set<Convention> all = EnumSet.of(Convention.UNVALIDATED, Convention.DECIMAL_EXPONENTS);
    if (!settings().is(OPEN_OBJECTS)) {
      all.add(Convention.CLOSED_OBJECTS);
    }
    if (settings().is(USE_REQUIRED)) {
      all.add(Convention.REQUIRED_LIST);
    }
    if (settings().getString(DECIMAL_FORMAT).equalsIgnoreCase("BASE64")) {
      all.add(Convention.BASE64_DECIMALS);
    }
    return all;
  }

  @Override
  String recordName(LoadedSchema schema) {
    String title = schema.codec().name();
    return title.isEmpty()
        ? ((JsonSchema) schema.schema()).root().at("/oneOf/1/title").asText()
        : title;
  }

  @Override
  boolean validates(boolean isStrictChoice) {
    return isStrictChoice || settings().is(VALIDATE);
  }
}
