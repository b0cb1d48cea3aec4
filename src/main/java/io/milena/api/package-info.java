/**
 * Interfaces and utilities shared by all request handlers: request and connection contexts, leader
 * lookup and asynchronous waiting. The handlers are in the subpackages, grouped by subject.
 */
@NullMarked
package io.milena.api;

import org.jspecify.annotations.NullMarked;
