package io.milena.sql.translate;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.sql.syntax.Parser;
import io.milena.sql.syntax.Query;
import io.milena.sql.syntax.Script;
import io.milena.sql.syntax.Statement;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StreamTimingTest {

  private static final String JOIN = "SELECT * FROM a %s JOIN b WITHIN %s ON a.k = b.k";
  private static final String OVER =
      "SELECT SUM(v) OVER (ORDER BY ROWTIME %s PRECEDING GRACE PERIOD 1 SECOND) FROM a";

  private static StreamTiming timing(String query) {
    return StreamTiming.of(parse(query));
  }

  private static Query parse(String query) {
    return ((Statement.Select) Parser.parse(Script.Entry.of(query), Map.of())).query();
  }

  private static List<String> matching(String query) {
    return StreamTiming.outerMatching(parse(query));
  }

  @Test
  void onlyTheConditionAndTheInputsOfAWaitingOuterJoinDecideItsMatches() {
    String within = "2 SECONDS GRACE PERIOD 1 SECOND";
    String outer = JOIN.formatted("LEFT", within);

    assertThat(matching(outer))
        .isNotEmpty()
        .isEqualTo(matching("SELECT *\n FROM (" + outer + " WHERE a.v > 1) s"))
        .isNotEqualTo(matching(outer + " AND b.v > 1"))
        .isNotEqualTo(matching(outer.replace("JOIN b", "JOIN (SELECT * FROM b WHERE v > 1) b")));
    assertThat(matching(JOIN.formatted("", within))).isEmpty();
  }

  @Test
  void onlyAnOuterJoinWithAGracePeriodWaits() {
    assertThat(timing(JOIN.formatted("", "2 SECONDS GRACE PERIOD 1 SECOND")))
        .isEqualTo(new StreamTiming(List.of(), 3000, false));
    assertThat(timing(JOIN.formatted("LEFT", "2 SECONDS")))
        .matches(eager -> eager.waits().isEmpty() && eager.dependsOnArrival());
    assertThat(timing(JOIN.formatted("LEFT", "2 SECONDS GRACE PERIOD 1 SECOND")).waits())
        .isEqualTo(timing(JOIN.formatted("LEFT", "2 SECONDS GRACE PERIOD 9 SECONDS")).waits())
        .isNotEqualTo(timing(JOIN.formatted("LEFT", "3 SECONDS GRACE PERIOD 1 SECOND")).waits());
  }

  @Test
  void framesWaitAlikeButOnlyARangeForgets() {
    StreamTiming range = timing(OVER.formatted("RANGE 2 SECONDS"));
    StreamTiming rows = timing("SELECT * FROM (" + OVER.formatted("ROWS 2") + ") s");

    assertThat(range.waits()).isNotEmpty().isEqualTo(rows.waits());
    assertThat(range.memoryMs()).isEqualTo(3000);
    assertThat(rows.memoryMs()).isEqualTo(StreamTiming.UNLIMITED);
  }
}
