package io.milena.security;

import java.net.InetAddress;
import java.util.Objects;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;

/** A request and its sender, as server plugins see them. */
public record PluginRequestContext(
    String listenerName,
    SecurityProtocol securityProtocol,
    KafkaPrincipal principal,
    InetAddress clientAddress,
    RequestHeader header)
    implements AuthorizableRequestContext {

  @Override
  public int requestType() {
    return header.apiKey().id;
  }

  @Override
  public int requestVersion() {
    return header.apiVersion();
  }

  @Override
  public String clientId() {
    return Objects.requireNonNullElse(header.clientId(), "");
  }

  @Override
  public int correlationId() {
    return header.correlationId();
  }
}
