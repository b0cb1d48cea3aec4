package io.milena.sql.server;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** A request of the REST API, which has arrived at the server's own port or through a node. */
interface Exchange {

  /** Returns the method and the path, such as {@code POST /ksql}. */
  String resource();

  /** Returns the {@code Accept} header, or an empty string. */
  String accept();

  InputStream body();

  /** Returns whether flushing the response detects a disconnect even if there is no data. */
  boolean detectsDisconnectWithoutData();

  /**
   * Begins the response, which ends when the returned stream is closed. Writing to the stream
   * blocks while the client is slow, and fails when the client has disconnected.
   *
   * @param isDelimited whether the body has one JSON value per line, rather than one in total
   */
  OutputStream respond(int status, boolean isDelimited) throws IOException;
}
