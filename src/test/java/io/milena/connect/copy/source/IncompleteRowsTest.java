package io.milena.connect.copy.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.connect.copy.ChangeEvent;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.junit.jupiter.api.Test;

class IncompleteRowsTest {

  private static final String PLACEHOLDER = "__debezium_unavailable_value";
  private static final long MINUTE = Duration.ofMinutes(1).toNanos();

  private final IncompleteRows rows =
      new IncompleteRows(
          Map.of(
              "transforms",
              "u",
              "transforms.u.type",
              "ExtractNewRecordState",
              "post.processors",
              "reselect"));

  private static ChangeEvent event(String operation, String body) {
    Schema row = SchemaBuilder.struct().field("body", Schema.STRING_SCHEMA).optional().build();
    Schema source =
        SchemaBuilder.struct()
            .field("db", Schema.STRING_SCHEMA)
            .field("table", Schema.STRING_SCHEMA)
            .build();
    return new ChangeEvent(
        new Struct(
                SchemaBuilder.struct()
                    .field("op", Schema.STRING_SCHEMA)
                    .field("source", source)
                    .field("after", row)
                    .build())
            .put("op", operation)
            .put("source", new Struct(source).put("db", "shop").put("table", "notes"))
            .put("after", operation.equals("d") ? null : new Struct(row).put("body", body)));
  }

  @Test
  void anIncompleteUpdateIsWithheldUntilItsRowIsDeleted() {
    assertThat(rows.withholds(1, event("u", "text"), 0)).isFalse();
    assertThat(rows.withholds(1, event("u", PLACEHOLDER), 0)).isTrue();
    assertThat(rows.withholds(1, event("d", ""), 0)).isFalse();
    assertThat(rows.takeOverdue(true, MINUTE)).isEmpty();
  }

  @Test
  void theTableIsCopiedOnceIfNoDeletionFollows() {
    assertThat(rows.withholds(1, event("u", PLACEHOLDER), 0)).isTrue();
    assertThat(rows.withholds(2, event("d", ""), 0)).isFalse();
    assertThat(rows.takeOverdue(false, MINUTE)).isEmpty();
    assertThat(rows.takeOverdue(true, MINUTE)).containsExactly("shop.notes");
    assertThat(rows.takeOverdue(true, MINUTE)).isEmpty();
    // A snapshot has real values, even if one is the text of the placeholder.
    assertThat(rows.withholds(1, event("r", PLACEHOLDER), MINUTE)).isFalse();
  }
}
