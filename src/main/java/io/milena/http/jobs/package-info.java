/** Work queues over HTTP: taking and acknowledging the jobs of share groups, and request/reply. */
@NullMarked
package io.milena.http.jobs;

import org.jspecify.annotations.NullMarked;
