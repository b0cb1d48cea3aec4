package io.milena.schema.type;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests whether a reader with one JSON Schema can read data written with another. */
class JsonSchemaTest {

  private static ParsedSchema parse(String text) throws InvalidSchemaException {
    return ParsedSchema.of("JSON", text.replace('\'', '"'), List.of(), true);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'type':'integer'}                                   | {'type':'number'}                                     | reads
          {'type':'number'}                                    | {'type':'integer'}                                    | fails
          {'type':'string'}                                    | {'type':['string','null']}                            | reads
          {'type':['string','null']}                           | {'type':'string'}                                     | fails
          {'type':'string'}                                    | {}                                                    | reads
          {}                                                   | {'type':'string'}                                     | fails
          {'enum':['a']}                                       | {'enum':['a','b']}                                    | reads
          {'enum':['a','b']}                                   | {'enum':['a']}                                        | fails
          {'enum':['a']}                                       | {'type':'string'}                                     | reads
          {'type':'string','maxLength':3}                      | {'type':'string','maxLength':4}                       | reads
          {'type':'string','maxLength':4}                      | {'type':'string','maxLength':3}                       | fails
          {'type':'string'}                                    | {'type':'string','minLength':1}                       | fails
          {'type':'string','pattern':'a'}                      | {'type':'string'}                                     | reads
          {'type':'string','pattern':'a'}                      | {'type':'string','pattern':'b'}                       | fails
          {'type':'number','maximum':5}                        | {'type':'number','exclusiveMaximum':5}                | fails
          {'type':'number','exclusiveMaximum':5}               | {'type':'number','maximum':5}                         | reads
          {'type':'number','maximum':5,'exclusiveMaximum':true} | {'type':'number','exclusiveMaximum':5}               | reads
          {'type':'number','multipleOf':4}                     | {'type':'number','multipleOf':2}                      | reads
          {'type':'number','multipleOf':2}                     | {'type':'number','multipleOf':4}                      | fails
          {'type':'object'}                                    | {'type':'object','properties':{'a':{'type':'string'}}} | fails
          {'type':'object','additionalProperties':false}       | {'type':'object','properties':{'a':{'type':'string'}},'additionalProperties':false} | reads
          {'type':'object','additionalProperties':{'type':'string'}} | {'type':'object','properties':{'a':{'type':'string'}}} | reads
          {'type':'object','properties':{'a':{'type':'string'}}} | {'type':'object'}                                   | reads
          {'type':'object','properties':{'a':{'type':'string'}}} | {'type':'object','additionalProperties':false}      | fails
          {'type':'object','properties':{'a':{}},'required':['a']} | {'type':'object','properties':{'a':{}}}           | reads
          {'type':'object','properties':{'a':{}}}              | {'type':'object','properties':{'a':{}},'required':['a']} | fails
          {'type':'object','properties':{'a':{}}}              | {'type':'object','properties':{'a':{'default':1}},'required':['a']} | reads
          {'type':'array','items':{'type':'integer'}}          | {'type':'array','items':{'type':'number'}}            | reads
          {'type':'array','items':[{'type':'integer'}]}        | {'type':'array','items':[{'type':'integer'},{'type':'integer'}]} | fails
          {'oneOf':[{'type':'string'}]}                        | {'oneOf':[{'type':'integer'},{'type':'string'}]}      | reads
          {'oneOf':[{'type':'integer'},{'type':'string'}]}     | {'oneOf':[{'type':'string'}]}                         | fails
          {'type':'string'}                                    | {'anyOf':[{'type':'integer'},{'type':'string'}]}      | reads
          {'allOf':[{'maxLength':3},{'minLength':1}]}          | {'allOf':[{'maxLength':3}]}                           | reads
          {'allOf':[{'maxLength':3}]}                          | {'allOf':[{'maxLength':3},{'minLength':1}]}           | fails
          {'not':{'type':['string','null']}}                   | {'not':{'type':'string'}}                             | reads
          {'type':['string','null']}                           | {'anyOf':[{'type':'string'},{'type':'null'}]}         | reads
          {'type':['string','number']}                         | {'anyOf':[{'type':'string'},{'type':'null'}]}         | fails
          {'enum':['a','b']}                                   | {'oneOf':[{'const':'a'},{'const':'b'}]}               | reads
          {'enum':['a','c']}                                   | {'oneOf':[{'const':'a'},{'const':'b'}]}               | fails
          {'not':{'type':'string'}}                            | {'not':{'type':['string','null']}}                    | fails
          {'$ref':'#/definitions/n','definitions':{'n':{'type':'integer'}}} | {'type':'number'}                        | reads
          {'$ref':'#/$defs/n','$defs':{'n':{'type':'string'}}} | {'type':'number'}                                     | fails
          """)
  void readerMustAcceptEverythingWriterAllowed(String writer, String reader, String outcome)
      throws Exception {
    List<String> reasons = parse(reader).incompatibilities(parse(writer));
    assertThat(reasons.isEmpty()).as(reasons.toString()).isEqualTo(outcome.equals("reads"));
  }

  /**
   * The last columns are the verdicts for a change from the first schema to the second, and back.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'anyOf':[{'type':'integer'},{'type':'number'}]} | {'oneOf':[{'type':'integer'},{'type':'number'}]} | false | true
          {'anyOf':[{'type':'integer'},{'type':'string'}]} | {'oneOf':[{'type':'string'},{'type':'integer'}]} | true | true
          {'oneOf':[{'type':'integer'},{'type':'string'}]} | {'oneOf':[{'type':'integer'},{'type':'string'},{'minimum':0}]} | false | false
          {'type':'object','properties':{'t':{'const':1}},'required':['t']} | {'type':'object','oneOf':[{'properties':{'t':{'const':1}}},{'properties':{'t':{'const':2}}}],'required':['t']} | true | false
          {'properties':{'id':{},'note':{'type':'string'}},'unevaluatedProperties':false} | {'properties':{'id':{}},'unevaluatedProperties':false} | false | true
          {'allOf':[{'properties':{'id':{}}}],'unevaluatedProperties':false} | {'properties':{'id':{}},'additionalProperties':false} | true | true
          {'prefixItems':[{},{}],'unevaluatedItems':false} | {'prefixItems':[{}],'unevaluatedItems':false} | false | true
          {'dependencies':{'card':['name','zip']}} | {'dependencies':{'card':['name']}} | true | false
          {'dependencies':{'card':['name','zip']}} | {'dependentRequired':{'card':['zip','name']}} | true | true
          {'contains':{'type':'integer'}} | {'contains':{'type':'number'}} | true | false
          {'contains':{'type':'integer'},'maxContains':1} | {'contains':{'type':'number'},'maxContains':1} | false | false
          {'propertyNames':{'maxLength':3}} | {'propertyNames':{'maxLength':4}} | true | false
          {'if':{'$ref':'#/$defs/n'},'then':false,'$defs':{'n':{'const':1}}} | {'if':{'$ref':'#/$defs/n'},'then':false,'$defs':{'n':{'enum':[1,2]}}} | false | true
          {'dependentSchemas':{'a':{'$ref':'#/$defs/n'}},'$defs':{'n':{}}} | {'dependentSchemas':{'a':{'$ref':'#/$defs/n'}},'$defs':{'n':{'required':['b']}}} | false | true
          {'patternProperties':{'^a':{'type':'null'}},'additionalProperties':false} | {'patternProperties':{'^a':{'type':'null'},'^b':{'type':'string'}},'additionalProperties':false} | true | false
          {'properties':{'ab':{'type':'string'}}} | {'properties':{'ab':{'type':'string'}},'patternProperties':{'^ab$':{'maxLength':1}}} | false | true
          {'enum':[1.0,{'a':[2]}]} | {'enum':[{'a':[2.00]},1]} | true | true
          {'type':'integer','exclusiveMaximum':5} | {'type':'integer','maximum':4,'multipleOf':1} | true | true
          {'type':'boolean'} | {'enum':[true,false]} | true | true
          {'not':{'required':['a'],'properties':{'a':{'default':1}}}} | {'type':'null'} | false | false
          """)
  void keywordsAreComparedByMeaning(String first, String second, boolean forth, boolean back)
      throws Exception {
    for (String draft :
        List.of("{", "{'$schema':'https://json-schema.org/draft/2020-12/schema',")) {
      ParsedSchema one = parse(draft + first.substring(1));
      ParsedSchema other = parse(draft + second.substring(1));
      assertThat(other.incompatibilities(one).isEmpty())
          .as("%s", other.incompatibilities(one))
          .isEqualTo(forth);
      assertThat(one.incompatibilities(other).isEmpty())
          .as("%s", one.incompatibilities(other))
          .isEqualTo(back);
    }
  }

  @Test
  void itemThatMatchesNoContainsSchemaIsUnevaluated() throws Exception {
    String schema =
        "{'$schema':'https://json-schema.org/draft/2020-12/schema','unevaluatedItems':false,%s}";
    ParsedSchema reader = parse(schema.formatted("'contains':{'type':'string'},'minContains':0"));
    ParsedSchema narrower = parse(schema.formatted("'contains':{'type':'string','minLength':1}"));
    ParsedSchema wider = parse(schema.formatted("'contains':{'type':['string','null']}"));

    assertThat(reader.incompatibilities(narrower)).isEmpty();
    assertThat(reader.incompatibilities(wider)).isNotEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "http://json-schema.org/draft-07/schema#",
    "https://json-schema.org/draft/2020-12/schema"
  })
  void aSchemaWithManyRecursivePropertiesCanChange(String draft) throws Exception {
    String text =
        "{'$schema':'"
            + draft
            + "',%s'properties':{"
            + many("'p%d':{'type':'object','$ref':'#'}", 250)
            + "}}";
    ParsedSchema before = parse(text.formatted("'maxProperties':9,"));
    assertThat(parse(text.formatted("'maxProperties':9,'title':'t',")).incompatibilities(before))
        .isEmpty();
    assertThat(parse(text.formatted("'maxProperties':10,")).incompatibilities(before)).isEmpty();
    assertThat(parse(text.formatted("'maxProperties':8,")).incompatibilities(before))
        .anyMatch(each -> each.contains("maxProperties"));
  }

  @Test
  void aLargeDiscriminatedUnionCanChangeInEveryBranch() throws Exception {
    String branch =
        "{'type':'object','required':['t'],'properties':{'t':{'const':%d},'v':{'$ref':'#/$defs/v'}}}";
    String union = "{'oneOf':[%s],'$defs':{'v':{'type':'%s'}}}";
    assertThat(
            parse(union.formatted(many(branch, 101), "number"))
                .incompatibilities(parse(union.formatted(many(branch, 100), "integer"))))
        .isEmpty();
  }

  @Test
  void anOpenBranchCanBeAddedToOneOfOnlyUnderTheLenientPolicy() throws Exception {
    String branch =
        "{'type':'object','required':['p%1$d'],'properties':{'p%1$d':{'type':'string'}}}";
    ParsedSchema before = parse("{'oneOf':[%s]}".formatted(many(branch, 2)));
    ParsedSchema after = parse("{'oneOf':[%s]}".formatted(many(branch, 3)));
    assertThat(after.incompatibilities(before)).singleElement().asString().contains("use anyOf");
    assertThat(after.lenientIncompatibilities(before)).isEmpty();
  }

  @Test
  @Tag("slow")
  @Tag("extended")
  void matchingPatternsCountsTowardTheLimitOfAComparison() throws Exception {
    ParsedSchema writer =
        parse("{'properties':{%s}}".formatted(many("'" + "a".repeat(200) + "%d':{}", 1_000)));
    ParsedSchema reader =
        parse("{'patternProperties':{%s}}".formatted(many("'(?=.*x%d)':false", 100)));
    assertThat(reader.incompatibilities(writer))
        .singleElement()
        .asString()
        .contains("too complex to compare");
  }

  @Test
  void anUnresolvedReferenceIsNotCompatible() throws Exception {
    ParsedSchema imported = ParsedSchema.of("JSON", "{\"$ref\":\"gone.json\"}", List.of(), false);
    assertThat(imported.incompatibilities(parse("{'type':'string'}"))).isNotEmpty();
    assertThat(parse("{'type':'string'}").incompatibilities(imported)).isNotEmpty();
  }

  @Test
  void schemasThatContainThemselvesAreCompared() throws Exception {
    String list = "{'type':'object','properties':{'value':{'type':'%s'},'next':{'$ref':'#'}}}";
    assertThat(parse(list.formatted("number")).incompatibilities(parse(list.formatted("number"))))
        .isEmpty();
    assertThat(parse(list.formatted("integer")).incompatibilities(parse(list.formatted("number"))))
        .isNotEmpty();
  }

  /** Each choice doubles the number of paths to compare. */
  @Test
  @Timeout(20)
  @Tag("slow")
  @Tag("extended")
  void exponentialComparisonsTerminate() throws Exception {
    StringBuilder text = new StringBuilder("{'$ref':'#/definitions/d0','definitions':{");
    for (int i = 0; i < 60; i++) {
      String next = "{'$ref':'#/definitions/d%d'}".formatted(i + 1);
      text.append("'d%d':{'anyOf':[%s,%s]},".formatted(i, next, next));
    }
    ParsedSchema writer = parse(text + "'d60':{'type':'string'}}}");
    ParsedSchema reader = parse(text + "'d60':{'type':'integer'}}}");
    assertThat(reader.incompatibilities(writer)).isNotEmpty();
  }

  @Test
  void resolvesRefsOnlyFromRegisteredReferences() throws Exception {
    String text = "{\"properties\":{\"a\":{\"$ref\":\"http://127.0.0.1:1/a.json\"}}}";
    assertThatThrownBy(() -> ParsedSchema.of("JSON", text, List.of(), true))
        .hasMessageContaining("remote references are not fetched");
    List<ReferencedSchema> referred =
        List.of(new ReferencedSchema("http://127.0.0.1:1/a.json", "{\"type\":\"integer\"}"));
    ParsedSchema schema = ParsedSchema.of("JSON", text, referred, true);
    assertThat(parse("{'properties':{'a':{'type':'number'}}}").incompatibilities(schema)).isEmpty();
    assertThat(parse("{'properties':{'a':{'type':'string'}}}").incompatibilities(schema))
        .isNotEmpty();
  }

  @Test
  void equivalentSpellingsAreTheSameSchema() throws Exception {
    assertThat(parse("{ 'type' : 'object', 'title':'x' }").whole())
        .isEqualTo(parse("{'title':'x','type':'object'}").whole());
    assertThat(parse("{ 'maximum' : 1.00 }").text()).isEqualTo("{\"maximum\":1.00}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'type':'strng'}              | unknown type
          {'properties':{'a':3}}        | #/properties/a
          {'pattern':1}                 | #/pattern
          {'items':{'required':'a'}}    | $.items
          {'$schema':'https://json-schema.org/draft/2020-12/schema','not':{'items':[{}]}} | $.not.items
          [1]                           | must be an object or
          {'type'                       | is not JSON
          """)
  void rejectsInvalidSchemas(String text, String reason) {
    assertThatThrownBy(() -> parse(text)).hasMessageContaining(reason);
  }

  private static String many(String pattern, int count) {
    return IntStream.range(0, count).mapToObj(pattern::formatted).collect(Collectors.joining(","));
  }

  @Test
  void hundredsOfChoicesCanBeKeptOrExtended() throws Exception {
    String codes = "{'oneOf':[%s]}";
    assertThat(
            parse(codes.formatted(many("{'const':%d}", 501)))
                .incompatibilities(parse(codes.formatted(many("{'const':%d}", 500)))))
        .isEmpty();
  }

  @Test
  void limitsWorkThatWouldExhaustHeap() throws Exception {
    ParsedSchema open = parse("{'properties':{'a':{}}}");
    for (String nothing : List.of("(?i)", "?(?i)", "\\\\Q\\\\E")) {
      assertThat(
              parse("{'patternProperties':{'a{999}%1$s{999}%1$s{999}':{}}}".formatted(nothing))
                  .incompatibilities(open))
          .singleElement()
          .asString()
          .contains("patterns are too large");
    }
    String name = "n".repeat(40_000);
    assertThat(
            parse("{'properties':{'%s':{'required':[%s]}}}".formatted(name, many("'r%d'", 20_000)))
                .incompatibilities(open))
        .singleElement()
        .asString()
        .hasSizeLessThan(1_000);
  }

  @Test
  void lenientPolicyDoesNotTreatChangedPropertyAsNew() throws Exception {
    String wrapped = "{'type':'object','allOf':[{'properties':{'id':{'type':'%s'}%s}}]}";
    ParsedSchema writer = parse(wrapped.formatted("string", ""));
    assertThat(parse(wrapped.formatted("integer", "")).lenientIncompatibilities(writer))
        .isNotEmpty();
    assertThat(
            parse(wrapped.formatted("string", ",'new':{'type':'null'}"))
                .lenientIncompatibilities(writer))
        .isEmpty();
  }
}
