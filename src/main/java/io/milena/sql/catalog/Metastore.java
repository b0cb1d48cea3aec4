package io.milena.sql.catalog;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import io.milena.sql.http.QueryPositions;
import io.milena.sql.http.SqlRelayApi;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.MaterializedTable;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.Topic;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Format;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.syntax.Parser;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores what users have defined in a compacted topic with one partition. A key is {@code
 * source/NAME}, {@code type/NAME}, {@code query/ID}, {@code position/UUID}, {@code backup/UUID},
 * {@code dropped/TOPIC} or {@code server/ID}, and a value is JSON with a {@code version}. The topic
 * is created by the first write. This class is thread-safe.
 */
public final class Metastore implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Metastore.class);
  private static final int VERSION = 0;
  private static final int ENTRIES_MAX = 10_000;
  private static final int REPLICAS = 3;
  private static final String SOURCE = "source/";
  private static final String TYPE = "type/";
  private static final String QUERY = "query/";
  private static final String DROPPED = "dropped/";
  private static final String SERVER = "server/";
  private static final String BACKUP = "backup/";

  private static final JsonMapper JSON =
      JsonMapper.builder()
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .addModule(
              new SimpleModule()
                  .addSerializer(SqlType.class, ToStringSerializer.instance)
                  .addDeserializer(SqlType.class, new TypeDeserializer()))
          .build();

  /**
   * The content of the store at one moment. The maps are sorted by name.
   *
   * @param servers the process that has most recently claimed each data directory, by server ID
   * @param backups the newest backup of each query, by its UUID
   * @param unreadable the keys of the entries that this release cannot read
   */
  public record Snapshot(
      Map<String, StoredSource> sources,
      Map<String, StoredType> types,
      Map<String, StoredQuery> queries,
      Map<String, DroppedTable> dropped,
      Map<String, StoredServer> servers,
      Map<String, StoredBackup> backups,
      Set<String> unreadable) {

    private static Snapshot empty() {
      return new Snapshot(
          new TreeMap<>(),
          new TreeMap<>(),
          new TreeMap<>(),
          new TreeMap<>(),
          new TreeMap<>(),
          new TreeMap<>(),
          new TreeSet<>());
    }

    /** Returns a copy that the caller may change. */
    public Snapshot copy() {
      return new Snapshot(
          new TreeMap<>(sources),
          new TreeMap<>(types),
          new TreeMap<>(queries),
          dropped,
          servers,
          backups,
          unreadable);
    }

    /** Returns the query with a UUID. */
    public Optional<StoredQuery> query(String uuid) {
      return queries.values().stream().filter(query -> query.uuid().equals(uuid)).findFirst();
    }

    /** Returns the unfinished rebuild that replaces a query. */
    public Optional<StoredQuery> successor(StoredQuery query) {
      return queries.values().stream()
          .filter(
              other -> other.rebuilds() && other.predecessor().equals(Optional.of(query.uuid())))
          .findFirst();
    }

    /** Returns the names of the streams and tables whose entries cannot be read. */
    public List<String> unreadableSources() {
      return unreadable(SOURCE);
    }

    /** Returns the IDs of the queries whose entries cannot be read. */
    public List<String> unreadableQueries() {
      return unreadable(QUERY);
    }

    private List<String> unreadable(String prefix) {
      return unreadable.stream()
          .filter(key -> key.startsWith(prefix))
          .map(key -> key.substring(prefix.length()))
          .toList();
    }

    /** Returns the custom types as the parser needs them. */
    public Map<String, SqlType> customTypes() {
      return types.values().stream().collect(Collectors.toMap(StoredType::name, StoredType::type));
    }
  }

  private final Cluster cluster;
  private final Definition definition;
  private @Nullable MaterializedTable table;
  private Uuid topicId = Uuid.ZERO_UUID;
  private List<List<@Nullable Object>> parsedRows = List.of();
  private Snapshot snapshot = Snapshot.empty();

  /** Creates the store of a service, which accesses its topic with the server's own permissions. */
  public Metastore(Cluster cluster, String serviceId) {
    this.cluster = cluster;
    this.definition =
        new Definition(
            "METASTORE",
            Definition.Kind.TABLE,
            topic(serviceId),
            List.of(
                Column.key("KEY", SqlType.Primitive.STRING),
                Column.value("VALUE", SqlType.Primitive.STRING)),
            Format.KAFKA,
            Format.KAFKA,
            Map.of(),
            null,
            null);
  }

  /** Returns the name of a service's topic. */
  public static String topic(String serviceId) {
    return SqlRelayApi.topic(serviceId);
  }

  /** Returns the current content, including the writes of other servers. */
  public synchronized Snapshot read() {
    Optional<Topic> topic = cluster.find(definition.topic());
    if (topic.isPresent() && !topic.get().id().equals(topicId)) {
      close();
      table = new MaterializedTable(cluster, definition, topic.get(), _ -> {});
      topicId = topic.get().id();
    }
    List<List<@Nullable Object>> rows = List.of();
    if (topic.isPresent() && table != null) {
      table.refresh();
      rows = table.rows();
    }
    if (!rows.equals(parsedRows)) {
      snapshot = parse(rows);
      parsedRows = rows;
    }
    return snapshot;
  }

  /** An entry that cannot be read affects only the source or query that it describes. */
  private Snapshot parse(List<List<@Nullable Object>> rows) {
    Snapshot parsed = Snapshot.empty();
    for (List<@Nullable Object> row : rows) {
      String key = String.valueOf(row.get(0));
      try {
        JsonNode value = JSON.readTree(String.valueOf(row.get(1)));
        if (value.path("version").asInt(-1) != VERSION) {
          throw new IOException(
              "its version is " + value.path("version") + " instead of " + VERSION);
        }
        String name = key.substring(key.indexOf('/') + 1);
        switch (key.substring(0, key.indexOf('/') + 1)) {
          case SOURCE -> parsed.sources().put(name, JSON.treeToValue(value, StoredSource.class));
          case TYPE -> parsed.types().put(name, JSON.treeToValue(value, StoredType.class));
          case QUERY -> parsed.queries().put(name, JSON.treeToValue(value, StoredQuery.class));
          case DROPPED -> parsed.dropped().put(name, JSON.treeToValue(value, DroppedTable.class));
          case SERVER -> parsed.servers().put(name, JSON.treeToValue(value, StoredServer.class));
          case BACKUP -> parsed.backups().put(name, JSON.treeToValue(value, StoredBackup.class));
          case QueryPositions.KEY -> {} // Only the nodes read them.
          default -> throw new IOException("its kind is unknown");
        }
      } catch (IOException | SqlException unreadable) {
        parsed.unreadable().add(key);
        if (!snapshot.unreadable().contains(key)) {
          LOG.warn(
              "Ignoring the entry {} of topic {}: {}",
              key,
              definition.topic(),
              unreadable.getMessage());
        }
      }
    }
    return parsed;
  }

  /** Stores a source, or removes it if {@code source} is null. */
  public void putSource(String name, @Nullable StoredSource source) {
    write(SOURCE + name, source);
  }

  /** Stores a type, or removes it if {@code type} is null. */
  public void putType(String name, @Nullable StoredType type) {
    write(TYPE + name, type);
  }

  /** Stores a query, or removes it if {@code query} is null. */
  public void putQuery(String id, @Nullable StoredQuery query) {
    write(QUERY + id, query);
  }

  /** Stores the table whose rows remain in a topic, or removes it if {@code table} is null. */
  public void putDropped(String topic, @Nullable DroppedTable table) {
    write(DROPPED + topic, table);
  }

  /** Stores the positions of a query. */
  public void putPositions(StoredQuery query, QueryPositions positions) {
    write(QueryPositions.KEY + query.uuid(), positions);
  }

  /** Stores the newest backup of a query. */
  public void putBackup(StoredQuery query, StoredBackup backup) {
    write(BACKUP + query.uuid(), backup);
  }

  /** Removes the entries about the checkpoints of a query that no longer exists. */
  public void forgetCheckpoints(StoredQuery query) {
    write(QueryPositions.KEY + query.uuid(), null);
    if (read().backups().containsKey(query.uuid())) {
      write(BACKUP + query.uuid(), null);
    }
  }

  /** Returns the ID of the cluster that has the topic. */
  public String clusterId() {
    return cluster.id();
  }

  /** Stores the process that uses a data directory. */
  public void putServer(String id, StoredServer server) {
    write(SERVER + id, server);
  }

  private synchronized void write(String key, @Nullable Record value) {
    if (value != null
        && parsedRows.size() >= ENTRIES_MAX
        && parsedRows.stream().noneMatch(row -> key.equals(row.getFirst()))) {
      throw new StatementException(
          "There are already %d streams, tables, types and queries, which is the maximum. DROP some first."
              .formatted(ENTRIES_MAX));
    }
    if (cluster.find(definition.topic()).isEmpty()) {
      createTopic();
    }
    byte[] json = value == null ? null : Utils.utf8(toJson(value));
    cluster.write(List.of(new ProducerRecord<>(definition.topic(), Utils.utf8(key), json)));
  }

  /**
   * Every statement needs this topic, so it gets three replicas whatever the default is. In a
   * smaller cluster it requests none, and therefore gains replicas as brokers join.
   */
  private void createTopic() {
    int nodes =
        StatementException.await(cluster.admin().describeCluster().nodes(), "describe the cluster")
            .size();
    var _ =
        cluster.ensure(
            new NewTopic(
                    definition.topic(),
                    Optional.of(1),
                    nodes < REPLICAS ? Optional.empty() : Optional.of((short) REPLICAS))
                .configs(
                    Map.of(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_COMPACT)));
  }

  /** Returns the stored form of a source, a type or a query. */
  public static String toJson(Record value) {
    return JSON.<ObjectNode>valueToTree(value).put("version", VERSION).toString();
  }

  /** Parses the stored form of a query. */
  public static StoredQuery parseQuery(String json) throws IOException {
    return JSON.readValue(json, StoredQuery.class);
  }

  @Override
  public synchronized void close() {
    if (table != null) {
      table.close();
      table = null;
    }
  }

  private static final class TypeDeserializer extends JsonDeserializer<SqlType> {
    @Override
    public SqlType deserialize(JsonParser json, DeserializationContext context) throws IOException {
      return Parser.parseType(json.getText());
    }
  }
}
