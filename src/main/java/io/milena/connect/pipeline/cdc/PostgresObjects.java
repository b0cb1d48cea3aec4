package io.milena.connect.pipeline.cdc;

import io.milena.connect.pipeline.AppliedSettings;
import io.milena.connect.pipeline.DebeziumSettings;
import io.milena.connect.pipeline.WorkerGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A replication slot and a publication of a PostgreSQL source.
 *
 * @param slot the name, or empty
 * @param publication the name, or empty
 */
public record PostgresObjects(String slot, String publication) {

  /** Neither a slot nor a publication. */
  public static final PostgresObjects NONE = new PostgresObjects("", "");

  /** Returns those that a connector uses. The defaults are Debezium's. */
  public static PostgresObjects usedBy(Map<String, String> settings) {
    if (!DebeziumSettings.isPostgresSource(settings)
        || "initial_only".equals(settings.get("snapshot.mode"))) {
      return NONE;
    }
    return new PostgresObjects(
        Boolean.parseBoolean(settings.get("slot.drop.on.stop"))
            ? ""
            : settings.getOrDefault("slot.name", "debezium"),
        "pgoutput".equals(settings.get("plugin.name"))
            ? settings.getOrDefault("publication.name", "dbz_publication")
            : "");
  }

  /** Returns those that a connector uses and has created, according to its settings. */
  public static PostgresObjects createdBy(Map<String, String> settings) {
    PostgresObjects used = usedBy(settings);
    return new PostgresObjects(
        used.slot.equals(settings.get(AppliedSettings.CREATED_SLOT)) ? used.slot : "",
        used.publication.equals(settings.get(AppliedSettings.CREATED_PUBLICATION))
            ? used.publication
            : "");
  }

  /**
   * Returns those that a removal drops. A pipeline of an earlier release has no record of what it
   * has created, but the default names are derived from its own.
   */
  public static PostgresObjects ownedBy(Map<String, String> settings, WorkerGroup group) {
    PostgresObjects created = createdBy(settings);
    if (settings.containsKey(AppliedSettings.CREATED_SLOT)) {
      return created;
    }
    PostgresObjects used = usedBy(settings);
    String own = DebeziumSettings.defaultSlot(group, settings.getOrDefault("name", ""));
    return new PostgresObjects(
        used.slot.equals(own) ? own : "",
        used.publication.equals(own)
                && !"disabled".equalsIgnoreCase(settings.get("publication.autocreate.mode"))
            ? own
            : "");
  }

  /** Records these as created by the connector with the given settings. */
  public void recordIn(Map<String, String> settings) {
    settings.put(AppliedSettings.CREATED_SLOT, slot);
    settings.put(AppliedSettings.CREATED_PUBLICATION, publication);
  }

  /** Returns those that are not among the others. */
  public PostgresObjects without(PostgresObjects others) {
    return new PostgresObjects(
        slot.equals(others.slot) ? "" : slot,
        publication.equals(others.publication) ? "" : publication);
  }

  /** Returns these, and the others' slot or publication where there is none. */
  public PostgresObjects or(PostgresObjects others) {
    return new PostgresObjects(
        slot.isEmpty() ? others.slot : slot,
        publication.isEmpty() ? others.publication : publication);
  }

  /** Advises to drop these by hand, given the settings of the connector that leaves them behind. */
  public Optional<String> leftovers(Map<String, String> settings) {
    List<String> statements = new ArrayList<>();
    if (!slot.isEmpty()) {
      statements.add(
          "the replication slot %1$s, for which the server retains its log until the disk is full: SELECT pg_drop_replication_slot('%1$s');"
              .formatted(slot));
    }
    if (!publication.isEmpty()) {
      statements.add("the publication %1$s: DROP PUBLICATION %1$s;".formatted(publication));
    }
    return statements.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "unless you still need them, drop what remains in the PostgreSQL database %s on %s: %s"
                .formatted(
                    settings.get("database.dbname"),
                    settings.get("database.hostname"),
                    String.join(" and ", statements)));
  }
}
