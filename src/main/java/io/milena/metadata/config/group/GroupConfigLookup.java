package io.milena.metadata.config.group;

/** Provides the current configuration of each group. Implementations are thread-safe. */
@FunctionalInterface
public interface GroupConfigLookup {

  /**
   * Returns the configuration of a group, which need not exist. The call is cheap, so callers make
   * it on every use and thereby see changes immediately.
   */
  EffectiveGroupConfig of(String groupId);
}
