/**
 * Runs nodes as child processes, for {@link io.milena.testing.MilenaCluster} and for Milena's own
 * multi-JVM tests. This package is not part of the public API, and may change in any release.
 */
package io.milena.testing.process;
