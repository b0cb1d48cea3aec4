package io.milena.link;

import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.Link;
import io.milena.metadata.image.MetadataImage;
import io.milena.security.oidc.Seal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.InvalidConfigurationException;

/**
 * Encrypts the credentials of links, so that a copy of the metadata does not open their sources.
 * One client setting replaces them, and has a ciphertext for each key that a node may need.
 *
 * @param seals the keys of this node: none unless it is secured, and two while it trusts a new CA
 */
public record LinkSecrets(List<Seal> seals) {

  private static final String SEALED = "milena.sealed";
  private static final int FORMATS_LEVEL = 11;

  /** Returns a link as the metadata should store it, which is the argument if it already does. */
  public Link sealed(Link link, MetadataImage image) {
    if (seals.isEmpty() || ClusterFeatures.formats(image) < FORMATS_LEVEL) {
      return link;
    }
    Map<String, String> settings = new HashMap<>(link.clientSettings());
    List<String> secrets = new ArrayList<>(secrets(link).orElse(List.of()));
    link.clientSettings()
        .forEach((name, value) -> {
          if (name.matches(".*(password|jaas\\.config|keystore\\.key)")) {
            secrets.addAll(List.of(name, value));
            settings.remove(name);
          }
        });
    if (secrets.isEmpty()) {
      return link;
    }
    // Until every node has switched to a new CA, some need a key that this one lacks.
    List<String> texts = new ArrayList<>(texts(link));
    if (!isAnyNodeBeforeSwitch(image)) {
      texts.removeIf(text -> seals.stream().allMatch(seal -> seal.open(text, 0).isEmpty()));
    }
    for (Seal seal : seals) {
      if (texts.stream().allMatch(text -> seal.open(text, 0).isEmpty())) {
        texts.add(seal.close(new Seal.Content(Long.MAX_VALUE, secrets)));
      }
    }
    settings.put(SEALED, String.join(" ", texts));
    return link.withClientSettings(settings);
  }

  /** Returns whether this node can read the credentials of a stored link. */
  public boolean opens(Link link) {
    return texts(link).isEmpty() || secrets(link).isPresent();
  }

  /**
   * Returns a stored link with its credentials in plain text.
   *
   * @throws InvalidConfigurationException if this node has no key for them
   */
  public Link opened(Link link) {
    if (!opens(link)) {
      throw new InvalidConfigurationException(
          "the credentials of the link were encrypted with keys that this cluster no longer has:"
              + " give them again with 'link create --replace'");
    }
    Map<String, String> settings = new HashMap<>(link.clientSettings());
    settings.remove(SEALED);
    List<String> secrets = secrets(link).orElse(List.of());
    for (int i = 0; i < secrets.size(); i += 2) {
      settings.put(secrets.get(i), secrets.get(i + 1));
    }
    return link.withClientSettings(settings);
  }

  /** Returns the alternating names and values of the encrypted settings. */
  private Optional<List<String>> secrets(Link link) {
    return texts(link).stream()
        .flatMap(text -> seals.stream().flatMap(seal -> seal.open(text, 0).stream()))
        .map(Seal.Content::fields)
        .findFirst();
  }

  private static List<String> texts(Link link) {
    return Stream.ofNullable(link.clientSettings().get(SEALED))
        .flatMap(all -> Stream.of(all.split(" ", -1)))
        .toList();
  }

  private static boolean isAnyNodeBeforeSwitch(MetadataImage image) {
    return image.members().keySet().stream()
        .map(node -> RegisteredSettings.of(image, node).get(RegisteredSettings.CA_ROTATION))
        .anyMatch(state -> state != null && state.startsWith("trust "));
  }
}
