package io.milena.node.monitoring;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import io.milena.security.ClusterSecret;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;

/**
 * Formats each event as a JSON object on one line, with the field names of Logstash's Logback
 * encoder, which log collectors recognize. All non-ASCII characters are escaped, so that untrusted
 * input can never start a new line. The name of the actor system is masked, because nodes
 * authenticate each other with it.
 */
final class JsonLogLayout extends LayoutBase<ILoggingEvent> {

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSX").withZone(ZoneOffset.UTC);

  private final JsonFactory json =
      JsonFactory.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

  @Override
  public String doLayout(ILoggingEvent event) {
    StringWriter line = new StringWriter();
    try (JsonGenerator out = json.createGenerator(line)) {
      out.writeStartObject();
      out.writeStringField("@timestamp", TIME.format(event.getInstant()));
      out.writeStringField("level", event.getLevel().toString());
      out.writeStringField("logger_name", ClusterSecret.maskSystemName(event.getLoggerName()));
      out.writeStringField("thread_name", ClusterSecret.maskSystemName(event.getThreadName()));
      out.writeStringField(
          "message", ClusterSecret.maskSystemName(String.valueOf(event.getFormattedMessage())));
      if (event.getThrowableProxy() != null) {
        out.writeStringField(
            "stack_trace",
            ClusterSecret.maskSystemName(ThrowableProxyUtil.asString(event.getThrowableProxy())));
      }
      out.writeEndObject();
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return line + "\n";
  }
}
