package io.milena.schema;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.schema.type.ParsedSchema;
import io.milena.schema.type.ProtobufSchema;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Which schemas a subject takes, and which id and version they get. */
public final class Registration {

  /** More are of no use to anybody. */
  private static final int REASONS_MAX = 50;

  private final Registry registry;
  private final Schemas schemas;

  /**
   * @param registry to decide by
   */
  public Registration(Registry registry) {
    this.registry = registry;
    this.schemas = new Schemas(registry);
  }

  /**
   * A schema as it was sent.
   *
   * @param id and {@code version} that it had elsewhere, in mode IMPORT; else -1
   * @param normalize whether the order of its parts is not to count, whatever the subject is set to
   */
  public record Sent(SchemaContent content, int id, int version, boolean normalize) {

    /** Reads a body; what it does not have is as if it were null. */
    public static Sent of(JsonNode body, boolean normalize) {
      SchemaContent content = RecordFormat.content(body);
      if (content.text().isBlank() && content.metadata() == null && content.ruleSet() == null) {
        throw emptySchema();
      }
      return new Sent(
          content, body.path("id").asInt(-1), body.path("version").asInt(-1), normalize);
    }
  }

  private static RegistryException emptySchema() {
    return new RegistryException(
        RegistryException.INVALID_SCHEMA, "Empty schema: the body lacks the field schema");
  }

  /** Puts a schema into a subject, unless it has it. The version is the result. */
  public Decision<SchemaVersion> register(String subject, Sent sent) {
    Mode mode = Administration.requireWritable(registry, subject);
    boolean isImport = mode == Mode.IMPORT;
    if (!isImport && sent.id() > 0) {
      throw new RegistryException(
          RegistryException.NOT_PERMITTED,
          "Subject %s is not in import mode: a schema with an id is taken only then"
              .formatted(subject));
    }
    SchemaContent content = resolved(subject, sent.content());
    ParsedSchema parsed = schemas.parse(content, false);
    boolean normalizes = normalizes(subject, sent);
    // An import keeps its text, and with that its GUID.
    String text =
        isImport && !isDescriptor(content, parsed)
            ? content.text()
            : normalizes ? parsed.normalized() : parsed.text();
    SchemaContent complete = complete(subject, content, text);
    Optional<SchemaVersion> present = find(subject, content, parsed, normalizes, false);
    if (present.isPresent() && (sent.id() < 0 || sent.id() == present.get().id())) {
      return new Decision<>(List.of(), present.get());
    }

    if (!isImport) {
      validate(subject, content, parsed);
      List<String> reasons =
          incompatibilities(subject, complete, parsed, registry.versions(subject, false));
      if (!reasons.isEmpty()) {
        throw new RegistryException(
            RegistryException.INCOMPATIBLE,
            "Schema being registered is incompatible with an earlier schema for subject \"%s\": %s"
                .formatted(subject, String.join("; ", reasons)));
      }
    }
    SchemaVersion added =
        new SchemaVersion(
            subject, nextVersion(subject, sent), id(subject, complete, sent), complete, false, 0);
    List<Change> changes = new ArrayList<>();
    String context = Subjects.context(subject);
    if (!context.equals(Subjects.DEFAULT_CONTEXT) && !registry.contexts().containsKey(context)) {
      changes.add(RecordFormat.context(context, true));
    }
    changes.add(RecordFormat.schema(added));
    for (SchemaVersion former : registry.versions(subject, true)) {
      if (former.isDeleted()
          && former.id() == added.id()
          && former.version() != added.version()
          && registry.referringTo(former, true).isEmpty()) {
        changes.addAll(
            Administration.forget(registry, RecordFormat.schemaKey(subject, former.version())));
      }
    }
    return new Decision<>(changes, added);
  }

  private int nextVersion(String subject, Sent sent) {
    if (sent.version() > 0 && sent.id() > 0) {
      if (registry.versions(subject, false).stream()
          .anyMatch(each -> each.version() == sent.version() && each.id() != sent.id())) {
        throw new RegistryException(
            RegistryException.NOT_PERMITTED,
            "Version %d of subject %s is another schema: delete that first"
                .formatted(sent.version(), subject));
      }
      return sent.version();
    }
    List<SchemaVersion> all = registry.versions(subject, true);
    return all.isEmpty() ? 1 : after(all.getLast().version());
  }

  private static int after(int last) {
    if (last == Integer.MAX_VALUE) {
      throw new RegistryException(
          RegistryException.NOT_PERMITTED,
          "No id or version follows " + last + ", which was imported");
    }
    return last + 1;
  }

  private boolean normalizes(String subject, Sent sent) {
    return sent.normalize() || SubjectConfig.of(registry, subject).normalizes();
  }

  /** Nobody knows how the text of a descriptor was written. */
  private static boolean isDescriptor(SchemaContent sent, ParsedSchema parsed) {
    return parsed instanceof ProtobufSchema && !parsed.text().equals(sent.text());
  }

  private int id(String subject, SchemaContent content, Sent sent) {
    Registry.Ids ids = registry.ids(Subjects.context(subject));

    if (sent.id() < 0) {
      return ids.with(SchemaGuid.of(content))
          .filter(each -> each.content().equals(content))
          .findFirst()
          .map(Registry.Known::id)
          .orElseGet(() -> after(ids.highest()));
    }
    Registry.Known other = ids.byId().get(sent.id());
    if (other != null && !other.content().hasSameText(content)) {
      throw new RegistryException(
          RegistryException.OTHER_ID,
          "Overwrite new schema with id %d is not permitted: the id belongs to another schema"
              .formatted(sent.id()));
    }
    return sent.id();
  }

  /** Metadata and rules that were not sent are those of the latest version. */
  private SchemaContent complete(String subject, SchemaContent sent, String text) {
    Optional<SchemaVersion> latest = registry.latest(subject);
    SubjectConfig config = SubjectConfig.of(registry, subject);
    JsonNode metadata = sent.metadata();
    JsonNode ruleSet = sent.ruleSet();
    if (latest.isPresent()) {
      metadata = metadata == null ? latest.get().content().metadata() : metadata;
      ruleSet = ruleSet == null ? latest.get().content().ruleSet() : ruleSet;
    }
    return new SchemaContent(
        sent.type(), text, sent.references(), config.metadata(metadata), config.ruleSet(ruleSet));
  }

  /**
   * The version of a subject that has a schema, whichever way that is written.
   *
   * @throws RegistryException when there is none
   */
  public SchemaVersion find(String subject, Sent sent, boolean withDeleted) {
    registry.existing(subject, withDeleted);
    SchemaContent content = resolved(subject, sent.content());
    return find(
            subject, content, schemas.parse(content, false), normalizes(subject, sent), withDeleted)
        .orElseThrow(
            () -> new RegistryException(RegistryException.SCHEMA_NOT_FOUND, "Schema not found"));
  }

  private Optional<SchemaVersion> find(
      String subject,
      SchemaContent sent,
      ParsedSchema parsed,
      boolean normalizes,
      boolean withDeleted) {
    SubjectConfig config = SubjectConfig.of(registry, subject);
    String normalized = normalizes || isDescriptor(sent, parsed) ? parsed.normalized() : null;
    List<SchemaVersion> newestFirst = registry.versions(subject, withDeleted).reversed();
    return newestFirst.stream()
        .filter(each ->
            isMeant(sent.metadata(), config.metadata(sent.metadata()), each.content().metadata()))
        .filter(each ->
            isMeant(sent.ruleSet(), config.ruleSet(sent.ruleSet()), each.content().ruleSet()))
        .filter(each -> isSame(each.content(), sent, parsed, normalized))
        .findFirst();
  }

  private static boolean isMeant(
      @Nullable JsonNode sent, @Nullable JsonNode completed, @Nullable JsonNode known) {
    return sent == null || sent.equals(known) || Objects.equals(completed, known);
  }

  /** Also where one of them has in it what the other refers to. */
  private boolean isSame(
      SchemaContent known, SchemaContent sent, ParsedSchema parsed, @Nullable String normalized) {
    if (!known.type().equals(sent.type())) {
      return false;
    }
    if (known.references().equals(sent.references()) && known.text().equals(parsed.text())) {
      return true;
    }
    try {
      ParsedSchema other = schemas.parse(known, false);
      return other.whole().equals(parsed.whole())
          || (normalized != null
              && Set.copyOf(known.references()).equals(Set.copyOf(sent.references()))
              && other.normalized().equals(normalized));
    } catch (RegistryException _) {
      return false; // Others may have written what cannot be read here.
    }
  }

  /**
   * A schema in the way that a client asks for.
   *
   * @param format see {@link ParsedSchema#text(String)}
   */
  public String formatted(SchemaContent content, String format) {
    return schemas.parse(content, false).text(format);
  }

  /** Why a subject would not take a schema as its next version; empty if it would. */
  public List<String> incompatibilities(String subject, Sent sent) {
    return incompatibilities(subject, sent, registry.versions(subject, false));
  }

  /** The same, looking only at one version. */
  public List<String> incompatibilities(SchemaVersion version, Sent sent) {
    return incompatibilities(version.subject(), sent, List.of(version));
  }

  private List<String> incompatibilities(String subject, Sent sent, List<SchemaVersion> versions) {
    SchemaContent content = resolved(subject, sent.content());
    ParsedSchema parsed = schemas.parse(content, false);
    validate(subject, content, parsed);
    return incompatibilities(subject, complete(subject, content, ""), parsed, versions);
  }

  /** Applies the strict checks, unless the subject has had this schema, as after an import. */
  private void validate(String subject, SchemaContent content, ParsedSchema parsed) {
    if (!SubjectConfig.of(registry, subject).validatesNewSchemas()) {
      return;
    }
    try {
      var _ = schemas.parse(content, true);
    } catch (RegistryException invalid) {
      String normalized = parsed.normalized();
      if (registry.versions(subject, true).stream()
          .noneMatch(each -> isSame(each.content(), content, parsed, normalized))) {
        throw new RegistryException(
            invalid.code(),
            invalid.getMessage()
                + ". Correct the schema, or set validateNewSchemas to false with PUT /config");
      }
    }
  }

  private List<String> incompatibilities(
      String subject, SchemaContent content, ParsedSchema parsed, List<SchemaVersion> all) {
    SubjectConfig config = SubjectConfig.of(registry, subject);
    CompatibilityLevel level = config.level();
    List<SchemaVersion> versions =
        all.stream()
            .filter(each -> config.group(each.content()).equals(config.group(content)))
            .toList();
    BiFunction<ParsedSchema, ParsedSchema, List<String>> reads =
        config.isLenient()
            ? ParsedSchema::lenientIncompatibilities
            : ParsedSchema::incompatibilities;
    if (level == CompatibilityLevel.NONE || versions.isEmpty()) {
      return List.of();
    }
    List<String> reasons = new ArrayList<>();
    for (SchemaVersion each :
        level.isTransitive ? versions.reversed() : List.of(versions.getLast())) {
      String with = "version %d (%s): ".formatted(each.version(), level);
      if (!each.content().type().equals(content.type())) {
        reasons.add(with + "it is of type " + each.content().type());
        continue;
      }
      ParsedSchema earlier;
      try {
        earlier = schemas.parse(each.content(), false);
      } catch (RegistryException unreadable) {
        reasons.add(with + unreadable.getMessage());
        continue;
      }
      if (level.isBackward) {
        reads.apply(parsed, earlier).forEach(why -> reasons.add(with + why));
      }
      if (level.isForward) {
        reads.apply(earlier, parsed).forEach(why -> reasons.add(with + why));
      }
    }
    return reasons.size() > REASONS_MAX ? reasons.subList(0, REASONS_MAX) : reasons;
  }

  /**
   * Replaces references to the latest version by its number. A request with only metadata or rules
   * gets the schema of the subject's latest version.
   */
  private SchemaContent resolved(String subject, SchemaContent content) {
    if (content.text().isBlank()) {
      SchemaContent latest =
          registry.latest(subject).orElseThrow(Registration::emptySchema).content();
      return new SchemaContent(
          latest.type(), latest.text(), latest.references(), content.metadata(), content.ruleSet());
    }
    return new SchemaContent(
        content.type(),
        content.text(),
        content.of(subject).references().stream()
            .map(each -> {
              SchemaVersion referred = registry.referred(each);
              return new SchemaReference(each.name(), referred.subject(), referred.version());
            })
            .toList(),
        content.metadata(),
        content.ruleSet());
  }
}
