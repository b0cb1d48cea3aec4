package io.milena.apply;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.apply.plan.Actual;
import io.milena.apply.plan.Dependencies;
import io.milena.cli.Connection;
import io.milena.cli.Failures;
import io.milena.common.Ranges;
import io.milena.sql.http.SqlRelayApi;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The stored definitions of a SQL service. They are read from its topic, so no server must run.
 *
 * @param entries the JSON values by their keys, such as {@code source/ORDERS}
 */
record SqlCatalog(Map<String, JsonNode> entries) {

  private static final ObjectMapper JSON = new ObjectMapper();

  /** Returns the IDs of the services that have stored something. */
  static List<String> services(Actual cluster) {
    String prefix = SqlRelayApi.topic("");
    return cluster.topics().keySet().stream()
        .filter(topic -> topic.startsWith(prefix))
        .map(topic -> topic.substring(prefix.length()))
        .toList();
  }

  static SqlCatalog read(Connection connection, String service) {
    TopicPartition partition = new TopicPartition(SqlRelayApi.topic(service), 0);
    Map<String, byte @Nullable []> values = new TreeMap<>();
    try (KafkaConsumer<byte[], byte[]> consumer =
        connection.consumer(Map.of(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, "100"))) {
      Ranges.read(
          consumer,
          partition,
          consumer.beginningOffsets(List.of(partition)).getOrDefault(partition, 0L),
          consumer.endOffsets(List.of(partition)).getOrDefault(partition, 0L),
          record ->
              values.put(record.key() == null ? "" : Utils.utf8(record.key()), record.value()));
    }
    Map<String, JsonNode> entries = new TreeMap<>();
    values.forEach((key, value) -> {
      try {
        if (value != null && key.matches("(?s)(type|source|query)/.*")) {
          entries.put(key, JSON.readTree(value));
        }
      } catch (IOException unreadable) {
        throw Failures.failed(
            "read the entry %s of topic %s".formatted(key, partition.topic()), unreadable);
      }
    });
    return new SqlCatalog(entries);
  }

  /** Records the topics of all streams, tables and queries. */
  void addUses(Actual cluster) {
    entries.forEach((key, entry) ->
        entry
            .findValues("topic")
            .forEach(topic ->
                cluster
                    .uses()
                    .putIfAbsent(
                        topic.asText(), "the SQL %s uses it".formatted(key.replace('/', ' ')))));
  }

  /** Returns the statements that create everything, each after those that it needs. */
  String script() {
    StringBuilder script = new StringBuilder();
    of("type/")
        .forEach(type ->
            script.append(
                "CREATE TYPE `%s` AS %s;\n\n"
                    .formatted(
                        type.path("name").asText().replace("`", "``"),
                        type.path("type").asText())));
    // A statement that has created both a source and its query appears once.
    Map<String, JsonNode> byStatement = new LinkedHashMap<>();
    Stream.concat(of("source/"), of("query/").filter(this::isCurrent))
        .forEach(entry -> byStatement.put(entry.path("statement").asText(), entry));
    Map<String, String> settings = Map.of();
    for (String statement :
        Dependencies.sorted(
            byStatement.keySet(), each -> needs(requireNonNull(byStatement.get(each))))) {
      JsonNode properties = requireNonNull(byStatement.get(statement)).path("properties");
      if (properties.isObject()) {
        settings = appendSettings(script, settings, properties);
      }
      script.append(statement).append(statement.contains("--") ? "\n;\n\n" : ";\n\n");
    }
    return script.toString();
  }

  /** During a rebuild, a table has two queries, of which only one has its present definition. */
  private boolean isCurrent(JsonNode query) {
    JsonNode table = entries.get("source/" + query.at("/sink/name").asText());
    return table == null
        || !query.at("/sink/kind").asText().equals("TABLE")
        || table.path("statement").equals(query.path("statement"));
  }

  private Stream<JsonNode> of(String prefix) {
    return entries.entrySet().stream()
        .filter(entry -> entry.getKey().startsWith(prefix))
        .map(Map.Entry::getValue);
  }

  /** Returns the statements that have created what a query reads and writes. */
  private List<String> needs(JsonNode query) {
    return Stream.concat(query.path("sources").valueStream(), Stream.of(query.path("sink")))
        .flatMap(used -> Stream.ofNullable(entries.get("source/" + used.path("name").asText())))
        .map(source -> source.path("statement").asText())
        .toList();
  }

  private static Map<String, String> appendSettings(
      StringBuilder script, Map<String, String> current, JsonNode properties) {
    Map<String, String> wanted = new TreeMap<>();
    properties.forEachEntry((name, value) -> wanted.put(name, value.asText()));
    current.keySet().stream()
        .filter(name -> !wanted.containsKey(name))
        .forEach(name -> script.append("UNSET %s;\n".formatted(literal(name))));
    wanted.forEach((name, value) -> {
      if (!value.equals(current.get(name))) {
        script.append("SET %s = %s;\n".formatted(literal(name), literal(value)));
      }
    });
    return wanted;
  }

  private static String literal(String text) {
    return "'" + text.replace("'", "''") + "'";
  }
}
