package io.milena.network.settings;

import io.milena.network.sasl.ListenerAuthenticator;
import io.milena.network.transport.TlsContext;
import io.milena.security.PrincipalPlugin;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * How a listener authenticates its connections.
 *
 * @param tls encrypts them, and may require a certificate; null without TLS
 * @param authenticator authenticates clients with SASL; null without SASL
 * @param principals builds the principals of clients if there is no SASL; null for the default
 * @param isController whether {@code controller.listener.names} contains the listener. As in Kafka,
 *     clients can then neither produce, consume nor use groups through it
 */
public record ListenerSecurity(
    @Nullable TlsContext tls,
    @Nullable ListenerAuthenticator authenticator,
    @Nullable PrincipalPlugin principals,
    boolean isController) {

  /** No authentication: every client is {@code User:ANONYMOUS}. */
  public static final ListenerSecurity NONE = new ListenerSecurity(null);

  /** Creates the settings of a client listener without SASL. */
  public ListenerSecurity(@Nullable TlsContext tls) {
    this(tls, null, null, false);
  }

  /** Returns whether clients may send requests of an API to this listener. */
  public boolean serves(ApiKeys api) {
    return !isController || api == ApiKeys.METADATA || isOfControllers(api);
  }

  /** Returns whether controllers offer an API to tools. Kafka's use Fetch only for replication. */
  public static boolean isOfControllers(ApiKeys api) {
    return api != ApiKeys.FETCH && api.inScope(ApiMessageType.ListenerType.CONTROLLER);
  }
}
