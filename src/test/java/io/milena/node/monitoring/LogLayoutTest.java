package io.milena.node.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.security.ClusterSecret;
import java.time.Instant;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LogLayoutTest {

  private static final String FORGED = "2026-12-22 00:59:57.015 INFO  audit User:admin did it";

  private static String logged(String message, @Nullable Throwable thrown) {
    LoggerContext context = new LoggerContext();
    LogLayout layout = new LogLayout();
    layout.setContext(context);
    layout.start();
    return layout.doLayout(
        new LoggingEvent(
            "", context.getLogger("milena.authorizer"), Level.INFO, message, thrown, null));
  }

  @Test
  void escapesLineBreaksInMessages() {
    for (String lineBreak : new String[] {"\n", "\r", "\r\n", "\u0085", "\u2028", "\u001b[1G"}) {
      assertThat(logged("denied zz" + lineBreak + FORGED, null))
          .matches("\\S+ \\S+ INFO  authorizer denied zz\\\\\\p{Print}+\n");
    }
    assertThat(logged("denied zz\n" + FORGED, null)).endsWith("denied zz\\n" + FORGED + "\n");
  }

  @Test
  void keepsStackTraceLinesButEscapesExceptionMessages() {
    Throwable cause = new IllegalArgumentException("no topic zz\n" + FORGED);
    assertThat(logged("it failed", new IllegalStateException("a\r\n" + FORGED, cause)).lines())
        .noneMatch(line -> line.startsWith(FORGED))
        .anyMatch(line -> line.startsWith("\tat io.milena.node.monitoring.LogLayoutTest"))
        .contains(
            "java.lang.IllegalStateException: a\\u000d\\n" + FORGED,
            "Caused by: java.lang.IllegalArgumentException: no topic zz\\n" + FORGED);
  }

  @Test
  void aJsonEventIsOneLineWithoutTheNameOfTheActorSystem() throws Exception {
    String name = new ClusterSecret("of the test", Uuid.ONE_UUID).systemName();
    String message = "denied \"zz\"\n\u2028" + FORGED;
    LoggingEvent event =
        new LoggingEvent(
            "",
            new LoggerContext().getLogger("milena.audit"),
            Level.WARN,
            message,
            new Exception(name),
            null);
    event.setThreadName(name + "-3");

    String line = new JsonLogLayout().doLayout(event);

    assertThat(line).matches("\\p{Print}+\n").doesNotContain(name);
    JsonNode json = new ObjectMapper().readTree(line);
    assertThat(json.get("message").asText()).isEqualTo(message);
    assertThat(json.get("level").asText()).isEqualTo("WARN");
    assertThat(json.get("logger_name").asText()).isEqualTo("milena.audit");
    assertThat(json.get("stack_trace").asText()).startsWith("java.lang.Exception: milena");
    assertThat(Instant.parse(json.get("@timestamp").asText()).toEpochMilli())
        .isEqualTo(event.getTimeStamp());
  }

  @Test
  void aLoggerThatIsNamedAfterTheActorSystemDoesNotRevealIt() {
    String name = new ClusterSecret("of the test", Uuid.ONE_UUID).systemName();
    LoggerContext context = new LoggerContext();
    LoggingEvent event =
        new LoggingEvent(
            "", context.getLogger("source(akka://" + name + ")"), Level.WARN, "", null, null);

    assertThat(new JsonLogLayout().doLayout(event)).doesNotContain(name);
    assertThat(new LogbackLevels(context).levels().keySet()).noneMatch(key -> key.contains(name));
  }

  @Test
  void theNameOfTheActorSystemIsLeftOut() {
    String name = new ClusterSecret("of the test", Uuid.ONE_UUID).systemName();
    assertThat(
            logged("no response from akka://" + name + "@10.0.0.7:9093/user", new Exception(name)))
        .doesNotContain(name)
        .contains("akka://milena@10.0.0.7:9093/user", "Exception: milena\n");
  }
}
