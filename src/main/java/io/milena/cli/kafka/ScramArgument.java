package io.milena.cli.kafka;

import io.milena.cli.CliException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.ScramMechanism;

/**
 * A SCRAM credential on the command line of Kafka's tools, such as {@code
 * SCRAM-SHA-512=[iterations=8192,password=secret]}. Error messages never quote it.
 *
 * @param fields the values in the brackets, by name
 */
public record ScramArgument(ScramMechanism mechanism, Map<String, String> fields) {

  private static final int ITERATIONS_MIN = 4096;
  private static final int ITERATIONS_MAX = 16384;

  /**
   * Parses an argument. A value may contain commas, unless a field name follows one.
   *
   * @param names the allowed field names
   * @throws CliException if it is malformed
   */
  public static ScramArgument parse(String argument, Set<String> names) {
    String[] parts = argument.strip().split("\\s*=\\s*", 2);
    ScramMechanism mechanism = ScramMechanism.fromMechanismName(parts[0]);
    if (mechanism == ScramMechanism.UNKNOWN || parts.length == 1) {
      throw CliException.usage(
          "A SCRAM credential must have the form SCRAM-SHA-256=[...] or SCRAM-SHA-512=[...]");
    }
    Map<String, String> fields = new HashMap<>();
    String list = parts[1].replaceFirst("(?s)^\\[(.*)]$", "$1");
    for (String field : list.split(",\\s*(?=(" + String.join("|", names) + ")=)")) {
      String[] pair = field.split("=", 2);
      if (pair.length == 1 || !names.contains(pair[0]) || fields.put(pair[0], pair[1]) != null) {
        throw CliException.usage(
            "The %s credential has an unknown or repeated field. Its fields are %s"
                .formatted(parts[0], names.stream().sorted().toList()));
      }
    }
    return new ScramArgument(mechanism, fields);
  }

  /** Returns a field that must be present and not empty. */
  public String required(String name) {
    String value = fields.getOrDefault(name, "");
    if (value.isEmpty()) {
      throw CliException.usage(
          "The %s credential lacks '%s'".formatted(mechanism.mechanismName(), name));
    }
    return value;
  }

  /** Returns the number of iterations, which is 4096 by default. */
  public int iterations() {
    String given = fields.getOrDefault("iterations", "-1");
    int iterations = given.matches("\\d{1,5}") ? Integer.parseInt(given) : 0;
    if (given.equals("-1")) {
      return ITERATIONS_MIN;
    }
    if (iterations < ITERATIONS_MIN || iterations > ITERATIONS_MAX) {
      throw CliException.usage(
          "SCRAM iterations must be between %d and %d".formatted(ITERATIONS_MIN, ITERATIONS_MAX));
    }
    return iterations;
  }

  @Override
  public String toString() {
    return mechanism.mechanismName();
  }
}
