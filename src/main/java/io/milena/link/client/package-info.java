/**
 * Blocking clients for both clusters of a link. They send Kafka's requests directly, because its
 * consumer hides batches, and its admin client cannot address a particular broker. The request
 * versions are those that Kafka 2.8 and 4.4 both support.
 */
@NullMarked
package io.milena.link.client;

import org.jspecify.annotations.NullMarked;
