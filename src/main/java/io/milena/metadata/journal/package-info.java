/** The Akka Persistence journal and snapshot store, over segment files, with group-commit fsync. */
@NullMarked
package io.milena.metadata.journal;

import org.jspecify.annotations.NullMarked;
