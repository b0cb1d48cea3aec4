package io.milena.sql.engine;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.sql.catalog.Rebuild;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.catalog.StoredSource;
import io.milena.sql.format.RowCodec;
import io.milena.sql.kafka.Topic;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.Translation;
import io.milena.sql.syntax.Parser;
import io.milena.sql.syntax.QueryText;
import io.milena.sql.syntax.Script;
import io.milena.sql.syntax.Statement;
import io.milena.sql.translate.Replacements;
import io.milena.sql.translate.ResultFormats;
import io.milena.sql.translate.Translator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates and replaces persistent queries. */
record QueryStatements(
    PersistentQueries persistent,
    Rebuilds rebuilds,
    SourceStatements sources,
    NewQueries queries,
    Continuations continuations) {

  /** Creates a stream or table with its query. A rebuild has only begun when this returns. */
  ObjectNode createAs(Request request, Statement.CreateAs create) throws InterruptedException {
    StoredSource existing = request.stored().sources().get(create.name().name());
    StoredQuery previous = ownQuery(request, create, false);
    StoredQuery pending = ownQuery(request, create, true);
    if (pending != null
        && pending.phase() != Rebuild.Phase.ABANDONED
        && request.isApplied(pending.statement())) {
      request.user().requireOwnership(pending.owner(), "Query " + pending.id());
      if (isPausedRecovery(pending)) {
        return Entities.unchanged(request, "Query " + pending.id(), pending.id());
      }
      return pending.sink().kind() == Definition.Kind.STREAM && request.session().isDryRun()
          ? Entities.rebuilding(request, pending)
          : rebuilding(request, pending);
    }
    if (existing != null) {
      // A crash can have separated the entries of the source and of its query.
      boolean isApplied =
          request.isApplied(existing.statement())
              && pending == null
              && (previous == null || request.isApplied(previous.statement()));
      if (isApplied || create.ifExists() == Statement.IfExists.IGNORE) {
        return Entities.unchanged(request, Entities.label(existing.definition()), null);
      }
      SourceStatements.requireReplaceable(
          request, existing, create.ifExists(), create.kind(), create.name());
    }
    Stream.concat(Stream.ofNullable(previous), Stream.ofNullable(pending))
        .forEach(query -> request.user().requireOwnership(query.owner(), "Query " + query.id()));
    return create.kind() == Definition.Kind.TABLE
        ? createTable(request, create, previous, pending)
        : createStream(request, create, previous, pending);
  }

  /** Such a rebuild changes no statement, and waiting for it would last until a RESUME. */
  private static boolean isPausedRecovery(StoredQuery rebuild) {
    return rebuild.isPaused() && rebuild.predecessor().isEmpty();
  }

  /** Returns the query that CREATE ... AS has started for a name, or its unfinished successor. */
  private static @Nullable StoredQuery ownQuery(
      Request request, Statement.CreateAs create, boolean rebuilds) {
    return request.stored().queries().values().stream()
        .filter(query -> query.sink().name().equals(create.name().name()))
        .filter(query -> !isInsert(query) && query.rebuilds() == rebuilds)
        .findFirst()
        .orElse(null);
  }

  static boolean isInsert(StoredQuery query) {
    return Script.startsWith(query.statement(), "INSERT");
  }

  private ObjectNode createTable(
      Request request,
      Statement.CreateAs create,
      @Nullable StoredQuery previous,
      @Nullable StoredQuery pending)
      throws InterruptedException {
    Translation translation = translate(request, create, PlanVersion.LATEST);
    Definition earlier = TableRebuild.earlierRows(request, create, sink(translation)).orElse(null);
    boolean hasRecords = SinkTopics.hasRecords(request.cluster(), sink(translation).topic());
    boolean hasRows =
        hasRecords
            || (previous != null && previous.sink().topic().equals(sink(translation).topic()));
    if (earlier != null && hasRows) {
      translation = ResultFormats.inherit(earlier, create, translation);
    }
    StoredQuery query = newQuery(request, create, translation);
    StoredQuery kept =
        previous == null
            ? null
            : continuations.ofTable(request, previous, query, translation).orElse(null);
    TableRebuild rebuild =
        kept == null && (previous != null || hasRows)
            ? new TableRebuild(rebuilds.staging(), request, query, previous, create.position())
            : null;
    Map<String, List<Long>> starts = Map.of();
    if (rebuild != null) {
      if (hasRows) {
        rebuild.requireReplaceable(earlier);
      }
      rebuild.requireAccess();
      starts = rebuild.startOffsets(translation);
    }
    PersistentQueries.Prepared job =
        persistent.prepare(request.user(), kept == null ? query : kept, translation);
    if (pending != null) {
      // Only a valid statement ends a rebuild, which may have changed the table by then.
      new RowCodec(query.sink(), request.cluster().schemas()).checkRegistration();
    }
    if (abandons(request, pending)) {
      ObjectNode result = createAs(request.again(sources.metastore()), create);
      return kept != null && !result.has(Entities.PENDING)
          ? Entities.replaced(request, Entities.label(kept.sink()), kept.id())
          : result;
    }
    prepareSink(request, create, translation);
    if (rebuild == null) {
      return start(request, job, kept != null);
    }
    if (!request.session().isDryRun()) {
      rebuild.begin(persistent, translation, starts);
      if (!request.stored().sources().containsKey(query.sink().name())) {
        sources.store(request, StoredSource.of(query));
      }
    }
    return rebuilding(request, query);
  }

  private ObjectNode rebuilding(Request request, StoredQuery query) {
    if (request.session().isDryRun()) {
      request.stored().queries().values().removeAll(request.writers(query.sink()));
      request.stored().queries().put(query.id(), query.in(Rebuild.Phase.DONE));
      sources.store(request, StoredSource.of(query));
    }
    return Entities.rebuilding(request, query);
  }

  private ObjectNode createStream(
      Request request,
      Statement.CreateAs create,
      @Nullable StoredQuery previous,
      @Nullable StoredQuery pending)
      throws InterruptedException {
    requireNoRecovery(pending, create.position());
    StoredSource existing = request.stored().sources().get(create.name().name());
    Translation translation = translate(request, create, versionOf(previous));
    boolean isUpgrade = false;
    if (previous != null) {
      translation = ResultFormats.inherit(previous.sink(), create, translation);
      Optional<Translation> upgraded = upgraded(request, create, previous);
      isUpgrade = upgraded.isPresent();
      translation = upgraded.orElse(translation);
    }
    Definition stream = sink(translation);
    StoredQuery query = newQuery(request, create, translation);
    if (existing != null) {
      Replacements.requireCompatible(existing.definition(), stream, create.position());
    }
    if (previous != null) {
      Map<String, String> settings = new TreeMap<>(query.properties());
      settings.putAll(previous.properties());
      query = replacement(request, previous, query, translation, create.position());
      query = isUpgrade ? query.withProperties(settings) : query;
    } else if (query.startOffsets().isEmpty()
        && SinkTopics.hasRecords(request.cluster(), stream.topic())) {
      throw new SqlException(
          create.position(),
          "Topic '%s' already has records. The query reads from the beginning, so it would repeat any rows that an earlier query has written there."
              .formatted(stream.topic()),
          "Choose another KAFKA_TOPIC, or SET 'auto.offset.reset' = 'latest'. To add the rows"
              + " nevertheless, declare a stream on the topic and use INSERT INTO ... SELECT.");
    }
    PersistentQueries.Prepared job = persistent.prepare(request.user(), query, translation);
    if (abandons(request, pending)) {
      ObjectNode result = createAs(request.again(sources.metastore()), create);
      return query.rebuilds() || result.has(Entities.PENDING)
          ? result
          : Entities.replaced(request, Entities.label(stream), query.id());
    }
    prepareSink(request, create, translation);
    return query.rebuilds() ? takeOver(request, job) : start(request, job, previous != null);
  }

  /** A stream's query that is recovered has no predecessor at which another one could continue. */
  private static void requireNoRecovery(@Nullable StoredQuery pending, Position position) {
    if (pending != null && !pending.takesOverStream()) {
      throw new SqlException(
          position,
          "Query %s is being recovered after a restore.".formatted(pending.id()),
          "Try again when SHOW QUERIES no longer lists the rebuild.");
    }
  }

  /** Ends an earlier rebuild, and returns whether the stored queries may have changed. */
  private boolean abandons(Request request, @Nullable StoredQuery pending)
      throws InterruptedException {
    if (pending == null) {
      return false;
    } else if (request.session().isDryRun()) {
      request.stored().queries().remove(pending.id());
      return false;
    }
    rebuilds.abandon(pending);
    return true;
  }

  /** Returns a query that continues a stream, either at the checkpoint or as a rebuild. */
  private StoredQuery replacement(
      Request request,
      StoredQuery previous,
      StoredQuery query,
      Translation translation,
      Position position) {
    return continuations
        .ofStream(request, previous, query, translation, position)
        .orElseGet(() ->
            new StreamRebuild(
                    request,
                    previous,
                    query,
                    translation,
                    Objects.requireNonNullElse(
                        persistent.status(previous, request.cluster()).delayMs(), 0L),
                    position)
                .successor());
  }

  private ObjectNode takeOver(Request request, PersistentQueries.Prepared job)
      throws InterruptedException {
    StoredQuery query = job.query();
    if (request.session().isDryRun()) {
      request
          .stored()
          .queries()
          .values()
          .removeIf(other -> query.predecessor().equals(Optional.of(other.uuid())));
      request.stored().queries().put(query.id(), query.in(Rebuild.Phase.DONE));
      if (!isInsert(query)) {
        sources.store(request, StoredSource.of(query));
      }
    } else {
      start(request, job);
    }
    return Entities.rebuilding(request, query);
  }

  /**
   * Returns the translation with the current rules if a statement repeats the query of an earlier
   * release, and only offsets and the same columns are needed to continue it.
   */
  private static Optional<Translation> upgraded(
      Request request, Statement.CreateAs create, StoredQuery previous) {
    if (versionOf(previous) == PlanVersion.LATEST
        || !QueryText.of(previous.statement()).equals(QueryText.of(request.text()))) {
      return Optional.empty();
    }
    return Optional.of(
            ResultFormats.inherit(
                previous.sink(), create, translate(request, create, PlanVersion.LATEST)))
        .filter(latest ->
            !latest.stateful() && sink(latest).columns().equals(previous.sink().columns()));
  }

  /** A query that continues at a checkpoint needs the rules that have written it. */
  private static PlanVersion versionOf(@Nullable StoredQuery previous) {
    return Optional.ofNullable(previous)
        .flatMap(StoredQuery::knownVersion)
        .orElse(PlanVersion.LATEST);
  }

  private static Translation translate(
      Request request, Statement.CreateAs create, PlanVersion version) {
    return Setting.applyCache(
        Translator.createAs(create, version, request.catalog()), request.session().settings());
  }

  private static Definition sink(Translation translation) {
    return requireNonNull(translation.sink()).definition();
  }

  private StoredQuery newQuery(
      Request request, Statement.CreateAs create, Translation translation) {
    Definition sink = sink(translation);
    StoredSource existing = request.stored().sources().get(sink.name());
    if (existing != null) {
      SourceStatements.requireSameTopicForReaders(
          request, existing.definition(), sink, create.position());
    }
    var _ = new RowCodec(sink, request.cluster().schemas());
    String prefix = (create.kind() == Definition.Kind.STREAM ? "CSAS_" : "CTAS_") + sink.name();
    return queries.create(
        request, NewQueries.nextId(request, prefix), translation, create.position());
  }

  private static void prepareSink(
      Request request, Statement.CreateAs create, Translation translation) {
    Optional<Topic> source =
        request.cluster().find(translation.scans().getFirst().definition().topic());
    var _ =
        SinkTopics.prepare(request, requireNonNull(translation.sink()), source, create.position());
    SinkTopics.registerSchemas(request, sink(translation));
  }

  private ObjectNode start(Request request, PersistentQueries.Prepared job, boolean continues)
      throws InterruptedException {
    StoredQuery query = job.query();
    sources.store(request, StoredSource.of(query));
    start(request, job);
    String label = Entities.label(query.sink());
    return continues
        ? Entities.replaced(request, label, query.id())
        : Entities.created(request, label + " with query " + query.id(), query.id());
  }

  private void start(Request request, PersistentQueries.Prepared job) throws InterruptedException {
    if (request.session().isDryRun()) {
      request.stored().queries().put(job.query().id(), job.query());
    } else {
      persistent.graph().awaitJoinedTables(job.query());
      persistent.start(job);
    }
  }

  ObjectNode insertInto(Request request, Statement.InsertSelect insert)
      throws InterruptedException {
    Optional<StoredQuery> applied =
        request.queries().stream()
            .filter(other ->
                request.isApplied(other.statement())
                    && other.phase() != Rebuild.Phase.ABANDONED
                    && request.stored().successor(other).isEmpty())
            .findFirst();
    if (applied.isPresent()) {
      return applied.get().rebuilds() && !isPausedRecovery(applied.get())
          ? Entities.rebuilding(request, applied.get())
          : Entities.unchanged(request, "Query " + applied.get().id(), applied.get().id());
    }
    String id =
        insert.queryId() == null
            ? NewQueries.nextId(request, "INSERTQUERY")
            : insert.queryId().toUpperCase(Locale.ROOT);
    StoredQuery previous = named(request, id, false);
    StoredQuery pending = named(request, id, true);
    requireNoRecovery(pending, insert.position());
    if (previous != null
        && (request.session().purpose() == Session.Purpose.EXECUTE
            || !isInsert(previous)
            || (request.session().applies(previous.statement())
                && !request.isApplied(previous.statement())))) {
      throw new SqlException(
          insert.position(),
          "Query " + id + " already exists.",
          "Choose another QUERY_ID, or change the query with 'bin/milena sql apply'.");
    }
    Translation translation = Translator.insertInto(insert, versionOf(previous), request.catalog());
    Definition target = requireNonNull(translation.sink()).definition();
    SinkTopics.requireWritable(request, target, insert.position());
    StoredQuery query =
        queries.create(
            request,
            previous == null ? id : NewQueries.nextId(request, id),
            translation,
            insert.position());
    if (previous != null) {
      request.user().requireOwnership(previous.owner(), "Query " + id);
      query = replacement(request, previous, query, translation, insert.position());
    } else if (request.session().purpose() != Session.Purpose.EXECUTE) {
      requireNoEarlierVersion(request, query, insert.position());
    }
    PersistentQueries.Prepared job = persistent.prepare(request.user(), query, translation);
    if (pending != null) {
      request.user().requireOwnership(pending.owner(), "Query " + pending.id());
    }
    if (abandons(request, pending)) {
      return insertInto(request.again(sources.metastore()), insert);
    }
    SinkTopics.registerSchemas(request, target);
    if (query.rebuilds()) {
      return takeOver(request, job);
    }
    start(request, job);
    return previous == null
        ? Entities.created(request, "Query " + id, id)
        : Entities.replaced(request, "Query " + query.id(), query.id());
  }

  /** Returns the query with an ID. A rebuild has a suffix, but its statement still has that ID. */
  private static @Nullable StoredQuery named(Request request, String id, boolean rebuilds) {
    return request.stored().queries().values().stream()
        .filter(query -> query.rebuilds() == rebuilds)
        .filter(query ->
            query.id().equals(id)
                || (query.id().startsWith(id + "_")
                    && Parser.parse(Script.Entry.of(query.statement()), query.types())
                        instanceof Statement.InsertSelect insert
                    && id.equalsIgnoreCase(insert.queryId())))
        .findFirst()
        .orElse(null);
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
          && isInsert(other)
          && !request.session().applies(other.statement())) {
        throw new SqlException(
            position,
            "Query %s already inserts from %s into %s with a statement that is not among the applied ones, so rows could be written twice."
                .formatted(other.id(), source, query.sink().name()),
            "To keep both queries, apply both statements together. To replace it, add WITH (QUERY_ID = '%s') after the name of the stream."
                .formatted(other.id()));
      }
    }
  }
}
