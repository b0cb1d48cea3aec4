package io.milena.sql.translate;

import io.milena.sql.syntax.Expression;
import io.milena.sql.syntax.Query;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How the rows of a stream's query depend on event time.
 *
 * @param waits the clauses that decide at which watermark a row is written. They are empty if each
 *     row is written when its last record arrives. Two queries with equal ones divide the rows
 *     between them at any cut
 * @param memoryMs the time after which a record no longer affects any row, including the grace
 *     periods, or {@link #UNLIMITED}
 * @param dependsOnArrival whether the order in which the partitions are read decides which rows
 *     exist
 */
public record StreamTiming(List<String> waits, long memoryMs, boolean dependsOnArrival) {

  public static final long UNLIMITED = Long.MAX_VALUE;

  private static final StreamTiming NONE = new StreamTiming(List.of(), 0, false);

  /** An inner join waits for nothing, but delays the watermarks of the clauses after it. */
  private static final String INNER = "an inner join";

  private static final String IN_ORDER = "OVER or a pattern";

  private static final Pattern POSITION = Pattern.compile("position=line \\d+:\\d+");

  /** Analyzes a query that has been translated. */
  public static StreamTiming of(Query query) {
    StreamTiming all = ofQuery(query);
    return all.waits.stream().allMatch(clause -> clause.startsWith(INNER))
        ? new StreamTiming(List.of(), all.memoryMs, all.dependsOnArrival)
        : all;
  }

  /**
   * Describes what decides whether a row has a match, for each outer join that holds rows back. If
   * that differs between two queries, one can write a row as matched, and the other as unmatched.
   */
  public static List<String> outerMatching(Query query) {
    List<String> found = new ArrayList<>(outerMatching(query.from()));
    List<Object> matching = new ArrayList<>(List.of(query.from()));
    for (Query.Join join : query.joins()) {
      found.addAll(outerMatching(join.source()));
      matching.addAll(List.of(join.type(), join.source(), join.on()));
      Query.Within within = join.within();
      if (within != null && within.graceMs() != null && join.type() != Query.JoinType.INNER) {
        found.add(POSITION.matcher(matching.toString()).replaceAll(""));
      }
    }
    return found;
  }

  private static List<String> outerMatching(Query.Source source) {
    return switch (source) {
      case Query.Named _ -> List.of();
      case Query.Derived derived -> outerMatching(derived.query());
      case Query.Match match -> outerMatching(match.input());
      case Query.Union union ->
          union.branches().stream().flatMap(branch -> outerMatching(branch).stream()).toList();
    };
  }

  private static StreamTiming ofQuery(Query query) {
    StreamTiming timing = ofSource(query.from());
    for (Query.Join join : query.joins()) {
      timing = timing.then(ofSource(join.source())).then(ofJoin(join));
    }
    if (query.window() != null || !query.groupBy().isEmpty() || query.distinct()) {
      Query.WindowClause window = query.window();
      timing =
          timing.then(
              new StreamTiming(
                  List.of(
                      window == null
                          ? "an aggregation"
                          : "%s windows of %d ms every %d ms"
                              .formatted(window.type(), window.sizeMs(), window.advanceMs())),
                  UNLIMITED,
                  false));
    }
    return QueryPlanner.selected(query)
        .flatMap(StreamTiming::overs)
        .map(over -> inOrder(over.isRange() ? over.preceding() : null, over.graceMs()))
        .reduce(timing, StreamTiming::then);
  }

  private static Stream<Expression.Over> overs(Expression expression) {
    return expression instanceof Expression.Over over
        ? Stream.of(over)
        : expression.operands().stream().flatMap(StreamTiming::overs);
  }

  private static StreamTiming ofSource(Query.Source source) {
    return switch (source) {
      case Query.Named _ -> NONE;
      case Query.Derived derived -> ofQuery(derived.query());
      case Query.Match match ->
          ofSource(match.input()).then(inOrder(match.withinMs(), match.graceMs()));
      case Query.Union union ->
          ofBranches(union.branches().stream().map(StreamTiming::ofQuery).toList());
    };
  }

  private static StreamTiming ofBranches(List<StreamTiming> branches) {
    StreamTiming all = branches.stream().reduce(NONE, StreamTiming::then);
    if (branches.stream().map(StreamTiming::waits).distinct().count() == 1
        || all.waits.stream().allMatch(clause -> clause.startsWith(INNER))) {
      return all;
    }
    return new StreamTiming(
        List.of("a union of " + branches.stream().map(StreamTiming::waits).toList()),
        all.memoryMs,
        all.dependsOnArrival);
  }

  private static StreamTiming ofJoin(Query.Join join) {
    Query.Within within = join.within();
    if (within == null) {
      return NONE;
    }
    long memoryMs =
        sum(
            Math.max(within.beforeMs(), within.afterMs()),
            Objects.requireNonNullElse(within.graceMs(), Windows.DEFAULT_GRACE_MS));
    boolean isInner = join.type() == Query.JoinType.INNER;
    if (!isInner && within.graceMs() == null) {
      return new StreamTiming(List.of(), memoryMs, true);
    }
    return new StreamTiming(
        List.of(
            "%s within %d ms before and %d ms after"
                .formatted(
                    isInner ? INNER : "a " + join.type() + " join",
                    within.beforeMs(),
                    within.afterMs())),
        memoryMs,
        false);
  }

  /** Returns the timing of a clause that processes each row when the watermark has passed it. */
  private static StreamTiming inOrder(@Nullable Long memoryMs, @Nullable Long graceMs) {
    return graceMs == null
        ? new StreamTiming(List.of(), UNLIMITED, true)
        : new StreamTiming(
            List.of(IN_ORDER), memoryMs == null ? UNLIMITED : sum(memoryMs, graceMs), false);
  }

  private StreamTiming then(StreamTiming next) {
    List<String> all = new ArrayList<>(waits);
    next.waits.stream()
        .filter(clause ->
            !clause.equals(IN_ORDER) || waits.isEmpty() || !waits.getLast().equals(clause))
        .forEach(all::add);
    return new StreamTiming(
        all, sum(memoryMs, next.memoryMs), dependsOnArrival || next.dependsOnArrival);
  }

  private static long sum(long first, long second) {
    return first > UNLIMITED - second ? UNLIMITED : first + second;
  }
}
