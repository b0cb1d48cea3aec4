package io.milena.node.launch;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** Selects the startup cache of a node. */
enum NodeKind {
  PLAIN("node", "nodes"),
  SECURED("node-secure", "secured nodes");

  private static final Pattern SECURE_SETTING =
      Pattern.compile("(?m)^[ \\t]*(milena\\.)?secure[ \\t]*[=:][ \\t]*\"?(true|on|yes)");

  private final String cacheName;
  private final String description;

  NodeKind(String cacheName, String description) {
    this.cacheName = cacheName;
    this.description = description;
  }

  static NodeKind of(boolean isSecured) {
    return isSecured ? SECURED : PLAIN;
  }

  /**
   * Estimates the kind from a node's arguments and the files that they name. Parsing the files
   * would take longer than the right cache saves, and a wrong estimate only makes the start slower.
   */
  static NodeKind estimate(List<String> arguments) throws IOException {
    StringBuilder settings = new StringBuilder();
    for (int i = 0; i + 1 < arguments.size(); i += 2) {
      String value = arguments.get(i + 1);
      switch (arguments.get(i)) {
        case "--config" -> {
          Path file = Path.of(value);
          if (Files.isRegularFile(file)) { // reading a pipe would leave nothing for the node
            settings.append(Files.readString(file, StandardCharsets.ISO_8859_1));
          }
        }
        case "-o" -> settings.append(value);
        default -> {}
      }
      settings.append('\n');
    }
    return of(SECURE_SETTING.matcher(settings).find());
  }

  boolean isSecured() {
    return this == SECURED;
  }

  /** Returns the kinds whose caches are useful to this kind of node, the most useful first. */
  List<NodeKind> usableCaches() {
    return List.of(this, PLAIN);
  }

  String cacheName() {
    return cacheName;
  }

  /** Returns a plural noun phrase for messages. */
  String description() {
    return description;
  }
}
