package io.milena.sql.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StartCommandTest {

  private static final Map<String, String> SHARED =
      Map.of("checkpoints.url", "s3://bucket/sql", "checkpoints.endpoint", "http://store:9000");

  private static Map<String, String> restartWith(Map<String, String> given) {
    Map<String, String> previous = new HashMap<>(SHARED);
    previous.put("commit.interval.ms", "1000");
    Map<String, String> settings = new HashMap<>(given);
    StartCommand.keepCheckpoints(previous, settings);
    return settings;
  }

  @Test
  void restartWithoutOptionsKeepsOnlyTheSharedCheckpoints() {
    assertThat(restartWith(Map.of())).isEqualTo(SHARED);
  }

  @Test
  void givenPlaceReplacesTheEarlierOneWithItsEndpoint() {
    Map<String, String> given = Map.of("checkpoints.url", "file:/shared");
    assertThat(restartWith(given)).isEqualTo(given);
  }

  @Test
  void emptyPlaceSelectsTheDirectoryOfTheServer() {
    assertThat(restartWith(Map.of("checkpoints.url", ""))).isEmpty();
  }
}
