/**
 * The files of a persistent query, which the SQL server shares with the query's job: its
 * checkpoints, the lease of each run, and the record of its committed transactions.
 */
@NullMarked
package io.milena.sql.recovery;

import org.jspecify.annotations.NullMarked;
