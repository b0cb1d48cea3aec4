package io.milena.connect.worker;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonProcessingException;
import io.milena.connect.pipeline.LiteralSecrets;
import io.milena.connect.pipeline.ResolvedSecrets;
import jakarta.ws.rs.container.ContainerRequestContext;
import jakarta.ws.rs.container.ContainerRequestFilter;
import jakarta.ws.rs.container.ContainerResponseContext;
import jakarta.ws.rs.container.ContainerResponseFilter;
import jakarta.ws.rs.ext.ReaderInterceptor;
import jakarta.ws.rs.ext.ReaderInterceptorContext;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.health.ConnectClusterState;
import org.apache.kafka.connect.runtime.rest.entities.ConfigInfo;
import org.apache.kafka.connect.runtime.rest.entities.ConfigInfos;
import org.apache.kafka.connect.runtime.rest.entities.ConfigValueInfo;
import org.apache.kafka.connect.runtime.rest.entities.CreateConnectorRequest;
import org.apache.kafka.connect.runtime.rest.entities.ErrorMessage;
import org.apache.kafka.connect.runtime.rest.errors.BadRequestException;
import org.apache.kafka.connect.runtime.rest.errors.ConnectRestException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps literal secrets out of the settings that Connect's REST API stores, and resolved ones out
 * of its responses.
 *
 * @param rejectsLiterals false if the worker stores no settings, or may store secrets
 */
record RestSecrets(ConnectClusterState cluster, boolean rejectsLiterals)
    implements ContainerRequestFilter, ReaderInterceptor, ContainerResponseFilter {

  /** The worker setting that restores Connect's behavior. */
  static final String ALLOW_LITERALS = "milena.rest.allow.literal.secrets";

  private static final String CONNECTOR = "milena.connector";
  private static final String VALIDATES = "milena.validates";
  private static final String LITERALS = "milena.literals";

  @Override
  public void filter(ContainerRequestContext request) {
    var path = request.getUriInfo().getPathParameters();
    request.setProperty(CONNECTOR, Objects.toString(path.getFirst("connector"), ""));
    request.setProperty(VALIDATES, request.getUriInfo().getPath().contains("connector-plugins/"));
  }

  @Override
  public @Nullable Object aroundReadFrom(ReaderInterceptorContext request) throws IOException {
    Object body = parsed(request);
    Set<String> literals =
        switch (body) {
          case CreateConnectorRequest created when created.config() != null ->
              literals("", created.config());
          case Map<?, ?> settings ->
              literals(Objects.toString(request.getProperty(CONNECTOR), ""), settings);
          case null, default -> Set.of();
        };
    if (Boolean.TRUE.equals(request.getProperty(VALIDATES))) {
      request.setProperty(LITERALS, literals);
    } else if (!literals.isEmpty()) {
      throw new BadRequestException(rejection(String.join(", ", literals)));
    }
    return body;
  }

  /** The parser's message would quote the text at which it has failed. */
  private static @Nullable Object parsed(ReaderInterceptorContext request) throws IOException {
    try {
      return request.proceed();
    } catch (JsonProcessingException failure) {
      if (!(failure instanceof JsonParseException
          || failure.getCause() instanceof JsonParseException)) {
        throw failure;
      }
      JsonLocation at = Objects.requireNonNullElse(failure.getLocation(), JsonLocation.NA);
      throw new BadRequestException(
          "the body is not valid JSON at line %d, column %d"
              .formatted(at.getLineNr(), at.getColumnNr()));
    }
  }

  /** A secret that is stored already must not prevent other changes. */
  private Set<String> literals(String connector, Map<?, ?> settings) {
    Set<String> found = new TreeSet<>();
    settings.forEach((setting, value) -> {
      if (rejectsLiterals
          && value != null
          && LiteralSecrets.isLiteral(setting.toString(), value.toString())) {
        found.add(setting.toString());
      }
    });
    if (!found.isEmpty()) {
      Map<String, String> stored =
          stored(connector.isEmpty() ? Objects.toString(settings.get("name"), "") : connector);
      found.removeIf(setting -> Objects.equals(settings.get(setting), stored.get(setting)));
    }
    return found;
  }

  private Map<String, String> stored(String connector) {
    try {
      return cluster.connectors().contains(connector)
          ? cluster.connectorConfig(connector)
          : Map.of();
    } catch (ConnectException failure) {
      throw new ConnectRestException(
          409, "cannot read the stored settings while the workers rebalance: try again", failure);
    }
  }

  private static String rejection(String settings) {
    return "a topic would store a secret in clear text (%s): %s"
        .formatted(settings, LiteralSecrets.REMEDY);
  }

  @Override
  public void filter(ContainerRequestContext request, ContainerResponseContext response) {
    if (response.getEntity() instanceof ErrorMessage error && error.message() != null) {
      response.setEntity(
          new ErrorMessage(error.errorCode(), ResolvedSecrets.hidden(error.message())));
    } else if (response.getEntity() instanceof ConfigInfos validation) {
      Set<?> literals = request.getProperty(LITERALS) instanceof Set<?> some ? some : Set.of();
      response.setEntity(checked(validation, literals));
    }
  }

  /** Connect returns each value after it has resolved the references. */
  private static ConfigInfos checked(ConfigInfos validation, Set<?> literals) {
    List<ConfigInfo> settings = new ArrayList<>();
    Set<String> undeclared = new TreeSet<>();
    literals.forEach(setting -> undeclared.add(setting.toString()));
    for (ConfigInfo each : validation.configs()) {
      ConfigValueInfo value = each.configValue();
      settings.add(
          value == null
              ? each
              : new ConfigInfo(each.configKey(), checked(value, undeclared.remove(value.name()))));
    }
    for (String setting : undeclared) {
      ConfigValueInfo value = new ConfigValueInfo(setting, null, List.of(), List.of(), true);
      settings.add(new ConfigInfo(null, checked(value, true)));
    }
    return new ConfigInfos(
        validation.name(),
        validation.errorCount() + literals.size(),
        validation.groups(),
        settings);
  }

  private static ConfigValueInfo checked(ConfigValueInfo value, boolean isLiteral) {
    List<String> errors = new ArrayList<>();
    value.errors().forEach(error -> errors.add(ResolvedSecrets.hidden(String.valueOf(error))));
    if (isLiteral) {
      errors.add(rejection(value.name()));
    }
    return new ConfigValueInfo(
        value.name(),
        value.value() == null || isLiteral ? null : ResolvedSecrets.hidden(value.value()),
        value.recommendedValues(),
        errors,
        value.visible());
  }
}
