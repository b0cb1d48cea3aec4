/**
 * Serves the jobs of share groups to HTTP workers. The node that receives an HTTP request
 * authorizes it, and calls the partition leaders through {@link
 * io.milena.share.relay.ShareRelayApi}. Locks belong to a receipt instead of a session, so they do
 * not depend on that node.
 */
@NullMarked
package io.milena.share.relay;

import org.jspecify.annotations.NullMarked;
