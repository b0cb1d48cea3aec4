/**
 * Keeps the copy of a database table equal to its source, and compares the two. The subpackages
 * surround the tasks of Debezium's sources and its JDBC sink.
 */
@NullMarked
package io.milena.connect.copy;

import org.jspecify.annotations.NullMarked;
