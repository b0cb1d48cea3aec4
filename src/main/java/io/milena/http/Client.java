package io.milena.http;

import io.milena.network.handler.Caller;
import io.milena.security.Authorizer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** A client of the HTTP port. */
public record Client(
    KafkaPrincipal principal, InetSocketAddress clientAddress, Authorizer authorizer)
    implements Caller {

  /** This node itself, for operations that it performs on behalf of all clients. */
  static final Client NODE =
      new Client(
          KafkaPrincipal.ANONYMOUS,
          new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
          Authorizer.NONE);

  @Override
  @SuppressWarnings("ReferenceEquality")
  public boolean isNode() {
    return this == NODE;
  }
}
