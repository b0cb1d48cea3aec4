/**
 * The operators and functions of ksqlDB's dialect, implemented on plain Java values. The same code
 * runs in a Flink job, in a pull query and in INSERT VALUES.
 */
@NullMarked
package io.milena.sql.function;

import org.jspecify.annotations.NullMarked;
