package io.milena.metadata.journal;

import com.typesafe.config.Config;

/**
 * Resolves the directories of the journal and snapshot plugins, which by default are both under
 * {@code milena.journal.dir}.
 */
final class JournalDirectory {
  static final String EVENTS = "events";
  static final String SNAPSHOTS = "snapshots";

  private JournalDirectory() {}

  /**
   * @param config the configuration of the journal plugin
   */
  static String events(Config config) {
    return checked(config.getString("dir")) + "/" + EVENTS;
  }

  /**
   * @param config the configuration of the snapshot plugin, whose {@code dir} may be empty
   * @param system the configuration of the actor system
   */
  static String snapshots(Config config, Config system) {
    String own = config.getString("dir");
    return own.isEmpty() ? checked(system.getString("milena.journal.dir")) + "/" + SNAPSHOTS : own;
  }

  private static String checked(String directory) {
    if (directory.isEmpty()) {
      throw new IllegalArgumentException(
          "milena.journal.dir is empty: set it to a directory in this node's data directory");
    }
    return directory;
  }
}
