/** The v2 and v3 APIs of Confluent's REST Proxy. */
@NullMarked
package io.milena.http.rest;

import org.jspecify.annotations.NullMarked;
