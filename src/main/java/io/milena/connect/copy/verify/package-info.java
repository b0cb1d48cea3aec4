/** Compares captured tables, their topics and the tables of JDBC sinks, and repairs them. */
@NullMarked
package io.milena.connect.copy.verify;

import org.jspecify.annotations.NullMarked;
