/**
 * Utilities shared by all request handlers: leader lookup, policies and asynchronous waiting. The
 * handlers are in the subpackages, grouped by subject.
 */
@NullMarked
package io.milena.api;

import org.jspecify.annotations.NullMarked;
