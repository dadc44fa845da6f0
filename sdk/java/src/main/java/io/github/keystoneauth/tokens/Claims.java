package io.github.keystoneauth.tokens;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.StreamSupport;

/** What Keystone says about a token (RFC 7662). It is immutable, because requests share it. */
public final class Claims {
  static final Claims INACTIVE =
      new Claims(JsonNodeFactory.instance.objectNode().put("active", false));

  private final Map<String, Object> fields;
  private final List<String> audiences;
  private final List<String> roles;
  private final List<String> groups;
  private final List<String> scopes;

  Claims(JsonNode result) {
    fields = fieldsOf(result);
    audiences = textsOf(result.path("aud"));
    roles = textsOf(result.path("roles"));
    groups = textsOf(result.path("groups"));
    scopes = scopesOf(result.path("scope").asText(""));
  }

  /** Tells whether the token is valid for some service, which may be another one. */
  public boolean active() {
    return Boolean.TRUE.equals(fields.get("active"));
  }

  /** Returns the ID of the user or of the calling service, or null for an inactive token. */
  public String subject() {
    return (String) fields.get("sub");
  }

  /** Returns the ID of the user's organization, or null if they belong to none. */
  public String orgId() {
    return fields.get("org_id") instanceof String id ? id : null;
  }

  /** Returns the name of the user's organization, or null if they belong to none. */
  public String orgName() {
    return fields.get("org_name") instanceof String name ? name : null;
  }

  /** Tells whether the caller is a robot: an account that is no person, and has only API keys. */
  public boolean isRobot() {
    return Boolean.TRUE.equals(fields.get("is_robot"));
  }

  /** Returns the services for which the token was issued. */
  public List<String> audiences() {
    return audiences;
  }

  /** Returns the user's roles. */
  public List<String> roles() {
    return roles;
  }

  /** Returns the user's groups, if the token has the scope or the claim {@code groups}. */
  public List<String> groups() {
    return groups;
  }

  /** Returns the token's scopes and those that they include: admin:x adds read:x and write:x. */
  public List<String> scopes() {
    return scopes;
  }

  /** Returns all fields as Keystone has sent them. */
  public Map<String, Object> asMap() {
    return fields;
  }

  private static List<String> scopesOf(String text) {
    Set<String> scopes = new LinkedHashSet<>();
    for (String scope : text.split(" ")) {
      scopes.add(scope);
      if (scope.startsWith("admin:")) {
        String resource = scope.substring("admin:".length());
        scopes.add("read:" + resource);
        scopes.add("write:" + resource);
      }
    }
    scopes.remove("");
    return List.copyOf(scopes);
  }

  private static List<String> textsOf(JsonNode value) {
    if (value.isTextual()) {
      return List.of(value.textValue());
    }
    return StreamSupport.stream(value.spliterator(), false).map(JsonNode::asText).toList();
  }

  private static Map<String, Object> fieldsOf(JsonNode object) {
    Map<String, Object> fields = new LinkedHashMap<>();
    object.fieldNames().forEachRemaining(name -> fields.put(name, valueOf(object.get(name))));
    return Collections.unmodifiableMap(fields);
  }

  private static Object valueOf(JsonNode value) {
    return switch (value.getNodeType()) {
      case OBJECT -> fieldsOf(value);
      case ARRAY -> StreamSupport.stream(value.spliterator(), false).map(Claims::valueOf).toList();
      case NUMBER -> value.numberValue();
      case BOOLEAN -> value.booleanValue();
      default -> value.textValue();
    };
  }
}
