/** In-process clients that query and join consumer groups. */
@NullMarked
package io.milena.http.group;

import org.jspecify.annotations.NullMarked;
