/** Replacements for Akka's default scheduler, host name resolution and serializer. */
@NullMarked
package io.milena.cluster.runtime;

import org.jspecify.annotations.NullMarked;
