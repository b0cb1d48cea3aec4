package io.milena.network.peer;

import io.milena.network.handler.PrivateApi;
import io.milena.network.handler.PrivateResponse;
import java.nio.ByteBuffer;

/**
 * The response to an inter-node request with an unsupported version. It carries the bitwise
 * complement of the correlation ID, and its body is the lowest and highest supported version (int16
 * each). This lets nodes of incompatible releases report the mismatch.
 */
public record ServedVersions(short lowest, short highest) {

  public static ServedVersions of(PrivateApi api) {
    return new ServedVersions(api.minVersion(), api.maxVersion());
  }

  public PrivateResponse response() {
    return PrivateResponse.of(
        ByteBuffer.allocate(2 * Short.BYTES).putShort(lowest).putShort(highest).array());
  }

  /**
   * Describes the mismatch, as a clause about the node that rejected the request.
   *
   * @param body the body of its response
   * @param api the name of the requested API
   */
  public static String describe(ByteBuffer body, String api, short requestedVersion) {
    return body.remaining() < 2 * Short.BYTES
        ? "it does not support version " + requestedVersion + " of " + api
        : "it runs another release: it supports %s versions %d to %d, but the request has version %d"
            .formatted(api, body.getShort(), body.getShort(), requestedVersion);
  }
}
