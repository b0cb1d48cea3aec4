package io.milena.sql.engine;

import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Position;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.Routine;
import io.milena.sql.plan.Scan;
import io.milena.sql.plan.Translation;
import io.milena.sql.syntax.QueryText;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Decides whether a changed statement can continue at the checkpoint of its query. */
record Continuations(PersistentQueries persistent, Descriptions descriptions) {

  /**
   * Returns the query of a table with a new text, if that has the same result. The state of any
   * other change may be valid too, but the rows in the topic are not.
   */
  Optional<StoredQuery> ofTable(
      Request request, StoredQuery previous, StoredQuery query, Translation translation) {
    boolean isIntact =
        previous.knownVersion().equals(Optional.of(PlanVersion.LATEST))
            && persistent.isLocal(previous)
            && request.cluster().find(previous.sink().topic()).isPresent()
            && persistent.status(previous, request.cluster()).state() != QueryStatus.State.ERROR;
    return isIntact && !asksForRebuild(request, previous, query)
        ? reworded(previous, query, translation)
        : Optional.empty();
  }

  /** An applied file is the same for every user, so only a single statement can request one. */
  private static boolean asksForRebuild(Request request, StoredQuery previous, StoredQuery query) {
    return request.session().purpose() == Session.Purpose.EXECUTE
        && (Boolean.parseBoolean(Setting.PARTIAL_HISTORY.in(request.session().settings()))
            || !previous
                .withoutPlacement()
                .properties()
                .equals(query.withoutPlacement().properties()));
  }

  /** The query keeps its definitions, because inferred ones change with the unused fields. */
  private static Optional<StoredQuery> reworded(
      StoredQuery previous, StoredQuery query, Translation translation) {
    if (!QueryText.of(previous.statement()).equals(QueryText.of(query.statement()))
        || !previous.sink().equals(query.sink())
        || !previous.topicIds().equals(query.topicIds())
        || !Objects.equals(previous.planVersion(), query.planVersion())
        || !query.types().entrySet().containsAll(previous.types().entrySet())) {
      return Optional.empty();
    }
    StoredQuery reworded = previous.withStatement(query.statement());
    try {
      Translation before = QueryRun.translate(previous);
      return QueryRun.translate(reworded).sql().equals(before.sql())
              && inputs(before).equals(inputs(translation))
          ? Optional.of(reworded)
          : Optional.empty();
    } catch (StatementException _) {
      return Optional.empty();
    }
  }

  /** Returns what a query reads. */
  private static List<?> inputs(Translation query) {
    return query.scans().stream()
        .map(scan -> {
          Definition source = scan.definition();
          return List.of(
              List.of(scan.kind(), source.topic(), source.keyFormat(), source.valueFormat()),
              Optional.ofNullable(source.timestamp()),
              Optional.ofNullable(source.window()),
              scan.used().stream().sorted().map(source.scannedColumns()::get).toList());
        })
        .toList();
  }

  /**
   * Returns a query that continues a stream at the checkpoint of its predecessor, or empty if it
   * needs a {@link StreamRebuild}.
   */
  Optional<StoredQuery> ofStream(
      Request request,
      StoredQuery previous,
      StoredQuery query,
      Translation translation,
      Position position) {
    boolean isDrafted =
        request.session().isDryRun()
            && persistent.status(previous, request.cluster()).state() == QueryStatus.State.STARTING;
    if (!isDrafted && !persistent.isLocal(previous)) {
      throw StreamRebuild.rejection(previous, "this server lacks its checkpoints", position);
    }
    return reworded(previous, query, translation)
        .filter(same -> same.sources().equals(query.sources()))
        .or(() ->
            previous.sink().topic().equals(query.sink().topic())
                    && offsetsOf(previous, QueryRun.translate(previous))
                        .equals(offsetsOf(query, translation))
                    && hasSameState(request, previous, query, translation)
                ? Optional.of(query.replacing(previous))
                : Optional.empty());
  }

  /** Returns what identifies the offsets in a checkpoint. A lookup has none. */
  private static List<?> offsetsOf(StoredQuery query, Translation translation) {
    return translation.scans().stream()
        .filter(scan -> scan.kind() != Scan.Kind.LOOKUP)
        .map(scan ->
            List.of(scan.name(), query.topicIds().getOrDefault(scan.definition().topic(), "")))
        .toList();
  }

  private boolean hasSameState(
      Request request, StoredQuery previous, StoredQuery query, Translation after) {
    Translation before = QueryRun.translate(previous);
    if (!before.stateful() && !after.stateful()) {
      return true;
    }
    return QueryText.of(previous.statement())
            .differsOnlyInProjection(QueryText.of(query.statement()))
        && previous.sources().equals(query.sources())
        && query.types().entrySet().containsAll(previous.types().entrySet())
        && operators(before).equals(operators(after))
        && planBelowProjection(request, before).equals(planBelowProjection(request, after));
  }

  private static List<?> operators(Translation query) {
    return query.routines().entrySet().stream()
        .filter(routine -> routine.getValue() instanceof Routine.Operator)
        .map(routine -> {
          Routine.Operator operator = (Routine.Operator) routine.getValue();
          return List.of(routine.getKey(), operator.sql(), operator.inputs(), operator.results());
        })
        .toList();
  }

  /** Flink omits the columns that are not selected from its state, which its plan shows. */
  private List<String> planBelowProjection(Request request, Translation query) {
    return descriptions
        .plan(request, query)
        .lines()
        .filter(line -> !line.startsWith("Calc(")) // All other lines are indented.
        .map(line -> line.replaceFirst("^[ :+-]+", "").replaceAll("\\$\\d+\\*", "*"))
        // The conditions are the same, but are numbered after the expressions of the select list.
        .map(line -> line.replaceFirst("^(Calc\\(.*, where=).*", "$1"))
        .toList();
  }
}
