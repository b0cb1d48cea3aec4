package io.milena.node.certificates;

import io.milena.network.sasl.Credentials;
import io.milena.node.settings.SecuredDefaults;
import io.milena.security.ScramPasswords;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the administrator's initial password with its current version, which changes when a node
 * is removed. The metadata keeps the initial one, so the change needs no write that could be late
 * or overwrite a password that an operator has set.
 */
public final class AdminCredentials implements Credentials {
  private final Credentials stored;
  private final String initial;
  private final Supplier<String> current;

  /** The last result for each mechanism, because deriving a credential is slow. */
  private final Map<String, Replaced> replaced = new ConcurrentHashMap<>();

  private record Replaced(ScramCredential stored, String password, ScramCredential result) {}

  public AdminCredentials(Credentials stored, String initial, Supplier<String> current) {
    this.stored = stored;
    this.initial = initial;
    this.current = current;
  }

  @Override
  public @Nullable ScramCredential credential(String mechanism, String user) {
    ScramCredential found = stored.credential(mechanism, user);
    if (found == null || !user.equals(SecuredDefaults.ADMINISTRATOR)) {
      return found;
    }
    String password = current.get();
    if (password.equals(initial)) {
      return found;
    }
    Replaced last = replaced.get(mechanism);
    if (last == null || !isSame(last.stored, found) || !last.password.equals(password)) {
      boolean isInitial = isSame(ScramPasswords.like(mechanism, found, initial), found);
      last =
          new Replaced(
              found, password, isInitial ? ScramPasswords.like(mechanism, found, password) : found);
      replaced.put(mechanism, last);
    }
    return last.result;
  }

  private static boolean isSame(ScramCredential one, ScramCredential other) {
    return Arrays.equals(one.storedKey(), other.storedKey());
  }

  @Override
  public @Nullable Token token(String id) {
    return stored.token(id);
  }
}
