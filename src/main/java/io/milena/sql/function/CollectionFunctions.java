package io.milena.sql.function;

import static java.util.stream.Collectors.joining;

import io.milena.sql.expression.Arguments;
import io.milena.sql.expression.Operators;
import io.milena.sql.expression.Term;
import io.milena.sql.expression.Values;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.ArrayOf;
import io.milena.sql.model.SqlType.Field;
import io.milena.sql.model.SqlType.MapOf;
import io.milena.sql.model.SqlType.Primitive;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** The functions on arrays and maps. */
final class CollectionFunctions {
  private CollectionFunctions() {}

  static List<SqlFunction> all() {
    Section s = new Section(SqlFunction.Category.COLLECTION);
    arrays(s);
    sets(s);
    maps(s);
    lambdas(s);
    return s.functions();
  }

  private static void arrays(Section s) {
    s.strict(
        "ARRAY_LENGTH(array ARRAY<T>) INTEGER",
        "Returns the number of elements.",
        a -> a.list(0).size());
    s.lenient(
        "ARRAY_CONTAINS(array ARRAY<T>, value T) BOOLEAN",
        "Returns whether the array has the value. A NULL array has none, and NULL equals NULL.",
        a ->
            a.nullable(0) != null
                && a.list(0).stream().anyMatch(e -> Values.same(e, a.nullable(1))));
    s.lenient(
        "ARRAY_CONCAT(first ARRAY<T>, second ARRAY<T>) ARRAY<T>",
        "Concatenates two arrays, ignoring one that is NULL.",
        a -> a.hasNull() ? a.nullable(a.nullable(0) == null ? 1 : 0) : concatenate(a));
    s.lenient(
        "ARRAY_REMOVE(array ARRAY<T>, value T) ARRAY<T>",
        "Removes each occurrence of a value, which can be NULL.",
        a ->
            a.nullable(0) == null
                ? null
                : a.list(0).stream().filter(e -> !Values.same(e, a.nullable(1))).toList());
    s.strict(
        "ARRAY_MAX(array ARRAY<C>) C",
        "Returns the greatest element.",
        a -> Operators.extremeOf(a.list(0), 1));
    s.strict(
        "ARRAY_MIN(array ARRAY<C>) C",
        "Returns the least element.",
        a -> Operators.extremeOf(a.list(0), -1));
    s.strict(
        "ARRAY_SORT(array ARRAY<C>, [direction STRING]) ARRAY<C>",
        "Sorts in the direction `'ASC'` (the default) or `'DESC'`, with NULL last.",
        a -> a.list(0).stream().sorted(order(a.string(1, "ASC"))).toList());
    s.lenient(
        "ARRAY_JOIN(array ARRAY<C>, [delimiter STRING]) STRING",
        "Concatenates the elements with a delimiter, by default a comma. A NULL delimiter is"
            + " empty.",
        a ->
            a.nullable(0) == null
                ? null
                : a.list(0).stream()
                    .map(e -> Values.text(Primitive.STRING, e))
                    .collect(joining(a.hasNull() ? "" : a.string(1, ","))));
    s.strict(
        "SLICE(array ARRAY<T>, from INTEGER, to INTEGER) ARRAY<T>",
        "Returns the elements between two positions, inclusive and starting at 1.",
        a ->
            a.integer(1) < 1 || a.integer(2) > a.list(0).size() || a.integer(1) - 1 > a.integer(2)
                ? null
                : a.list(0).subList(a.integer(1) - 1, a.integer(2)));
    s.strict(
        "GENERATE_SERIES(start INTEGER, end INTEGER, [step INTEGER]) ARRAY<INTEGER>",
        "Returns the numbers from start to end, inclusive.",
        a -> series(a).mapToObj(Math::toIntExact).toList());
    s.strict(
        "GENERATE_SERIES(start BIGINT, end BIGINT, [step INTEGER]) ARRAY<BIGINT>",
        "Returns the numbers from start to end, inclusive.",
        a -> series(a).boxed().toList());
  }

  private static void sets(Section s) {
    s.strict(
        "ARRAY_DISTINCT(array ARRAY<T>) ARRAY<T>",
        "Keeps the first occurrence of each element.",
        a -> a.list(0).stream().distinct().toList());
    s.strict(
        "ARRAY_UNION(first ARRAY<T>, second ARRAY<T>) ARRAY<T>",
        "Returns the distinct elements of both arrays.",
        a -> concatenate(a).stream().distinct().toList());
    s.strict(
        "ARRAY_INTERSECT(first ARRAY<T>, second ARRAY<T>) ARRAY<T>",
        "Returns the distinct elements that are in both arrays.",
        a -> retain(a, true));
    s.strict(
        "ARRAY_EXCEPT(first ARRAY<T>, second ARRAY<T>) ARRAY<T>",
        "Returns the distinct elements that are only in the first array.",
        a -> retain(a, false));
  }

  private static void maps(Section s) {
    s.strict(
        "AS_MAP(keys ARRAY<K>, values ARRAY<V>) MAP<K,V>",
        "Maps each key to the value at the same position.",
        a -> Operators.zip(a.list(0), a.list(1)));
    s.strict(
        "MAP_KEYS(map MAP<K,V>) ARRAY<K>",
        "Returns the keys.",
        a -> new ArrayList<>(a.map(0).keySet()));
    s.strict(
        "MAP_VALUES(map MAP<K,V>) ARRAY<V>",
        "Returns the values.",
        a -> new ArrayList<>(a.map(0).values()));
    s.lenient(
        "MAP_UNION(first MAP<K,V>, second MAP<K,V>) MAP<K,V>",
        "Merges two maps, ignoring one that is NULL. The second map takes precedence.",
        a -> {
          if (a.hasNull()) {
            return a.nullable(a.nullable(0) == null ? 1 : 0);
          }
          Map<@Nullable Object, @Nullable Object> union = new LinkedHashMap<>(a.map(0));
          union.putAll(a.map(1));
          return union;
        });
    s.custom(
        "ENTRIES(map MAP<C,V>, sorted BOOLEAN) ARRAY<STRUCT<K C,V V>>",
        "Returns an array of the entries, optionally sorted by key.",
        (_, terms, _) -> {
          MapOf map = (MapOf) terms.getFirst().type();
          SqlType entry =
              new SqlType.Struct(List.of(new Field("K", map.key()), new Field("V", map.value())));
          return Term.strict("ENTRIES", new ArrayOf(entry), terms, CollectionFunctions::entries);
        });
  }

  private static void lambdas(Section s) {
    s.strict(
        "TRANSFORM(array ARRAY<T>, function (T)=>R) ARRAY<R>",
        "Applies a lambda, such as `x => x + 1`, to each element.",
        a -> a.list(0).stream().map(e -> a.lambda(1).call(e)).toList());
    s.strict(
        "TRANSFORM(map MAP<K,V>, key (K,V)=>L, value (K,V)=>W) MAP<L,W>",
        "Computes a new key and a new value from each entry. Equal new keys are an error.",
        CollectionFunctions::transformEntries);
    s.strict(
        "FILTER(array ARRAY<T>, condition (T)=>BOOLEAN) ARRAY<T>",
        "Keeps the elements that meet a condition.",
        a -> a.list(0).stream().filter(e -> Objects.equals(a.lambda(1).call(e), true)).toList());
    s.strict(
        "FILTER(map MAP<K,V>, condition (K,V)=>BOOLEAN) MAP<K,V>",
        "Keeps the entries that meet a condition.",
        a -> {
          Map<@Nullable Object, @Nullable Object> kept = new LinkedHashMap<>(a.map(0));
          kept.entrySet()
              .removeIf(e -> !Objects.equals(a.lambda(1).call(e.getKey(), e.getValue()), true));
          return kept;
        });
    s.lenient(
        "REDUCE(array ARRAY<T>, state S, function (S,T)=>S) S",
        "Computes a new state from the state and each element. A NULL array leaves the state"
            + " unchanged.",
        a -> {
          Object state = a.nullable(1);
          for (Object element : a.hasNull() ? List.of() : a.list(0)) {
            state = a.lambda(2).call(state, element);
          }
          return state;
        });
    s.lenient(
        "REDUCE(map MAP<K,V>, state S, function (S,K,V)=>S) S",
        "Computes a new state from the state and each entry. A NULL map leaves the state"
            + " unchanged.",
        a -> {
          Object state = a.nullable(1);
          for (Map.Entry<?, ?> entry : (a.hasNull() ? Map.of() : a.map(0)).entrySet()) {
            state = a.lambda(2).call(state, entry.getKey(), entry.getValue());
          }
          return state;
        });
  }

  private static Object transformEntries(Arguments a) {
    Map<?, ?> result = Operators.zip(applyToEntries(a, 1), applyToEntries(a, 2));
    if (result.size() < a.map(0).size()) {
      throw new IllegalArgumentException("Several entries have the same new key");
    }
    return result;
  }

  private static List<@Nullable Object> applyToEntries(Arguments a, int lambda) {
    List<@Nullable Object> results = new ArrayList<>();
    a.map(0).forEach((key, value) -> results.add(a.lambda(lambda).call(key, value)));
    return results;
  }

  private static List<@Nullable Object> concatenate(Arguments a) {
    List<@Nullable Object> all = new ArrayList<>(a.list(0));
    all.addAll(a.list(1));
    return all;
  }

  private static Object retain(Arguments a, boolean inSecond) {
    Set<@Nullable Object> second = new LinkedHashSet<>(a.list(1));
    return a.list(0).stream().distinct().filter(e -> second.contains(e) == inSecond).toList();
  }

  static Comparator<@Nullable Object> order(String direction) {
    Comparator<Object> ascending = Values::compare;
    return switch (direction.toUpperCase(Locale.ROOT)) {
      case "ASC", "ASCENDING" -> Comparator.nullsLast(ascending);
      case "DESC", "DESCENDING" -> Comparator.nullsLast(ascending.reversed());
      default -> throw new IllegalArgumentException("Expected ASC or DESC");
    };
  }

  private static LongStream series(Arguments a) {
    long start = a.bigint(0);
    long distance = Math.subtractExact(a.bigint(1), start);
    long step = a.integer(2, distance < 0 ? -1 : 1);
    if (step == 0 || Long.signum(distance) == -Long.signum(step)) {
      throw new IllegalArgumentException("The step does not lead from the start to the end");
    }
    Values.checkGenerated(distance / step);
    return LongStream.rangeClosed(0, distance / step).map(i -> start + i * step);
  }

  private static Object entries(Arguments a) {
    List<@Nullable Object> keys = new ArrayList<>(a.map(0).keySet());
    if ((Boolean) a.get(1)) {
      keys.sort(order("ASC"));
    }
    return keys.stream().map(key -> Arrays.asList(key, a.map(0).get(key))).toList();
  }
}
