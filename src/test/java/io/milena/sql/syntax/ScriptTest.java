package io.milena.sql.syntax;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.sql.model.Position;
import io.milena.sql.syntax.Script.Entry;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ScriptTest {
  @Test
  void onlySemicolonsOutsideQuotesAndCommentsSeparateStatements() {
    assertThat(Script.split("-- a; b\nSELECT ';' /* ; */, `;`;;\n  SHOW TOPICS\n-- end"))
        .containsExactly(
            new Entry("SELECT ';' /* ; */, `;`", new Position(2, 1)),
            new Entry("SHOW TOPICS\n-- end", new Position(3, 3)));
  }

  @Test
  void aCommentEndsWithAnyKindOfLineEnd() {
    assertThat(Script.split("-- a\r-- b\r\nSHOW TOPICS;"))
        .containsExactly(new Entry("SHOW TOPICS", new Position(3, 1)));
    assertThat(Script.split("-- a\rSHOW TOPICS;"))
        .containsExactly(new Entry("SHOW TOPICS", new Position(2, 1)));
  }

  @Test
  void textIsCompleteAfterItsLastSemicolon() {
    assertThat(Script.isComplete("SHOW TOPICS; -- done")).isTrue();
    assertThat(Script.isComplete(" -- nothing")).isTrue();
    assertThat(Script.isComplete("SHOW TOPICS")).isFalse();
    assertThat(Script.isComplete("SELECT 'it''s;")).isFalse();
    assertThat(Script.isComplete("SHOW TOPICS; /* ;")).isFalse();
  }

  @Test
  void variablesAreReplacedInNamesAndLiterals() {
    Map<String, String> variables = Map.of("Name", "orders", "n", "-3", "text", "'it''s'");
    assertThat(
            substitute(
                "FROM ${name}_eu, `${name}`, '${NAME}-$1', ${n}, ${text} -- ${x}", variables))
        .isEqualTo("FROM orders_eu, `orders`, 'orders-$1', -3, 'it''s' -- ${x}");
  }

  @Test
  void aValueCannotChangeTheStructureOfAStatement() {
    Map<String, String> variables = Map.of("v", "x' OR 'a' = 'a");
    assertThat(substitute("WHERE a = '${v}'", variables))
        .isEqualTo("WHERE a = 'x'' OR ''a'' = ''a'");
    assertThatThrownBy(() -> substitute("WHERE a = ${v}", variables))
        .hasMessageStartingWith("line 1:11: The value of '${v}' is not a single name or literal.");
  }

  @Test
  void anUndefinedVariableIsAnErrorOnlyOutsideQuotes() {
    assertThat(substitute("SELECT '${v}'", Map.of())).isEqualTo("SELECT '${v}'");
    assertThatThrownBy(() -> substitute("SELECT ${v}", Map.of()))
        .hasMessageContaining("not defined");
  }

  private static String substitute(String text, Map<String, String> variables) {
    return Script.substitute(Entry.of(text), variables).text();
  }
}
