package io.milena.apply.plan;

import io.milena.metadata.config.GroupConfigDefinitions;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Decides which changes of topic and group settings can lose records or weaken a guarantee. */
public final class Losses {

  private static final String RETENTION = "retention.ms";
  private static final String DELETES = "records may be deleted earlier";
  private static final String WEAKENS = "acknowledged records are less safe";
  private static final String SKIPS = "jobs may never be delivered";
  private static final String DISCARDS = "failed jobs may be discarded";

  /** The test receives the effective value and the new one, which is different. */
  private record Rule(BiPredicate<String, String> loses, String consequence) {}

  private static final Map<String, Rule> RULES =
      Map.ofEntries(
          lower(RETENTION, DELETES),
          lower("retention.bytes", DELETES),
          lower("delete.retention.ms", DELETES),
          lower("min.compaction.lag.ms", DELETES),
          lower("max.compaction.lag.ms", DELETES),
          Map.entry("cleanup.policy", new Rule((_, _) -> true, DELETES)),
          unless("remote.storage.enable", "true", "the records in the bucket may be deleted"),
          lower("min.insync.replicas", WEAKENS),
          unless("durability", "fsync", WEAKENS),
          unless("unclean.leader.election.enable", "false", WEAKENS),
          unless("share.auto.offset.reset", "earliest", SKIPS),
          unless(GroupConfigDefinitions.SHARE_FILTER, "", SKIPS),
          unless("share.expiry.enable", "false", SKIPS),
          Map.entry(
              GroupConfigDefinitions.DLQ_TOPIC,
              // A named topic gets no copy of a job unless that is enabled as well.
              new Rule(
                  (_, _) -> true,
                  DISCARDS
                      + ", unless a topic is named and "
                      + GroupConfigDefinitions.DLQ_COPY_RECORD
                      + " is true")),
          unless(
              GroupConfigDefinitions.SHARE_ORDER, "key", "the jobs of a key may run out of order"),
          unless(GroupConfigDefinitions.DLQ_COPY_RECORD, "true", DISCARDS));

  private Losses() {}

  /** Returns whether the inherited value of a setting is needed. */
  public static boolean examines(String setting) {
    return RULES.containsKey(setting);
  }

  /**
   * Returns what a change of a setting may lose. Every removal counts, because the value that
   * applies afterward differs from node to node.
   *
   * @param wanted the new value, or null if the setting is removed
   */
  static Optional<String> of(String setting, Actual.Settings before, @Nullable String wanted) {
    Rule rule = RULES.get(setting);
    if (rule == null) {
      return Optional.empty();
    }
    String old = before.own().getOrDefault(setting, before.inherited().get(setting));
    if (setting.equals(RETENTION) && !before.own().containsKey(setting)) {
      old = "-1"; // The built-in retention waits for readers, and an explicit one does not.
    }
    boolean loses =
        wanted == null
            || old == null
            || (!old.strip().equals(wanted.strip()) && rule.loses().test(old, wanted));
    return loses ? Optional.of(setting + ": " + rule.consequence()) : Optional.empty();
  }

  private static Map.Entry<String, Rule> lower(String setting, String consequence) {
    return Map.entry(setting, new Rule((old, wanted) -> limit(wanted) < limit(old), consequence));
  }

  private static Map.Entry<String, Rule> unless(String setting, String safe, String consequence) {
    return Map.entry(
        setting, new Rule((_, wanted) -> !wanted.strip().equalsIgnoreCase(safe), consequence));
  }

  private static long limit(String value) {
    long number = Long.parseLong(value.strip());
    return number < 0 ? Long.MAX_VALUE : number;
  }
}
