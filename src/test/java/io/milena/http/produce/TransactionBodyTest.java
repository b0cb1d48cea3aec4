package io.milena.http.produce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.notation.InputException;
import io.milena.common.notation.NewRecord;
import io.milena.http.produce.TransactionBody.Offsets;
import io.milena.http.produce.TransactionBody.TopicRecord;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TransactionBodyTest {

  private static TransactionBody parse(String body) {
    return TransactionBody.parse(body.getBytes(StandardCharsets.UTF_8), _ -> {});
  }

  private static ByteBuffer bytes(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void recordsAreWrittenAsEverywhereAndNameTheirTopic() {
    TransactionBody sent =
        parse(
            """
            {"records": [
              {"topic": "a", "key": {"id": 1}, "value": {"n": 1.0}, "partition": 2},
              {"valueBase64": "/w==", "timestamp": 7, "topic": "b"}]}
            """);
    assertThat(sent.records())
        .containsExactly(
            new TopicRecord(
                "a", new NewRecord(2, null, bytes("{\"id\":1}"), bytes("{\"n\": 1.0}"), List.of())),
            new TopicRecord(
                "b", new NewRecord(null, 7L, null, ByteBuffer.wrap(new byte[] {-1}), List.of())));
    assertThat(sent.offsets()).isNull();
  }

  @Test
  void offsetsAreCommittedFromOutsideOfTheGroupOrByAMember() {
    String offsets = "{\"group\": \"g\", \"position\": \"a:0=3\"%s}";
    assertThat(parse(offsets.formatted("")))
        .isEqualTo(new TransactionBody(List.of(), new Offsets("g", "a:0=3", "", -1)));
    assertThat(parse(offsets.formatted(", \"member\": \"m\", \"generation\": 4")).offsets())
        .isEqualTo(new Offsets("g", "a:0=3", "m", 4));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "[]                                              | a JSON object such as",
        "{\"records\": [{\"topic\": \"a\"}             | the body is not JSON",
        "{\"records\": [{\"topic\": \"a\"}]} {}        | content after the JSON object",
        "{\"records\": {\"topic\": \"a\"}}             | records must be a list",
        "{\"records\": []}                               | there is nothing to write",
        "{}                                              | there is nothing to write",
        "{\"record\": []}                                | Unrecognized field: record",
        "{\"records\": [], \"records\": []}            | duplicate field records",
        "{\"records\": [{\"topic\": \"a\"}, 1]}        | records[1]: it is not a JSON object",
        "{\"records\": [{\"value\": \"a\"}]}           | records[0] has no topic",
        "{\"records\": [{\"topic\": 1}]}               | records[0]: topic must be a string",
        "{\"records\": [{\"topic\": \"a\", \"offset\": 1}]} | records[0]: Unrecognized field:"
            + " offset",
        "{\"group\": \"g\"}                             | group has no position",
        "{\"position\": \"a:0=3\"}                      | specify the field group",
        "{\"group\": \"\", \"position\": \"a:0=3\"}       | specify the field group",
        "{\"group\": \"g\", \"position\": \"a:0=3\", \"member\": \"m\"} | send both or neither"
      })
  void rejectsInvalidRequests(String body, String reason) {
    assertThatThrownBy(() -> parse(body))
        .isInstanceOf(InputException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void reservesMemoryPerRecord() {
    byte[] body =
        "{\"records\":[{\"topic\":\"a\",\"value\":\"%s\"},{\"topic\":\"a\"}]}"
            .formatted("x".repeat(1_000))
            .getBytes(StandardCharsets.UTF_8);
    List<Long> requested = new ArrayList<>();
    var _ = TransactionBody.parse(body, requested::add);
    assertThat(requested).hasSize(2);
    assertThat(requested.getFirst() - requested.getLast()).isEqualTo(1_000);
  }
}
