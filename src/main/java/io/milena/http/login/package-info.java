/** Authentication of HTTP clients. */
@NullMarked
package io.milena.http.login;

import org.jspecify.annotations.NullMarked;
