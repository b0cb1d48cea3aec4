/**
 * The built-in scalar and aggregate functions of ksqlDB's dialect, and the resolution of their
 * overloads.
 */
@NullMarked
package io.milena.sql.function;

import org.jspecify.annotations.NullMarked;
