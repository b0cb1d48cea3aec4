package io.milena.schema.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.Option;
import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.common.Clock;
import io.milena.schema.type.ParsedSchema;
import io.milena.schema.type.ReferencedSchema;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.io.DecoderFactory;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.Test;

class CodecTest {

  private static final String ORDER =
      """
      {"type":"record","name":"Order","namespace":"shop","fields":[
        {"name":"id","type":"long"},
        {"name":"note","type":["null","string"],"default":null},
        {"name":"tags","type":{"type":"map","values":{"type":"array","items":"double"}},"default":{}},
        {"name":"next","type":["null","Order"],"default":null}]}\
      """;

  private static final String FILE =
      """
      syntax = "proto3";
      package shop;
      import "item.proto";
      import "google/protobuf/any.proto";
      import "google/protobuf/timestamp.proto";
      import "google/type/dayofweek.proto";
      message Tree { repeated Tree trees = 1; optional uint64 size = 2; google.protobuf.Any any = 3; }
      message Order {
        message Line { Item item = 1; google.protobuf.Timestamp at = 2; google.type.DayOfWeek day = 3; }
      }\
      """;

  private static final ReferencedSchema ITEM =
      new ReferencedSchema(
          "item.proto",
          "syntax = \"proto3\"; package shop; message Item { map<string, int64> counts = 1; }");

  private static Codec codec(String type, String text, ReferencedSchema... referred)
      throws Exception {
    return Codec.of(ParsedSchema.of(type, text, List.of(referred), false), Clock.system());
  }

  private static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits);
  }

  private static String read(Codec codec, byte[] value, Header... headers) {
    return Envelope.of(ByteBuffer.wrap(value), headers, false).orElseThrow().open(codec).json();
  }

  private static void rejected(Runnable work, String reason) {
    assertThatThrownBy(work::run)
        .isInstanceOf(InvalidPayloadException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void avroFieldsMayComeInAnyOrder() throws Exception {
    Codec codec = codec("AVRO", ORDER);
    assertThat(codec.fromJson("{\"next\":null,\"id\":1,\"\\u006eote\":\"a\"}"))
        .isEqualTo(codec.fromJson("{\"id\":1,\"note\":\"a\",\"tags\":{},\"next\":null}"))
        .isEqualTo(hex("020202610000"));
  }

  @Test
  void avroRejectsWhatItWouldDropOrReplace() throws Exception {
    Codec codec = codec("AVRO", ORDER);
    rejected(() -> codec.fromJson("{\"id\":1,\"id\":2}"), "field 'id' is given twice");
    rejected(
        () -> codec.fromJson("{\"note\":null,\"id\":1,\"note\":\"\"}"), "'note' is given twice");
    rejected(() -> codec.fromJson("{\"id\":1,\"tags\":{\"a\":[],\"a\":[]}}"), "'a' is given twice");
    rejected(() -> codec.fromJson("{\"id\":1,\"note\":\"\\ud83d\"}"), "$.note: unpaired surrogate");
    rejected(() -> codec.fromJson("{\"id\":1,\"tags\":{\"\\ude00\":[]}}"), "low surrogate");
    rejected(() -> codec.fromJson("{\"id\":1,\"tags\":{\"a\\ud83d\":[]}}"), "surrogate");
  }

  @Test
  void repeatedFieldCannotHideAnInvalidValue() throws Exception {
    Codec codec = codec("JSON", "{\"properties\":{\"id\":{\"type\":\"integer\"}}}");
    String json = "{\"id\":\"x\",\"id\":1}";
    byte[] stored = json.getBytes(StandardCharsets.UTF_8);
    rejected(() -> codec.fromJson(json), "field 'id' is given twice");
    rejected(() -> codec.validate(stored), "field 'id' is given twice");
    assertThat(codec.toJson(stored)).isEqualTo(json);
  }

  @Test
  void avroMatchesAvroLibraryAndKeepsEveryDigit() throws Exception {
    AvroCodec codec = (AvroCodec) codec("AVRO", ORDER);
    byte[] payload =
        codec.fromJson(
            "{\"id\":9223372036854775807,\"note\":\"é😀\",\"tags\":{\"a\":[1.5,2]},\"next\":{\"id\":1}}");
    String json = codec.toJson(payload);
    assertThat(json).startsWith("{\"id\":9223372036854775807,\"note\":{\"string\":\"é😀\"}");
    assertThat(codec.fromJson(json)).isEqualTo(payload);
    GenericDatumReader<Object> library = new GenericDatumReader<>(codec.schema());
    assertThat(library.read(null, DecoderFactory.get().binaryDecoder(payload, null)))
        .isEqualTo(library.read(null, DecoderFactory.get().jsonDecoder(codec.schema(), json)));
  }

  @Test
  void reportsLocationWhereJsonViolatesSchema() throws Exception {
    Codec codec = codec("AVRO", ORDER);
    rejected(() -> codec.fromJson("{}"), "$.id is missing");
    rejected(() -> codec.fromJson("{\"id\":9223372036854775808}"), "$.id: long expected");
    rejected(
        () -> codec.fromJson("{\"id\":1,\"next\":{\"id\":1.5}}"),
        "$.next.id: long expected, not 1.5");
    rejected(() -> codec.fromJson("{\"id\":1,\"nose\":2}"), "has no field nose");
    rejected(() -> codec.fromJson("{\"id\":1e999999999}"), "exponent");
    rejected(() -> codec.fromJson(""), "JSON");
  }

  @Test
  void bogusAvroLengthsConsumeNoResources() throws Exception {
    Codec codec = codec("AVRO", ORDER);
    rejected(
        () -> codec.validate(hex("0202feffffff07")),
        "invalid length 1073741823 with 0 bytes remaining, at /note");
    rejected(() -> codec.validate(hex("02000002".repeat(10_000))), "nested more than");
    rejected(() -> codec.validate(hex("0200000000")), "1 unexpected bytes");
    rejected(() -> codec.validate(hex("0208")), "index 4");
    Codec nulls = codec("AVRO", "{\"type\":\"array\",\"items\":\"null\"}");
    rejected(() -> nulls.toJson(hex("feffffff0700")), "too large");
  }

  @Test
  void protobufNamesItsMessageBeforeThePayloadOrInAHeader() throws Exception {
    Codec file = codec("PROTOBUF", FILE, ITEM);
    assertThat(Envelope.write(7, file, "{\"size\":18446744073709551615}"))
        .isEqualTo(hex("00000000070010ffffffffffffffffff01"));
    String json =
        "{\"item\":{\"counts\":{\"a\":\"9007199254740993\"}},\"at\":\"2026-01-01T00:00:00Z\",\"day\":\"MONDAY\"}";
    Codec line = file.message("Order.Line");
    byte[] value = Envelope.write(7, line, json);
    assertThat(value).startsWith(hex("0000000007040200"));
    assertThat(read(file, value)).isEqualTo(json);
    assertThat(
            read(
                file,
                line.fromJson(json),
                new RecordHeader("__value_schema_id", hex("01" + "ab".repeat(16) + "040200"))))
        .isEqualTo(json);
    rejected(() -> read(file, hex("0000000007feffffff0700")), "indexes");
  }

  @Test
  void jsonNumbersAreAsLargeAsADatabasesButCheapToComputeWith() {
    String largest = "9".repeat(131_072) + "." + "9".repeat(16_383);
    assertThat(JsonPayload.tree(largest).decimalValue().toPlainString()).isEqualTo(largest);
    rejected(() -> JsonPayload.tree("1" + "0".repeat(100_000) + ".0"), "too many zeros");
    rejected(() -> JsonPayload.tree("1" + "0".repeat(100_000)), "too many zeros");
    rejected(() -> JsonPayload.tree("[" + "1e20000,".repeat(100) + "0]"), "exponent");
  }

  @Test
  void readableProtobufHasDecimalsDatesAndTimes() throws Exception {
    Codec codec =
        codec(
            "PROTOBUF",
            """
            syntax = "proto3";
            import "confluent/type/decimal.proto";
            import "google/type/date.proto";
            import "google/type/timeofday.proto";
            message Sale {
              map<string, confluent.type.Decimal> net_prices = 1;
              repeated google.type.Date days = 2;
              google.type.TimeOfDay at = 3;
            }\
            """);
    String json =
        "{\"netPrices\":{\"a\":41.07},\"days\":[\"2026-01-31\",{\"year\":2026,\"month\":0,\"day\":0}],\"at\":\"12:00:00\"}";
    byte[] payload = codec.readable().fromJson(json);
    assertThat(codec.toJson(payload)).contains("{\"value\":\"EAs=\",\"precision\":4,\"scale\":2}");
    assertThat(read(codec.readable(), Envelope.write(1, codec.readable(), json))).isEqualTo(json);
    rejected(
        () -> codec.readable().fromJson("{\"net_prices\":{\"a\":\"x\"}}"),
        "a decimal number expected");
  }

  @Test
  void messageIndexesCountTheMessagesOfTheText() throws Exception {
    String file =
        "syntax = \"proto3\"; message A { %s message B { int32 b = 1; } message C { int32 c = 1; }"
            + " }";
    Codec withMap = codec("PROTOBUF", file.formatted("map<string, string> m = 1;"));
    assertThat(read(withMap, hex("00000000010400000805"))).isEqualTo("{\"b\":5}");
    assertThat(read(withMap, hex("00000000010400020805"))).isEqualTo("{\"c\":5}");
    assertThat(Envelope.write(1, withMap.message("A.B"), "{\"b\":5}"))
        .isEqualTo(hex("00000000010400000805"));
    Codec withEntry =
        codec(
            "PROTOBUF",
            file.formatted(
                "repeated MEntry m = 1; message MEntry { option map_entry = true; string key = 1;"
                    + " string value = 2; }"));
    assertThat(read(withEntry, hex("00000000010400020805"))).isEqualTo("{\"b\":5}");
  }

  @Test
  void bogusProtobufLengthsConsumeNoResources() throws Exception {
    Codec codec = codec("PROTOBUF", FILE, ITEM);
    rejected(() -> codec.toJson(hex("0affffff7f")), "ended unexpectedly");
    rejected(() -> codec.toJson(hex("0a00".repeat(500_000))), "too large");
    rejected(() -> codec.toJson(hex("7b".repeat(100_000))), "nesting");
    rejected(() -> codec.validate(hex("1200")), "shop.Tree.size is not written as UINT64");
    rejected(
        () -> codec.fromJson("{\"any\":{\"@type\":\"x/shop.Tree\",\"size\":\"1e-999999999\"}}"),
        "size has the invalid value");
  }

  @Test
  @Seeded
  void corruptPayloadsAreDecodedOrRejectedCleanly() throws Exception {
    Random random = new Random(Seeds.single());
    Map.of(
            codec("AVRO", ORDER),
            "{\"id\":1,\"tags\":{\"a\":[1]},\"next\":{\"id\":2,\"note\":\"text\"}}",
            codec("PROTOBUF", FILE, ITEM),
            "{\"trees\":[{\"size\":1}],\"any\":{\"@type\":\"x/shop.Item\",\"counts\":{\"a\":1}}}",
            codec("JSON", "{}"),
            "{\"a\":[1e5,\"b\",null]}")
        .forEach((codec, json) -> {
          byte[] valid = codec.fromJson(json);
          for (int i = 0; i < 2_000; i++) {
            byte[] corrupt = valid.clone();
            corrupt[random.nextInt(corrupt.length)] = (byte) random.nextInt();
            String shown;
            try {
              shown = codec.toJson(corrupt);
            } catch (InvalidPayloadException _) {
              continue;
            }
            assertThat(JsonPayload.tree(shown).isObject()).isTrue();
          }
        });
  }

  @Test
  void jsonIsValidatedWithItsReferencesAndNothingIsFetched() throws Exception {
    Codec codec =
        codec(
            "JSON",
            """
            {"properties":{"id":{"$ref":"id.json"},"file":{"$ref":"file:///etc/passwd"}}}\
            """,
            new ReferencedSchema("id.json", "{\"type\":\"integer\",\"maximum\":9007199254740992}"));
    assertThat(codec.toJson(codec.fromJson("{\"id\":\n9007199254740992}")))
        .isEqualTo("{\"id\": 9007199254740992}");
    rejected(() -> codec.fromJson("{\"id\":9007199254740993}"), "$.id: must have a maximum");
    rejected(() -> codec.fromJson("{\"file\":1}"), "remote schemas are not downloaded");
    rejected(() -> codec.fromJson("[".repeat(100_000)), "nesting depth");
  }

  @Test
  void runawayValidationTerminates() throws Exception {
    Codec pattern = codec("JSON", "{\"pattern\":\"^(.*a){20}$\"}");
    rejected(() -> pattern.fromJson('"' + "a".repeat(100) + "!\""), "does not match");
    assertThatThrownBy(() -> codec("JSON", "{\"pattern\":\"((a{999}){999}){999}\"}"))
        .hasMessageContaining("too large");
    Codec circle = codec("JSON", "{\"$ref\":\"#\"}");
    rejected(() -> circle.fromJson("1"), "cannot be validated");
    JsonCodec doubling =
        (JsonCodec) codec("JSON", "{\"items\":{\"allOf\":[{\"$ref\":\"#\"},{\"$ref\":\"#\"}]}}");
    AtomicInteger lookups = new AtomicInteger();
    assertThat(
            doubling
                .validator()
                .fault(
                    JsonPayload.tree("[".repeat(60) + "]".repeat(60)),
                    () -> lookups.incrementAndGet() > 10_000))
        .get()
        .asString()
        .contains("work limit");
  }

  @Test
  void anUnknownAnyIsShownAsItsUrlAndBytes() throws Exception {
    Codec codec =
        codec(
            "PROTOBUF",
            "syntax = \"proto3\"; import \"google/protobuf/any.proto\"; message A { string name ="
                + " 1; repeated google.protobuf.Any more = 2; }");
    // The library's message Option has the same encoding.
    Option inner =
        Option.newBuilder()
            .setName("b")
            .setValue(
                Any.newBuilder().setTypeUrl("x/Other").setValue(ByteString.copyFromUtf8("abc")))
            .build();
    Option outer =
        Option.newBuilder()
            .setName("a")
            .setValue(Any.newBuilder().setTypeUrl("x/A").setValue(inner.toByteString()))
            .build();
    assertThat(codec.toJson(outer.toByteArray()).replace('"', '\''))
        .isEqualTo(
            "{'name':'a','more':[{'@type':'x/A','name':'b','more':[{'@type':'x/Other','value':'YWJj'}]}]}");
  }
}
