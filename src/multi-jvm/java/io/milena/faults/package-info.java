/**
 * Fault injection tests for a cluster of real node processes under load, and the checkers that
 * compare acknowledged records with consumed records.
 */
@org.jspecify.annotations.NullMarked
package io.milena.faults;
