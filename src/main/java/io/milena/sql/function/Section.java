package io.milena.sql.function;

import io.milena.sql.expression.Evaluator;
import io.milena.sql.expression.Term;
import java.util.ArrayList;
import java.util.List;

/** Collects the functions of one category. {@link Signature} describes the signature texts. */
final class Section {
  private final SqlFunction.Category category;
  private final List<SqlFunction> functions = new ArrayList<>();

  Section(SqlFunction.Category category) {
    this.category = category;
  }

  /** Adds a function whose result is NULL if any argument is NULL. */
  void strict(String signature, String description, Term.Body body) {
    custom(signature, description, (_, terms, type) -> Term.strict(signature, type, terms, body));
  }

  /** Adds a function that handles NULL arguments itself. */
  void lenient(String signature, String description, Term.Body body) {
    custom(signature, description, (_, terms, type) -> Term.lenient(signature, type, terms, body));
  }

  /** Adds a function without parameters that can return a different value each time. */
  void changing(String signature, String description, Evaluator evaluator) {
    custom(
        signature,
        description,
        (_, _, type) -> new Term(type, evaluator, List.of(), false, signature, null));
  }

  /** Adds a function whose code depends on the types of its arguments, or on its query. */
  void custom(String signature, String description, SqlFunction.Implementation implementation) {
    functions.add(new SqlFunction(category, signature, description, implementation));
  }

  List<SqlFunction> functions() {
    return List.copyOf(functions);
  }
}
