package io.milena.sql;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs {@code examples/order-analytics}. */
@Tag("sql")
@Timeout(600)
class OrderAnalyticsExampleIT {

  @Test
  void printsWhatItsReadmeShows() throws Exception {
    String output = SqlServerProcess.shared().script("examples/order-analytics/run");

    assertThat(output).contains("The table now");
    assertThat(Files.readString(Path.of("examples/order-analytics/README.md")))
        .contains(output.indent(4));
  }
}
