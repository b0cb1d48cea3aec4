package io.milena.schema;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.schema.mapping.LogicalChanges;
import io.milena.schema.type.ParsedSchema;
import io.milena.schema.type.ProtobufSchema;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Decides whether a subject accepts a schema, and assigns the schema's ID and version. */
public final class Registration {

  /** The maximum number of incompatibilities to report. */
  private static final int REASONS_MAX = 50;

  private final Registry registry;
  private final Schemas schemas;

  /**
   * @param registry the state on which decisions are based
   */
  public Registration(Registry registry) {
    this.registry = registry;
    this.schemas = new Schemas(registry);
  }

  /**
   * A schema as submitted in a request.
   *
   * @param id the ID in the source registry in IMPORT mode, otherwise -1
   * @param version the version that the schema must have, or -1 for any. Outside IMPORT mode, a new
   *     version must be the next one
   * @param normalize whether to ignore the order of the schema's parts, regardless of the subject's
   *     configuration
   */
  public record Submission(SchemaContent content, int id, int version, boolean normalize) {

    /** Parses a request body. Missing fields are treated as null. */
    public static Submission of(JsonNode body, boolean normalize) {
      SchemaContent content = RecordFormat.content(body);
      if (content.text().isBlank() && content.metadata() == null && content.ruleSet() == null) {
        throw emptySchema();
      }
      return new Submission(
          content, body.path("id").asInt(-1), body.path("version").asInt(-1), normalize);
    }
  }

  private static RegistryException emptySchema() {
    return new RegistryException(
        RegistryException.INVALID_SCHEMA, "Empty schema: the request body has no 'schema' field");
  }

  /**
   * Registers a schema under a subject, unless it is already registered there. The result is its
   * version.
   */
  public Decision<SchemaVersion> register(String subject, Submission sent) {
    Mode mode = Administration.requireWritable(registry, subject);
    boolean isImport = mode == Mode.IMPORT;
    if (!isImport && sent.id() > 0) {
      throw new RegistryException(
          RegistryException.NOT_PERMITTED,
          "Subject %s is not in import mode: a schema ID can be specified only in that mode"
              .formatted(subject));
    }
    SchemaContent content = resolved(subject, sent.content());
    ParsedSchema parsed = schemas.parse(content, false);
    boolean normalizes = normalizes(subject, sent);
    // An imported schema keeps its text, and therefore its GUID.
    String text =
        isImport && !isDescriptor(content, parsed)
            ? content.text()
            : normalizes ? parsed.normalized() : parsed.text();
    SchemaContent complete = complete(subject, content, text);
    Optional<SchemaVersion> present = find(subject, content, parsed, normalizes, false);
    if (present.isPresent()
        && (sent.id() < 0 || sent.id() == present.get().id())
        && (isImport || sent.version() <= 0 || sent.version() == present.get().version())) {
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
    for (SchemaVersion previous : registry.versions(subject, true)) {
      if (previous.isDeleted()
          && previous.id() == added.id()
          && previous.version() != added.version()
          && registry.referringTo(previous, true).isEmpty()) {
        changes.addAll(
            Administration.tombstones(
                registry, RecordFormat.schemaKey(subject, previous.version())));
      }
    }
    return new Decision<>(changes, added);
  }

  private int nextVersion(String subject, Submission sent) {
    if (sent.version() > 0 && registry.mode(subject) == Mode.IMPORT) {
      if (registry.versions(subject, false).stream()
          .anyMatch(each -> each.version() == sent.version() && each.id() != sent.id())) {
        throw new RegistryException(
            RegistryException.NOT_PERMITTED,
            "Version %d of subject %s already has a different schema: delete that version first"
                .formatted(sent.version(), subject));
      }
      return sent.version();
    }
    List<SchemaVersion> all = registry.versions(subject, true);
    int next = all.isEmpty() ? 1 : after(all.getLast().version());
    if (sent.version() > 0 && sent.version() != next) {
      throw new RegistryException(
          RegistryException.INVALID_SCHEMA,
          "Version %d is not the next version of subject %s: specify %d, or omit the version"
              .formatted(sent.version(), subject, next));
    }
    return next;
  }

  private static int after(long last) {
    if (last >= Integer.MAX_VALUE) {
      throw new RegistryException(
          RegistryException.NOT_PERMITTED,
          "Cannot assign an ID or version after the imported maximum of " + last);
    }
    return (int) last + 1;
  }

  private boolean normalizes(String subject, Submission sent) {
    return sent.normalize() || SubjectConfig.of(registry, subject).normalizes();
  }

  /**
   * Checks whether the schema was sent as a Protobuf descriptor, whose original text is unknown.
   */
  private static boolean isDescriptor(SchemaContent sent, ParsedSchema parsed) {
    return parsed instanceof ProtobufSchema && !parsed.text().equals(sent.text());
  }

  private int id(String subject, SchemaContent content, Submission sent) {
    Registry.Ids ids = registry.ids(Subjects.context(subject));

    if (sent.id() < 0) {
      return ids.with(SchemaGuid.of(content))
          .filter(each -> each.content().equals(content))
          .findFirst()
          .map(Registry.RegisteredSchema::id)
          .orElseGet(() -> after(registry.highestPossibleId(Subjects.context(subject))));
    }
    Registry.RegisteredSchema other = ids.byId().get(sent.id());
    if (other != null && !other.content().hasSameText(content)) {
      throw new RegistryException(
          RegistryException.OTHER_ID,
          "Overwrite new schema with id %d is not permitted: the id belongs to another schema"
              .formatted(sent.id()));
    }
    return sent.id();
  }

  /**
   * Completes a schema. Metadata and rules that the request omits are inherited from the latest
   * version.
   */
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
   * Returns the version of a subject that has the given schema, regardless of its formatting.
   *
   * @throws RegistryException if there is no such version
   */
  public SchemaVersion find(String subject, Submission sent, boolean withDeleted) {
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
    String whole = parsed.whole();
    List<SchemaVersion> newestFirst = registry.versions(subject, withDeleted).reversed();
    return newestFirst.stream()
        .filter(each -> isSame(each.content(), sent, parsed.text(), whole, normalized))
        .filter(each ->
            matchesRequested(
                sent.metadata(), config.metadata(sent.metadata()), each.content().metadata()))
        .filter(each ->
            matchesRequested(
                sent.ruleSet(), config.ruleSet(sent.ruleSet()), each.content().ruleSet()))
        .findFirst();
  }

  private static boolean matchesRequested(
      @Nullable JsonNode sent, @Nullable JsonNode completed, @Nullable JsonNode known) {
    return sent == null || sent.equals(known) || Objects.equals(completed, known);
  }

  /** Checks whether two schemas are the same, even if one inlines what the other references. */
  private boolean isSame(
      SchemaContent known,
      SchemaContent sent,
      String text,
      String whole,
      @Nullable String normalized) {
    if (!known.type().equals(sent.type())) {
      return false;
    }
    if (known.references().equals(sent.references()) && known.text().equals(text)) {
      return true;
    }
    try {
      Fingerprint print = Fingerprint.of(known, schemas);
      if (print.whole() != whole.hashCode()
          && (normalized == null || print.normalized() != normalized.hashCode())) {
        return false;
      }
      ParsedSchema other = schemas.parse(known, false);
      return other.whole().equals(whole)
          || (normalized != null
              && Set.copyOf(known.references()).equals(Set.copyOf(sent.references()))
              && other.normalized().equals(normalized));
    } catch (RegistryException _) {
      return false; // Another registry may have written a schema that this one cannot parse.
    }
  }

  /**
   * Returns the text of a schema in the requested format.
   *
   * @param format see {@link ParsedSchema#text(String)}
   */
  public String formatted(SchemaContent content, String format) {
    return schemas.parse(content, false).text(format);
  }

  /**
   * Returns the reasons why a subject would reject a schema as its next version; empty if it would
   * accept it.
   */
  public List<String> incompatibilities(String subject, Submission sent) {
    return incompatibilities(subject, sent, registry.versions(subject, false));
  }

  /**
   * Returns the reasons why a schema is incompatible with one version; empty if it is compatible.
   */
  public List<String> incompatibilities(SchemaVersion version, Submission sent) {
    return incompatibilities(version.subject(), sent, List.of(version));
  }

  private List<String> incompatibilities(
      String subject, Submission sent, List<SchemaVersion> versions) {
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
      String whole = parsed.whole();
      String normalized = parsed.normalized();
      if (registry.versions(subject, true).stream()
          .noneMatch(each -> isSame(each.content(), content, parsed.text(), whole, normalized))) {
        // Without its imports a schema cannot be used, so accepting it is no remedy.
        if (String.valueOf(invalid.getMessage()).contains(ProtobufSchema.MISSING_IMPORT)) {
          throw invalid;
        }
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
        (reader, writer) -> {
          List<String> structural =
              config.isLenient()
                  ? reader.lenientIncompatibilities(writer)
                  : reader.incompatibilities(writer);
          return structural.isEmpty() ? LogicalChanges.between(reader, writer) : structural;
        };
    if (level == CompatibilityLevel.NONE || versions.isEmpty()) {
      return List.of();
    }
    List<String> reasons = new ArrayList<>();
    for (SchemaVersion each :
        level.isTransitive ? versions.reversed() : List.of(versions.getLast())) {
      String with = "version %d (%s): ".formatted(each.version(), level);
      if (!each.content().type().equals(content.type())) {
        reasons.add(with + "the existing schema has type " + each.content().type());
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
        reads.apply(parsed, earlier).forEach(reason -> reasons.add(with + reason));
      }
      if (level.isForward) {
        reads.apply(earlier, parsed).forEach(reason -> reasons.add(with + reason));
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
