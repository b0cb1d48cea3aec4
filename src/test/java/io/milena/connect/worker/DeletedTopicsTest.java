package io.milena.connect.worker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DeletedTopicsTest {

  private static final DeletedTopics DELETED =
      DeletedTopics.of(
          Map.of("kept", "1", "gone", "2", "again", "3"),
          Map.of("kept", "1", "again", "4", "new", "5"));

  @Test
  void aTopicWithAnotherIdWasCreatedAgain() {
    assertThat(DELETED).isEqualTo(new DeletedTopics(List.of("gone"), List.of("again")));
  }

  @Test
  void theRemedyDependsOnThePipeline() {
    assertThat(DELETED.warnings(Map.of("name", "out", "topics.regex", ".*")))
        .satisfiesExactly(
            gone -> assertThat(gone).contains("(gone)", "connect restart out"),
            again -> assertThat(again).contains("(again)", "connect reset out"));
    Map<String, String> source =
        Map.of(
            "name", "in", "connector.class", "io.debezium.connector.postgresql.PostgresConnector");
    assertThat(DELETED.warnings(source))
        .singleElement()
        .asString()
        .contains("(gone, again)", "connect verify in --repair");
    assertThat(DeletedTopics.NONE.warnings(source)).isEmpty();
  }
}
