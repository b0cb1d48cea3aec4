/** Rules for the tables that a Debezium source captures. The dry run supplies the facts. */
@NullMarked
package io.milena.connect.pipeline.cdc;

import org.jspecify.annotations.NullMarked;
