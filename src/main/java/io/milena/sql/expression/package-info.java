/**
 * Typed expressions, with the operators and casts of ksqlDB's dialect. They evaluate plain Java
 * values, so the same code runs in a Flink job, in a pull query and in INSERT VALUES.
 */
@NullMarked
package io.milena.sql.expression;

import org.jspecify.annotations.NullMarked;
