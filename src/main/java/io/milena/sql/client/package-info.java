/** Finds a SQL server and sends statements to it. This package does not depend on Flink. */
@NullMarked
package io.milena.sql.client;

import org.jspecify.annotations.NullMarked;
