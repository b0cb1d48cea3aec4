package io.milena.security;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.milena.common.Clock;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

@Isolated // Other tests also log authorization failures.
class AuthorizationFailureLogTest {

  private final Logger logger = (Logger) LoggerFactory.getLogger("milena.authorizer");
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private final AuthorizationFailureLog log =
      new AuthorizationFailureLog(
          new Clock() {
            @Override
            public long wallClockMs() {
              return 0;
            }

            @Override
            public long monotonicNanos() {
              return TimeUnit.SECONDS.toNanos(nowSeconds);
            }
          });
  private long nowSeconds;

  @BeforeEach
  void listen() {
    logger.setLevel(Level.INFO);
    logger.setAdditive(false);
    lines.start();
    logger.addAppender(lines);
  }

  @AfterEach
  void leave() {
    logger.detachAppender(lines);
    logger.setLevel(null);
    logger.setAdditive(true);
  }

  private void deny(String user, String topic) {
    log.logDenied(
        new KafkaPrincipal("User", user),
        InetAddress.getLoopbackAddress(),
        AclOperation.READ,
        ResourceType.TOPIC,
        topic,
        new Decision.WithoutRule(false));
  }

  private List<String> logged() {
    return lines.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
  }

  @Test
  void logsDenialOncePerMinute() {
    deny("ana", "orders");
    deny("ana", "orders");
    deny("ana", "payments");
    deny("ben", "orders");
    nowSeconds = 59;
    deny("ana", "orders");
    assertThat(logged()).hasSize(3);
    assertThat(logged().getFirst())
        .isEqualTo("User:ana at 127.0.0.1 was denied READ on TOPIC orders: no ACL allows it");
    nowSeconds = 60;
    deny("ana", "orders");
    assertThat(logged()).hasSize(4);
  }

  @Test
  void limitsLoggingOfDenialsForManyNames() {
    for (int i = 0; i < 5_000; i++) {
      deny("mallory", i + "x".repeat(1_000));
    }
    deny("ana", "orders");
    assertThat(logged()).hasSize(51).allMatch(line -> line.length() < 200);
    assertThat(logged().getLast()).startsWith("User:ana");
  }

  @Test
  void limitsLoggingOfDenialsForManyUsers() {
    for (int i = 0; i < 5_000; i++) {
      deny("user-" + i, "orders");
    }
    assertThat(logged()).hasSize(1_000);
  }
}
