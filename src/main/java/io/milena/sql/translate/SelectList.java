package io.milena.sql.translate;

import io.milena.sql.expression.InvalidCallException;
import io.milena.sql.expression.Operators;
import io.milena.sql.expression.Term;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlType;
import io.milena.sql.syntax.Expression;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.syntax.Query;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Expands and names the items after SELECT, with the names that ksqlDB generates. */
final class SelectList {
  private static final String GENERATED = "KSQL_COL_";

  private final Binder binder;
  private final List<Item> items = new ArrayList<>();
  private final Set<String> taken = new HashSet<>();

  /** A column of a query's result. */
  record Item(Position position, String name, Term term) {}

  private SelectList(Binder binder) {
    this.binder = binder;
  }

  static List<Item> bind(List<Query.Item> select, Binder binder) {
    SelectList list = new SelectList(binder);
    for (Query.Item item : select) {
      if (item instanceof Query.Single(_, Identifier alias) && alias != null) {
        list.taken.add(alias.name());
      }
    }
    select.forEach(list::add);
    return List.copyOf(list.items);
  }

  private void add(Query.Item item) {
    switch (item) {
      case Query.AllColumns all -> {
        for (Relation.Field field : binder.scope().of(all.source())) {
          if (!field.hidden()) {
            add(
                all.position(),
                binder.scope().expandedName(field),
                binder.bind(all.position(), field));
          }
        }
      }
      case Query.AllFields all -> addFields(all.struct());
      case Query.Single single -> {
        Expression expression = single.expression();
        Term term = binder.bind(expression);
        add(expression.position(), name(expression, single.alias()), term);
      }
    }
  }

  private void addFields(Expression expression) {
    Term struct = binder.bind(expression);
    try {
      List<SqlType.Field> fields = Binder.fieldsOf(struct);
      for (int i = 0; i < fields.size(); i++) {
        add(expression.position(), unique(fields.get(i).name(), taken), Operators.field(struct, i));
      }
    } catch (InvalidCallException e) {
      throw e.at(expression.position());
    }
  }

  private void add(Position position, String name, Term term) {
    binder.plan().origins().addColumn(term, name);
    items.add(new Item(position, name, term));
    taken.add(name);
  }

  private String name(Expression expression, @Nullable Identifier alias) {
    if (alias != null) {
      return alias.name();
    } else if (expression instanceof Expression.Reference reference) {
      return binder.scope().outputName(binder.scope().resolve(reference));
    }
    Set<String> used = new HashSet<>(taken);
    binder.scope().fields().forEach(field -> used.add(field.name()));
    return unique(
        expression instanceof Expression.FieldAccess access ? access.field().name() : null, used);
  }

  /** Returns a name that is not taken, by numbering the preferred one or a generated one. */
  static String unique(@Nullable String preferred, Set<String> taken) {
    String name = preferred == null ? GENERATED + 0 : preferred;
    for (int i = 1; taken.contains(name); i++) {
      name = (preferred == null ? GENERATED : preferred + "_") + i;
    }
    return name;
  }
}
