package io.milena.sql.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.common.notation.Utf8;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Formats the results of {@code /ksql} for people. */
final class EntityText {

  private EntityText() {}

  static List<String> lines(JsonNode entity) {
    List<String> lines =
        switch (entity.path("@type").asText()) {
          case "currentStatus" -> List.of(entity.at("/commandStatus/message").asText());
          case "streams" -> sources(entity.path("streams"));
          case "tables" -> sources(entity.path("tables"));
          case "kafka_topics" -> topics(entity.path("topics"));
          case "queries" -> queries(entity.path("queries"));
          case "function_names" -> table(entity.path("functions"), "name", "category");
          case "properties" -> table(entity.path("properties"), "name", "value");
          case "variables" -> table(entity.path("variables"), "name", "value");
          case "type_list" -> {
            Table table = new Table("NAME", "TYPE");
            entity
                .path("types")
                .forEachEntry((name, type) -> table.row(name, type.path("type").asText()));
            yield table.lines();
          }
          case "describe_function" ->
              entity
                  .path("functions")
                  .valueStream()
                  .flatMap(each ->
                      Stream.of(
                          each.path("signature").asText(),
                          "  " + each.path("description").asText()))
                  .toList();
          case "sourceDescription" -> source(entity.path("sourceDescription"));
          case "source_descriptions" ->
              entity
                  .path("sourceDescriptions")
                  .valueStream()
                  .flatMap(each -> Stream.concat(source(each).stream(), Stream.of("")))
                  .toList();
          case "queryDescription" -> plan(entity.path("queryDescription"));
          default -> List.of(entity.toPrettyString());
        };
    return lines.stream()
        .flatMap(line -> Stream.of(line.split("\n", -1)))
        .map(Utf8::printable)
        .toList();
  }

  /** Returns a table with a column for each field, whose name in camel case gives the heading. */
  private static List<String> table(JsonNode items, String... fields) {
    Table table =
        new Table(
            Stream.of(fields)
                .map(field -> field.replaceAll("(?=[A-Z])", " ").toUpperCase(Locale.ROOT))
                .toArray(String[]::new));
    items.forEach(
        item -> table.row(Stream.of(fields).map(field -> item.path(field).asText()).toArray()));
    return table.lines();
  }

  private static List<String> sources(JsonNode sources) {
    return table(sources, "name", "topic", "keyFormat", "valueFormat", "isWindowed");
  }

  private static List<String> topics(JsonNode topics) {
    Table table = new Table("NAME", "PARTITIONS", "REPLICAS");
    topics.forEach(topic ->
        table.row(
            topic.path("name").asText(),
            topic.path("replicaInfo").size(),
            topic.at("/replicaInfo/0").asInt()));
    return table.lines();
  }

  private static List<String> queries(JsonNode queries) {
    Table table =
        new Table(
            "ID",
            "STATE",
            "SINK",
            "LAG",
            "DELAY",
            "RECORDS/S",
            "SKIPPED",
            "LATE",
            "ERRORS",
            "CHECKPOINT",
            "ENGINE",
            "TASKS");
    List<String> failures = new ArrayList<>();
    for (JsonNode query : queries) {
      JsonNode age = query.path("checkpointAgeMs");
      table.row(
          query.path("id").asText(),
          query.path("state").asText(),
          query.at("/sinks/0").asText(),
          query.path("lag").asText("-"),
          query.path("delayMs").isNumber()
              ? Duration.ofMillis(query.path("delayMs").asLong()).toSeconds() + " s"
              : "-",
          query.path("recordsPerSecond").asText(),
          query.path("skippedRecords").asText(),
          query.path("lateRecords").asText(),
          query.path("expressionErrors").asText(),
          age.isNumber() ? Duration.ofMillis(age.asLong()).toSeconds() + " s ago" : "none",
          query.path("engine").asText("-"),
          query.path("parallelism").asText("-"));

      if (query.has("parallelismLimit")) {
        failures.add(query.path("parallelismLimit").asText());
      }
      if (query.has("rebuild")) {
        failures.add(
            "%s rebuilds %s, and is in the phase %s."
                .formatted(
                    query.path("id").asText(),
                    query.at("/sinks/0").asText(),
                    query.path("rebuild").asText()));
      }

      for (JsonNode error : query.path("queryErrors")) {
        Instant time =
            Instant.ofEpochMilli(error.path("timestamp").asLong()).truncatedTo(ChronoUnit.SECONDS);
        failures.add(
            "%s last failed at %s: %s"
                .formatted(query.path("id").asText(), time, error.path("errorMessage").asText()));
      }
    }
    return Stream.concat(table.lines().stream(), failures.stream()).toList();
  }

  private static List<String> columns(JsonNode description) {
    Table table = new Table("COLUMN", "TYPE", "");
    description
        .path("fields")
        .forEach(field ->
            table.row(
                field.path("name").asText(),
                field.path("sqlType").asText(),
                field.path("type").asText().toLowerCase(Locale.ROOT)));
    return table.lines();
  }

  private static List<String> source(JsonNode source) {
    List<String> lines = new ArrayList<>();
    lines.add(
        "%s %s: topic '%s', key format %s, value format %s%s"
            .formatted(
                source.path("type").asText(),
                source.path("name").asText(),
                source.path("topic").asText(),
                source.path("keyFormat").asText(),
                source.path("valueFormat").asText(),
                source.path("statement").asText().isEmpty() ? " (inferred)" : ""));
    lines.addAll(columns(source));
    if (source.path("extended").asBoolean()) {
      lines.add("");
      lines.add(source.path("statement").asText());
      ArrayNode queries = Output.array();
      Stream.of("writeQueries", "readQueries")
          .forEach(field -> source.path(field).forEach(queries::add));
      lines.addAll(queries.isEmpty() ? List.of() : queries(queries));
    }
    return lines;
  }

  private static List<String> plan(JsonNode query) {
    List<String> lines = new ArrayList<>();
    if (query.has("id")) {
      lines.add(query.path("queryString").asText());
      lines.addAll(queries(Output.array().add(query)));
      lines.add("");
    }
    lines.addAll(columns(query));
    lines.addAll(List.of("", query.path("executionPlan").asText()));
    return lines;
  }
}
