package io.milena.schema.type;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AvroSchemaTest {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'strng'",
        "{'type':'strng'}",
        "['null','strng']",
        "{'type':'array','items':'strng'}",
        "{'type':'map','values':{'type':'strng'}}",
        "{'type':'strng','name':'R','fields':[]}",
        "{'type':'record','name':'R','fields':[{'name':'a','type':'strng'}]}",
        "{'type':'record','name':'R','fields':[{'name':'a','type':{'type':'strng'}}]}",
        "{'type':'record','name':'R','fields':[{'name':'a','type':['null','strng'],'default':1}]}"
      })
  void misspelledTypeIsReportedByItsName(String text) {
    assertThatThrownBy(() -> ParsedSchema.of("AVRO", text.replace('\'', '"'), List.of(), true))
        .isInstanceOf(InvalidSchemaException.class)
        .hasMessageContaining("strng")
        .hasMessageNotContaining("UnresolvedSchema");
  }
}
