package io.milena.sql.function;

import io.milena.sql.expression.Term;
import io.milena.sql.model.SqlType;
import java.util.List;

/** One overload of a built-in function. */
public final class SqlFunction {
  private final Category category;
  private final String text;
  private final Signature signature;
  private final String description;
  private final Implementation implementation;

  /** The sections of the function reference. */
  public enum Category {
    AGGREGATE,
    NUMBER,
    STRING,
    JSON,
    TIME,
    COLLECTION,
    GENERAL
  }

  /** Builds the term for a call whose arguments match the signature. */
  @FunctionalInterface
  interface Implementation {
    Term apply(CallSite call, List<Term> arguments, SqlType result);
  }

  SqlFunction(Category category, String text, String description, Implementation implementation) {
    this.category = category;
    this.text = text;
    this.signature = Signature.parse(text);
    this.description = description;
    this.implementation = implementation;
  }

  /** Returns the name, in upper case. */
  public String name() {
    return signature.name();
  }

  /** Returns the section of the reference that lists this function. */
  public Category category() {
    return category;
  }

  /** Returns what the function computes, in complete sentences. */
  public String description() {
    return description;
  }

  Signature signature() {
    return signature;
  }

  Implementation implementation() {
    return implementation;
  }

  /** Returns the name, the parameters and the result type. */
  @Override
  public String toString() {
    return text;
  }
}
