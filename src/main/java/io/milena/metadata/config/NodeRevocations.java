package io.milena.metadata.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecord;
import java.security.GeneralSecurityException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Excludes the removed nodes of a secured cluster, although their disks have the CA's key.
 *
 * <p>Each removal creates a random salt, which the removed node never learns, and lists the keys of
 * the remaining nodes. From then on, a peer must have a listed key, or a certificate that proves
 * its knowledge of the salt. The list admits a node that was down during the removal. The proofs
 * admit a node that joins later, also to a peer that has missed later removals.
 *
 * @param entries {@code removal.NUMBER} with a CA's ID and a salt, and {@code key.ID} with a node
 *     ID
 */
public record NodeRevocations(Map<String, String> entries) {
  /** The state of a cluster that has removed no node. It admits every certificate from its CA. */
  public static final NodeRevocations NONE = new NodeRevocations(Map.of());

  /** The end of the subject alternative names that are proofs. RFC 6761 reserves the domain. */
  public static final String PROOF_SUFFIX = ".admitted.invalid";

  /** A node that has missed more removals admits only the nodes that it knows. */
  private static final int REMOVALS_MAX = 16;

  private static final String REMOVAL = "removal.";
  private static final String KEY = "key.";

  private record Removal(int number, String authorityId, String salt) {}

  public NodeRevocations {
    entries = Map.copyOf(entries);
  }

  public static NodeRevocations of(MetadataImage image) {
    return new NodeRevocations(image.overrides(RegisteredSettings.REVOCATIONS));
  }

  /**
   * Returns the record that revokes a member, or empty if its disk has no key of the CA.
   *
   * @param salt supplies an unpredictable value
   */
  public static Optional<MetadataRecord> revoke(
      MetadataImage image, int nodeId, Supplier<String> salt) {
    String authorityId = RegisteredSettings.of(image, nodeId).get(RegisteredSettings.STORED_CA);
    if (authorityId == null) {
      return Optional.empty();
    }
    Map<Integer, String> keys = new HashMap<>();
    for (int id : image.members().keySet()) {
      String key = RegisteredSettings.of(image, id).get(RegisteredSettings.NODE_KEY);
      if (id != nodeId && key != null) {
        keys.put(id, key);
      }
    }
    return RegisteredSettings.replace(
        image,
        RegisteredSettings.REVOCATIONS,
        of(image).after(authorityId, salt.get(), keys).entries);
  }

  /** Returns the state after one more removal, given the key of each remaining node. */
  public NodeRevocations after(String authorityId, String salt, Map<Integer, String> keys) {
    Map<String, String> next = new HashMap<>();
    removals().stream()
        .limit(REMOVALS_MAX - 1)
        .forEach(old -> next.put(REMOVAL + old.number, old.authorityId + " " + old.salt));
    next.put(REMOVAL + (count() + 1), authorityId + " " + salt);
    keys.forEach((id, key) -> next.put(KEY + key, id.toString()));
    return new NodeRevocations(next);
  }

  /** Returns the remembered removals, newest first. */
  private List<Removal> removals() {
    TreeMap<Integer, Removal> found = new TreeMap<>();
    entries.forEach((name, value) -> {
      if (name.startsWith(REMOVAL)) {
        int number = Integer.parseInt(name.substring(REMOVAL.length()));
        String[] parts = value.split(" ", 2);
        found.put(number, new Removal(number, parts[0], parts[1]));
      }
    });
    return List.copyOf(found.descendingMap().values());
  }

  /** Returns how many nodes the cluster has revoked. */
  public int count() {
    return removals().stream().findFirst().map(Removal::number).orElse(0);
  }

  /** Returns the names that the certificate of a key needs, the newest proof first. */
  public List<String> proofs(String keyId) {
    return removals().stream().map(removal -> hmac(removal.salt, keyId) + PROOF_SUFFIX).toList();
  }

  /** Returns whether a certificate from the cluster's CA belongs to a node. */
  public boolean admits(String keyId, Collection<String> names) {
    return entries.isEmpty()
        || entries.containsKey(KEY + keyId)
        || names.contains(proofs(keyId).getFirst());
  }

  /** Returns whether a removed node has the key of a CA. */
  public boolean hasLeaked(String authorityId) {
    return removals().stream().anyMatch(removal -> removal.authorityId.equals(authorityId));
  }

  /**
   * Returns the values that a secret from a CA's key has had, newest first. The last is the secret
   * itself, and no removed node can compute the first.
   */
  public List<String> versions(String authorityId, String secret) {
    return Stream.concat(
            removals().stream()
                .filter(removal -> removal.authorityId.equals(authorityId))
                .map(removal -> hmac(removal.salt, secret)),
            Stream.of(secret))
        .toList();
  }

  /** Returns 160 bits, which fit in a DNS label. */
  private static String hmac(String salt, String text) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(salt.getBytes(UTF_8), "HmacSHA256"));
      return HexFormat.of().formatHex(mac.doFinal(text.getBytes(UTF_8)), 0, 20);
    } catch (GeneralSecurityException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Returns the form in which a node stores the state, and sends it to a new node. */
  public String text() {
    return new TreeMap<>(entries)
        .entrySet().stream()
            .map(entry -> entry.getKey() + "=" + entry.getValue() + "\n")
            .collect(Collectors.joining());
  }

  /** Parses the result of {@link #text}, and returns empty for any other text. */
  public static Optional<NodeRevocations> parse(String text) {
    Map<String, String> entries = new HashMap<>();
    for (String line : text.lines().toList()) {
      if (!line.matches("removal\\.\\d{1,9}=\\S+ \\S+|key\\.[\\w-]+=\\d+")) {
        return Optional.empty();
      }
      entries.put(line.substring(0, line.indexOf('=')), line.substring(line.indexOf('=') + 1));
    }
    return Optional.of(new NodeRevocations(entries))
        .filter(parsed -> entries.isEmpty() || parsed.count() > 0);
  }

  @Override
  public String toString() {
    return "(%d revoked nodes)".formatted(count());
  }
}
