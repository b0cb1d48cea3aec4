/**
 * The binary format of record batches, and how a leader validates and adjusts them. This package
 * also has the result types of an append and the log's configuration.
 */
@NullMarked
package io.milena.storage.batch;

import org.jspecify.annotations.NullMarked;
