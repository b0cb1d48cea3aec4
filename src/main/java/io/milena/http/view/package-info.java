/** Filtering, decoding and JSON formatting of records, shared by streams and pages. */
@NullMarked
package io.milena.http.view;

import org.jspecify.annotations.NullMarked;
