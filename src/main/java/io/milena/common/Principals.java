package io.milena.common;

import io.milena.common.budget.SharedBudget;
import java.net.InetAddress;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** Utilities for principals and their string form, such as {@code User:ana}. */
public final class Principals {

  private Principals() {}

  /**
   * Parses the string form of a principal.
   *
   * @throws IllegalArgumentException if the text has no colon
   */
  public static KafkaPrincipal parse(String text) {
    int colon = text.indexOf(':');
    if (colon < 0) {
      throw new IllegalArgumentException(
          "'" + text + "' is not a valid principal: use the form User:NAME, such as User:ana");
    }
    return new KafkaPrincipal(text.substring(0, colon), text.substring(colon + 1));
  }

  /** Returns the principal of a user. */
  public static KafkaPrincipal user(String name) {
    return new KafkaPrincipal(KafkaPrincipal.USER_TYPE, name);
  }

  /**
   * Returns the name under which a client uses a {@link SharedBudget}: its user, or its address if
   * it is anonymous. Unlike a client ID or a connection, a client cannot invent more of these.
   *
   * @param userName the name of the client's principal
   */
  public static String tenant(String userName, InetAddress address) {
    return userName.equals(KafkaPrincipal.ANONYMOUS.getName())
        ? "address " + address.getHostAddress()
        : "user " + userName;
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
