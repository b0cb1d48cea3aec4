package io.milena.wire.login;

import java.net.InetAddress;
import java.util.Optional;
import javax.net.ssl.SSLSession;

/**
 * The connection of a client, as a custom principal builder sees it.
 *
 * @param session empty without TLS
 */
public record ClientEndpoint(InetAddress address, Optional<SSLSession> session) {}
