/** Work queues over HTTP: taking and acknowledging the jobs of share groups, and request/reply. */
@NullMarked
package io.milena.share.http;

import org.jspecify.annotations.NullMarked;
