package io.milena.metadata.image.security;

import java.util.Map;
import java.util.Optional;

/**
 * The entity to which a quota applies (KIP-546): a user, a client ID, both, or an IP address.
 *
 * @param names the entity names by type ({@code user}, {@code client-id} or {@code ip}); an empty
 *     value denotes the default entity of that type
 */
public record QuotaEntity(Map<String, Optional<String>> names) {
  public QuotaEntity {
    names = Map.copyOf(names);
  }
}
