package io.milena.security.oidc;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.milena.common.Principals;
import io.milena.security.UserWithGroups;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** The claims of a token that has already been verified. */
public final class TokenClaims {

  private static final ObjectMapper JSON = new ObjectMapper();

  private final JsonNode claims;

  private TokenClaims(JsonNode claims) {
    this.claims = claims;
  }

  /**
   * Reads a JWT without verifying it. An opaque token, which a plugin may accept, has no claims.
   */
  public static TokenClaims of(String token) {
    String[] parts = token.split("\\.", -1);
    try {
      return new TokenClaims(
          parts.length == 3
              ? JSON.readTree(Base64.getUrlDecoder().decode(parts[1]))
              : MissingNode.getInstance());
    } catch (IOException | IllegalArgumentException _) {
      return new TokenClaims(MissingNode.getInstance());
    }
  }

  /** Returns a claim as text, or an empty string if it is missing or not a single value. */
  public String text(String name) {
    return claim(name).asText("");
  }

  /**
   * Returns a user with the groups in a claim, which is a string or a list of strings. The groups
   * are unknown if it is anything else, or if the token only refers to it, as some providers do for
   * long lists (OpenID Connect Core, section 5.6.2).
   */
  public KafkaPrincipal principal(String userName, String groupsClaim) {
    KafkaPrincipal user = Principals.user(userName);
    JsonNode claim = claim(groupsClaim);
    if (claim.isMissingNode() || claim.isNull()) {
      return claims.path("_claim_names").has(groupsClaim)
          ? UserWithGroups.ofUnknownGroups(user)
          : user;
    }
    List<JsonNode> groups = claim.isArray() ? claim.valueStream().toList() : List.of(claim);
    return groups.stream().allMatch(JsonNode::isValueNode)
        ? UserWithGroups.of(user, groups.stream().map(JsonNode::asText).toList())
        : UserWithGroups.ofUnknownGroups(user);
  }

  /** A name with dots is a path, such as realm_access.roles, unless a claim has that very name. */
  private JsonNode claim(String name) {
    return claims.has(name) ? claims.get(name) : claims.at("/" + name.replace('.', '/'));
  }
}
