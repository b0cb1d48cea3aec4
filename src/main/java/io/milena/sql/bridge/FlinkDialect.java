package io.milena.sql.bridge;

import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Names;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.plan.ChangeTime;
import io.milena.sql.plan.Mode;
import io.milena.sql.plan.Scan;
import io.milena.sql.plan.Translation;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.syntax.Script;
import io.milena.sql.translate.Catalog;
import io.milena.sql.translate.Translator;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.calcite.config.Lex;
import org.apache.calcite.sql.SqlCall;
import org.apache.calcite.sql.SqlDataTypeSpec;
import org.apache.calcite.sql.SqlFunction;
import org.apache.calcite.sql.SqlIdentifier;
import org.apache.calcite.sql.SqlIntervalQualifier;
import org.apache.calcite.sql.SqlJoin;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlLiteral;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.SqlNodeList;
import org.apache.calcite.sql.SqlNumericLiteral;
import org.apache.calcite.sql.SqlOrderBy;
import org.apache.calcite.sql.SqlSelect;
import org.apache.calcite.sql.SqlWithItem;
import org.apache.calcite.sql.parser.SqlParseException;
import org.apache.calcite.sql.parser.SqlParser;
import org.apache.calcite.sql.parser.SqlParserPos;
import org.apache.flink.sql.parser.impl.FlinkSqlParserImpl;
import org.apache.flink.sql.parser.validate.FlinkSqlConformance;
import org.apache.flink.table.catalog.ResolvedSchema;
import org.jspecify.annotations.Nullable;

/**
 * Admits a query in Flink's own dialect. Flink loads the classes that a statement names while it
 * validates the statement, so {@link FlinkAllowlist} is applied to the syntax tree before that.
 */
public final class FlinkDialect {
  /** How late a record can be for the windows and joins of a streaming query. */
  private static final long WATERMARK_DELAY_MS = 5000;

  private static final int MAX_DEPTH = 200;

  /** The settings with which Flink parses the same text later. */
  private static final SqlParser.Config PARSER =
      SqlParser.config()
          .withParserFactory(FlinkSqlParserImpl.FACTORY)
          .withConformance(FlinkSqlConformance.DEFAULT)
          .withLex(Lex.JAVA)
          .withIdentifierMaxLength(256);

  private final Script.Entry entry;
  private final Map<String, Identifier> tables = new LinkedHashMap<>();
  private final Set<String> lookedUp = new HashSet<>();
  private final Set<String> commonTables = new HashSet<>();

  private FlinkDialect(Script.Entry entry) {
    this.entry = entry;
  }

  /**
   * Checks a query, and returns it unchanged with the scans that it needs.
   *
   * @param mode {@link Mode#ONE_SHOT} or {@link Mode#PUSH}
   * @param validator has Flink validate a translation without columns, and returns its schema
   * @throws SqlException if the query is invalid or not allowed
   */
  public static Translation translate(
      Script.Entry entry,
      Mode mode,
      Catalog catalog,
      Function<Translation, ResolvedSchema> validator) {
    FlinkDialect dialect = new FlinkDialect(entry);
    SqlNode query = dialect.parse();
    if (!query.isA(SqlKind.QUERY)) {
      throw dialect.error(
          query, "Only queries can use Flink's dialect.", "Run SET 'sql.dialect' = 'ksql'.");
    }
    dialect.check(query, 0);
    List<Scan> scans = new ArrayList<>();
    dialect.tables.values().forEach(name -> scans.add(dialect.scan(name, mode, catalog)));
    Function<List<Column>, Translation> withColumns =
        columns ->
            new Translation(
                mode,
                entry.text(),
                scans,
                Map.of(),
                true,
                output(query, mode, columns),
                null,
                null);
    return withColumns.apply(dialect.columns(validator.apply(withColumns.apply(List.of()))));
  }

  /** The key of an updated row is unknown, so a retraction is reported with all its values. */
  private static Translation.Output output(SqlNode query, Mode mode, List<Column> columns) {
    // Flink does not end a streaming job at its LIMIT. With ORDER BY, the rows keep changing.
    Long limit =
        (query instanceof SqlOrderBy order
                && order.orderList.isEmpty()
                && order.fetch instanceof SqlNumericLiteral fetch)
            ? Long.valueOf(fetch.longValue(false))
            : null;
    List<Integer> all = IntStream.range(0, columns.size()).boxed().toList();
    return new Translation.Output(
        columns,
        columns.size(),
        mode == Mode.PUSH,
        all,
        limit,
        Translation.Buffering.NONE,
        ChangeTime.OWN);
  }

  private SqlNode parse() {
    try {
      return SqlParser.create(entry.text(), PARSER).parseStmt();
    } catch (SqlParseException e) {
      String problem = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
      throw new SqlException(
          position(e.getPos()),
          e.getCause() instanceof StackOverflowError
              ? "The statement is nested too deeply."
              : problem.replaceFirst(" at line .*", "."),
          "Check Flink's syntax, or run SET 'sql.dialect' = 'ksql'.");
    }
  }

  private void check(@Nullable SqlNode node, int depth) {
    if (node != null && depth > MAX_DEPTH) {
      throw error(node, "The statement is nested too deeply.", "Simplify it.");
    }
    switch (node) {
      case null -> {}
      case SqlLiteral _, SqlIdentifier _, SqlIntervalQualifier _ -> {}
      case SqlNodeList list -> list.forEach(element -> check(element, depth + 1));
      case SqlDataTypeSpec type when FlinkAllowlist.allows(type.getTypeNameSpec()) -> {}
      case SqlCall call -> {
        checkOperator(call);
        findTables(call);
        call.getOperandList().forEach(operand -> check(operand, depth + 1));
      }
      default ->
          throw notAllowed(node, node instanceof SqlDataTypeSpec ? "This type" : "This syntax");
    }
  }

  private void checkOperator(SqlCall call) {
    String name = call.getOperator().getName().toUpperCase(Locale.ROOT);
    if (call.getOperator() instanceof SqlFunction function
        && !FlinkAllowlist.SYNTAX.contains(call.getKind())) {
      SqlIdentifier qualified = function.getSqlIdentifier();
      if (!FlinkAllowlist.FUNCTIONS.contains(name)
          || (qualified != null && !qualified.isSimple())) {
        throw notAllowed(call, "The function " + name);
      }
    } else if (!FlinkAllowlist.SYNTAX.contains(call.getKind())
        && !FlinkAllowlist.OPERATORS.contains(name)) {
      throw notAllowed(
          call,
          call.getKind() == SqlKind.HINT || call.getKind() == SqlKind.TABLE_REF ? "A hint" : name);
    }
  }

  private void findTables(SqlCall call) {
    switch (call) {
      case SqlWithItem item -> commonTables.add(item.name.getSimple());
      case SqlSelect select -> addTable(select.getFrom(), false);
      case SqlJoin join -> {
        addTable(join.getLeft(), false);
        addTable(join.getRight(), false);
      }
      default -> {
        if (call.isA(Set.of(SqlKind.EXPLICIT_TABLE, SqlKind.SNAPSHOT, SqlKind.MATCH_RECOGNIZE))) {
          addTable(call.operand(0), call.getKind() == SqlKind.SNAPSHOT);
        }
      }
    }
  }

  private void addTable(@Nullable SqlNode node, boolean isLookup) {
    if (node instanceof SqlCall aliased && aliased.getKind() == SqlKind.AS) {
      addTable(aliased.operand(0), isLookup);
    } else if (node instanceof SqlIdentifier name && !name.isSimple()) {
      throw error(
          name, "A table has no catalog or database.", "Put a name with dots in backticks.");
    } else if (node instanceof SqlIdentifier name && !commonTables.contains(name.getSimple())) {
      tables.putIfAbsent(
          name.getSimple(),
          new Identifier(
              position(name.getParserPosition()), name.getSimple(), name.isComponentQuoted(0)));
      if (isLookup) {
        lookedUp.add(name.getSimple());
      }
    }
  }

  /** The name of a table is resolved as in ksqlDB's dialect, so that a stream hides its topic. */
  private Scan scan(Identifier identifier, Mode mode, Catalog catalog) {
    String name = identifier.text();
    Definition definition = Translator.find(identifier, catalog);
    if (definition.kind() == Definition.Kind.STREAM) {
      return new Scan(name, definition, Scan.Kind.RECORDS, WATERMARK_DELAY_MS);
    }
    Scan.Kind kind = mode == Mode.ONE_SHOT ? Scan.Kind.SNAPSHOT : Scan.Kind.CHANGELOG;
    return new Scan(name, definition, lookedUp.contains(name) ? Scan.Kind.LOOKUP : kind, null);
  }

  private List<Column> columns(ResolvedSchema schema) {
    List<Column> columns = new ArrayList<>();
    for (var column : schema.getColumns()) {
      SqlType type = FlinkTypes.toSqlType(column.getDataType().getLogicalType());
      if (type == null) {
        throw new SqlException(
            entry.start(),
            "The column "
                + Names.quote(column.getName())
                + " has the type "
                + column.getDataType()
                + ", which cannot be returned.",
            "Convert it with CAST.");
      }
      columns.add(Column.value(column.getName(), type));
    }
    return columns;
  }

  private SqlException notAllowed(SqlNode node, String subject) {
    return error(
        node,
        subject + " is not allowed.",
        "docs/reference/sql.md lists what Flink's dialect can use.");
  }

  private SqlException error(SqlNode node, String problem, String suggestion) {
    return new SqlException(position(node.getParserPosition()), problem, suggestion);
  }

  /** Converts a position in the statement to one in its script. */
  private Position position(@Nullable SqlParserPos relative) {
    Position start = entry.start();
    if (relative == null || relative.getLineNum() < 1) {
      return start;
    }
    int indent = relative.getLineNum() == 1 ? start.column() - 1 : 0;
    return new Position(start.line() + relative.getLineNum() - 1, indent + relative.getColumnNum());
  }
}
