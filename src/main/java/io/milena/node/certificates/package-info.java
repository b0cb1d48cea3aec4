/**
 * Implements {@code milena.secure}: the keys and certificates that a node issues and renews
 * automatically, and the credentials for clients on the same machine.
 */
@org.jspecify.annotations.NullMarked
package io.milena.node.certificates;
