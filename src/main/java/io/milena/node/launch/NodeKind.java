package io.milena.node.launch;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The features of a node that select its startup cache. HTTP has a separate cache because that
 * cache would cost a node without HTTP 20 MiB of memory.
 */
enum NodeKind {
  PLAIN("node", "nodes"),
  HTTP("node-http", "nodes with an HTTP address"),
  SECURED("node-secure", "secured nodes"),
  SECURED_HTTP("node-http-secure", "secured nodes with an HTTP address");

  private static final Pattern HTTP_SETTING =
      Pattern.compile("(?m)^[ \\t]*(milena\\.)?http[ \\t]*[=:].*:[0-9]");
  private static final Pattern SECURE_SETTING =
      Pattern.compile("(?m)^[ \\t]*(milena\\.)?secure[ \\t]*[=:][ \\t]*\"?(true|on|yes)");

  private final String cacheName;
  private final String description;

  NodeKind(String cacheName, String description) {
    this.cacheName = cacheName;
    this.description = description;
  }

  static NodeKind of(boolean hasHttp, boolean isSecured) {
    if (isSecured) {
      return hasHttp ? SECURED_HTTP : SECURED;
    }
    return hasHttp ? HTTP : PLAIN;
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
        case "--http" -> settings.append("http=").append(value);
        case "-o" -> settings.append(value);
        default -> {}
      }
      settings.append('\n');
    }
    return of(HTTP_SETTING.matcher(settings).find(), SECURE_SETTING.matcher(settings).find());
  }

  boolean hasHttp() {
    return this == HTTP || this == SECURED_HTTP;
  }

  boolean isSecured() {
    return this == SECURED || this == SECURED_HTTP;
  }

  /** Returns the kinds whose caches are useful to this kind of node, the most useful first. */
  List<NodeKind> usableCaches() {
    return List.of(this, of(hasHttp(), false), of(false, isSecured()), PLAIN);
  }

  String cacheName() {
    return cacheName;
  }

  /** Returns a plural noun phrase for messages. */
  String description() {
    return description;
  }
}
