/**
 * Handlers for the transaction APIs, and the inter-node calls that they require: verifying or
 * adding a partition before a transaction's first batch, and delivering transaction markers.
 */
@NullMarked
package io.milena.broker.transaction.api;

import org.jspecify.annotations.NullMarked;
