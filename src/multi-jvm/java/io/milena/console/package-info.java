/** The web console in headless Chromium, used by the keyboard alone. */
package io.milena.console;
