package io.milena.schema.type;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.CollidingNames;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Covers the parts of validation that do not come from the library: drafts, references, patterns.
 */
class JsonValidatorTest {

  private static Optional<String> fault(String schema, String value) throws Exception {
    String text =
        schema
            .replace("@4", "'$schema':'http://json-schema.org/draft-04/schema#'")
            .replace("@7", "'$schema':'https://json-schema.org/draft-07/schema'")
            .replace("@2019", "'$schema':'https://json-schema.org/draft/2019-09/schema'")
            .replace("@2020", "'$schema':'https://json-schema.org/draft/2020-12/schema'")
            .replace('\'', '"');
    return new JsonValidator((JsonSchema) ParsedSchema.of("JSON", text, List.of(), true))
        .fault(ExactJson.read(value.replace('\'', '"')), () -> false);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      textBlock =
          """
          {'properties':{'id':{'type':'integer'}},'patternProperties':{'^(?!id$)':{'type':'string'}}} ; {'id':1} ; {'other':1}
          {'pattern':'^(?=.*[0-9])[a-z0-9&&[]+$'} ; 'a1&[' ; 'ab'
          {'pattern':'^(?!b)a$'} ; 'a' ; 'a\\n'
          {'not':{'pattern':'(?<=a)b'}} ; 'b' ; 'ab'
          {'pattern':'^(a|b)\\\\1$'} ; 'aa' ; 'ab'
          {'pattern':'^.{2,65535}$'} ; 'ab' ; 'a'
          {'pattern':'^\\\\p{Letter}\\\\s[^]$'} ; 'é\\u00a0\\n' ; '1 a'
          {'patternProperties':{'^(?!x)':{}},'additionalProperties':false} ; {'a':1} ; {'x':1}
          {'maximum':5,'exclusiveMaximum':true} ; 4 ; 5
          {'prefixItems':[{'type':'string'}],'items':false} ; ['a'] ; [1]
          {@7,'prefixItems':[false],'maxItems':1} ; [1] ; [1,2]
          {@4,'const':1,'type':'integer'} ; 2 ; 'a'
          {@7,'properties':{'a':{'$ref':'#/definitions/n','maximum':0}},'definitions':{'n':{'type':'integer'}}} ; {'a':1} ; {'a':'x'}
          {@2020,'properties':{'a':{'$ref':'#/$defs/n','maximum':0}},'$defs':{'n':{'type':'integer'}}} ; {'a':0} ; {'a':1}
          {@2020,'$defs':{'n':{'type':'string'}},'properties':{'a':{'$id':'http://x/a','$ref':'#/$defs/n','$defs':{'n':{'type':'integer'}}}}} ; {'a':1} ; {'a':'x'}
          {@2020,'$id':'http://x/root','$defs':{'b':{'$id':'in/b','type':'null'}},'items':{'$id':'in/a','$ref':'b'}} ; [null] ; [1]
          {@2020,'$ref':'list','$defs':{'t':{'$dynamicAnchor':'t','type':'null'},'l':{'$id':'list','items':{'$dynamicRef':'#t'},'$defs':{'t':{'$dynamicAnchor':'t'}}}}} ; [null] ; [1]
          {@2019,'$recursiveAnchor':true,'$ref':'tree','maxItems':1,'$defs':{'t':{'$id':'tree','$recursiveAnchor':true,'items':{'$recursiveRef':'#'}}}} ; [[1]] ; [[1,2]]
          {@2019,'contains':{'type':'null'},'items':[{}],'unevaluatedItems':false} ; [null] ; [1,null]
          {'allOf':[{'anyOf':[{'properties':{'a':{}}},{'properties':{'b':{}}}]}],'unevaluatedProperties':false} ; {'a':1,'b':1} ; {'c':1}
          {'contains':{},'minContains':2,'maxContains':1} ; 1 ; [1]
          {'uniqueItems':true} ; {'a':1,'b':1} ; [1,1.0]
          {'uniqueItems':true} ; [1,'1',['a','b'],['a,b'],null,'null',[],{}] ; [{'a':1,'b':2},{'b':2,'a':1}]
          {'enum':[1e10,0.5]} ; 10000000000 ; 0.50000000000000000001
          {'const':{'a':[1]}} ; {'a':[1.0]} ; {'a':[2]}
          {'multipleOf':2} ; 9007199254740994 ; 9007199254740993
          {'type':'integer','maximum':5} ; 5.0 ; 1e30
          {'additionalProperties':{'type':'string'}} ; {'':''} ; {'':1}
          """)
  void acceptsTheFirstValueAndRejectsTheSecond(String schema, String valid, String invalid)
      throws Exception {
    assertThat(fault(schema, valid)).isEmpty();
    assertThat(fault(schema, invalid)).get().asString().doesNotStartWith(JsonValidator.UNDECIDED);
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void aPatternThatCannotBeEvaluatedNeitherMatchesNorMismatches() throws Exception {
    for (String pattern :
        List.of(
            "(",
            "^(?=a)(.*a){30}$",
            "(|)".repeat(60) + "(?!)",
            "(?=a)^{2000000000}b",
            "(?x)(?=a)")) {
      for (String schema : List.of("{'pattern':'%s'}", "{'not':{'pattern':'%s'}}")) {
        assertThat(fault(schema.formatted(pattern), "'" + "a".repeat(60) + "!'"))
            .as(pattern)
            .get()
            .asString()
            .startsWith(JsonValidator.UNDECIDED);
      }
    }
  }

  @Test
  @Tag("slow")
  void valuesWithEqualHashCodesCostNoMoreThanOthers() {
    CollidingNames.assertNoExtraCost(names -> {
      String values = "[[\"" + String.join("\"],[\"", names) + "\"]]";
      String schema = "{\"uniqueItems\":true,\"items\":{\"enum\":" + values + "}}";
      assertThat(fault(schema, values)).isEmpty();
      ParsedSchema reader = ParsedSchema.of("JSON", "{}", List.of(), true);
      assertThat(reader.incompatibilities(ParsedSchema.of("JSON", schema, List.of(), false)))
          .isEmpty();
    });
  }
}
