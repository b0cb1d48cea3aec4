package io.milena.metadata.config;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A setting for one listener, {@code listener.name.LISTENER.[MECHANISM.]NAME} (KIP-103).
 *
 * @param name the setting without the listener and SASL mechanism
 */
public record ListenerSetting(String listener, String name) {

  private static final Pattern PATTERN =
      Pattern.compile(
          "listener\\.name\\.([^.]+)\\.(?:(?:plain|scram-sha-256|scram-sha-512|oauthbearer|gssapi)\\.)?(.+)");

  /** Returns empty for a name without a listener prefix. */
  public static Optional<ListenerSetting> parse(String name) {
    Matcher matcher = PATTERN.matcher(name);
    return matcher.matches()
        ? Optional.of(new ListenerSetting(matcher.group(1), matcher.group(2)))
        : Optional.empty();
  }

  /** Returns a name without its listener prefix, if it has one. */
  static String unprefixed(String name) {
    return parse(name).map(ListenerSetting::name).orElse(name);
  }

  /** Returns whether listeners apply their own value of this setting. */
  boolean isPerListener() {
    return name.startsWith("ssl.")
        || name.startsWith("sasl.")
        || name.startsWith("connection.failed.")
        || name.equals("connections.max.reauth.ms")
        || name.equals("principal.builder.class");
  }
}
