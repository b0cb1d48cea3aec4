/** Tests of the web console in headless Chromium, using only the keyboard. */
package io.milena.console;
