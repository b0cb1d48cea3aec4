package io.milena.sql.engine;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.catalog.StoredSource;
import io.milena.sql.format.RowCodec;
import io.milena.sql.format.SchemaLookup;
import io.milena.sql.format.SchemaTypes;
import io.milena.sql.format.TopicInference;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Format;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.plan.Translation;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.syntax.QueryText;
import io.milena.sql.syntax.Statement;
import io.milena.sql.translate.Declarations;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.acl.AclOperation;

/** Declares streams and tables on topics, and has the rules for replacing any definition. */
record SourceStatements(Metastore metastore) {

  private static final int DECLARED_SAMPLE_RECORDS = 32;

  ObjectNode create(Request request, Statement.Create create) {
    StoredSource existing = request.stored().sources().get(create.name().name());
    if (existing != null
        && (create.ifExists() == Statement.IfExists.IGNORE
            || request.isApplied(existing.statement()))) {
      return Entities.unchanged(request, Entities.label(existing.definition()), null);
    } else if (existing != null) {
      requireReplaceable(request, existing, create.ifExists(), create.kind(), create.name());
    }
    Statement.Create complete = create;
    for (Definition other : request.catalog().visibleSources()) {
      complete = Declarations.withKeysOf(other, complete);
    }
    Translation.Sink sink =
        Declarations.declare(
            complete, (topic, format, isKey) -> registeredColumns(request, topic, format, isKey));
    Definition definition =
        sink.definition()
            .withDefaults(foundOptions(request, sink.definition()))
            .withDefaults(keyOptions(request, sink.definition()));
    if (existing != null && !request.writers(existing.definition()).isEmpty()) {
      throw new SqlException(
          create.position(), "A query writes to " + create.name() + ".", "TERMINATE it first.");
    }
    if (existing != null) {
      requireSameTopicForReaders(request, existing.definition(), definition, create.position());
    }
    if (sink.partitions() == null
        && request.cluster().find(definition.topic()).isEmpty()
        && !isDrafted(request, definition.topic())) {
      throw new SqlException(
          create.position(),
          "Topic '%s' does not exist.".formatted(definition.topic()),
          "To create it, add PARTITIONS = 1 to the WITH clause.");
    }
    var _ = new RowCodec(definition, request.cluster().schemas());
    if (SinkTopics.prepare(request, sink, Optional.empty(), create.position())) {
      SinkTopics.registerSchemas(request, definition);
    }
    store(
        request,
        new StoredSource(
            definition, request.text(), create.readOnly(), request.user().name(), null));
    return existing == null
        ? Entities.created(request, Entities.label(definition), null)
        : Entities.replaced(request, Entities.label(definition), null);
  }

  /** Returns what the records of a declared stream or table imply for its queries. */
  private static Map<String, String> foundOptions(Request request, Definition declared) {
    Cluster cluster = request.cluster();
    return cluster
        .find(declared.topic())
        .filter(topic ->
            topic.operations().contains(AclOperation.READ)
                && (declared.valueFormat() == Format.JSON || declared.valueFormat().hasSchema()))
        .map(topic ->
            TopicInference.optionsFor(
                declared, cluster.sample(topic, DECLARED_SAMPLE_RECORDS), cluster.schemas()))
        .orElse(Map.of());
  }

  /** Lets a declaration read the group NULL that a query writes to its topic. */
  private static Map<String, String> keyOptions(Request request, Definition declared) {
    return request.stored().sources().values().stream()
            .map(StoredSource::definition)
            .anyMatch(other -> other.topic().equals(declared.topic()) && other.hasNullableKey())
        ? Map.of(Definition.NULLABLE_KEY, "true")
        : Map.of();
  }

  /** Returns whether an earlier statement of a dry run would have created a topic. */
  private static boolean isDrafted(Request request, String topic) {
    return request.session().isDryRun()
        && request.stored().sources().values().stream()
            .anyMatch(source -> source.definition().topic().equals(topic));
  }

  private static List<Column> registeredColumns(
      Request request, String topic, Format format, boolean isKey) {
    return request
        .cluster()
        .schemas()
        .latest(topic, isKey)
        .filter(schema -> SchemaLookup.formatOf(schema) == format)
        .map(schema -> SchemaTypes.columns(schema, isKey))
        .orElse(List.of());
  }

  /**
   * Checks that a statement may replace a source. An applied script needs no OR REPLACE, because it
   * describes what should exist.
   */
  static void requireReplaceable(
      Request request,
      StoredSource existing,
      Statement.IfExists ifExists,
      Definition.Kind kind,
      Identifier name) {
    String label = Entities.label(existing.definition());
    boolean isQuery = QueryText.of(request.text()).exists();
    boolean isExplicit = ifExists == Statement.IfExists.REPLACE;
    if (existing.definition().kind() != kind) {
      throw new SqlException(
          name.position(), label + " already exists.", "DROP it first, or choose another name.");
    } else if (request.session().applies(existing.statement())
        && !existing.statement().equals(request.text())
        && (!isExplicit || (isQuery && kind == Definition.Kind.TABLE))) {
      throw new SqlException(
          name.position(), label + " is defined twice.", "Remove one of the statements.");
    } else if (!isExplicit
        && (request.session().purpose() == Session.Purpose.EXECUTE
            || isQuery != QueryText.of(existing.statement()).exists())) {
      throw new SqlException(
          name.position(),
          label + " already exists.",
          "Change it with CREATE OR REPLACE, or choose another name.");
    }
    request.user().requireOwnership(existing.owner(), label);
  }

  /** A query keeps the definitions with which it was created, so it would read the old topic. */
  static void requireSameTopicForReaders(
      Request request, Definition old, Definition replacement, Position position) {
    List<String> readers =
        request.stored().queries().values().stream()
            .filter(
                query -> query.sources().stream().anyMatch(used -> used.name().equals(old.name())))
            .map(StoredQuery::id)
            .toList();
    if (!readers.isEmpty() && !old.topic().equals(replacement.topic())) {
      throw new SqlException(
          position,
          "The topic of %s cannot change while it is read by %s."
              .formatted(old.name(), String.join(", ", readers)),
          "TERMINATE these queries first.");
    }
  }

  void store(Request request, StoredSource source) {
    if (request.session().isDryRun()) {
      request.stored().sources().put(source.definition().name(), source);
    } else {
      metastore.putSource(source.definition().name(), source);
    }
  }
}
