package io.milena.connect.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.connect.pipeline.WorkerDirectory;
import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.container.ContainerRequestFilter;
import jakarta.ws.rs.container.PreMatching;
import jakarta.ws.rs.core.MediaType;
import jakarta.ws.rs.core.Response;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.connect.rest.ConnectRestExtension;
import org.apache.kafka.connect.rest.ConnectRestExtensionContext;
import org.apache.kafka.connect.runtime.rest.entities.ErrorMessage;

/**
 * Protects Connect's REST API, through which a client can read the worker's files and environment
 * and act with its permissions. It rejects requests from web pages and, if a password is set,
 * requests without it.
 */
public final class RestGuard implements ConnectRestExtension {

  private static final Pattern LOOPBACK =
      Pattern.compile("(?i)(localhost|127(\\.\\d{1,3}){3}|\\[::1])(:\\d+)?");

  /** The requests between workers. Connect verifies their signatures itself (KIP-507). */
  private static final Pattern SIGNED =
      Pattern.compile("POST /?connectors/[^/]+/tasks|PUT /?connectors/[^/]+/fence");

  private String password = "";
  private boolean rejectsLiterals;

  /** Returns whether HOST or HOST:PORT is a loopback address, without consulting DNS. */
  static boolean isLoopback(String authority) {
    return LOOPBACK.matcher(authority).matches();
  }

  /** Returns the value of the Authorization header that is accepted. */
  static String authorization(String password) {
    return "Basic " + Base64.getEncoder().encodeToString(("connect:" + password).getBytes(UTF_8));
  }

  @Override
  public void configure(Map<String, ?> settings) {
    password = Objects.toString(settings.get(WorkerDirectory.REST_PASSWORD), "");
    rejectsLiterals =
        Stream.of(WorkerDirectory.STANDALONE, RestSecrets.ALLOW_LITERALS)
            .noneMatch(setting -> Boolean.parseBoolean(String.valueOf(settings.get(setting))));
  }

  @Override
  public void register(ConnectRestExtensionContext context) {
    context.configurable().register(new Filter(password));
    context.configurable().register(new RestSecrets(context.clusterState(), rejectsLiterals));
  }

  @PreMatching
  private record Filter(String password) implements ContainerRequestFilter {

    @Override
    public void filter(ContainerRequestContext request) {
      String site = request.getHeaderString("Sec-Fetch-Site");
      // A DNS rebinding attack can be detected only by the Host header.
      if (request.getHeaderString("Origin") != null
          || (site != null && !site.equals("none"))
          || (password.isEmpty() && !isLoopback(String.valueOf(request.getHeaderString("Host"))))) {
        request.abortWith(
            errorResponse(
                    403,
                    "requests from web pages are not allowed: use a non-browser client and connect"
                        + " to 127.0.0.1 or localhost")
                .build());
      } else if (!password.isEmpty() && !isAuthenticated(request)) {
        request.abortWith(
            errorResponse(
                    401,
                    "authenticate as user 'connect' with the worker's "
                        + WorkerDirectory.REST_PASSWORD)
                .header("WWW-Authenticate", "Basic realm=\"connect\"")
                .build());
      }
    }

    private boolean isAuthenticated(ContainerRequestContext request) {
      return SIGNED
              .matcher(request.getMethod() + " " + request.getUriInfo().getPath(false))
              .matches()
          || MessageDigest.isEqual(
              String.valueOf(request.getHeaderString("Authorization")).getBytes(UTF_8),
              authorization(password).getBytes(UTF_8));
    }

    private static Response.ResponseBuilder errorResponse(int status, String message) {
      return Response.status(status)
          .type(MediaType.APPLICATION_JSON)
          .entity(new ErrorMessage(status, message));
    }
  }

  @Override
  public String version() {
    return "1";
  }

  @Override
  public void close() {}
}
