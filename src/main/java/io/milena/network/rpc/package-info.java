/**
 * Typed inter-node APIs, for everything except replication. An {@link io.milena.network.rpc.Rpc}
 * declares an operation and calls it, and an {@link io.milena.network.rpc.RpcHandler} serves it.
 * Their encodings are derived from records.
 */
@NullMarked
package io.milena.network.rpc;

import org.jspecify.annotations.NullMarked;
