package io.milena.connect.pipeline;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The settings that record how a connector was applied from its file, and the comparison of a
 * running connector with that file.
 */
public final class AppliedSettings {

  /**
   * The setting that records the directory of a connector's file. If the file is deleted from that
   * directory, the connector is removed.
   */
  public static final String DIRECTORY = "milena.directory";

  /**
   * The tables that were added to a running source without their existing rows. The worker sets it
   * when it applies such a change, and a reset removes it. It is not part of the checksum.
   */
  public static final String UNCOPIED_TABLES = "milena.uncopied.tables";

  /** The replication slot that a PostgreSQL source has created; empty if it existed before. */
  public static final String CREATED_SLOT = "milena.created.slot";

  /** The publication that a PostgreSQL source has created; empty if it existed before. */
  public static final String CREATED_PUBLICATION = "milena.created.publication";

  private static final String CHECKSUM = "milena.checksum";

  /** The settings in which the worker records a connector's history. No file has them. */
  private static final Set<String> HISTORY =
      Set.of(UNCOPIED_TABLES, CREATED_SLOT, CREATED_PUBLICATION, ExactCopy.REQUESTS);

  private AppliedSettings() {}

  /** Records the origin of a complete configuration. No setting may change afterward. */
  static void markApplied(Map<String, String> settings, PipelineFile file) {
    settings.put(DIRECTORY, file.directory());
    settings.put(CHECKSUM, checksum(settings));
  }

  /** Removes the settings of this class. */
  static void removeFrom(Map<String, String> settings) {
    settings.keySet().removeAll(Set.of(DIRECTORY, CHECKSUM));
    settings.keySet().removeAll(HISTORY);
  }

  /** Passes a connector's history on to the configuration that replaces it. */
  public static void keepHistory(Map<String, String> running, Map<String, String> wanted) {
    HISTORY.stream()
        .filter(running::containsKey)
        .forEach(setting -> wanted.put(setting, running.get(setting)));
    if (!DebeziumSettings.copiesRowsOnce(wanted)) {
      wanted.remove(UNCOPIED_TABLES);
    }
  }

  /** Records that a configuration differs from the file that it came from. */
  public static void markEdited(Map<String, String> settings) {
    settings.remove(CHECKSUM);
  }

  /**
   * Returns whether a connector's configuration came from a file and was not changed through REST.
   */
  public static boolean isAsApplied(Map<String, String> running) {
    return checksum(running).equals(running.get(CHECKSUM));
  }

  /** Returns the warning about {@link #UNCOPIED_TABLES}. */
  public static String uncopiedNote(String pipeline, String tables) {
    return "the existing rows of %s are not copied, because a source takes its snapshot only once: after the file is applied, 'bin/milena connect reset %s' copies all tables again"
        .formatted(Causes.shortened(tables, 300), pipeline);
  }

  /** Returns one line for each setting that would change, with secrets hidden. */
  public static List<String> differences(
      Map<String, String> running, Map<String, String> wanted, Secrets secrets) {
    return Stream.concat(running.keySet().stream(), wanted.keySet().stream())
        .distinct()
        .sorted()
        .filter(setting ->
            !setting.equals(CHECKSUM)
                && !HISTORY.contains(setting)
                && !Objects.equals(running.get(setting), wanted.get(setting)))
        .map(setting ->
            secrets.isSecret(setting, running.get(setting))
                    || secrets.isSecret(setting, wanted.get(setting))
                ? setting + " changes"
                : "%s: %s -> %s"
                    .formatted(
                        setting,
                        running.getOrDefault(setting, "(not set)"),
                        wanted.getOrDefault(setting, "(not set)")))
        .toList();
  }

  private static String checksum(Map<String, String> settings) {
    Map<String, String> sorted = new TreeMap<>(settings);
    sorted.remove(CHECKSUM);
    sorted.keySet().removeAll(HISTORY);
    return crc(sorted.toString());
  }

  static String crc(String text) {
    CRC32C sum = new CRC32C();
    sum.update(text.getBytes(UTF_8));
    return Long.toHexString(sum.getValue());
  }
}
