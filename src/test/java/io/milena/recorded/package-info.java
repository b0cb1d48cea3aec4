/**
 * Tests that replay recorded requests of current clients and compare the responses with Apache
 * Kafka's. {@code src/test/resources/recorded} has a file for each client and release.
 */
package io.milena.recorded;
