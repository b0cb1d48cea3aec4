package io.milena.connect.pipeline.cdc;

/**
 * The name of a table.
 *
 * @param schema the schema in PostgreSQL, and the database in MySQL and MariaDB
 */
public record Table(String schema, String name) {

  /** Returns the name for an SQL statement, given the database's quote character. */
  public String quoted(String quote) {
    return quote
        + schema.replace(quote, quote + quote)
        + quote
        + "."
        + quote
        + name.replace(quote, quote + quote)
        + quote;
  }

  /** Returns the name that {@code table.include.list} is matched against. */
  @Override
  public String toString() {
    return schema + "." + name;
  }
}
