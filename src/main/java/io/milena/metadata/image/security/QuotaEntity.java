package io.milena.metadata.image.security;

import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The entity to which a quota applies (KIP-546): a user, a client ID, both, or an IP address.
 *
 * @param names the entity names by type ({@code user}, {@code client-id} or {@code ip}); an empty
 *     value denotes the default entity of that type
 */
public record QuotaEntity(Map<String, Optional<String>> names) implements Comparable<QuotaEntity> {
  private static final Comparator<Map.Entry<String, Optional<String>>> NAME_ORDER =
      Map.Entry.<String, Optional<String>>comparingByKey()
          .thenComparing(name -> name.getValue().isPresent())
          .thenComparing(name -> name.getValue().orElse(""));

  public QuotaEntity {
    names = Collections.unmodifiableMap(new TreeMap<>(names));
  }

  /** Compares the types and names in the order of the types. A default entity comes first. */
  @Override
  public int compareTo(QuotaEntity other) {
    int order = Integer.compare(names.size(), other.names.size());
    var ours = names.entrySet().iterator();
    var theirs = other.names.entrySet().iterator();
    while (order == 0 && ours.hasNext()) {
      order = NAME_ORDER.compare(ours.next(), theirs.next());
    }
    return order;
  }
}
