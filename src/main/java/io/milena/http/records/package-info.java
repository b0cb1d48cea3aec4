/**
 * Browsing records: pages of a topic, backward or forward, and sending some again. {@link
 * io.milena.http.records.Search} has the rules, and waits for what it reads; {@link
 * io.milena.http.records.Searchers} has the threads on which it may, and their budget.
 */
@NullMarked
package io.milena.http.records;

import org.jspecify.annotations.NullMarked;
