/** Requests to other nodes on behalf of this node's HTTP clients. */
@NullMarked
package io.milena.http.peer;

import org.jspecify.annotations.NullMarked;
