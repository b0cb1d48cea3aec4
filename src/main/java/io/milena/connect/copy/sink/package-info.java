/** Makes Debezium's JDBC sink store each value exactly, or reject its record. */
@NullMarked
package io.milena.connect.copy.sink;

import org.jspecify.annotations.NullMarked;
