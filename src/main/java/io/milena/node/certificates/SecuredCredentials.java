package io.milena.node.certificates;

import io.milena.network.sasl.Credentials;
import io.milena.node.settings.SecuredDefaults;
import io.milena.security.ScramPasswords;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.jspecify.annotations.Nullable;

/** Withholds those credentials in the metadata that a secured node cannot rely on. */
public final class SecuredCredentials implements Credentials {

  private final Credentials stored;
  private final BooleanSupplier isCurrent;
  private final Map<String, ScramCredential> administrator = new HashMap<>();

  /**
   * @param stored the credentials in the metadata
   * @param isCurrent whether the node has caught up with the metadata. Before that, its image may
   *     contain revoked passwords, and a connection would remain authenticated.
   * @param adminPassword overrides the administrator's stored password, which anyone with the old
   *     key can change during a {@link CaRotation}
   */
  public SecuredCredentials(
      Credentials stored, BooleanSupplier isCurrent, Optional<String> adminPassword) {
    this.stored = stored;
    this.isCurrent = isCurrent;
    for (ScramMechanism mechanism : ScramPasswords.MECHANISMS) {
      adminPassword.ifPresent(password ->
          administrator.put(
              mechanism.mechanismName(), ScramPasswords.credential(mechanism, password).toKafka()));
    }
  }

  @Override
  public @Nullable ScramCredential credential(String mechanism, String user) {
    if (!isCurrent.getAsBoolean()) {
      return null;
    }
    return user.equals(SecuredDefaults.ADMINISTRATOR) && !administrator.isEmpty()
        ? administrator.get(mechanism)
        : stored.credential(mechanism, user);
  }

  @Override
  public @Nullable Token token(String id) {
    return isCurrent.getAsBoolean() ? stored.token(id) : null;
  }
}
