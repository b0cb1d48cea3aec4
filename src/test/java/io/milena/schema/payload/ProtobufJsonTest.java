package io.milena.schema.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.common.Clock;
import io.milena.schema.type.ParsedSchema;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the conversions between Protobuf and JSON with those of the Protobuf library. */
class ProtobufJsonTest {

  private static final String FIELDS =
      """
      import "google/protobuf/struct.proto";
      import "google/protobuf/timestamp.proto";
      import "google/protobuf/wrappers.proto";
      enum Color { RED = 0; GREEN = 1; BLUE = -4; }
      message All {
        ? string first_name = 40; ? int32 a = 1; ? uint32 b = 2; ? sint32 c = 3; ? fixed32 d = 4;
        ? sfixed32 e = 5; ? int64 f = 6; ? uint64 g = 7; ? sint64 h = 8; ? fixed64 i = 9;
        ? sfixed64 j = 10; ? float k = 11; ? double l = 12; ? bool m = 13; ? bytes n = 14;
        ? Color o = 15; ? All next = 16; optional int32 p = 17 [json_name = "renamed"];
        repeated sint64 q = 18; repeated string r = 19; repeated All s = 20; repeated Color t = 21;
        map<uint32, All> u = 22; map<string, bytes> v = 23; map<bool, Color> w = 24;
        oneof choice { string x = 25; All y = 26; google.protobuf.NullValue z = 27; }
        ? google.protobuf.Timestamp at = 30; ? google.protobuf.Int32Value wrapped = 31;
        ? google.protobuf.Value free = 32; repeated google.protobuf.StringValue texts = 33;
        GROUPS
      }
      """;

  private static final String GROUPS = "optional group Grouped = 50 { optional All inner = 1; }";

  private static final List<String> TEXTS = List.of("", "a", "é😀", "<\"\\\n&>", "true", "12");
  private static final double[] NUMBERS = {
    0, -0.0, 1.5, 1e-7, 1e30, Double.NaN, Double.NEGATIVE_INFINITY
  };

  private static ProtobufCodec codec(String text) throws Exception {
    return (ProtobufCodec)
        Codec.of(ParsedSchema.of("PROTOBUF", text, List.of(), false), Clock.system());
  }

  private static ProtobufCodec proto3() throws Exception {
    return codec("syntax = \"proto3\";" + FIELDS.replace("?", "").replace("GROUPS", ""));
  }

  @Test
  @Seeded
  void randomMessagesAreConvertedAsByTheLibrary() throws Exception {
    Random random = new Random(Seeds.single());
    ProtobufCodec proto2 =
        codec("syntax = \"proto2\";" + FIELDS.replace("?", "optional").replace("GROUPS", GROUPS));
    for (ProtobufCodec codec : List.of(proto2, proto3())) {
      for (int i = 0; i < 300; i++) {
        // Two messages in a row have their fields out of order, and are merged.
        ByteString first = message(codec.type(), random, 2).toByteString();
        ByteString both = first.concat(message(codec.type(), random, 2).toByteString());
        for (ByteString payload : List.of(first, both)) {
          String json = print(codec, payload);
          assertThat(JsonPayload.tree(codec.toJson(payload.toByteArray())))
              .isEqualTo(JsonPayload.tree(json));
        }
        assertThat(codec.fromJson(print(codec, first))).isEqualTo(first.toByteArray());
        Codec declared = codec.withDeclaredNames();
        assertThat(declared.fromJson(declared.toJson(first.toByteArray())))
            .isEqualTo(first.toByteArray());
      }
    }
  }

  private static String print(ProtobufCodec codec, ByteString payload) throws Exception {
    return new UnknownAny(codec.types())
        .print(JsonFormat.printer(), DynamicMessage.parseFrom(codec.type(), payload));
  }

  private static Message message(Descriptor type, Random random, int depth) throws Exception {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    if (type.getFile().getPackage().equals("google.protobuf")) {
      List<String> forms =
          switch (type.getName()) {
            case "Timestamp" -> List.of("\"2026-01-31T12:00:00.250Z\"");
            case "Value" -> List.of("null", "1.5", "true", "\"a\\\"\"", "[1,{\"a\":null}]");
            default -> List.of("0", "-12");
          };
      JsonFormat.parser().merge(forms.get(random.nextInt(forms.size())), message);
      return message.build();
    }
    for (FieldDescriptor field : type.getFields()) {
      boolean isEntry = type.getOptions().getMapEntry();
      boolean isMessage = field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
      if (!isEntry && (random.nextBoolean() || (isMessage && depth <= 0))) {
        continue;
      }
      if (field.isRepeated()) {
        for (int left = field.isMapField() ? 1 : random.nextInt(4); left > 0; left--) {
          message.addRepeatedField(field, value(field, random, depth));
        }
      } else {
        message.setField(field, value(field, random, depth));
      }
    }
    return message.build();
  }

  private static Object value(FieldDescriptor field, Random random, int depth) throws Exception {
    long bits = random.nextLong() >> random.nextInt(Long.SIZE);
    String text = TEXTS.get(random.nextInt(TEXTS.size()));
    double number =
        random.nextBoolean() ? NUMBERS[random.nextInt(NUMBERS.length)] : random.nextGaussian();
    return switch (field.getJavaType()) {
      case INT -> (Object) (int) bits;
      case LONG -> bits;
      case FLOAT -> (float) number;
      case DOUBLE -> number;
      case BOOLEAN -> random.nextBoolean();
      case STRING -> text;
      case BYTE_STRING -> ByteString.copyFromUtf8(text.repeat(random.nextInt(30)));
      case ENUM -> {
        var constants = field.getEnumType().getValues();
        yield constants.get(random.nextInt(constants.size()));
      }
      case MESSAGE -> message(field.getMessageType(), random, depth - 1);
    };
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {"a":"12","b":1e3,"f":5.0,"g":"18446744073709551615","k":"0.1","l":2,"m":"true"}
          {"first_name":1.50,"n":"-_8","o":1,"t":["BLUE",7,"1"],"p":0}
          {"a":null,"q":null,"x":null,"y":{},"next":null,"at":null,"free":null}
          { "wrapped" : 5 , "at" : "2026-01-31T13:00:00+01:00" , "free" : { "a" : [ ] } }
          """)
  void acceptsTheOtherSpellingsOfTheLibrary(String json) throws Exception {
    ProtobufCodec codec = proto3();
    DynamicMessage.Builder expected = DynamicMessage.newBuilder(codec.type());
    JsonFormat.parser().merge(json, expected);
    assertThat(codec.fromJson(json)).isEqualTo(expected.build().toByteArray());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          []                                  | All expected, not an array
          {"nose":1}                          | All has no field nose
          {"a":1} 2                           | more text follows
          {"a":2147483648}                    | is not between
          {"g":-1}                            | is not between
          {"next":{"f":1.5}}                  | field 'next': field 'f':
          {"a":"1e999999999"}                 | a number expected
          {"k":16777217}                      | would be rounded
          {"m":1}                             | a boolean expected
          {"n":"*"}                           | Base64 expected
          {"o":"PINK"}                        | a constant of Color expected
          {"firstName":{}}                    | a string expected, not an object
          {"firstName":"a","first_name":"b"}  | is given twice
          {"x":"a","y":{}}                    | oneof that already has a value
          {"u":{"1":{},"1.0":{}}}             | is given twice
          {"v":{"a":"","a":""}}               | is given twice
          {"firstName":"a\\ud83d"}            | unpaired surrogate
          {"v":{"\\ude00":""}}                | low surrogate
          {"free":["\\ud83d"]}                | unpaired surrogate
          {"free":{"a":1,"a":2}}              | is given twice
          {"at":"2026-02-30T00:00:00Z"}       | a valid time with a zone
          {"at":"2026-31-01T00:00:00Z"}       | a valid time with a zone
          {"at":"2026-01-01T25:61:00Z"}       | a valid time with a zone
          {"at":"2026-01-01T00:00:00+99:99"}  | a valid time with a zone
          {"at":"26-1-1T0:0:0Z"}              | a valid time with a zone
          {"r":[null]}                        | cannot be null
          {"free":{"a":[9007199254740993]}}   | would be rounded
          {"at":"2026-01-31 12:00:00"}        | a valid time with a zone
          {"r":"a"}                           | an array expected
          {"at":"2026-01-31T12:00:00.1234567891Z"} | more precise than a nanosecond
          """)
  void rejectsWhatWouldNotArriveExactly(String json, String reason) throws Exception {
    Codec codec = proto3();
    assertThatThrownBy(() -> codec.fromJson(json))
        .isInstanceOf(InvalidPayloadException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void rejectsWhatProtobufParsersReject() throws Exception {
    Codec codec = proto3();
    String nested = "{\"u\":{\"1\":".repeat(60) + "{}" + "}}".repeat(60);
    assertThatThrownBy(() -> codec.fromJson(nested)).hasMessageContaining("100 levels");
    // Each part of the field "next" is malformed, although their concatenation is not.
    assertThatThrownBy(() -> codec.toJson(HexFormat.of().parseHex("8201010882010101")))
        .isInstanceOf(InvalidPayloadException.class);
  }

  @Test
  void readsItsOwnJsonIfTheNamesOfFieldsOverlap() throws Exception {
    Codec codec =
        codec(
            """
            syntax = "proto3";
            message M { string x = 1 [json_name = "y"]; string y = 2 [json_name = "z"]; }
            """);
    byte[] payload = HexFormat.of().parseHex("0a0161120162");
    for (Codec each : List.of(codec, codec.withDeclaredNames())) {
      assertThat(each.fromJson(each.toJson(payload))).isEqualTo(payload);
    }
  }

  @Test
  void proto2KeepsItsRequiredFieldsAndUnknownConstants() throws Exception {
    Codec codec =
        codec(
            "syntax = \"proto2\"; enum E { A = 1; } message M { required E e = 1; optional string s"
                + " = 2; }");
    assertThatThrownBy(() -> codec.fromJson("{}")).hasMessage("M.e is required but missing");
    assertThatThrownBy(() -> codec.toJson(new byte[0])).hasMessage("M.e is required but missing");
    assertThat(codec.toJson(HexFormat.of().parseHex("0807"))).isEqualTo("{\"e\":7}");
    assertThatThrownBy(() -> codec.toJson(HexFormat.of().parseHex("08011201ff")))
        .hasMessageContaining("invalid UTF-8");
  }
}
