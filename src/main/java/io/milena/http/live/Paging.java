package io.milena.http.live;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.http.Answers;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which rows of a table are wanted: the query's {@code filter}, {@code sort}, {@code offset} and
 * {@code limit}.
 *
 * @param filter what names are to contain, in lower case
 */
record Paging<R>(String filter, Comparator<R> order, int offset, int limit) {

  private static final int LIMIT_DEFAULT = 50;
  private static final int LIMIT_MAX = 200;

  /** The wanted rows, and how many there are in all. */
  record Page<R>(int total, int offset, List<R> rows) {

    ObjectNode json(Function<R, ObjectNode> row) {
      ObjectNode json = Answers.object().put("total", total).put("offset", offset);
      json.putArray("rows").addAll(rows.stream().map(row).toList());
      return json;
    }
  }

  /**
   * @param natural the order without {@code sort}, and of rows that are equal by it
   * @param columns what {@code sort} may name, with a minus before it for the largest first
   * @throws HttpFailure 400, for another
   */
  static <R> Paging<R> of(
      Exchange exchange, Comparator<R> natural, Map<String, Comparator<R>> columns) {
    Comparator<R> order = natural;
    String sort = exchange.query("sort").orElse("");
    if (!sort.isEmpty()) {
      boolean descends = sort.startsWith("-");
      Comparator<R> column = columns.get(sort.substring(descends ? 1 : 0));
      if (column == null) {
        throw HttpFailure.badRequest(
            "sort is '%s': say one of %s, with a minus for the largest first"
                .formatted(sort, String.join(", ", new TreeSet<>(columns.keySet()))));
      }
      order = (descends ? column.reversed() : column).thenComparing(natural);
    }
    return new Paging<>(
        exchange.query("filter").orElse("").toLowerCase(Locale.ROOT),
        order,
        (int) exchange.queryLong("offset", 0, 0, Integer.MAX_VALUE),
        (int) exchange.queryLong("limit", LIMIT_DEFAULT, 1, LIMIT_MAX));
  }

  /** By a number that may not be known; those come first. */
  static <R, N extends Comparable<N>> Comparator<R> by(Function<R, @Nullable N> number) {
    return Comparator.comparing(number, Comparator.nullsFirst(Comparator.naturalOrder()));
  }

  boolean matches(String name) {
    return filter.isEmpty() || name.toLowerCase(Locale.ROOT).contains(filter);
  }

  /** An offset behind the end, as rows have gone, gives the last page. */
  Page<R> page(Stream<R> rows) {
    List<R> all = rows.sorted(order).toList();
    int from = offset < all.size() ? offset : Math.max(0, all.size() - 1) / limit * limit;
    return new Page<>(all.size(), from, all.subList(from, Math.min(all.size(), from + limit)));
  }
}
