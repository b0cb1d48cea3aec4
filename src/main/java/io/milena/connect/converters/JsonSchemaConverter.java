package io.milena.connect.converters;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.milena.schema.client.LoadedSchema;
import io.milena.schema.payload.Codec;
import io.milena.schema.type.ExactJson;
import io.milena.schema.type.JsonSchema;
import java.util.function.Function;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.errors.DataException;
import org.jspecify.annotations.Nullable;

/** Converts between Connect data and JSON records whose schemas are in a schema registry. */
public class JsonSchemaConverter extends RegistryConverter {

  static final String UNION = "io.confluent.connect.json.OneOf";
  static final String OPEN_OBJECTS = "object.additional.properties";
  static final String USE_REQUIRED = "use.optional.for.nonrequired";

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
    ConverterSettings.fixed(all, "connect.meta.data", true);
    ConverterSettings.fixed(all, "generalized.sum.type.support", false);
    return all;
  }

  @Override
  String unionName() {
    return UNION;
  }

  @Override
  String schemaText(Schema schema) {
    return new JsonSchemas(settings(), isBase64()).of(schema).toString();
  }

  @Override
  String recordName(LoadedSchema schema) {
    String title = schema.codec().name();
    return title.isEmpty() ? json(schema).root().at("/oneOf/1/title").asText() : title;
  }

  @Override
  Function<Object, byte[]> encoding(
      LoadedSchema target, Codec codec, boolean isDerived, boolean isStrict) {
    JsonWriter writer = new JsonWriter(isBase64());
    JsonShape shape = JsonShape.of(json(target));
    return value -> {
      byte[] payload = Utils.utf8(writer.write(shape, value).toString());
      if (settings().is(VALIDATE) || (!isDerived && isStrict)) {
        codec.validate(payload);
      }
      return payload;
    };
  }

  @Override
  Mapping decoding(
      LoadedSchema writer, Codec codec, LoadedSchema reader, @Nullable Integer version) {
    return new JsonReader(settings())
        .mapping(JsonShape.of(json(reader)), version)
        .after(payload -> {
          if (settings().is(VALIDATE)) {
            reader.codec().validate((byte[]) payload);
          }
          try {
            return JsonReader.orNull(ExactJson.read(new String((byte[]) payload, UTF_8)));
          } catch (JsonProcessingException failure) {
            throw new DataException("The JSON payload is invalid: " + failure.getOriginalMessage());
          }
        });
  }

  private boolean isBase64() {
    return settings().getString(DECIMAL_FORMAT).equalsIgnoreCase("BASE64");
  }

  private static JsonSchema json(LoadedSchema entry) {
    return (JsonSchema) entry.schema();
  }
}
