/**
 * The types of SQL, the definitions of streams and tables, and the error that rejects a statement.
 */
@NullMarked
package io.milena.sql.model;

import org.jspecify.annotations.NullMarked;
