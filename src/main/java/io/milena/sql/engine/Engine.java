package io.milena.sql.engine;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.embedded.EmbeddedFlink;
import io.milena.sql.format.RowCodec;
import io.milena.sql.http.QueryHealth;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.model.Definition;
import io.milena.sql.model.SqlException;
import io.milena.sql.syntax.Parser;
import io.milena.sql.syntax.Script;
import io.milena.sql.syntax.Statement;
import io.milena.sql.translate.Inserts;
import io.milena.sql.translate.Translator;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

/**
 * Executes the statements of all sessions. Its methods throw {@link SqlException} if a statement is
 * invalid, and {@link StatementException} if it fails. This class is thread-safe.
 */
public final class Engine implements AutoCloseable {

  private final Metastore metastore;
  private final PersistentQueries persistent;
  private final Rebuilds rebuilds;
  private final QueryBackups backups;
  private final ClientQueries queries;
  private final Definitions definitions;
  private final Descriptions descriptions;

  /**
   * Creates the engine, and resumes the persistent queries in the background.
   *
   * @param users returns the owner of a persistent query, given the name
   * @param onFatalError is called if Flink can no longer run jobs
   */
  public Engine(
      EmbeddedFlink flink,
      Metastore metastore,
      Function<String, User> users,
      QueryHost host,
      Runnable onFatalError) {
    TableCache tables = new TableCache(Runtime.getRuntime().maxMemory() * 2 / 5);
    this.metastore = metastore;
    this.persistent = new PersistentQueries(host, metastore, tables, users, onFatalError);
    this.queries = new ClientQueries(flink, tables, persistent);
    this.descriptions = new Descriptions(tables, persistent);
    this.rebuilds = new Rebuilds(metastore, persistent, tables, users);
    this.backups = new QueryBackups(host, metastore, persistent, users);
    this.definitions = new Definitions(metastore, persistent, rebuilds, tables, descriptions);
  }

  /** Executes a statement that returns no rows, and returns its result, if it has one. */
  public Optional<ObjectNode> execute(Session session, Script.Entry entry)
      throws InterruptedException {
    Script.Entry substituted = Script.substitute(entry, session.variables());
    Request request = new Request(session, substituted.text(), session.stored(metastore));
    Statement statement = Parser.parse(substituted, request.stored().customTypes());
    checkPurpose(session, statement);
    try {
      return Optional.ofNullable(execute(request, statement));
    } catch (OutOfMemoryError exhausted) {
      throw new StatementException(StatementException.OUT_OF_MEMORY, exhausted);
    }
  }

  private static void checkPurpose(Session session, Statement statement) {
    boolean isDeclarative =
        switch (statement) {
          case Statement.Create _,
              Statement.CreateAs _,
              Statement.InsertSelect _,
              Statement.CreateType _,
              Statement.SetProperty _,
              Statement.Define _ ->
              true;
          default -> false;
        };
    if (!isDeclarative && session.purpose() != Session.Purpose.EXECUTE) {
      throw new SqlException(
          statement.position(),
          "Only CREATE, INSERT INTO ... SELECT, SET and DEFINE can be applied.",
          "Run other statements with --file.");
    }
  }

  private @Nullable ObjectNode execute(Request request, Statement statement)
      throws InterruptedException {
    return switch (statement) {
      case Statement.Select _, Statement.Print _ ->
          throw new SqlException(
              statement.position(),
              "This statement returns rows.",
              "Send it alone to /query or /query-stream.");
      case Statement.RunScript _ ->
          throw new SqlException(
              statement.position(),
              "The server does not read files.",
              "Run the script with 'bin/milena sql --file'.");
      case Statement.SetProperty set ->
          Entities.status(request, request.session().set(set.name(), set.value()), null)
              .put("property", Setting.named(set.name()).key());
      case Statement.Define define -> {
        request.session().variables().compute(define.name(), (_, _) -> define.value());
        yield null;
      }
      case Statement.InsertValues insert -> {
        insert(request, insert);
        yield null;
      }
      case Statement.AlterQuery alter -> {
        StoredQuery query = request.query(alter.queryId());
        yield Entities.status(request, rebuilds.move(query, alter.name(), alter.value()), null);
      }
      case Statement.Show show -> descriptions.show(request, show);
      case Statement.Describe describe -> descriptions.describe(request, describe);
      case Statement.DescribeFunction describe ->
          Descriptions.describeFunction(request, describe.name());
      case Statement.Explain explain -> descriptions.explain(request, explain.statement());
      case Statement.ExplainQuery explain ->
          descriptions.explain(request, request.query(explain.queryId()));
      default -> definitions.change(request.session(), request.text(), statement);
    };
  }

  /**
   * Inserts rows, but none if one of them is invalid.
   *
   * @param target the name of a stream or a table, which may be in backticks
   * @param rows JSON objects whose field names are columns
   */
  public void insert(Session session, String target, List<JsonNode> rows)
      throws InterruptedException {
    Request request = new Request(session, "", metastore.read());
    insert(request, JsonInserts.statement(request, target, rows));
  }

  private void insert(Request request, Statement.InsertValues insert) throws InterruptedException {
    Definition target = request.definition(insert.target());
    SinkTopics.requireWritable(request, target, insert.position());
    var _ = request.cluster().require(target.topic(), AclOperation.WRITE);
    for (QueryRun run : persistent.graph().downstream(target.topic())) {
      persistent.graph().awaitJoinedTables(run.query());
    }
    if (target.kind() == Definition.Kind.TABLE) {
      persistent.beforeInsert(target.topic());
    }
    try {
      RowCodec codec = new RowCodec(target, request.cluster().schemas());
      request
          .cluster()
          .write(
              Inserts.rows(insert, target, System.currentTimeMillis()).stream()
                  .map(row -> codec.encode(row, false))
                  .toList());
    } catch (InvalidPayloadException invalid) {
      throw new SqlException(
          insert.position(),
          "The row cannot be written: " + invalid.getMessage() + ".",
          "Check it with DESCRIBE " + insert.target() + ".");
    }
    persistent.graph().onWrite(target.topic());
  }

  /** Runs a SELECT or PRINT until it is complete, it is closed, or its client leaves. */
  public void query(Session session, Script.Entry entry, RowSink sink)
      throws IOException, InterruptedException {
    try {
      select(session, entry, sink);
    } catch (OutOfMemoryError exhausted) {
      throw new StatementException(StatementException.OUT_OF_MEMORY, exhausted);
    }
  }

  private void select(Session session, Script.Entry entry, RowSink sink)
      throws IOException, InterruptedException {
    Script.Entry substituted = Script.substitute(entry, session.variables());
    Request request = new Request(session, substituted.text(), metastore.read());
    switch (Parser.parse(substituted, request.stored().customTypes())) {
      case Statement.Select select ->
          queries.select(
              request,
              Setting.applyCache(
                  Translator.select(select.query(), request.catalog()), session.settings()),
              sink);
      case Statement.Print print -> queries.print(request, print, sink);
      case Statement other ->
          throw new SqlException(
              other.position(), "This statement returns no rows.", "Send it to /ksql.");
    }
  }

  /** Returns the health of this server's persistent queries for all users. */
  public List<QueryHealth> health() {
    return persistent.health();
  }

  /** Stops a SELECT or PRINT of a user. Returns whether it was running. */
  public boolean closeQuery(User user, String queryId) {
    return queries.close(user, queryId);
  }

  /** Stops the persistent queries with savepoints. */
  @Override
  public void close() {
    backups.close();
    rebuilds.close();
    persistent.close();
  }
}
