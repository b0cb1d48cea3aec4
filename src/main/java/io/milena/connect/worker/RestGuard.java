package io.milena.connect.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.pipeline.WorkerDirectory;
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
import org.apache.kafka.connect.rest.ConnectRestExtension;
import org.apache.kafka.connect.rest.ConnectRestExtensionContext;
import org.apache.kafka.connect.runtime.rest.entities.ErrorMessage;

/**
 * Stands before Connect's REST API, by which one can read the worker's files and environment and
 * act with its rights. Web pages are refused; so is who lacks the password, where there is one.
 */
public final class RestGuard implements ConnectRestExtension {

  private static final Pattern LOOPBACK =
      Pattern.compile("(?i)(localhost|127(\\.\\d{1,3}){3}|\\[::1])(:\\d+)?");

  /** What workers ask of each other. Connect checks their signatures itself (KIP-507). */
  private static final Pattern SIGNED =
      Pattern.compile("POST /?connectors/[^/]+/tasks|PUT /?connectors/[^/]+/fence");

  private String password = "";

  /** Whether HOST or HOST:PORT is this machine, whatever a name server says. */
  static boolean isLoopback(String authority) {
    return LOOPBACK.matcher(authority).matches();
  }

  /** The header Authorization that is let in. */
  static String authorization(String password) {
    return "Basic " + Base64.getEncoder().encodeToString(("connect:" + password).getBytes(UTF_8));
  }

  @Override
  public void configure(Map<String, ?> settings) {
    password = Objects.toString(settings.get(WorkerDirectory.REST_PASSWORD), "");
  }

  @Override
  public void register(ConnectRestExtensionContext context) {
    context.configurable().register(new Filter(password));
  }

  @PreMatching
  private record Filter(String password) implements ContainerRequestFilter {

    @Override
    public void filter(ContainerRequestContext request) {
      String site = request.getHeaderString("Sec-Fetch-Site");
      // A page whose name was turned to 127.0.0.1 shows itself only by Host.
      if (request.getHeaderString("Origin") != null
          || (site != null && !site.equals("none"))
          || (password.isEmpty() && !isLoopback(String.valueOf(request.getHeaderString("Host"))))) {
        request.abortWith(
            refusal(
                    403,
                    "this port is not for web pages: ask it by a program, as 127.0.0.1 or"
                        + " localhost")
                .build());
      } else if (!password.isEmpty() && !isLetIn(request)) {
        request.abortWith(
            refusal(401, "log in as 'connect' with the worker's " + WorkerDirectory.REST_PASSWORD)
                .header("WWW-Authenticate", "Basic realm=\"connect\"")
                .build());
      }
    }

    private boolean isLetIn(ContainerRequestContext request) {
      return SIGNED
              .matcher(request.getMethod() + " " + request.getUriInfo().getPath(false))
              .matches()
          || MessageDigest.isEqual(
              String.valueOf(request.getHeaderString("Authorization")).getBytes(UTF_8),
              authorization(password).getBytes(UTF_8));
    }

    private static Response.ResponseBuilder refusal(int status, String message) {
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
