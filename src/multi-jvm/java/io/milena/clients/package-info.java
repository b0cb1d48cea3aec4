/** Tests of unmodified third-party clients against a real node process. */
@org.jspecify.annotations.NullMarked
package io.milena.clients;
