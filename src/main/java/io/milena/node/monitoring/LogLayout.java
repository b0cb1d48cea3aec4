package io.milena.node.monitoring;

import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import io.milena.security.ClusterSecret;
import java.util.regex.Pattern;

/**
 * Formats log lines. A message may contain untrusted input such as a topic name, so line breaks and
 * other invisible characters are escaped, and a message can never start a new line. The name of the
 * actor system is masked, because nodes authenticate each other with it.
 */
final class LogLayout extends PatternLayout {

  private static final Pattern INVISIBLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

  /**
   * Matches invisible characters in a stack trace, and line breaks that come from an exception
   * message and do not start a frame or a cause.
   */
  private static final Pattern BROKEN_TRACE =
      Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}&&[^\\t\\n]]|\\n(?!\\t|Caused by: |\\z)");

  LogLayout() {
    setPattern("%d{yyyy-MM-dd HH:mm:ss.SSS} %-5level %logger{0} %msg%nopex");
  }

  @Override
  public String doLayout(ILoggingEvent event) {
    String line = escaped(INVISIBLE, super.doLayout(event)) + "\n";
    IThrowableProxy thrown = event.getThrowableProxy();
    return ClusterSecret.maskSystemName(
        thrown == null ? line : line + escaped(BROKEN_TRACE, ThrowableProxyUtil.asString(thrown)));
  }

  private static String escaped(Pattern characters, String text) {
    return characters
        .matcher(text)
        .replaceAll(found ->
            found.group().equals("\n")
                ? "\\\\n"
                : "\\\\u%04x".formatted(found.group().codePointAt(0)));
  }
}
