package io.milena.sql.engine;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.catalog.StoredSource;
import io.milena.sql.catalog.TopicCatalog;
import io.milena.sql.flink.JobContext;
import io.milena.sql.flink.JobPlanner;
import io.milena.sql.flink.Tolerance;
import io.milena.sql.function.Functions;
import io.milena.sql.function.SqlFunction;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.model.Definition;
import io.milena.sql.model.SqlException;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.Translation;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.syntax.Statement;
import io.milena.sql.translate.Translator;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/** Executes SHOW, DESCRIBE and EXPLAIN. */
record Descriptions(TableCache tables, PersistentQueries persistent) {

  ObjectNode show(Request request, Statement.Show show) {
    return switch (show.listing()) {
      case STREAMS -> sources(request, Definition.Kind.STREAM, show.extended());
      case TABLES -> sources(request, Definition.Kind.TABLE, show.extended());
      case TOPICS -> list(request, "kafka_topics", "topics", topics(request, show.all()));
      case QUERIES ->
          list(
              request,
              "queries",
              "queries",
              Stream.concat(
                  request.queries().stream().map(query -> query(request, query)),
                  request.unreadableQueries().stream().map(Entities::unreadableQuery)));
      case FUNCTIONS ->
          list(
              request,
              "function_names",
              "functions",
              Functions.all().stream()
                  .map(function ->
                      object()
                          .put("name", function.name())
                          .put(
                              "type",
                              Functions.isAggregate(function.name()) ? "AGGREGATE" : "SCALAR")
                          .put("category", function.category().name()))
                  .distinct());
      case TYPES -> {
        ObjectNode entity = Entities.of(request, "type_list");
        ObjectNode types = entity.putObject("types");
        request
            .stored()
            .types()
            .forEach((name, type) -> types.putObject(name).put("type", type.type().toString()));
        yield entity;
      }
      case PROPERTIES ->
          list(
              request,
              "properties",
              "properties",
              Stream.of(Setting.values())
                  .map(setting -> entry(setting.key(), setting.in(request.session().settings()))));
      case VARIABLES ->
          list(
              request,
              "variables",
              "variables",
              request.session().variables().entrySet().stream()
                  .map(variable -> entry(variable.getKey(), variable.getValue())));
    };
  }

  private static ObjectNode list(
      Request request, String type, String field, Stream<ObjectNode> items) {
    ObjectNode entity = Entities.of(request, type);
    items.forEach(entity.putArray(field)::add);
    return entity;
  }

  private static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }

  private static ObjectNode entry(String name, String value) {
    return object().put("name", name).put("value", value);
  }

  private ObjectNode sources(Request request, Definition.Kind kind, boolean isExtended) {
    Stream<Definition> sources =
        request.catalog().visibleSources().stream().filter(source -> source.kind() == kind);
    String field = kind == Definition.Kind.STREAM ? "streams" : "tables";
    return isExtended
        ? list(
            request,
            "source_descriptions",
            "sourceDescriptions",
            sources.map(source -> description(request, source, true)))
        : list(request, field, field, sources.map(Entities::source));
  }

  private static Stream<ObjectNode> topics(Request request, boolean includesHidden) {
    List<String> names =
        request.cluster().topicNames().stream()
            .filter(name -> includesHidden || !TopicCatalog.isHidden(name))
            .toList();
    return request.cluster().find(names).values().stream()
        .map(topic -> {
          ObjectNode entity = object().put("name", topic.name());
          Collections.nCopies(topic.partitionCount(), topic.replicas())
              .forEach(entity.putArray("replicaInfo")::add);
          return entity;
        });
  }

  private ObjectNode query(Request request, StoredQuery query) {
    return Entities.query(query, persistent.status(query, request.cluster()));
  }

  ObjectNode describe(Request request, Statement.Describe describe) {
    return Entities.of(request, "sourceDescription")
        .set(
            "sourceDescription",
            description(request, request.definition(describe.name()), describe.extended()));
  }

  private ObjectNode description(Request request, Definition definition, boolean isExtended) {
    StoredSource stored = request.stored().sources().get(definition.name());
    ObjectNode description =
        Entities.source(definition)
            .put("extended", isExtended)
            .put("timestamp", definition.timestamp() == null ? "" : definition.timestamp().name())
            .put(
                "windowType",
                definition.window() == null ? null : definition.window().type().name())
            .put("statement", stored == null ? "" : stored.statement() + ";");
    Entities.addFields(description, definition.columns());
    request
        .cluster()
        .find(definition.topic())
        .ifPresent(topic ->
            description
                .put("partitions", topic.partitionCount())
                .put("replication", topic.replicas()));
    ArrayNode readers = description.putArray("readQueries");
    ArrayNode writers = description.putArray("writeQueries");
    for (StoredQuery query : request.queries()) {
      if (query.reads(definition.topic())) {
        readers.add(query(request, query));
      } else if (query.sink().topic().equals(definition.topic())) {
        writers.add(query(request, query));
      }
    }
    return description;
  }

  static ObjectNode describeFunction(Request request, Identifier name) {
    List<SqlFunction> overloads = Functions.named(name.name());
    if (overloads.isEmpty()) {
      throw new SqlException(
          name.position(),
          "There is no function " + name + ".",
          "SHOW FUNCTIONS lists the functions.");
    }
    return list(
            request,
            "describe_function",
            "functions",
            overloads.stream()
                .map(function ->
                    object()
                        .put("signature", function.toString())
                        .put("description", function.description())))
        .put("name", name.name());
  }

  ObjectNode explain(Request request, Statement statement) {
    Translation translation =
        switch (statement) {
          case Statement.Select select -> Translator.select(select.query(), request.catalog());
          case Statement.CreateAs create ->
              Translator.createAs(create, PlanVersion.LATEST, request.catalog());
          case Statement.InsertSelect insert ->
              Translator.insertInto(insert, PlanVersion.LATEST, request.catalog());
          default ->
              throw new SqlException(
                  statement.position(), "This statement has no plan.", "EXPLAIN a query.");
        };
    return explain(
        request,
        translation,
        object().put("queryType", translation.isPull() ? "PULL" : translation.mode().name()));
  }

  ObjectNode explain(Request request, StoredQuery query) {
    return explain(request, QueryRun.translate(query), query(request, query));
  }

  private ObjectNode explain(Request request, Translation translation, ObjectNode description) {
    Entities.addFields(
        description, translation.output().columns().subList(0, translation.output().visible()));
    description.put(
        "executionPlan",
        translation.direct() == null
            ? plan(request, translation)
            : translation.isPull()
                ? "The server reads the table's current rows from memory, without a Flink job."
                : "The server reads the records of the stream itself, without a Flink job.");
    return Entities.of(request, "queryDescription").set("queryDescription", description);
  }

  /** Returns Flink's execution plan for a query. */
  String plan(Request request, Translation translation) {
    return JobPlanner.explain(
        new JobContext(
            "explain", translation, request.cluster(), tables, Tolerance.of(false), null));
  }
}
