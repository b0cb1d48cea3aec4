/**
 * Record browsing: paging backward or forward through a topic, and resending records. {@link
 * io.milena.http.records.Search} implements the search with blocking reads; {@link
 * io.milena.http.records.SearchExecutor} provides its threads and CPU budget.
 */
@NullMarked
package io.milena.http.records;

import org.jspecify.annotations.NullMarked;
