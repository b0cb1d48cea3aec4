/**
 * Runs a Milena cluster in an application's tests. Start with {@link
 * io.milena.testing.MilenaCluster}.
 *
 * <p>This library runs on Java 17 and shares its class path with the application. It therefore uses
 * only the JDK and, if it is present, JUnit. It uses neither {@code kafka-clients} nor the classes
 * of a node.
 */
package io.milena.testing;
