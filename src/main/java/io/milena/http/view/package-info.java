/** What readers see of records, in streams and on pages alike: which ones, and as which JSON. */
@NullMarked
package io.milena.http.view;

import org.jspecify.annotations.NullMarked;
