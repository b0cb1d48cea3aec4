/**
 * Handlers for Produce, Fetch and the other APIs that access the records and offsets of partitions.
 */
@NullMarked
package io.milena.broker.records;

import org.jspecify.annotations.NullMarked;
