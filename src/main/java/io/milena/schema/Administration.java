package io.milena.schema;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.pcollections.HashTreePSet;

/** Decides requests that delete schemas or change compatibility levels and modes. */
public final class Administration {

  private final Registry registry;

  /**
   * @param registry the state on which decisions are based
   */
  public Administration(Registry registry) {
    this.registry = registry;
  }

  static Mode requireWritable(Registry registry, String subject) {
    Mode mode = registry.mode(subject);
    if (mode == Mode.READONLY || mode == Mode.READONLY_OVERRIDE) {
      throw new RegistryException(
          RegistryException.NOT_PERMITTED,
          "Subject %s is in read-only mode: see GET /mode".formatted(subject));
    }
    return mode;
  }

  /** Returns tombstones for a key and for every other spelling of it in the log. */
  static List<Change> tombstones(Registry registry, String key) {
    List<Change> tombstones = new ArrayList<>();
    tombstones.add(new Change(key, null));
    registry
        .spellings()
        .getOrDefault(key, HashTreePSet.empty())
        .forEach(other -> tombstones.add(new Change(other, null)));
    return tombstones;
  }

  /** Deletes a subject. The result is the list of deleted version numbers. */
  public Decision<List<Integer>> deleteSubject(String subject, boolean forGood) {
    requireWritable(registry, subject);
    List<SchemaVersion> all = registry.existing(subject, true);
    List<SchemaVersion> live = registry.versions(subject, false);
    List<SchemaVersion> affected = forGood ? all : live;
    if (forGood && !live.isEmpty()) {
      throw new RegistryException(
          RegistryException.SUBJECT_NOT_SOFT_DELETED,
          "Subject '%s' was not deleted first before being permanently deleted".formatted(subject));
    }
    if (!forGood && live.isEmpty()) {
      throw new RegistryException(
          RegistryException.SUBJECT_SOFT_DELETED,
          "Subject '%s' was soft deleted. Set permanent=true to delete permanently"
              .formatted(subject));
    }
    affected.forEach(each -> requireUnreferenced(each, forGood));
    List<Change> changes = new ArrayList<>();
    if (forGood) {
      for (SchemaVersion each : all.reversed()) {
        changes.addAll(erase(each));
      }
      if (registry.modes().containsKey(subject)) {
        changes.addAll(tombstones(registry, RecordFormat.key(RecordFormat.MODE, subject)));
      }
      if (registry.configs().containsKey(subject)) {
        changes.addAll(tombstones(registry, RecordFormat.key(RecordFormat.CONFIG, subject)));
      }
    } else {
      changes.add(RecordFormat.upTo(RecordFormat.DELETE_SUBJECT, subject, all.getLast().version()));
    }
    return new Decision<>(changes, affected.stream().map(SchemaVersion::version).toList());
  }

  /** Deletes a version. The result is its number. */
  public Decision<Integer> deleteVersion(String subject, String number, boolean forGood) {
    requireWritable(registry, subject);
    SchemaVersion version = registry.version(subject, number, true);
    if (forGood && !version.isDeleted()) {
      throw new RegistryException(
          RegistryException.VERSION_NOT_SOFT_DELETED,
          "Subject '%s' Version %d was not deleted first before being permanently deleted"
              .formatted(subject, version.version()));
    }
    if (!forGood && version.isDeleted()) {
      throw new RegistryException(
          RegistryException.VERSION_SOFT_DELETED,
          "Subject '%s' Version %d was soft deleted. Set permanent=true to delete permanently"
              .formatted(subject, version.version()));
    }
    requireUnreferenced(version, forGood);
    return new Decision<>(
        forGood ? erase(version) : List.of(RecordFormat.schema(version.deleted())),
        version.version());
  }

  /**
   * Returns the records that permanently delete a version. Its ID is never reused, because clients
   * cache schemas by ID.
   */
  private List<Change> erase(SchemaVersion version) {
    List<Change> changes =
        tombstones(registry, RecordFormat.schemaKey(version.subject(), version.version()));
    String context = Subjects.context(version.subject());
    if (version.id() == registry.highestId(context)) {
      changes.add(RecordFormat.highestId(context, version.id()));
    }
    return changes;
  }

  private void requireUnreferenced(SchemaVersion version, boolean forGood) {
    List<Integer> ids = registry.referringTo(version, forGood);
    if (!ids.isEmpty()) {
      throw new RegistryException(
          RegistryException.REFERENCED,
          "One or more references exist to the schema {subject=%s,version=%d}: referenced by schema IDs %s"
              .formatted(version.subject(), version.version(), ids));
    }
  }

  /**
   * Updates the given settings of a subject, or the global ones. Other settings keep their values.
   */
  public Decision<SubjectConfig> configure(String subject, SubjectConfig sent) {
    requireWritable(registry, subject);
    ObjectNode previous = registry.configs().get(subject);
    boolean isSo = previous != null && previous.properties().containsAll(sent.json().properties());
    return new Decision<>(
        isSo
            ? List.of()
            : List.of(RecordFormat.setting(RecordFormat.CONFIG, subject, sent.json(), previous)),
        sent);
  }

  /**
   * Deletes the subject-level settings. The result is the configuration that was in effect before.
   */
  public Decision<SubjectConfig> deleteConfig(String subject) {
    requireWritable(registry, subject);
    boolean hasOwn = registry.configs().containsKey(subject);
    if (!hasOwn && !subject.equals(Subjects.ALL)) {
      throw new RegistryException(
          RegistryException.SUBJECT_NOT_FOUND, "Subject '" + subject + "' not found.");
    }
    return new Decision<>(
        hasOwn ? tombstones(registry, RecordFormat.key(RecordFormat.CONFIG, subject)) : List.of(),
        SubjectConfig.of(registry, subject));
  }

  /** Deletes a context that has no subjects, not even soft-deleted ones. The result is its name. */
  public Decision<String> deleteContext(String context) {
    if (context.equals(Subjects.DEFAULT_CONTEXT)) {
      throw new RegistryException(
          RegistryException.NOT_PERMITTED, "The default context cannot be deleted");
    }
    if (!registry.ids(context).byId().isEmpty()) {
      throw new RegistryException(
          RegistryException.CONTEXT_NOT_EMPTY,
          "The context %s is not empty: permanently delete its subjects first".formatted(context));
    }
    return new Decision<>(
        registry.contexts().containsKey(context)
            ? List.of(RecordFormat.highestId(context, 0), RecordFormat.context(context, false))
            : List.of(),
        context);
  }

  /**
   * Sets the mode of a subject, or the global mode.
   *
   * @param force whether to allow IMPORT mode even though schemas exist
   */
  public Decision<Mode> setMode(String subject, String name, boolean force) {
    Mode mode =
        Mode.of(name)
            .orElseThrow(() ->
                new RegistryException(
                    RegistryException.INVALID_MODE,
                    "Invalid mode '%s': use one of %s".formatted(name, List.of(Mode.values()))));
    if (registry.ownMode(subject).equals(Optional.of(mode))) {
      return new Decision<>(List.of(), mode);
    }
    List<Change> changes = new ArrayList<>();
    if (mode == Mode.IMPORT) {
      for (String each : within(subject, registry.subjects().keySet())) {
        if (registry.latest(each).isEmpty()) {
          // Soft-deleted schemas could conflict with imported IDs and versions.
          int last = registry.versions(each, true).getLast().version();
          changes.add(RecordFormat.upTo(RecordFormat.CLEAR_SUBJECT, each, last));
          // Compaction may remove the record that marks them as deleted.
          registry.versions(each, true).forEach(version -> changes.addAll(erase(version)));
        } else if (!force) {
          throw new RegistryException(
              RegistryException.NOT_PERMITTED,
              "Cannot import since found existing subjects, such as %s: set force=true to import anyway"
                  .formatted(each));
        }
      }
    }
    changes.add(
        RecordFormat.setting(
            RecordFormat.MODE,
            subject,
            RecordFormat.object().put("mode", mode.name()),
            registry.modes().get(subject)));
    return new Decision<>(changes, mode);
  }

  private static List<String> within(String subject, Set<String> names) {
    boolean isContext = Subjects.plain(subject).isEmpty();
    return names.stream()
        .filter(each ->
            each.equals(subject)
                || subject.equals(Subjects.GLOBAL)
                || (isContext && Subjects.context(each).equals(Subjects.context(subject))))
        .toList();
  }

  /**
   * Deletes the subject-level mode. The result is the mode that was in effect before.
   *
   * @param isRecursive whether to also delete the modes of the subjects in a context
   */
  public Decision<Mode> deleteMode(String subject, boolean isRecursive) {
    List<Change> changes =
        within(subject, registry.modes().keySet()).stream()
            .filter(each -> isRecursive || each.equals(subject))
            .flatMap(
                each -> tombstones(registry, RecordFormat.key(RecordFormat.MODE, each)).stream())
            .toList();
    if (changes.isEmpty() && !Subjects.plain(subject).isEmpty()) {
      throw new RegistryException(
          RegistryException.NO_OWN_MODE,
          "Subject '%s' does not have subject-level mode configured".formatted(subject));
    }
    return new Decision<>(changes, registry.mode(subject));
  }
}
