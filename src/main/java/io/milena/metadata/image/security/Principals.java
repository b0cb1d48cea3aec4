package io.milena.metadata.image.security;

import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** Principals in writing: {@code User:ana}. */
public final class Principals {

  private Principals() {}

  /**
   * The reverse of the principal's own text.
   *
   * @throws IllegalArgumentException if there is no colon
   */
  public static KafkaPrincipal parse(String text) {
    int colon = text.indexOf(':');
    if (colon < 0) {
      throw new IllegalArgumentException(
          "'" + text + "' is no principal: write it as User:NAME, such as User:ana");
    }
    return new KafkaPrincipal(text.substring(0, colon), text.substring(colon + 1));
  }

  /**
   * Returns a principal with only the type and name of another. A custom principal builder may
   * return a subclass, which never equals a parsed principal.
   */
  public static KafkaPrincipal base(KafkaPrincipal principal) {
    return principal.getClass() == KafkaPrincipal.class
        ? principal
        : new KafkaPrincipal(
            principal.getPrincipalType(), principal.getName(), principal.tokenAuthenticated());
  }
}
