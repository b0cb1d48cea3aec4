package io.milena.sql.engine;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.catalog.StoredType;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.model.SqlException;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.syntax.Statement;
import java.util.List;
import java.util.Locale;

/** Executes the statements that change what is stored, one at a time. */
final class Definitions {

  private final Metastore metastore;
  private final PersistentQueries persistent;
  private final Rebuilds rebuilds;
  private final SourceStatements sources;
  private final QueryStatements queries;
  private final Drops drops;

  Definitions(
      Metastore metastore,
      PersistentQueries persistent,
      Rebuilds rebuilds,
      TableCache tables,
      Descriptions descriptions) {
    this.metastore = metastore;
    this.persistent = persistent;
    this.rebuilds = rebuilds;
    this.sources = new SourceStatements(metastore);
    this.queries =
        new QueryStatements(
            persistent,
            rebuilds,
            sources,
            new NewQueries(persistent),
            new Continuations(persistent, descriptions));
    this.drops = new Drops(metastore, rebuilds, tables);
  }

  /**
   * Executes a statement. If it begins a rebuild, it waits for that as long as its request may. The
   * rest of an applied script is left to a later request, because it can need the new columns.
   */
  ObjectNode change(Session session, String text, Statement statement) throws InterruptedException {
    if (session.isDeferred()) {
      return Entities.deferred(new Request(session, text, session.stored(metastore)));
    }
    ObjectNode result = execute(session, text, statement);
    if (!result.has(Entities.PENDING)) {
      return result;
    }
    Request request = new Request(session, text, session.stored(metastore));
    StoredQuery query =
        request.stored().queries().get(result.at("/commandStatus/queryId").asText());
    if (query != null && rebuilds.await(query, session.deadlineNanos(), request.cluster())) {
      return Entities.rebuilt(request, query);
    }
    session.deferRest();
    return result;
  }

  private synchronized ObjectNode execute(Session session, String text, Statement statement)
      throws InterruptedException {
    persistent.awaitFirstCheck();
    // The definitions are read again, because another statement may have held the lock.
    Request request = new Request(session, text, session.stored(metastore));
    try {
      return switch (statement) {
        case Statement.Create create -> sources.create(request, create);
        case Statement.CreateAs create -> queries.createAs(request, create);
        case Statement.InsertSelect insert -> queries.insertInto(request, insert);
        case Statement.Drop drop -> drops.drop(request, drop);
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
      return Entities.unchanged(request, "Type " + name, null);
    }
    StoredType type = new StoredType(name, create.type(), request.user().name());
    if (request.session().isDryRun()) {
      request.stored().types().put(name, type);
    } else {
      metastore.putType(name, type);
    }
    return Entities.created(request, "Type " + name, null);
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

  private ObjectNode control(Request request, Statement.ControlQuery control)
      throws InterruptedException {
    Identifier id = control.queryId();
    List<String> unreadable =
        id == null ? List.of() : id.select(request.unreadableQueries(), each -> each);
    if (control.action() == Statement.QueryAction.TERMINATE && unreadable.size() == 1) {
      metastore.putQuery(unreadable.getFirst(), null);
      return Entities.status(request, unreadable.getFirst() + " terminated.", null);
    }
    List<StoredQuery> selected =
        control.queryId() == null ? request.queries() : List.of(request.query(control.queryId()));
    for (StoredQuery query : selected) {
      if (control.action() == Statement.QueryAction.TERMINATE) {
        rebuilds.terminate(query);
      } else {
        if (control.action() == Statement.QueryAction.RESUME
            && Setting.toleratesErrors(request.session().settings())) {
          persistent.acceptDowntime(query);
        }
        rebuilds.setPaused(query, control.action() == Statement.QueryAction.PAUSE);
      }
    }
    String ids =
        selected.isEmpty()
            ? "No query"
            : selected.stream().map(StoredQuery::id).collect(joining(", "));
    return Entities.status(
        request, ids + " " + control.action().name().toLowerCase(Locale.ROOT) + "d.", null);
  }
}
