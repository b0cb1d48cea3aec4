package io.milena.schema;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.schema.payload.Envelope;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.pcollections.HashTreePMap;
import org.pcollections.HashTreePSet;
import org.pcollections.PMap;
import org.pcollections.PSet;
import org.pcollections.TreePMap;

/**
 * All that the log says up to some place in it. Immutable.
 *
 * @param subjects versions by number, deleted ones among them, by subject
 * @param contexts which ids each context has given out
 * @param configs values of CONFIG records by subject
 * @param modes values of MODE records by subject
 * @param spellings by the key as it is written here, how others have written the same one:
 *     compaction keeps a record of each
 */
public record Registry(
    TreePMap<String, TreePMap<Integer, SchemaVersion>> subjects,
    PMap<String, Ids> contexts,
    PMap<String, ObjectNode> configs,
    PMap<String, ObjectNode> modes,
    PMap<String, PSet<String>> spellings) {

  /** What an empty log says. */
  public static final Registry EMPTY =
      new Registry(
          TreePMap.empty(),
          HashTreePMap.empty(),
          HashTreePMap.empty(),
          HashTreePMap.empty(),
          HashTreePMap.empty());

  /** A version of a subject. */
  public record Place(String subject, int version) {
    /** What its objects take of the heap, about. */
    private static final int BYTES = 300;

    private int length() {
      return BYTES + subject.length();
    }
  }

  /**
   * A schema that has an id.
   *
   * @param guid of the content
   * @param places that have it, deleted ones among them
   */
  public record Known(int id, SchemaContent content, UUID guid, PSet<Place> places) {}

  /**
   * The ids of a context.
   *
   * @param highest ever given out, as far as the log knows
   * @param textLength characters of all its schemas, and something for each version
   */
  public record Ids(
      PMap<Integer, Known> byId, PMap<UUID, PSet<Integer>> byGuid, int highest, long textLength) {
    static final Ids NONE = new Ids(HashTreePMap.empty(), HashTreePMap.empty(), 0, 0);

    /** By their ids: an import may have brought a schema under several. */
    Stream<Known> with(UUID guid) {
      return byGuid.getOrDefault(guid, HashTreePSet.empty()).stream().sorted().map(byId::get);
    }

    Ids plus(SchemaVersion version) {
      Known known = byId.get(version.id());
      SchemaContent content = known == null ? version.content() : known.content();
      UUID guid = known == null ? SchemaGuid.of(content) : known.guid();
      PSet<Place> places = known == null ? HashTreePSet.empty() : known.places();
      Place place = new Place(version.subject(), version.version());
      return new Ids(
          byId.plus(version.id(), new Known(version.id(), content, guid, places.plus(place))),
          byGuid.plus(guid, byGuid.getOrDefault(guid, HashTreePSet.empty()).plus(version.id())),
          Math.max(highest, version.id()),
          textLength + place.length() + (known == null ? content.length() : 0));
    }

    Ids minus(SchemaVersion version) {
      Known known = byId.get(version.id());
      if (known == null) {
        return this;
      }
      Place place = new Place(version.subject(), version.version());
      PSet<Place> left = known.places().minus(place);
      PSet<Integer> twins =
          byGuid.getOrDefault(known.guid(), HashTreePSet.empty()).minus(known.id());
      return left.isEmpty()
          ? new Ids(
              byId.minus(version.id()),
              twins.isEmpty() ? byGuid.minus(known.guid()) : byGuid.plus(known.guid(), twins),
              highest,
              textLength - place.length() - known.content().length())
          : new Ids(
              byId.plus(version.id(), new Known(known.id(), known.content(), known.guid(), left)),
              byGuid,
              highest,
              textLength - place.length());
    }
  }

  /**
   * Takes the next record of the log in. What this release does not know is passed over.
   *
   * @param value null for a tombstone
   * @param timestampMs of the record
   * @throws IllegalArgumentException when it cannot be read
   */
  public Registry apply(String key, @Nullable String value, long timestampMs) {
    JsonNode name;
    JsonNode said;
    try {
      name = RecordFormat.parse(key);
      said = value == null ? null : RecordFormat.parse(value);
    } catch (JsonProcessingException wrong) {
      throw new IllegalArgumentException("no JSON: " + wrong.getOriginalMessage(), wrong);
    }
    String subject = Subjects.normal(name.path("subject").asText(Subjects.ALL));
    String type = name.path("keytype").asText();
    ObjectNode setting = said instanceof ObjectNode object ? object : null;
    return switch (type) {
      case RecordFormat.SCHEMA -> {
        int version = name.path("version").asInt();
        Registry next = spelt(RecordFormat.schemaKey(subject, version), key, setting != null);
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
          spelt(RecordFormat.key(type, subject), key, setting != null)
              .withSettings(
                  setting == null ? configs.minus(subject) : configs.plus(subject, setting), modes);
      case RecordFormat.MODE ->
          spelt(RecordFormat.key(type, subject), key, setting != null)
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

  private Registry withHighest(String context, int id) {
    Ids ids = ids(context);
    return id <= ids.highest()
        ? this
        : new Registry(
            subjects,
            contexts.plus(context, new Ids(ids.byId(), ids.byGuid(), id, ids.textLength())),
            configs,
            modes,
            spellings);
  }

  private Registry withContext(String context, boolean isThere) {
    boolean stays = isThere || !ids(context).byId().isEmpty();
    return new Registry(
        subjects,
        stays ? contexts.plus(context, ids(context)) : contexts.minus(context),
        configs,
        modes,
        spellings);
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

  private Registry spelt(String key, String asWritten, boolean isThere) {
    PSet<String> known = spellings.getOrDefault(key, HashTreePSet.empty());
    if (key.equals(asWritten) || known.contains(asWritten) == isThere) {
      return this;
    }
    PSet<String> next = isThere ? known.plus(asWritten) : known.minus(asWritten);
    return new Registry(
        subjects,
        contexts,
        configs,
        modes,
        next.isEmpty() ? spellings.minus(key) : spellings.plus(key, next));
  }

  private Registry withSettings(
      PMap<String, ObjectNode> newConfigs, PMap<String, ObjectNode> newModes) {
    return new Registry(subjects, contexts, newConfigs, newModes, spellings);
  }

  /** An id that belongs to another text stays with that: whoever wrote the record came too late. */
  private Registry with(SchemaVersion version) {
    String context = Subjects.context(version.subject());
    Known known = ids(context).byId().get(version.id());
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
        before.contexts.plus(context, before.ids(context).plus(once)),
        configs,
        modes,
        spellings);
  }

  private Registry without(String subject, int version) {
    TreePMap<Integer, SchemaVersion> versions =
        subjects.getOrDefault(subject, TreePMap.<Integer, SchemaVersion>empty());
    SchemaVersion former = versions.get(version);
    if (former == null) {
      return this;
    }
    String context = Subjects.context(subject);
    TreePMap<Integer, SchemaVersion> left = versions.minus(version);
    return new Registry(
        left.isEmpty() ? subjects.minus(subject) : subjects.plus(subject, left),
        contexts.plus(context, ids(context).minus(former)),
        configs,
        modes,
        spellings);
  }

  Ids ids(String context) {
    return contexts.getOrDefault(context, Ids.NONE);
  }

  /** The schema with an id; empty when there is none. */
  public Optional<Known> schema(String context, int id) {
    return Optional.ofNullable(ids(context).byId().get(id));
  }

  /** The schema that a key or value names. */
  public Optional<Known> schema(Envelope envelope) {
    UUID guid = envelope.guid();
    return guid == null ? schema(Subjects.DEFAULT_CONTEXT, envelope.id()) : schema(guid);
  }

  /** The schema with a GUID, from any context, the default one first. */
  public Optional<Known> schema(UUID guid) {
    return Optional.ofNullable(ids(guid).firstEntry())
        .flatMap(first -> schema(first.getKey(), first.getValue()));
  }

  /** The id that a GUID's schema has in each context that has it. */
  public SortedMap<String, Integer> ids(UUID guid) {
    SortedMap<String, Integer> found = new TreeMap<>();
    contexts.forEach((context, ids) ->
        ids.with(guid).findFirst().ifPresent(known -> found.put(context, known.id())));
    return found;
  }

  /** The highest id of a context; 0 before the first. */
  public int highestId(String context) {
    return ids(context).highest();
  }

  /** Characters of all schemas. */
  public long textLength() {
    return contexts.values().stream().mapToLong(Ids::textLength).sum();
  }

  /** The same for all settings and modes, which are counted anew for each call. */
  public long settingsLength() {
    return Stream.concat(configs.values().stream(), modes.values().stream())
        .mapToLong(each -> Place.BYTES + each.toString().length())
        .sum();
  }

  /** Versions of a subject in their order; none when there is no such subject. */
  public List<SchemaVersion> versions(String subject, boolean withDeleted) {
    Collection<SchemaVersion> all = subjects.getOrDefault(subject, TreePMap.empty()).values();
    return all.stream().filter(each -> withDeleted || !each.isDeleted()).toList();
  }

  /**
   * The newest version, deleted or not, in which a subject, or the one that it is an alias of, has
   * a schema.
   */
  public Optional<SchemaVersion> versionOf(String subject, Known schema) {
    return versions(meant(subject), true).reversed().stream()
        .filter(each -> each.id() == schema.id() && each.content().hasSameText(schema.content()))
        .findFirst();
  }

  /** The subjects of other contexts that are called like one of the default context. */
  public Stream<String> namesakes(String subject) {
    return contexts.keySet().stream()
        .sorted()
        .map(context -> Subjects.within(context, subject))
        .filter(each -> !each.equals(subject) && subjects.containsKey(each));
  }

  /** The subject that a name stands for: itself, unless it is configured as an alias. */
  public String meant(String subject) {
    ObjectNode config = configs.get(subject);
    String alias = config == null ? "" : config.path("alias").asText("");
    return alias.isEmpty() ? subject : Subjects.within(Subjects.context(subject), alias);
  }

  /** The newest version that is not deleted. */
  public Optional<SchemaVersion> latest(String subject) {
    return Optional.ofNullable(subjects.get(subject)).stream()
        .flatMap(versions -> versions.descendingMap().values().stream())
        .filter(each -> !each.isDeleted())
        .findFirst();
  }

  /**
   * A version of a subject.
   *
   * @param version its number; {@code latest} or -1 for the newest that is not deleted
   * @throws RegistryException when there is none
   */
  public SchemaVersion version(String subject, String version, boolean withDeleted) {
    List<SchemaVersion> versions = existing(subject, withDeleted);
    int number = number(version);
    return (number < 0
            ? latest(subject).or(() -> Optional.of(versions.getLast()))
            : versions.stream().filter(each -> each.version() == number).findFirst())
        .orElseThrow(() ->
            new RegistryException(
                RegistryException.VERSION_NOT_FOUND, "Version " + version + " not found."));
  }

  /**
   * The newest version of a subject whose metadata has these properties.
   *
   * @param values of the keys, in their order
   * @throws RegistryException when there is none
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

  /** Reads a version's number, -1 for the newest. */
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
      // Said below.
    }
    throw new RegistryException(
        RegistryException.INVALID_VERSION,
        "The specified version '%s' is not a valid version id: say a number from 1 on, or latest"
            .formatted(version));
  }

  /**
   * Versions of a subject.
   *
   * @throws RegistryException when there is none
   */
  public List<SchemaVersion> existing(String subject, boolean withDeleted) {
    List<SchemaVersion> versions = versions(subject, withDeleted);
    if (versions.isEmpty()) {
      throw new RegistryException(
          RegistryException.SUBJECT_NOT_FOUND, "Subject '" + subject + "' not found.");
    }
    return versions;
  }

  /**
   * What a reference means.
   *
   * @throws RegistryException when it is not there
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

  /** Ids of the schemas that refer to a version, from any context. */
  public List<Integer> referringTo(SchemaVersion version, boolean withDeleted) {
    return subjects.values().stream()
        .flatMap(versions -> versions.values().stream())
        .filter(each -> withDeleted || !each.isDeleted())
        .filter(each -> each.content().refersTo(version))
        .map(SchemaVersion::id)
        .distinct()
        .sorted()
        .toList();
  }

  /** The mode that a subject itself has. */
  public Optional<Mode> ownMode(String subject) {
    return Optional.ofNullable(modes.get(subject))
        .flatMap(value -> Mode.of(value.path("mode").asText()));
  }

  /** The mode that counts. */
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
