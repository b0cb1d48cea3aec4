package io.milena.sql.translate;

import static java.util.stream.Collectors.joining;

import io.milena.sql.model.Names;
import io.milena.sql.model.SqlException;
import io.milena.sql.syntax.Expression;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.translate.Relation.Field;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Resolves the names of columns. */
record Scope(List<Field> fields) {
  /** Returns whether a reference names one of these columns, or at least one of their sources. */
  boolean covers(Expression.Reference reference) {
    Identifier source = reference.source();
    return source == null
        ? !reference.name().select(fields, Field::name).isEmpty()
        : !source.select(sources(), Identifier::name).isEmpty();
  }

  Field resolve(Expression.Reference reference) {
    Identifier name = reference.name();
    List<Field> candidates = of(reference.source());
    List<Field> found = name.select(candidates, Field::name);
    // The window of the query, for example, hides that of its source.
    List<Field> generated = found.stream().filter(field -> field.source() == null).toList();
    if (generated.size() == 1 || found.size() == 1) {
      return generated.isEmpty() ? found.getFirst() : generated.getFirst();
    } else if (found.isEmpty()) {
      throw new SqlException(
          name.position(), "The column " + name + " does not exist.", suggest(name, candidates));
    }
    throw new SqlException(
        name.position(),
        "The column " + name + " is ambiguous.",
        found.stream()
            .map(field -> field.source() + "." + Names.quote(field.name()))
            .collect(joining(" or ", "Write ", ".")));
  }

  private static String suggest(Identifier name, List<Field> candidates) {
    List<String> names = candidates.stream().map(Field::name).distinct().toList();
    boolean looksLikeString = name.quoted() && Names.closest(name.text(), names).isEmpty();
    return names.isEmpty() || looksLikeString
        ? "Put a string in single quotes."
        : Names.suggest(name.text(), names);
  }

  /** Returns the fields of the source with this alias, or all fields if there is no alias. */
  List<Field> of(@Nullable Identifier alias) {
    if (alias == null) {
      return fields;
    }
    List<Identifier> found = alias.select(sources(), Identifier::name);
    if (!found.isEmpty()) {
      return fields.stream().filter(field -> found.getFirst().equals(field.source())).toList();
    }
    boolean isColumn = !alias.select(fields, Field::name).isEmpty();
    throw new SqlException(
        alias.position(),
        "The query has no source " + alias + ".",
        isColumn || sources().isEmpty()
            ? "Use -> to read a field of a struct."
            : Names.suggest(alias.text(), sources().stream().map(Identifier::name).toList()));
  }

  List<Identifier> sources() {
    return fields.stream().map(Field::source).filter(Objects::nonNull).distinct().toList();
  }

  /** Returns the name of a selected column. It has a prefix if several sources have the name. */
  String outputName(Field field) {
    long sources =
        fields.stream().filter(f -> f.source() != null && f.name().equals(field.name())).count();
    return sources > 1 ? prefixed(field) : field.name();
  }

  /** Returns the name of a column that {@code *} selects. In a join, it always has a prefix. */
  String expandedName(Field field) {
    return sources().size() > 1 ? prefixed(field) : field.name();
  }

  private static String prefixed(Field field) {
    Identifier source = field.source();
    return source == null ? field.name() : source.name() + "_" + field.name();
  }
}
