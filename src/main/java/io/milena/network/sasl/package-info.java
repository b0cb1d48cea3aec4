/**
 * SASL authentication for the Kafka listeners, including which requests are allowed before it.
 * {@link io.milena.network.sasl.AuthenticationState} is the state machine, and the SASL servers of
 * kafka-clients do the cryptography.
 */
@NullMarked
package io.milena.network.sasl;

import org.jspecify.annotations.NullMarked;
