package io.milena.tier;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.clients.ForeignClient;
import io.milena.docs.ExampleReadme;
import io.milena.testing.process.FreePorts;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs {@code examples/backup-and-restore}. */
@Tag("tier")
@Timeout(660)
class BackupExampleIT {
  @Test
  void printsWhatItsReadmeShows() throws Exception {
    Map<String, String> environment =
        Map.of(
            "PORT", Integer.toString(FreePorts.next()), "MILENA_BUILD", "off", "MILENA_AOT", "off");

    assertThat(
            ForeignClient.run(
                Duration.ofMinutes(10), environment, "", "examples/backup-and-restore/run"))
        .isEqualTo(ExampleReadme.output("backup-and-restore"));
  }
}
