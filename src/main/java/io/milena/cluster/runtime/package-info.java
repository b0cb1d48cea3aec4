/** What Akka is given in place of its own parts: timers, the lookup of hosts, serialization. */
@NullMarked
package io.milena.cluster.runtime;

import org.jspecify.annotations.NullMarked;
