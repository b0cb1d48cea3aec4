package io.milena.sql.format;

import io.milena.sql.model.SqlType;

/**
 * Takes the place of a number that is valid in its record's schema, but does not fit its column.
 *
 * @param written the type that the schema gives the number
 */
record OutgrownValue(String reason, SqlType written) {}
