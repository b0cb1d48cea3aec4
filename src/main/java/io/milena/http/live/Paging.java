package io.milena.http.live;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.http.Exchange;
import io.milena.http.HttpFailure;
import io.milena.http.Responses;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The selection of table rows by the query parameters {@code filter}, {@code sort}, {@code offset}
 * and {@code limit}.
 *
 * @param filter the text that names must contain, in lower case
 */
record Paging<R>(String filter, Comparator<R> order, int offset, int limit) {

  private static final int LIMIT_DEFAULT = 50;
  private static final int LIMIT_MAX = 200;

  /** The selected rows and the total number of rows. */
  record Page<R>(int total, int offset, List<R> rows) {

    ObjectNode json(Function<R, ObjectNode> row) {
      ObjectNode json = Responses.object().put("total", total).put("offset", offset);
      json.putArray("rows").addAll(rows.stream().map(row).toList());
      return json;
    }
  }

  /**
   * Parses the query parameters.
   *
   * @param natural the default order, which also breaks ties
   * @param columns the valid values of {@code sort}; a minus prefix sorts in descending order
   * @throws HttpFailure 400 for an unknown column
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
            "sort is '%s': specify one of %s, with a minus prefix for descending order"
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

  /** Returns a comparator by a nullable number, with nulls first. */
  static <R, N extends Comparable<N>> Comparator<R> by(Function<R, @Nullable N> number) {
    return Comparator.comparing(number, Comparator.nullsFirst(Comparator.naturalOrder()));
  }

  boolean matches(String name) {
    return filter.isEmpty() || name.toLowerCase(Locale.ROOT).contains(filter);
  }

  /**
   * Returns a page. An offset beyond the end, for example after deletions, selects the last page.
   */
  Page<R> page(Stream<R> rows) {
    List<R> all = rows.sorted(order).toList();
    int from = offset < all.size() ? offset : Math.max(0, all.size() - 1) / limit * limit;
    return new Page<>(all.size(), from, all.subList(from, Math.min(all.size(), from + limit)));
  }
}
