package io.milena.node.settings.component;

import io.milena.node.settings.StartupException;
import java.util.Map;

/** Reads integer settings. */
final class IntegerSettings {

  private IntegerSettings() {}

  /**
   * @param otherwise the default value
   */
  static int of(Map<String, String> values, String name, int otherwise) {
    String value = values.get(name);
    if (value == null) {
      return otherwise;
    }
    try {
      return Integer.parseInt(value.trim());
    } catch (NumberFormatException notANumber) {
      throw StartupException.wrongConfiguration(
          name + " is '" + value + "': it must be a whole number", notANumber);
    }
  }
}
