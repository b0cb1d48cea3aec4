package io.milena.sql.engine;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.catalog.StoredSource;
import io.milena.sql.catalog.StoredType;
import io.milena.sql.format.RowCodec;
import io.milena.sql.format.SchemaLookup;
import io.milena.sql.format.SchemaTypes;
import io.milena.sql.format.TopicInference;
import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.kafka.Topic;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Format;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.Scan;
import io.milena.sql.plan.Translation;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.syntax.Script;
import io.milena.sql.syntax.Statement;
import io.milena.sql.translate.Declarations;
import io.milena.sql.translate.Replacements;
import io.milena.sql.translate.Translator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;
import org.jspecify.annotations.Nullable;

/** Executes the statements that change what is stored, one at a time. */
final class Definitions {

  private static final int DECLARED_SAMPLE_RECORDS = 32;

  private final Metastore metastore;
  private final PersistentQueries persistent;
  private final TableCache tables;

  Definitions(Metastore metastore, PersistentQueries persistent, TableCache tables) {
    this.tables = tables;
    this.metastore = metastore;
    this.persistent = persistent;
  }

  synchronized ObjectNode change(Session session, String text, Statement statement)
      throws InterruptedException {
    // The definitions are read again, because another statement may have held the lock.
    Request request = new Request(session, text, session.stored(metastore));
    try {
      return switch (statement) {
        case Statement.Create create -> create(request, create);
        case Statement.CreateAs create -> createAs(request, create);
        case Statement.InsertSelect insert -> insertInto(request, insert);
        case Statement.Drop drop -> drop(request, drop);
        case Statement.CreateType create -> createType(request, create);
        case Statement.DropType drop -> dropType(request, drop);
        case Statement.ControlQuery control -> control(request, control);
        default -> throw new IllegalArgumentException(statement + " changes nothing");
      };
    } catch (InvalidPayloadException invalid) {
      throw new SqlException(
          statement.position(),
          "The columns do not suit the format: " + invalid.getMessage() + ".",
          "Change the columns, or choose another format or topic.");
    }
  }

  private ObjectNode create(Request request, Statement.Create create) {
    StoredSource existing = request.stored().sources().get(create.name().name());
    if (existing != null
        && isKept(request, existing, create.ifExists(), create.kind(), create.name())) {
      return Entities.status(request, label(existing.definition()) + " already exists.", null);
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
    if (existing != null && !writers(request, existing.definition()).isEmpty()) {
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
    if (prepareTopic(request, sink, Optional.empty(), create.position())) {
      registerSchemas(request, definition);
    }
    store(
        request,
        new StoredSource(definition, request.text(), create.readOnly(), request.user().name()));
    return created(request, label(definition), null);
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

  /** Returns whether an existing source stays as it is, and throws if it cannot be replaced. */
  private static boolean isKept(
      Request request,
      StoredSource existing,
      Statement.IfExists ifExists,
      Definition.Kind kind,
      Identifier name) {
    if (ifExists == Statement.IfExists.IGNORE || isApplied(request, existing.statement())) {
      return true;
    }
    if (ifExists == Statement.IfExists.FAIL || existing.definition().kind() != kind) {
      throw new SqlException(
          name.position(),
          label(existing.definition()) + " already exists.",
          "DROP it first, or choose another name.");
    }
    request.user().requireOwnership(existing.owner(), label(existing.definition()));
    return false;
  }

  private static boolean isApplied(Request request, String statement) {
    return request.session().purpose() != Session.Purpose.EXECUTE
        && statement.equals(request.text());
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

  private ObjectNode createAs(Request request, Statement.CreateAs create)
      throws InterruptedException {
    StoredSource existing = request.stored().sources().get(create.name().name());
    if (existing != null
        && isKept(request, existing, create.ifExists(), create.kind(), create.name())) {
      return Entities.status(request, label(existing.definition()) + " already exists.", null);
    }
    // A replacement continues in the topic and in the savepoint of its predecessor.
    PlanVersion version =
        existing == null
            ? PlanVersion.LATEST
            : writers(request, existing.definition()).stream()
                .findFirst()
                .flatMap(StoredQuery::knownVersion)
                .orElse(PlanVersion.LATEST);
    Translation translation =
        Setting.applyCache(
            Translator.createAs(create, version, request.catalog()), request.session().settings());
    Translation.Sink sink = requireNonNull(translation.sink());
    Definition definition = sink.definition();
    String prefix =
        (create.kind() == Definition.Kind.STREAM ? "CSAS_" : "CTAS_") + definition.name();
    StoredQuery query = newQuery(request, nextId(request, prefix), translation, create.position());
    if (existing != null) {
      query = replacing(request, existing.definition(), query, translation, create.position());
      requireSameTopicForReaders(request, existing.definition(), definition, create.position());
      Replacements.requireCompatible(existing.definition(), definition, create.position());
    }

    if (definition.kind() == Definition.Kind.TABLE) {
      requireEmptyTopic(request, definition, create.position());
    } else if (query.startOffsets().isEmpty() && hasEarlierRecords(request, definition)) {
      throw new SqlException(
          create.position(),
          "Topic '%s' already has records. The query reads from the beginning, so it would repeat any rows that an earlier query has written there."
              .formatted(definition.topic()),
          "Choose another KAFKA_TOPIC, or SET 'auto.offset.reset' = 'latest'. To add the rows"
              + " nevertheless, declare a stream on the topic and use INSERT INTO ... SELECT.");
    }
    var _ = new RowCodec(definition, request.cluster().schemas());
    PersistentQueries.Prepared job = persistent.prepare(request.user(), query, translation);
    Optional<Topic> source = request.cluster().find(query.sources().getFirst().topic());
    var _ = prepareTopic(request, sink, source, create.position());
    registerSchemas(request, definition);
    store(request, new StoredSource(definition, request.text(), false, request.user().name()));
    start(request, job);
    return created(request, label(definition) + " with query " + query.id(), query.id());
  }

  /** Without these permissions, the query would be created and then fail at its start. */
  private static void requireTransactions(Cluster cluster, StoredQuery query, Position position) {
    cluster.find(query.sink().topic()).ifPresent(topic -> topic.require(AclOperation.READ));
    String id = QueryRun.transactionalIdPrefix(query);
    try {
      var _ =
          StatementException.await(
              cluster.admin().describeTransactions(List.of(id)).all(), "describe a transaction");
    } catch (StatementException failure) {
      if (failure.getCause() instanceof TransactionalIdAuthorizationException) {
        throw new SqlException(
            position,
            "The query is exactly once, but you are not authorized to use the transactional IDs that begin with '%s'."
                .formatted(id.replace(query.uuid(), "")),
            "An administrator can grant Write on them with 'bin/milena acls add'. To accept"
                + " repeated rows after a crash instead, SET 'processing.guarantee' ="
                + " 'at_least_once'.");
      }
    }
  }

  /** A join can wait only for the queries of its own server. */
  private void requireLocalWriters(Request request, StoredQuery query, Position position) {
    for (Definition table : query.joinedTables()) {
      if (!Setting.toleratesErrors(query.properties())
          && request.stored().queries().values().stream()
              .anyMatch(writer ->
                  !persistent.canAwait(writer) && writer.sink().topic().equals(table.topic()))) {
        throw new SqlException(
            position,
            "A query in another process writes %s, so the join would miss the updates that it has not written yet."
                .formatted(table.name()),
            "Create both queries on one server, or accept that with SET 'errors.tolerance' ="
                + " 'all'.");
      }
    }
  }

  /** A query keeps the definitions with which it was created, so it would read the old topic. */
  private static void requireSameTopicForReaders(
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

  /** Returns whether a sink's topic has records, and no query that a new one would continue. */
  private static boolean hasEarlierRecords(Request request, Definition sink) {
    Cluster cluster = request.cluster();
    List<TopicPartition> partitions =
        cluster.find(sink.topic()).map(Topic::partitions).orElse(List.of());
    boolean continues =
        writers(request, sink).stream()
            .anyMatch(query -> query.sink().topic().equals(sink.topic()));
    return !continues
        && !partitions.isEmpty()
        && !cluster.startOffsets(partitions).equals(cluster.endOffsets(partitions));
  }

  /** A new query would never update or delete the rows that an earlier one has left in a table. */
  private static void requireEmptyTopic(Request request, Definition table, Position position) {
    if (hasEarlierRecords(request, table)) {
      throw new SqlException(
          position,
          "Topic '%s' already has records, which would remain in the table although the query has not produced them."
              .formatted(table.topic()),
          "Choose another KAFKA_TOPIC, or run 'bin/milena topics delete %s' first."
              .formatted(table.topic()));
    }
  }

  /** Lets a query continue at the offsets of the one that it replaces, which is all it can keep. */
  private static StoredQuery replacing(
      Request request,
      Definition old,
      StoredQuery query,
      Translation translation,
      Position position) {
    List<StoredQuery> writers = writers(request, old);
    if (writers.isEmpty()) {
      return query;
    }
    StoredQuery previous = writers.getFirst();
    request.user().requireOwnership(previous.owner(), "Query " + previous.id());
    if (writers.size() > 1
        || translation.stateful()
        || QueryRun.translate(previous).stateful()
        || !previous.serverId().equals(query.serverId())
        || !previous.sink().topic().equals(query.sink().topic())
        || !previous.topicIds().equals(query.topicIds())) {
      throw new SqlException(
          position,
          "Query %s cannot be replaced. Only a query without state can be, by one that reads and writes the same topics."
              .formatted(previous.id()),
          "Create the new query under another name, let its sinks write to empty targets, and then DROP %s %s. Do not reuse the topic: its readers would keep the rows that the new query does not produce."
              .formatted(old.kind(), old.name()));
    }
    return query.replacing(previous);
  }

  private ObjectNode insertInto(Request request, Statement.InsertSelect insert)
      throws InterruptedException {
    Optional<StoredQuery> applied =
        request.queries().stream()
            .filter(other -> isApplied(request, other.statement()))
            .findFirst();
    if (applied.isPresent()) {
      return Entities.status(
          request, "Query " + applied.get().id() + " already exists.", applied.get().id());
    }
    Translation translation = Translator.insertInto(insert, PlanVersion.LATEST, request.catalog());
    Definition target = requireNonNull(translation.sink()).definition();
    requireWritable(request, target, insert.position());
    String id =
        insert.queryId() == null
            ? nextId(request, "INSERTQUERY")
            : insert.queryId().toUpperCase(Locale.ROOT);
    if (request.stored().queries().containsKey(id)) {
      throw new SqlException(
          insert.position(), "Query " + id + " already exists.", "Choose another QUERY_ID.");
    }
    StoredQuery query = newQuery(request, id, translation, insert.position());
    if (request.session().purpose() != Session.Purpose.EXECUTE) {
      requireNoEarlierVersion(request, query, insert.position());
    }
    PersistentQueries.Prepared job = persistent.prepare(request.user(), query, translation);
    registerSchemas(request, target);
    start(request, job);
    return created(request, "Query " + id, id);
  }

  /**
   * An INSERT has no name, so an edited one would run beside its earlier version. That version is
   * recognized by its target and its first source, and by its absence from the applied script.
   */
  private static void requireNoEarlierVersion(
      Request request, StoredQuery query, Position position) {
    String source = query.sources().getFirst().name();
    for (StoredQuery other : request.queries()) {
      if (other.sink().name().equals(query.sink().name())
          && other.sources().getFirst().name().equals(source)
          && Script.startsWith(other.statement(), "INSERT")
          && !request.session().applies(other.statement())) {
        throw new SqlException(
            position,
            "Query %s already inserts from %s into %s with a statement that is not among the applied ones, so rows could be written twice."
                .formatted(other.id(), source, query.sink().name()),
            "To keep both queries, apply both statements together. To replace it, run TERMINATE %s, and SET 'auto.offset.reset' = 'latest' before the new statement to skip the existing records."
                .formatted(other.id()));
      }
    }
  }

  static void requireWritable(Request request, Definition target, Position position) {
    StoredSource stored = request.stored().sources().get(target.name());
    if ((stored != null && stored.isReadOnly()) || !RowCodec.isWritable(target)) {
      throw new SqlException(
          position,
          label(target) + " is read-only.",
          "Write to a stream or table that was created without SOURCE.");
    }
  }

  private static String nextId(Request request, String prefix) {
    return IntStream.iterate(request.stored().queries().size() + 1, number -> number + 1)
        .mapToObj(number -> prefix + "_" + number)
        .filter(id -> !request.stored().queries().containsKey(id))
        .filter(id -> !request.stored().unreadableQueries().contains(id))
        .findFirst()
        .orElseThrow();
  }

  private StoredQuery newQuery(
      Request request, String id, Translation translation, Position position) {
    Definition sink = requireNonNull(translation.sink()).definition();
    List<Definition> sources = translation.scans().stream().map(Scan::definition).toList();
    Map<String, String> topicIds = new TreeMap<>();
    Map<String, List<Long>> startOffsets = new TreeMap<>();
    for (Definition source : sources) {
      if (source.topic().equals(sink.topic())) {
        throw new SqlException(
            position,
            "The query would write to topic '%s', which it also reads.".formatted(sink.topic()),
            "Choose another KAFKA_TOPIC or another name.");
      }
      if (request.session().isDryRun() && request.cluster().find(source.topic()).isEmpty()) {
        continue; // An earlier statement would create the topic.
      }
      Topic topic = request.cluster().require(source.topic(), AclOperation.READ);
      topicIds.put(topic.name(), topic.id().toString());
      if (Setting.OFFSET_RESET.in(request.session().settings()).equals("latest")) {
        Map<TopicPartition, Long> ends = request.cluster().endOffsets(topic.partitions());
        startOffsets.put(
            topic.name(),
            topic.partitions().stream()
                .map(partition -> ends.getOrDefault(partition, 0L))
                .toList());
      }
    }
    request.cluster().find(sink.topic()).ifPresent(topic -> topic.require(AclOperation.WRITE));
    StoredQuery query =
        new StoredQuery(
            id,
            UUID.randomUUID().toString(),
            persistent.serverId(),
            request.user().name(),
            request.text(),
            request.catalog().resolved(),
            request.stored().customTypes(),
            sink,
            sources,
            topicIds,
            Setting.forNewQuery(request.session().settings()),
            startOffsets,
            false,
            translation.version().name());
    requireLocalWriters(request, query, position);
    if (QueryRun.isExactlyOnce(query)) {
      requireTransactions(request.cluster(), query, position);
    }
    return query;
  }

  /**
   * Creates the topic if it is missing, and returns whether it was.
   *
   * @param source the topic that provides the default number of partitions and retention
   */
  private static boolean prepareTopic(
      Request request, Translation.Sink sink, Optional<Topic> source, Position position) {
    Definition definition = sink.definition();
    Topic existing = request.cluster().find(definition.topic()).orElse(null);
    if (existing == null) {
      RowCodec.checkSchemas(definition);
      if (!request.session().isDryRun()) {
        var _ =
            request
                .cluster()
                .ensure(
                    new NewTopic(
                            definition.topic(),
                            Optional.of(
                                Objects.requireNonNullElse(
                                    sink.partitions(),
                                    source.map(Topic::partitionCount).orElse(1))),
                            Optional.ofNullable(sink.replicas()))
                        .configs(
                            topicConfig(
                                sink, source.map(request.cluster()::config).orElse(Map.of()))));
      }
      return true;
    }
    if ((sink.partitions() != null && sink.partitions() != existing.partitionCount())
        || (sink.replicas() != null && sink.replicas() != existing.replicas())) {
      throw new SqlException(
          position,
          "Topic '%s' exists with %d partitions and %d replicas."
              .formatted(existing.name(), existing.partitionCount(), existing.replicas()),
          "Remove PARTITIONS and REPLICAS, or choose another KAFKA_TOPIC.");
    }
    if (sink.retentionMs() != null
        && !sink.retentionMs()
            .toString()
            .equals(request.cluster().config(existing).get(TopicConfig.RETENTION_MS_CONFIG))) {
      throw new SqlException(
          position,
          "Topic '%s' exists with another retention.".formatted(existing.name()),
          "Change it with 'bin/milena topics alter', or remove the retention.");
    }
    return false;
  }

  private static Map<String, String> topicConfig(
      Translation.Sink sink, Map<String, String> source) {
    Map<String, String> config = new HashMap<>();
    if (sink.definition().kind() == Definition.Kind.TABLE) {
      // Old windows expire, whereas the rows of other tables remain until they are deleted.
      config.put(
          TopicConfig.CLEANUP_POLICY_CONFIG,
          sink.definition().window() == null ? "compact" : "compact,delete");
    }
    if (sink.retentionMs() != null) {
      config.put(TopicConfig.RETENTION_MS_CONFIG, sink.retentionMs().toString());
    } else if (source.containsKey(TopicConfig.RETENTION_MS_CONFIG)
        && sink.definition().kind() == Definition.Kind.STREAM) {
      // Rows keep their timestamps, so a shorter retention would delete the oldest at once.
      config.put(TopicConfig.RETENTION_MS_CONFIG, source.get(TopicConfig.RETENTION_MS_CONFIG));
    }
    return config;
  }

  private static void registerSchemas(Request request, Definition definition) {
    RowCodec codec = new RowCodec(definition, request.cluster().schemas());
    if (request.session().isDryRun()) {
      codec.checkRegistration();
    } else {
      codec.registerSchemas();
    }
  }

  private void store(Request request, StoredSource source) {
    if (request.session().isDryRun()) {
      request.stored().sources().put(source.definition().name(), source);
    } else {
      metastore.putSource(source.definition().name(), source);
    }
  }

  private void start(Request request, PersistentQueries.Prepared job) throws InterruptedException {
    if (request.session().isDryRun()) {
      request.stored().queries().put(job.query().id(), job.query());
    } else {
      persistent.graph().awaitJoinedTables(job.query());
      persistent.start(job);
    }
  }

  private static ObjectNode created(Request request, String what, @Nullable String queryId) {
    return Entities.status(request, createdMessage(request, what), queryId);
  }

  private static String createdMessage(Request request, String what) {
    return what + (request.session().isDryRun() ? " would be created." : " created.");
  }

  private ObjectNode drop(Request request, Statement.Drop drop) {
    StoredSource source = request.catalog().findStored(drop.name()).orElse(null);
    if (source == null && drop.ifExists()) {
      return Entities.status(request, drop.name() + " does not exist.", null);
    }
    if (source == null || source.definition().kind() != drop.kind()) {
      throw new SqlException(
          drop.name().position(),
          "There is no %s %s.".formatted(drop.kind(), drop.name()),
          "SHOW %sS lists them.".formatted(drop.kind()));
    }
    Definition definition = source.definition();
    request.user().requireOwnership(source.owner(), label(definition));
    List<StoredQuery> own =
        writers(request, definition).stream()
            .filter(query -> query.statement().equals(source.statement()))
            .toList();
    List<String> others =
        request.stored().queries().values().stream()
            .filter(query -> !own.contains(query))
            .filter(query ->
                Stream.concat(Stream.of(query.sink()), query.sources().stream())
                    .anyMatch(used ->
                        used.name().equals(definition.name())
                            || (drop.deleteTopic() && used.topic().equals(definition.topic()))))
            .map(StoredQuery::id)
            .toList();
    if (!others.isEmpty()) {
      throw new SqlException(
          drop.position(),
          "%s is used by %s.".formatted(label(definition), String.join(", ", others)),
          "TERMINATE these queries first.");
    }
    boolean deletesTopic = drop.deleteTopic() && checkDeletion(request, source, drop.position());
    own.forEach(persistent::terminate);
    if (deletesTopic) {
      request.cluster().delete(definition.topic());
    }
    tables.evict(definition);
    metastore.putSource(definition.name(), null);
    return Entities.status(
        request,
        "%s dropped. Topic '%s' %s."
                .formatted(
                    label(definition),
                    definition.topic(),
                    drop.deleteTopic() ? "was deleted" : "remains")
            + (drop.deleteTopic() ? deleteSubjects(request, definition) : ""),
        null);
  }

  /** Returns a sentence if the subjects remain, as they do while another schema refers to them. */
  private static String deleteSubjects(Request request, Definition definition) {
    try {
      request.cluster().deleteSubjects(definition);
      return "";
    } catch (StatementException failure) {
      return " Its schemas remain. " + failure.getMessage();
    }
  }

  /** Checks that a source's topic may be deleted, and returns whether it exists. */
  private static boolean checkDeletion(Request request, StoredSource source, Position position) {
    String topic = source.definition().topic();
    if (source.isReadOnly()
        || request.stored().sources().values().stream()
            .anyMatch(other -> !other.equals(source) && other.definition().topic().equals(topic))) {
      throw new SqlException(
          position,
          "Topic '%s' is read-only, or another stream or table uses it.".formatted(topic),
          "Remove DELETE TOPIC.");
    }
    return request
        .cluster()
        .find(topic)
        .map(found -> found.require(AclOperation.DELETE))
        .isPresent();
  }

  private static List<StoredQuery> writers(Request request, Definition definition) {
    return request.stored().queries().values().stream()
        .filter(query -> query.sink().name().equals(definition.name()))
        .toList();
  }

  private ObjectNode createType(Request request, Statement.CreateType create) {
    String name = create.name().name();
    StoredType existing = request.stored().types().get(name);
    if (existing != null) {
      boolean isApplied =
          request.session().purpose() != Session.Purpose.EXECUTE
              && existing.type().equals(create.type());
      if (!create.ifNotExists() && !isApplied) {
        throw new SqlException(
            create.name().position(), "Type " + name + " already exists.", "Run DROP TYPE first.");
      }
      return Entities.status(request, "Type " + name + " already exists.", null);
    }
    StoredType type = new StoredType(name, create.type(), request.user().name());
    if (request.session().isDryRun()) {
      request.stored().types().put(name, type);
    } else {
      metastore.putType(name, type);
    }
    return created(request, "Type " + name, null);
  }

  private ObjectNode dropType(Request request, Statement.DropType drop) {
    String name = drop.name().name();
    StoredType existing = request.stored().types().get(name);
    if (existing == null) {
      if (!drop.ifExists()) {
        throw new SqlException(
            drop.name().position(),
            "There is no type " + name + ".",
            "SHOW TYPES lists the types.");
      }
      return Entities.status(request, "Type " + name + " does not exist.", null);
    }
    request.user().requireOwnership(existing.owner(), "Type " + name);
    metastore.putType(name, null);
    return Entities.status(request, "Type " + name + " dropped.", null);
  }

  private ObjectNode control(Request request, Statement.ControlQuery control) {
    Identifier id = control.queryId();
    List<String> unreadable =
        id == null ? List.of() : id.select(request.unreadableQueries(), each -> each);
    if (control.action() == Statement.QueryAction.TERMINATE && unreadable.size() == 1) {
      metastore.putQuery(unreadable.getFirst(), null);
      return Entities.status(request, unreadable.getFirst() + " terminated.", null);
    }
    List<StoredQuery> queries =
        control.queryId() == null ? request.queries() : List.of(request.query(control.queryId()));
    for (StoredQuery query : queries) {
      if (control.action() == Statement.QueryAction.TERMINATE) {
        persistent.terminate(query);
      } else {
        if (control.action() == Statement.QueryAction.RESUME
            && Setting.toleratesErrors(request.session().settings())) {
          persistent.acceptDowntime(query);
        }
        persistent.update(query.withPaused(control.action() == Statement.QueryAction.PAUSE));
      }
    }
    String ids =
        queries.isEmpty()
            ? "No query"
            : queries.stream().map(StoredQuery::id).collect(joining(", "));
    return Entities.status(
        request, ids + " " + control.action().name().toLowerCase(Locale.ROOT) + "d.", null);
  }

  private static String label(Definition definition) {
    return (definition.kind() == Definition.Kind.STREAM ? "Stream " : "Table ") + definition.name();
  }
}
