package io.milena.http.live;

import com.fasterxml.jackson.databind.node.ObjectNode;

/**
 * The JSON data of one console page for one client. Permissions are checked on every update,
 * because they can be revoked.
 */
interface View {

  /** The maximum length of a list that is not paged. */
  int LISTED_MAX = 100;

  /**
   * Computes the view.
   *
   * @throws HttpFailure if the resource does not exist or was deleted
   * @throws org.apache.kafka.common.errors.AuthorizationException if the client may not see it
   */
  ObjectNode of(ViewContext observation);
}
