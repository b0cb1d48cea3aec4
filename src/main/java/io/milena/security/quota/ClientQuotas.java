package io.milena.security.quota;

import static org.apache.kafka.common.quota.ClientQuotaEntity.CLIENT_ID;
import static org.apache.kafka.common.quota.ClientQuotaEntity.IP;
import static org.apache.kafka.common.quota.ClientQuotaEntity.USER;

import io.milena.metadata.image.security.QuotaEntity;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Resolves which of the configured quotas applies to a client (KIP-55, KIP-612). */
final class ClientQuotas {

  private static final Optional<String> DEFAULT = Optional.empty();

  private ClientQuotas() {}

  /**
   * A resolved quota.
   *
   * @param isOfUser whether usage is tracked separately for each user
   * @param isOfClientId whether usage is tracked separately for each client ID
   */
  record Quota(double value, boolean isOfUser, boolean isOfClientId) {}

  /**
   * Returns the most specific quota for a client. A user quota takes precedence over a client ID
   * quota, a quota for both over a quota for one of them, and a named entity over the default
   * entity.
   *
   * @param quotas the quota values by entity and quota name
   * @param name the quota name, such as {@code producer_byte_rate}
   * @return the quota, or empty if there is no limit
   */
  static Optional<Quota> find(
      Map<QuotaEntity, ? extends Map<String, Double>> quotas,
      String user,
      String clientId,
      String name) {
    if (quotas.isEmpty()) {
      return Optional.empty();
    }
    for (Map<String, Optional<String>> ofUser : inPrecedenceOrder(USER, user)) {
      for (Map<String, Optional<String>> ofClientId : inPrecedenceOrder(CLIENT_ID, clientId)) {
        Map<String, Optional<String>> names = new HashMap<>(ofUser);
        names.putAll(ofClientId);
        Double value = value(quotas, names, name);
        if (value != null) {
          return Optional.of(new Quota(value, !ofUser.isEmpty(), !ofClientId.isEmpty()));
        }
      }
    }
    return Optional.empty();
  }

  /** Returns the quotas by IP address. The empty key holds the default quota. */
  static Map<Optional<InetAddress>, Double> byAddress(
      Map<QuotaEntity, ? extends Map<String, Double>> quotas, String name) {
    Map<Optional<InetAddress>, Double> byAddress = new HashMap<>();
    quotas.forEach((entity, values) -> {
      Optional<String> address = entity.names().get(IP);
      Double value = values.get(name);
      if (address != null && value != null) {
        byAddress.put(address.map(InetAddress::ofLiteral), value);
      }
    });
    return byAddress;
  }

  /**
   * Returns the candidates for one entity type in order of precedence: the named entity, the
   * default entity, and no entity of this type.
   */
  private static List<Map<String, Optional<String>>> inPrecedenceOrder(String type, String name) {
    return List.of(Map.of(type, Optional.of(name)), Map.of(type, DEFAULT), Map.of());
  }

  private static @Nullable Double value(
      Map<QuotaEntity, ? extends Map<String, Double>> quotas,
      Map<String, Optional<String>> names,
      String name) {
    Map<String, Double> values = quotas.get(new QuotaEntity(names));
    return values == null ? null : values.get(name);
  }
}
