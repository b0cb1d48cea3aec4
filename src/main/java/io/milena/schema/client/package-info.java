/**
 * The classes with which the console, the CLI, Connect and SQL read and write records with schemas:
 * the registry's client, and the decoder that displays keys and values.
 */
@NullMarked
package io.milena.schema.client;

import org.jspecify.annotations.NullMarked;
