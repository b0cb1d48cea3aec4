/**
 * JUnit plugins that decide in which Maven phase a test runs and where its output goes. They are
 * registered in {@code src/test/resources/META-INF/services}.
 */
package io.milena.build;
