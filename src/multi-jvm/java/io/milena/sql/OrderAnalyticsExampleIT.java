package io.milena.sql;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.docs.ExampleReadme;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs {@code examples/order-analytics}. */
@Tag("sql")
@Timeout(600)
@ExtendWith(ServerLogCheck.class)
class OrderAnalyticsExampleIT {

  @Test
  void printsWhatItsReadmeShows() throws Exception {
    String output = SqlServerProcess.shared().script("examples/order-analytics/run");

    assertThat(output).isEqualTo(ExampleReadme.output("order-analytics"));
  }
}
