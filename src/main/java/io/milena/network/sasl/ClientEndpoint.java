package io.milena.network.sasl;

import java.net.InetAddress;
import java.util.Optional;
import javax.net.ssl.SSLSession;

/**
 * The client connection details that are passed to a custom principal builder.
 *
 * @param session the TLS session, or empty without TLS
 */
public record ClientEndpoint(InetAddress address, Optional<SSLSession> session) {}
