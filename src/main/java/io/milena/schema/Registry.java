package io.milena.schema;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.common.notation.Excerpts;
import io.milena.schema.payload.Envelope;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.pcollections.HashTreePMap;
import org.pcollections.HashTreePSet;
import org.pcollections.PMap;
import org.pcollections.PSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * The state of the schema registry at some offset of its log. This class is immutable.
 *
 * @param subjects the versions of each subject by number, including soft-deleted ones
 * @param contexts the IDs that each context has assigned
 * @param configs the values of CONFIG records by subject
 * @param modes the values of MODE records by subject
 * @param spellings for each key in the form that Milena writes, the other forms in which it occurs
 *     in the log; compaction retains a record for each form
 * @param referrers for each referenced version, the versions that reference it
 * @param missing the number of offsets so far whose records are no longer in the log
 */
public record Registry(
    TreePMap<String, TreePMap<Integer, SchemaVersion>> subjects,
    PMap<String, Ids> contexts,
    PMap<String, ObjectNode> configs,
    PMap<String, ObjectNode> modes,
    PMap<String, PSet<String>> spellings,
    PMap<SubjectVersion, PSet<SubjectVersion>> referrers,
    long missing) {

  /** The state of an empty log. */
  public static final Registry EMPTY =
      new Registry(
          TreePMap.empty(),
          TreePMap.empty(),
          TreePMap.empty(),
          TreePMap.empty(),
          TreePMap.empty(),
          TreePMap.empty(),
          0);

  /** Identifies a version of a subject. */
  public record SubjectVersion(String subject, int version) implements Comparable<SubjectVersion> {
    private static final Comparator<SubjectVersion> ORDER =
        Comparator.comparing(SubjectVersion::subject).thenComparingInt(SubjectVersion::version);

    /** The approximate heap size of a version's objects, in bytes. */
    private static final int BYTES = 300;

    private int length() {
      return BYTES + subject.length();
    }

    @Override
    public int compareTo(SubjectVersion other) {
      return ORDER.compare(this, other);
    }
  }

  /**
   * A registered schema with its ID.
   *
   * @param guid the GUID of the content
   * @param usages the subject versions that use the schema, including soft-deleted ones
   */
  public record RegisteredSchema(
      int id, SchemaContent content, UUID guid, PSet<SubjectVersion> usages) {}

  /**
   * The schema IDs of a context.
   *
   * @param highest the highest ID ever assigned, according to the log
   * @param missingBefore the number of missing offsets before the record of that ID
   * @param textLength the total size of the context's schemas in characters, plus an overhead for
   *     each version
   */
  public record Ids(
      PMap<Integer, RegisteredSchema> byId,
      PMap<UUID, PSet<Integer>> byGuid,
      int highest,
      long missingBefore,
      long textLength) {
    static final Ids NONE = new Ids(HashTreePMap.empty(), HashTreePMap.empty(), 0, 0, 0);

    /**
     * Returns the schemas with a GUID, ordered by ID. An import may have registered one schema
     * under several IDs.
     */
    Stream<RegisteredSchema> with(UUID guid) {
      return byGuid.getOrDefault(guid, HashTreePSet.empty()).stream().sorted().map(byId::get);
    }

    Ids plus(SchemaVersion version, long missing) {
      RegisteredSchema known = byId.get(version.id());
      SchemaContent content = known == null ? version.content() : known.content();
      UUID guid = known == null ? SchemaGuid.of(content) : known.guid();
      PSet<SubjectVersion> usages = known == null ? TreePSet.empty() : known.usages();
      SubjectVersion subjectVersion = new SubjectVersion(version.subject(), version.version());
      return new Ids(
          byId.plus(
              version.id(),
              new RegisteredSchema(version.id(), content, guid, usages.plus(subjectVersion))),
          byGuid.plus(guid, byGuid.getOrDefault(guid, HashTreePSet.empty()).plus(version.id())),
          Math.max(highest, version.id()),
          version.id() > highest ? missing : missingBefore,
          textLength + subjectVersion.length() + (known == null ? content.length() : 0));
    }

    Ids minus(SchemaVersion version) {
      RegisteredSchema known = byId.get(version.id());
      if (known == null) {
        return this;
      }
      SubjectVersion subjectVersion = new SubjectVersion(version.subject(), version.version());
      PSet<SubjectVersion> left = known.usages().minus(subjectVersion);
      PSet<Integer> twins =
          byGuid.getOrDefault(known.guid(), HashTreePSet.empty()).minus(known.id());
      return left.isEmpty()
          ? new Ids(
              byId.minus(version.id()),
              twins.isEmpty() ? byGuid.minus(known.guid()) : byGuid.plus(known.guid(), twins),
              highest,
              missingBefore,
              textLength - subjectVersion.length() - known.content().length())
          : new Ids(
              byId.plus(
                  version.id(),
                  new RegisteredSchema(known.id(), known.content(), known.guid(), left)),
              byGuid,
              highest,
              missingBefore,
              textLength - subjectVersion.length());
    }
  }

  /**
   * Returns the state after the next record of the log. Record types that this release does not
   * know are ignored.
   *
   * @param value the record's value, or null for a tombstone
   * @param timestampMs the record's timestamp
   * @throws IllegalArgumentException if the record cannot be parsed
   */
  public Registry apply(String key, @Nullable String value, long timestampMs) {
    JsonNode name;
    JsonNode response;
    try {
      name = RecordFormat.parse(key);
      response = value == null ? null : RecordFormat.parse(value);
    } catch (JsonProcessingException wrong) {
      throw new IllegalArgumentException("invalid JSON: " + wrong.getOriginalMessage(), wrong);
    }
    String subject = Subjects.normal(name.path("subject").asText(Subjects.ALL));
    String type = name.path("keytype").asText();
    ObjectNode setting = response instanceof ObjectNode object ? object : null;
    return switch (type) {
      case RecordFormat.SCHEMA -> {
        int version = name.path("version").asInt();
        Registry next =
            withKeySpelling(RecordFormat.schemaKey(subject, version), key, setting != null);
        yield setting == null
            ? next.without(subject, version)
            : next.with(
                new SchemaVersion(
                    subject,
                    version,
                    setting.path("id").asInt(),
                    RecordFormat.content(setting).of(subject),
                    setting.path("deleted").asBoolean(),
                    timestampMs));
      }
      case RecordFormat.CONFIG ->
          withKeySpelling(RecordFormat.key(type, subject), key, setting != null)
              .withSettings(
                  setting == null ? configs.minus(subject) : configs.plus(subject, setting), modes);
      case RecordFormat.MODE ->
          withKeySpelling(RecordFormat.key(type, subject), key, setting != null)
              .withSettings(
                  configs, setting == null ? modes.minus(subject) : modes.plus(subject, setting));
      case RecordFormat.DELETE_SUBJECT ->
          setting == null ? this : deleted(subject, setting.path("version").asInt());
      case RecordFormat.CLEAR_SUBJECT -> setting == null ? this : cleared(subject);
      case RecordFormat.CONTEXT -> withContext(name.path("context").asText(), setting != null);
      case RecordFormat.NOOP ->
          setting == null
              ? this
              : withHighest(
                  Subjects.context(subject), setting.path(RecordFormat.HIGHEST_ID).asInt());
      default -> this;
    };
  }

  /** Returns the state after offsets whose records were lost, deleted or compacted. */
  public Registry skip(long offsets) {
    return offsets <= 0
        ? this
        : new Registry(subjects, contexts, configs, modes, spellings, referrers, missing + offsets);
  }

  /**
   * Returns the highest ID that records may refer to. Each record that is missing after that of the
   * highest known ID may have assigned another one, whose reuse would decode records wrongly.
   */
  long highestPossibleId(String context) {
    return ids(context).highest() + missing - ids(context).missingBefore();
  }

  private Registry withHighest(String context, int id) {
    Ids ids = ids(context);
    return id <= ids.highest()
        ? this
        : new Registry(
            subjects,
            contexts.plus(
                context, new Ids(ids.byId(), ids.byGuid(), id, missing, ids.textLength())),
            configs,
            modes,
            spellings,
            referrers,
            missing);
  }

  private Registry withContext(String context, boolean isThere) {
    boolean stays = isThere || !ids(context).byId().isEmpty();
    return new Registry(
        subjects,
        stays ? contexts.plus(context, ids(context)) : contexts.minus(context),
        configs,
        modes,
        spellings,
        referrers,
        missing);
  }

  private Registry deleted(String subject, int last) {
    Registry next = this;
    for (SchemaVersion each : versions(subject, false)) {
      next = each.version() <= last ? next.with(each.deleted()) : next;
    }
    return next;
  }

  private Registry cleared(String subject) {
    Registry next = this;
    for (SchemaVersion each : versions(subject, true)) {
      next = each.isDeleted() ? next.without(subject, each.version()) : next;
    }
    return next;
  }

  private Registry withKeySpelling(String key, String asWritten, boolean isThere) {
    PSet<String> known = spellings.getOrDefault(key, TreePSet.empty());
    if (key.equals(asWritten) || known.contains(asWritten) == isThere) {
      return this;
    }
    PSet<String> next = isThere ? known.plus(asWritten) : known.minus(asWritten);
    return new Registry(
        subjects,
        contexts,
        configs,
        modes,
        next.isEmpty() ? spellings.minus(key) : spellings.plus(key, next),
        referrers,
        missing);
  }

  private Registry withSettings(
      PMap<String, ObjectNode> newConfigs, PMap<String, ObjectNode> newModes) {
    return new Registry(subjects, contexts, newConfigs, newModes, spellings, referrers, missing);
  }

  /**
   * Adds a version. If its ID already belongs to a different schema, the earlier record wins and
   * this one is ignored.
   */
  private Registry with(SchemaVersion version) {
    String context = Subjects.context(version.subject());
    RegisteredSchema known = ids(context).byId().get(version.id());
    if (known != null && !known.content().hasSameText(version.content())) {
      return this;
    }
    SchemaVersion once =
        known != null && known.content().equals(version.content())
            ? new SchemaVersion(
                version.subject(),
                version.version(),
                version.id(),
                known.content(),
                version.isDeleted(),
                version.timestampMs())
            : version;
    Registry before = without(version.subject(), version.version());
    return new Registry(
        before.subjects.plus(
            version.subject(),
            before
                .subjects
                .getOrDefault(version.subject(), TreePMap.empty())
                .plus(version.version(), once)),
        before.contexts.plus(context, before.ids(context).plus(once, missing)),
        configs,
        modes,
        spellings,
        before.referrers(once, PSet::plus),
        missing);
  }

  private Registry without(String subject, int version) {
    TreePMap<Integer, SchemaVersion> versions =
        subjects.getOrDefault(subject, TreePMap.<Integer, SchemaVersion>empty());
    SchemaVersion previous = versions.get(version);
    if (previous == null) {
      return this;
    }
    String context = Subjects.context(subject);
    TreePMap<Integer, SchemaVersion> left = versions.minus(version);
    return new Registry(
        left.isEmpty() ? subjects.minus(subject) : subjects.plus(subject, left),
        contexts.plus(context, ids(context).minus(previous)),
        configs,
        modes,
        spellings,
        referrers(previous, PSet::minus),
        missing);
  }

  /**
   * Returns the index after adding a version to the referrers of its references, or removing it.
   */
  private PMap<SubjectVersion, PSet<SubjectVersion>> referrers(
      SchemaVersion version,
      BiFunction<PSet<SubjectVersion>, SubjectVersion, PSet<SubjectVersion>> change) {
    PMap<SubjectVersion, PSet<SubjectVersion>> index = referrers;
    for (SchemaReference reference : version.content().references()) {
      SubjectVersion target = new SubjectVersion(reference.subject(), reference.version());
      PSet<SubjectVersion> next =
          change.apply(
              index.getOrDefault(target, TreePSet.empty()),
              new SubjectVersion(version.subject(), version.version()));
      index = next.isEmpty() ? index.minus(target) : index.plus(target, next);
    }
    return index;
  }

  Ids ids(String context) {
    return contexts.getOrDefault(context, Ids.NONE);
  }

  /** Returns the schema with the given ID; empty if there is none. */
  public Optional<RegisteredSchema> schema(String context, int id) {
    return Optional.ofNullable(ids(context).byId().get(id));
  }

  /** Returns the schema that a record's key or value refers to. */
  public Optional<RegisteredSchema> schema(Envelope envelope) {
    UUID guid = envelope.guid();
    return guid == null ? schema(Subjects.DEFAULT_CONTEXT, envelope.id()) : schema(guid);
  }

  /** Returns the schema with the given GUID from any context, preferring the default context. */
  public Optional<RegisteredSchema> schema(UUID guid) {
    return Optional.ofNullable(ids(guid).firstEntry())
        .flatMap(first -> schema(first.getKey(), first.getValue()));
  }

  /** Returns the ID of the schema with the given GUID in each context that has it. */
  public SortedMap<String, Integer> ids(UUID guid) {
    SortedMap<String, Integer> found = new TreeMap<>();
    contexts.forEach((context, ids) ->
        ids.with(guid).findFirst().ifPresent(known -> found.put(context, known.id())));
    return found;
  }

  /** Returns the highest ID assigned in a context, or 0 if none has been assigned. */
  public int highestId(String context) {
    return ids(context).highest();
  }

  /** Returns the total size of all schemas, in characters. */
  public long textLength() {
    return contexts.values().stream().mapToLong(Ids::textLength).sum();
  }

  /**
   * Returns the total size of all settings and modes, in characters. It is recomputed on every
   * call.
   */
  public long settingsLength() {
    return Stream.concat(configs.values().stream(), modes.values().stream())
        .mapToLong(each -> SubjectVersion.BYTES + each.toString().length())
        .sum();
  }

  /** Returns the versions of a subject in ascending order; empty if the subject does not exist. */
  public List<SchemaVersion> versions(String subject, boolean withDeleted) {
    Collection<SchemaVersion> all = subjects.getOrDefault(subject, TreePMap.empty()).values();
    return all.stream().filter(each -> withDeleted || !each.isDeleted()).toList();
  }

  /**
   * Returns the latest version, soft-deleted or not, under which a subject has the given schema. An
   * alias is resolved first.
   */
  public Optional<SchemaVersion> versionOf(String subject, RegisteredSchema schema) {
    return versions(resolveAlias(subject), true).reversed().stream()
        .filter(each -> each.id() == schema.id() && each.content().hasSameText(schema.content()))
        .findFirst();
  }

  /**
   * Returns the subjects in other contexts that have the same name as a subject of the default
   * context.
   */
  public Stream<String> sameNameInOtherContexts(String subject) {
    return contexts.keySet().stream()
        .sorted()
        .map(context -> Subjects.within(context, subject))
        .filter(each -> !each.equals(subject) && subjects.containsKey(each));
  }

  /** Resolves an alias. Returns the name itself if it is not configured as an alias. */
  public String resolveAlias(String subject) {
    ObjectNode config = configs.get(subject);
    String alias = config == null ? "" : config.path("alias").asText("");
    return alias.isEmpty() ? subject : Subjects.within(Subjects.context(subject), alias);
  }

  /** Returns the latest version that is not deleted. */
  public Optional<SchemaVersion> latest(String subject) {
    return Optional.ofNullable(subjects.get(subject)).stream()
        .flatMap(versions -> versions.descendingMap().values().stream())
        .filter(each -> !each.isDeleted())
        .findFirst();
  }

  /**
   * Returns a version of a subject.
   *
   * @param version the version number, or {@code latest} or -1 for the latest version that is not
   *     deleted
   * @throws RegistryException if there is no such version
   */
  public SchemaVersion version(String subject, String version, boolean withDeleted) {
    SchemaVersion last = latest(subject).orElseGet(() -> existing(subject, withDeleted).getLast());
    int number = number(version);
    return number < 0
        ? last
        : find(subject, number, withDeleted)
            .orElseThrow(() ->
                new RegistryException(
                    RegistryException.VERSION_NOT_FOUND, "Version " + version + " not found."));
  }

  private Optional<SchemaVersion> find(String subject, int version, boolean withDeleted) {
    return Optional.ofNullable(subjects.get(subject))
        .map(versions -> versions.get(version))
        .filter(found -> withDeleted || !found.isDeleted());
  }

  /**
   * Returns the latest version of a subject whose metadata has the given properties.
   *
   * @param values the property values, in the order of {@code keys}
   * @throws RegistryException if there is no such version
   */
  public SchemaVersion withProperties(
      String subject, List<String> keys, List<String> values, boolean withDeleted) {
    return existing(subject, withDeleted).reversed().stream()
        .filter(each -> {
          JsonNode metadata = each.content().metadata();
          return IntStream.range(0, keys.size())
              .allMatch(i ->
                  metadata != null
                      && metadata
                          .path("properties")
                          .path(keys.get(i))
                          .asText()
                          .equals(values.get(i)));
        })
        .findFirst()
        .orElseThrow(
            () -> new RegistryException(RegistryException.SCHEMA_NOT_FOUND, "Schema not found"));
  }

  /** Parses a version number. Returns -1 for the latest version. */
  static int number(String version) {
    if (version.equals("latest")) {
      return -1;
    }
    try {
      int number = Integer.parseInt(version);
      if (number > 0 || number == -1) {
        return number;
      }
    } catch (NumberFormatException _) {
      // Reported below.
    }
    throw new RegistryException(
        RegistryException.INVALID_VERSION,
        "The specified version '%s' is not a valid version id: use a positive integer or 'latest'"
            .formatted(version));
  }

  /**
   * Returns the versions of a subject.
   *
   * @throws RegistryException if it has none
   */
  public List<SchemaVersion> existing(String subject, boolean withDeleted) {
    List<SchemaVersion> versions = versions(subject, withDeleted);
    if (versions.isEmpty()) {
      throw new RegistryException(
          RegistryException.SUBJECT_NOT_FOUND, "Subject '" + Excerpts.of(subject) + "' not found.");
    }
    return versions;
  }

  /**
   * Resolves a schema reference.
   *
   * @throws RegistryException if the referenced version does not exist
   */
  SchemaVersion referred(SchemaReference reference) {
    try {
      return version(
          Subjects.normal(reference.subject()), Integer.toString(reference.version()), true);
    } catch (RegistryException missing) {
      throw new RegistryException(
          RegistryException.INVALID_SCHEMA,
          "Invalid schema: no schema reference found for subject \"%s\" and version %d"
              .formatted(reference.subject(), reference.version()));
    }
  }

  /** Returns the IDs of the schemas, in any context, that reference a version. */
  public List<Integer> referringTo(SchemaVersion version, boolean withDeleted) {
    return referrers
        .getOrDefault(new SubjectVersion(version.subject(), version.version()), TreePSet.empty())
        .stream()
        .flatMap(each -> find(each.subject(), each.version(), withDeleted).stream())
        .map(SchemaVersion::id)
        .distinct()
        .sorted()
        .toList();
  }

  /** Returns the subject-level mode, if one is set. */
  public Optional<Mode> ownMode(String subject) {
    return Optional.ofNullable(modes.get(subject))
        .flatMap(value -> Mode.of(value.path("mode").asText()));
  }

  /** Returns the effective mode of a subject. */
  public Mode mode(String subject) {
    Optional<Mode> ofContext =
        ownMode(Subjects.allOfContext(subject)).or(() -> ownMode(Subjects.GLOBAL));
    return ofContext
        .filter(Mode.READONLY_OVERRIDE::equals)
        .or(() -> ownMode(subject))
        .or(() -> ofContext)
        .orElse(Mode.READWRITE);
  }
}
