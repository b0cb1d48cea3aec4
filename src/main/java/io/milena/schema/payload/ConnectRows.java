package io.milena.schema.payload;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Converts the records that Connect's converters write to rows as a database shows them, and back.
 * The conversions replace only the values of logical types, and throw an {@link
 * InvalidPayloadException} if the result is too large.
 */
public final class ConnectRows {
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder().maxNestingDepth(500).maxNumberLength(4_000).build())
          .build();
  private static final Pattern ENVELOPE_START = Pattern.compile("\\s*\\{\\s*\"(schema|payload)\"");
  private static final int ENVELOPE_START_BYTES = 32;
  private static final Pattern SCHEMA_TYPE =
      Pattern.compile("struct|array|map|string|bytes|boolean|int(8|16|32|64)|float|double");

  /** The names that Debezium and the converter give to the messages of a pipeline. */
  private static final Pattern GENERATED_MESSAGE =
      Pattern.compile("Key|Value|Envelope|ConnectDefault\\d+");

  /** Converts one value of a logical type that is not null. */
  @FunctionalInterface
  public interface Conversion {
    /** See {@link ConnectType#toReadable} for the parameters. */
    JsonNode apply(ConnectType type, JsonNode value, UnaryOperator<String> parameters);
  }

  private final String json;
  private final Conversion conversion;
  private final Budget budget;
  private final StringBuilder out = new StringBuilder();

  /** The number of characters of the input that the output covers. */
  private int copied;

  private ConnectRows(String json, Conversion conversion) {
    this.json = json;
    this.conversion = conversion;
    this.budget = new Budget(json.length());
  }

  /**
   * Returns the row in an envelope of JsonConverter as JSON, or null if the data is anything else.
   */
  public static @Nullable String unwrap(ByteBuffer data) {
    if (!ENVELOPE_START
        .matcher(Utils.utf8(data, Math.min(data.remaining(), ENVELOPE_START_BYTES)))
        .lookingAt()) {
      return null;
    }
    JsonNode root;
    try {
      root = JsonPayload.tree(JsonCodec.text(data.duplicate()));
    } catch (InvalidPayloadException _) {
      return null;
    }
    JsonNode schema = root.path("schema");
    boolean isEnvelope =
        root.size() == 2
            && root.has("payload")
            && (schema.isNull() || SCHEMA_TYPE.matcher(schema.path("type").asText()).matches());
    return isEnvelope ? payload(root, ConnectType::toReadable) : null;
  }

  /**
   * Returns the {@code payload} of an envelope as JSON, converted according to its {@code schema}.
   */
  public static String payload(JsonNode envelope, Conversion conversion) {
    return new ConnectRows(envelope.path("payload").toString(), conversion)
        .convert(ConnectSchema.Embedded.of(envelope.path("schema")));
  }

  /**
   * Decodes a payload whose codec is {@linkplain Codec#readable readable}, whether or not Connect
   * wrote it.
   */
  public static String read(Envelope.Payload payload) {
    Codec codec = payload.codec();
    if (codec instanceof ProtobufCodec protobuf
        && (!protobuf.parameters().isEmpty()
            || GENERATED_MESSAGE.matcher(protobuf.type().getName()).matches())) {
      codec = codec.withDeclaredNames(); // The names of columns must not change to camel case.
    }
    boolean isAvro = codec instanceof AvroCodec;
    return new ConnectRows(
            new Envelope.Payload(codec, payload.bytes()).json(),
            (type, value, parameters) ->
                type.toReadable(
                    // Avro's JSON has one character for each byte instead of Base64.
                    isAvro && type == ConnectType.BITS
                        ? TextNode.valueOf(
                            Base64.getEncoder().encodeToString(value.asText().getBytes(ISO_8859_1)))
                        : value,
                    parameters))
        .convert(schemaOf(codec));
  }

  /**
   * Works like {@link Envelope#write} with a readable codec, and also accepts the results of {@link
   * #read}.
   */
  public static byte[] write(int id, Codec codec, ByteBuffer json) {
    Conversion encode =
        (type, value, parameters) -> {
          JsonNode encoded = type.fromReadable(value, parameters);
          return codec instanceof AvroCodec && encoded instanceof BinaryNode bytes
              ? TextNode.valueOf(new String(bytes.binaryValue(), ISO_8859_1))
              : encoded;
        };
    return Envelope.write(
        id,
        codec,
        new ConnectRows(JsonCodec.text(json.duplicate()), encode).convert(schemaOf(codec)));
  }

  private static @Nullable ConnectSchema schemaOf(Codec codec) {
    return switch (codec) {
      case AvroCodec avro -> ConnectSchema.Avro.of(avro.schema());
      case JsonCodec json -> ConnectSchema.Json.of(json.schema());
      case ProtobufCodec protobuf ->
          protobuf.parameters().isEmpty()
              ? null
              : new ConnectSchema.Protobuf(protobuf.type(), Map.of(), protobuf.parameters());
    };
  }

  private String convert(@Nullable ConnectSchema schema) {
    if (schema == null) {
      return json;
    }
    try (JsonParser in = JSON.createParser(json)) {
      if (in.nextToken() != null) {
        visit(schema, in);
      }
    } catch (IOException _) {
      return json; // The codec reports malformed input.
    }
    return copied == 0 ? json : out.append(json, copied, json.length()).toString();
  }

  private void visit(@Nullable ConnectSchema schema, JsonParser in) throws IOException {
    if (schema == null || in.hasToken(JsonToken.VALUE_NULL)) {
      in.skipChildren();
      return;
    }
    ConnectType type = schema.type();
    if (in.hasToken(JsonToken.START_ARRAY)) {
      for (int index = 0; in.nextToken() != JsonToken.END_ARRAY; index++) {
        visit(schema.element(index), in);
      }
    } else if (type != null) {
      replace(type, schema, in);
    } else if (in.hasToken(JsonToken.START_OBJECT)) {
      while (in.nextToken() == JsonToken.FIELD_NAME) {
        String name = in.currentName();
        in.nextToken();
        visit(schema.field(name), in);
      }
    }
  }

  private void replace(ConnectType type, ConnectSchema schema, JsonParser in) throws IOException {
    int start = (int) in.currentTokenLocation().getCharOffset();
    in.skipChildren().finishToken();
    int end = (int) in.currentLocation().getCharOffset();
    String converted =
        conversion
            .apply(type, JsonPayload.tree(json.substring(start, end)), schema::parameter)
            .toString();
    budget.spend(converted.length());
    out.append(json, copied, start).append(converted);
    copied = end;
  }
}
