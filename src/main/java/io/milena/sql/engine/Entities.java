package io.milena.sql.engine;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.SqlType;
import io.milena.sql.plan.Placement;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds the parts of the JSON results that ksqlDB's REST API documents. */
final class Entities {

  /** The field of a result whose statement has not taken effect yet. */
  static final String PENDING = "pending";

  private Entities() {}

  /** Returns an empty result of a type. */
  static ObjectNode of(Request request, String type) {
    ObjectNode entity =
        JsonNodeFactory.instance
            .objectNode()
            .put("@type", type)
            .put("statementText", request.text() + ";");
    entity.putArray("warnings");
    return entity;
  }

  /** Returns the result of a statement that has changed something. */
  static ObjectNode status(Request request, String message, @Nullable String queryId) {
    ObjectNode entity = of(request, "currentStatus");
    entity
        .putObject("commandStatus")
        .put("status", "SUCCESS")
        .put("message", message)
        .put("queryId", queryId);
    return entity;
  }

  /** Returns the result of a CREATE. Its field {@code change} names the case for programs. */
  private static ObjectNode change(
      Request request, String change, String subject, String predicate, @Nullable String queryId) {
    return status(request, subject + " " + predicate, queryId)
        .put("change", change)
        .put("subject", subject);
  }

  static ObjectNode unchanged(Request request, String subject, @Nullable String queryId) {
    return change(request, "none", subject, "already exists.", queryId);
  }

  static ObjectNode created(Request request, String subject, @Nullable String queryId) {
    return change(request, "create", subject, wouldBe(request) + "created.", queryId);
  }

  /**
   * Returns the result of a replacement whose query, if it has one, continues at its checkpoint.
   */
  static ObjectNode replaced(Request request, String subject, @Nullable String queryId) {
    String state = queryId == null ? "" : " Query " + queryId + " keeps its state and its offsets.";
    return change(request, "replace", subject, wouldBe(request) + "replaced." + state, queryId);
  }

  private static String wouldBe(Request request) {
    return request.session().isDryRun() ? "would be " : "";
  }

  static ObjectNode rebuilding(Request request, StoredQuery query) {
    return request.session().isDryRun()
        ? rebuild(
            request,
            query,
            query.sink().kind() == Definition.Kind.STREAM
                ? "would keep its rows. The state of the new query would be rebuilt from its"
                    + " sources, and it would continue where the old one stops."
                : "would be rebuilt from its sources. The rows that the new query does not produce"
                    + " would then be deleted.")
        : rebuild(
                request,
                query,
                "is being rebuilt by query %s, and has its earlier rows until then. See SHOW QUERIES."
                    .formatted(query.id()))
            .put(PENDING, true);
  }

  static ObjectNode rebuilt(Request request, StoredQuery query) {
    return rebuild(request, query, "rebuilt with query " + query.id() + ".");
  }

  private static ObjectNode rebuild(Request request, StoredQuery query, String predicate) {
    return change(request, "rebuild", label(query.sink()), predicate, query.id());
  }

  static ObjectNode deferred(Request request) {
    return status(request, "Not applied yet. Apply the script again after the rebuild.", null)
        .put(PENDING, true);
  }

  /** Returns the kind and the name of a definition, for the beginning of a sentence. */
  static String label(Definition definition) {
    return (definition.kind() == Definition.Kind.STREAM ? "Stream " : "Table ") + definition.name();
  }

  static void addFields(ObjectNode description, List<Column> columns) {
    ArrayNode fields = description.putArray("fields");
    for (Column column : columns) {
      ObjectNode field =
          fields.addObject().put("name", column.name()).put("sqlType", column.type().toString());
      field.set("schema", schema(column.type()));
      switch (column.role()) {
        case KEY -> field.put("type", "KEY");
        case HEADER, HEADERS -> field.put("type", "HEADER").put("headerKey", column.header());
        case VALUE, SYSTEM -> {}
      }
    }
  }

  private static ObjectNode schema(SqlType type) {
    ObjectNode schema =
        JsonNodeFactory.instance
            .objectNode()
            .put("type", type.withoutZones().toString().split("[<(]")[0]);
    switch (type) {
      case SqlType.Struct struct ->
          addFields(
              schema,
              struct.fields().stream()
                  .map(field -> Column.value(field.name(), field.type()))
                  .toList());
      case SqlType.ArrayOf _, SqlType.MapOf _ ->
          schema.set("memberSchema", schema(type.components().getLast()));
      case SqlType.Decimal decimal ->
          schema
              .putObject("parameters")
              .put("precision", decimal.precision())
              .put("scale", decimal.scale());
      case SqlType.Primitive _ -> {}
    }
    return schema;
  }

  static ObjectNode source(Definition definition) {
    return JsonNodeFactory.instance
        .objectNode()
        .put("type", definition.kind().name())
        .put("name", definition.name())
        .put("topic", definition.topic())
        .put("keyFormat", definition.keyFormat().name())
        .put("valueFormat", definition.valueFormat().name())
        .put("isWindowed", definition.window() != null);
  }

  /** Describes a query that no server can run, so that it does not disappear unnoticed. */
  static ObjectNode unreadableQuery(String id) {
    ObjectNode entity =
        JsonNodeFactory.instance
            .objectNode()
            .put("id", id)
            .put("queryType", "PERSISTENT")
            .put("queryString", "")
            .put("state", QueryStatus.State.ERROR.name());
    entity
        .putArray("queryErrors")
        .addObject()
        .put("timestamp", System.currentTimeMillis())
        .put(
            "errorMessage",
            "The stored definition is corrupt, or is from a later release. Upgrade this server, or"
                + " TERMINATE the query and create it again.");
    return entity;
  }

  static ObjectNode query(StoredQuery query, QueryStatus status) {
    ObjectNode entity =
        JsonNodeFactory.instance
            .objectNode()
            .put("id", query.id())
            .put("queryType", "PERSISTENT")
            .put("queryString", query.statement() + ";")
            .put("state", status.state().name())
            .put("processingGuarantee", Setting.GUARANTEE.in(Setting.of(query)))
            .put("lag", status.lag())
            .put("delayMs", status.delayMs())
            .put("recordsPerSecond", Math.round(status.recordsPerSecond() * 10) / 10.0)
            .put("skippedRecords", status.totals().skipped())
            .put("lateRecords", status.totals().late())
            .put("expressionErrors", status.totals().errors())
            .put("checkpointAgeMs", status.checkpointAgeMs());
    if (query.rebuilds()) {
      entity.put("rebuild", query.phase().name());
    }
    entity.putObject("statusCount").put(status.state().name(), 1);
    Placement placement = status.placement();
    if (placement != null) {
      entity.put("engine", placement.engine()).put("parallelism", placement.parallelism());
    }
    if (status.parallelismLimit() != null) {
      entity.put("parallelismLimit", status.parallelismLimit());
    }
    entity.putArray("sinks").add(query.sink().name());
    entity.putArray("sinkKafkaTopics").add(query.sink().topic());
    query.sources().stream()
        .map(Definition::name)
        .distinct()
        .forEach(entity.putArray("sources")::add);
    ArrayNode errors = entity.putArray("queryErrors");
    if (status.failure() != null) {
      errors
          .addObject()
          .put("timestamp", status.failure().timeMs())
          .put("errorMessage", status.failure().message());
    }
    return entity;
  }
}
