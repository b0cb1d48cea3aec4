package io.milena.node.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import org.junit.jupiter.api.Test;

class NodeLoggingTest {

  private static FilterReply decide(Level level, String reason) {
    var logger = new LoggerContext().getLogger("akka.cluster.sharding.DDataShardCoordinator");
    String message = "The ShardCoordinator was unable to update a distributed state " + reason;
    return new NodeLogging.AkkaNoiseFilter()
        .decide(new LoggingEvent("", logger, level, message, null, null));
  }

  @Test
  void aShardingTimeoutIsLoggedOnlyAsAWarning() {
    String timeout = "within 'updating-state-timeout': 1000 millis (retrying). Attempt 5.";
    assertThat(decide(Level.ERROR, timeout)).isEqualTo(FilterReply.DENY);
    assertThat(decide(Level.WARN, timeout)).isEqualTo(FilterReply.NEUTRAL);
    assertThat(decide(Level.ERROR, "with error")).isEqualTo(FilterReply.NEUTRAL);
  }

  @Test
  void aMissingShardCoordinatorIsNotLogged() {
    var logger = new LoggerContext().getLogger("akka.cluster.sharding.ShardRegion");
    String message = "replica-set: No coordinator found to register. Probably, no seed-nodes";
    var event = new LoggingEvent("", logger, Level.WARN, message, null, null);
    assertThat(new NodeLogging.AkkaNoiseFilter().decide(event)).isEqualTo(FilterReply.DENY);
  }
}
