/**
 * Downloads Connect plugins from Maven repositories. This code runs in a separate process, so that
 * Maven Resolver is on the class path of neither a node nor a worker.
 */
@NullMarked
package io.milena.connect.install;

import org.jspecify.annotations.NullMarked;
