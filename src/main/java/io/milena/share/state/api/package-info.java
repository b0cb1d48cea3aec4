/** The client of the share state coordinator, and the inter-node API that it calls. */
@NullMarked
package io.milena.share.state.api;

import org.jspecify.annotations.NullMarked;
