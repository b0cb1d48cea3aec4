package io.milena.schema.type;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests whether a reader with one Protobuf file can read data written with another. */
class ProtobufSchemaTest {

  private static ParsedSchema parse(String text) throws InvalidSchemaException {
    return ParsedSchema.of("PROTOBUF", text, List.of(), true);
  }

  private static String file(String parts) {
    return "syntax = \"proto3\"; package shop; " + parts;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          message A { int32 a = 1; }                | message A { int32 b = 1; string c = 2; }       | reads
          message A { int32 a = 1; string b = 2; }  | message A { int32 a = 1; }                     | reads
          message A { int32 a = 1; }                | message A { int64 a = 1; }                     | reads
          message A { int32 a = 1; }                | message A { bool a = 1; }                      | reads
          message A { int32 a = 1; }                | message A { sint32 a = 1; }                    | fails
          message A { int32 a = 16; }               | message A { /* it's */ string a = 020; }       | fails
          message A { int32 a = 20; }               | message A { string a = 020; }                  | reads
          message A { } message B010 { }            | message A { } message B8 { }                   | fails
          message A { string a = 1; }               | message A { bytes a = 1; }                     | reads
          message A { string a = 1; }               | message A { int32 a = 1; }                     | fails
          message A { string a = 1; }               | message A { repeated string a = 1; }           | reads
          message A { int32 a = 1; }                | message A { repeated int32 a = 1; }            | fails
          message A { } message B { }               | message B { } message A { }                    | reads
          message A { } message B { }               | message A { }                                  | fails
          message A { E a = 1; } enum E { X = 0; }  | message A { int32 a = 1; }                     | reads
          message A { B a = 1; } message B { }      | message A { C a = 1; } message B { } message C { } | fails
          message A { map<string, int32> a = 1; }   | message A { map<string, int64> a = 1; }        | reads
          message A { map<string, int32> a = 1; }   | message A { map<string, string> a = 1; }       | fails
          message A { map<string, int32> a = 1; }   | message A { map<string, int32> b = 1; }        | reads
          message A { map<string, int64> m = 1; }   | message A { repeated .shop.A.MEntry m = 1; message MEntry { option map_entry = true; string key = 1; int64 value = 2; } } | reads
          message A { repeated MEntry m = 1; message MEntry { option map_entry = true; string key = 1; int64 value = 2; } } | message A { map<string, int64> m = 1; } | reads
          message A { repeated MEntry m = 1; message MEntry { option map_entry = true; string key = 1; int64 value = 2; } } | message A { } | reads
          message A { repeated MEntry m = 1; message MEntry { option map_entry = true; string key = 1; int64 value = 2; } } | message A { map<string, string> m = 1; } | fails
          message A { repeated P m = 1; } message P { string k = 1; int32 v = 2; int32 x = 3; } | message A { map<string, int32> m = 1; } message P { } | fails
          message A { L l = 1; } message L { }      | message A { repeated L l = 1; } message L { }  | reads
          message A { } message A2 { extend A { int32 x = 9; } } | message A { } message A2 { extend A { string x = 9; } } | fails
          message A { int32 a = 1; }                | message A { oneof o { int32 a = 1; } }         | reads
          message A { int32 a = 1; int32 b = 2; }   | message A { oneof o { int32 a = 1; int32 b = 2; } } | fails
          message A { oneof o { int32 a = 1; int32 b = 2; } } | message A { oneof o { int32 a = 1; } } | fails
          message A { oneof o { int32 a = 1; int32 b = 2; } } | message A { oneof o { int32 a = 1; } int32 b = 2; } | reads
          message A { oneof pay { string card = 1; string iban = 2; } } | message A { oneof payment { string card = 1; } } | fails
          message A { oneof pay { string card = 1; } } | message A { oneof payment { string card = 1; } } | reads
          message A { oneof o { int32 a = 1; } }    | message A { oneof o { int32 a = 1; int32 b = 2; } } | reads
          """)
  void matchesFieldsByNumber(String writer, String reader, String outcome) throws Exception {
    List<String> reasons = parse(file(reader)).incompatibilities(parse(file(writer)));
    assertThat(reasons.isEmpty()).as(reasons.toString()).isEqualTo(outcome.equals("reads"));
  }

  @Test
  void packageAndRequiredFieldsMustNotChange() throws Exception {
    assertThat(
            parse("syntax = \"proto3\"; package other; message A { }")
                .incompatibilities(parse(file("message A { }"))))
        .isNotEmpty();
    ParsedSchema required = parse("syntax = \"proto2\"; message A { required int32 a = 1; }");
    ParsedSchema without = parse("syntax = \"proto2\"; message A { }");
    assertThat(required.incompatibilities(without)).isNotEmpty();
    assertThat(without.incompatibilities(required)).isNotEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          message A { B b = 1; }                    | shop.A.b has the unknown type B
          message A { int32 a = 1; int32 b = 1; }   | shop.A has a duplicate field
          message A { } message A { int32 a = 1; }  | already defined
          message A {                               | schema.proto
          message A { map<float, string> m = 1; }   | the key of a map
          message A { map<A, string> m = 1; }       | the key of a map
          message A { reserved 2; int32 a = 2; }    | number 2 is reserved
          message A { reserved "a"; int32 a = 2; }  | name is reserved
          message A { int32 a = 19000; }            | reserved for Protobuf
          enum E { X = 1; }                         | must be 0
          enum E { X = 0; Y = 0; }                  | allow_alias
          import "b.proto";                         | not among the references
          """)
  void rejectsInvalidFiles(String parts, String reason) {
    assertThatThrownBy(() -> parse(file(parts))).hasMessageContaining(reason);
  }

  @Test
  void importsComeFromReferences() throws Exception {
    String importing = file("import \"b.proto\"; message A { B b = 1; E e = 2; }");
    List<ReferencedSchema> referred =
        List.of(new ReferencedSchema("b.proto", file("message B { } enum E { X = 0; }")));
    ParsedSchema schema = ParsedSchema.of("PROTOBUF", importing, referred, true);
    assertThat(schema.incompatibilities(schema)).isEmpty();
  }

  @Test
  void customOptionsAndMessagePositionsSurviveDescriptorRoundTrip() throws Exception {
    ParsedSchema schema =
        parse(
            file(
                """
                import "confluent/meta.proto";
                import "google/protobuf/descriptor.proto";
                extend google.protobuf.MessageOptions { int32 rank = 50000; }
                message B {}
                message A {
                  option (rank) = 3;
                  map<string, string> first = 1;
                  message B {}
                  .shop.B outer = 2 [json_name = "OUT", (confluent.field_meta).tags = "PII"];
                  string s = 3 [(confluent.field_meta) = {params: [{key: "k", value: "v"}]}];
                }\
                """));
    assertThat(schema.text("ignore_extensions"))
        .contains("json_name", "confluent.field_meta")
        .doesNotContain("extend", "rank");
    ProtobufSchema again = (ProtobufSchema) parse(schema.text("serialized"));
    assertThat(again.text())
        .contains(
            "option (shop.rank) = 3;",
            ".shop.B outer = 2 [json_name = \"OUT\", (confluent.field_meta) = {tags: [\"PII\"]}]",
            "key: \"k\"");
    assertThat(again.text("serialized")).isEqualTo(schema.text("serialized"));
    assertThat(again.descriptor().findMessageTypeByName("A").findNestedTypeByName("B").getIndex())
        .isZero();
  }

  /** Python and JavaScript clients send descriptors, whereas Java clients send text. */
  @Test
  void descriptorIsEquivalentToText() throws Exception {
    String text =
        """
        syntax = "proto3";
        package shop;
        import "google/protobuf/timestamp.proto";
        option java_package = "org.shop";
        option java_multiple_files = true;
        // A customer's order.
        message Order {
          reserved 4;
          reserved 6 to 8;
          reserved "old";
          message Line {
            string item_name = 1;
          }
          enum State {
            option allow_alias = true;
            OPEN = 0;
            NEW = 0;
            LOST = -1;
          }
          repeated Order.Line lines = 1;
          optional int64 sum = 2 [deprecated = true];
          map<string, Order.Line> by_name = 3;
          google.protobuf.Timestamp since = 9;
          Order.State state = 10;
          oneof payment {
            string card = 11;
            bool cash = 12;
          }
        }
        service Shop {
          rpc Buy (Order) returns (stream Order);
        }
        """;
    ParsedSchema schema = parse(text);
    ParsedSchema again = parse(schema.text("serialized"));
    assertThat(again.whole()).isEqualTo(schema.whole());
    assertThat(again.text("serialized")).isEqualTo(schema.text("serialized"));
    assertThatThrownBy(() -> parse("AAAA")).hasMessageContaining("nor a serialized descriptor");
  }

  @Test
  void groupsAndUnresolvedTypesAreCompared() throws Exception {
    String group = "syntax = \"proto2\"; message A { optional group G = 1 { optional %s a = 2; } }";
    assertThat(parse(group.formatted("int64")).incompatibilities(parse(group.formatted("int32"))))
        .isEmpty();
    assertThat(parse(group.formatted("string")).incompatibilities(parse(group.formatted("int32"))))
        .isNotEmpty();
    ParsedSchema imported =
        ParsedSchema.of("PROTOBUF", file("message A { X a = 1; }"), List.of(), false);
    ParsedSchema other =
        ParsedSchema.of("PROTOBUF", file("message A { Y a = 1; }"), List.of(), false);
    assertThat(other.incompatibilities(imported)).isNotEmpty();
  }

  @Test
  void comparesImportedTypes() throws Exception {
    assertThat(withAmount("string").incompatibilities(withAmount("int32"))).isNotEmpty();
    assertThat(withAmount("int64").incompatibilities(withAmount("int32"))).isEmpty();
  }

  private static ParsedSchema withAmount(String type) throws InvalidSchemaException {
    return ParsedSchema.of(
        "PROTOBUF",
        file("import \"money.proto\"; message Order { Money sum = 1; }"),
        List.of(
            new ReferencedSchema(
                "money.proto", file("message Money { " + type + " amount = 1; }"))),
        true);
  }

  @Test
  void anImportedTypeMayMoveToAnotherPackage() throws Exception {
    assertThat(withMoneyIn("b.v2", "int32").incompatibilities(withMoneyIn("a", "int32"))).isEmpty();
    assertThat(withMoneyIn("b.v2", "string").incompatibilities(withMoneyIn("a", "int32")))
        .isNotEmpty();
  }

  private static ParsedSchema withMoneyIn(String scope, String type) throws InvalidSchemaException {
    return ParsedSchema.of(
        "PROTOBUF",
        file("import \"money.proto\"; message Order { %s.Money sum = 1; }".formatted(scope)),
        List.of(
            new ReferencedSchema(
                "money.proto",
                file("message Money { " + type + " amount = 1; }").replace("shop", scope))),
        true);
  }
}
