package io.milena.metadata;

import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.security.Acl;
import io.milena.metadata.image.security.SecurityImage;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigResource;

/** Compares what users have created and configured in two histories of the metadata. */
public final class MetadataDifferences {

  private MetadataDifferences() {}

  /**
   * Describes the items of an image that are missing or different in another one, in alphabetical
   * order. Only the settings of topics include their values, because others can be secrets.
   */
  public static List<String> onlyIn(MetadataImage image, MetadataImage other) {
    Map<String, Object> others = items(other);
    return items(image).entrySet().stream()
        .filter(item -> !item.getValue().equals(others.get(item.getKey())))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Returns the values to compare, by their descriptions. */
  private static Map<String, Object> items(MetadataImage image) {
    Map<String, Object> items = new TreeMap<>();
    image
        .topicsByName()
        .forEach((name, topic) ->
            items.put(
                "topic %s with %d partition(s)".formatted(name, topic.partitions().size()),
                topic.id()));
    image
        .configs()
        .forEach((resource, settings) -> {
          // Nodes register their static settings again when they start.
          if (!RegisteredSettings.isRegistered(resource)) {
            settings.forEach((name, value) -> items.put(setting(resource, name, value), value));
          }
        });
    image
        .topics()
        .links()
        .byName()
        .keySet()
        .forEach(name -> items.put("cluster link " + name, name));
    SecurityImage security = image.security();
    security.acls().forEach(acl -> items.put(describe(acl), acl));
    security
        .scramCredentials()
        .forEach((user, hashes) -> items.put("credentials of user " + user, hashes));
    security
        .quotas()
        .forEach((entity, quotas) ->
            items.put(
                "quotas %s of %s"
                    .formatted(
                        new TreeMap<>(quotas),
                        entity.names().entrySet().stream()
                            .map(name -> name.getKey() + " " + name.getValue().orElse("(default)"))
                            .collect(Collectors.joining(", "))),
                quotas));
    return items;
  }

  private static String setting(ConfigResource resource, String name, String value) {
    return "setting %s of %s %s"
        .formatted(
            resource.type() == ConfigResource.Type.TOPIC ? name + "=" + value : name,
            resource.type().name().toLowerCase(Locale.ROOT),
            resource.isDefault() ? "(default)" : resource.name());
  }

  private static String describe(Acl acl) {
    return "ACL %s %s from %s to %s on %s %s %s"
        .formatted(
            acl.permission(),
            acl.principal(),
            acl.host(),
            acl.operation(),
            acl.pattern(),
            acl.type(),
            acl.name());
  }
}
