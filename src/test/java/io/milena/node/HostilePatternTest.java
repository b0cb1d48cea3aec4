package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends regular expressions whose compilation would exhaust the heap or never end. */
class HostilePatternTest {

  @Test
  void listTransactionsRejectsThem(@TempDir Path data) throws Exception {
    try (TestNode node = TestNode.start(data);
        Admin admin = node.admin()) {
      for (String pattern : List.of("((a{999}){999}){999}", "(?i)\\x{1C80}")) {
        assertThatThrownBy(admin.listTransactions(filter(pattern)).all()::get)
            .hasRootCauseInstanceOf(InvalidRegularExpression.class);
      }
      assertThat(admin.listTransactions(filter("(?i)a.*")).all().get()).isEmpty();
    }
  }

  private static ListTransactionsOptions filter(String pattern) {
    return new ListTransactionsOptions().filterOnTransactionalIdPattern(pattern);
  }
}
