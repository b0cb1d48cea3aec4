package io.milena.security.quota;

import java.util.Map;

/**
 * The utilization of one quota on one node.
 *
 * @param quota the quota name, such as {@code producer_byte_rate}
 * @param ratio the usage divided by the limit
 * @param names the entity names by type: {@code user}, {@code client-id} or {@code ip}
 */
public record QuotaUtilization(String quota, double ratio, Map<String, String> names) {

  public QuotaUtilization {
    names = Map.copyOf(names);
  }
}
