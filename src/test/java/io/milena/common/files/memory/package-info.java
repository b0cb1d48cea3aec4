/**
 * An in-memory file system for simulations. It tracks unflushed bytes and directory entries, so
 * that the production storage code can run through power failures and file damage from a single
 * seed.
 */
package io.milena.common.files.memory;
