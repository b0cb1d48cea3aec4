/** The parts of {@code .ci/search} that run in a JVM: its list of tests, and their outcomes. */
package io.milena.build.search;
