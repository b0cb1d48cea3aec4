package io.milena.http.live;

import com.fasterxml.jackson.databind.node.ObjectNode;

/**
 * What one page shows to one client, as JSON. Rights are checked each time: they may be taken away.
 */
interface View {

  /** Of what is not paged, a view has so many at most. */
  int LISTED_MAX = 100;

  /**
   * @throws HttpFailure where there is no such thing, or no longer
   * @throws org.apache.kafka.common.errors.AuthorizationException where the client may not see it
   */
  ObjectNode of(Observation observation);
}
