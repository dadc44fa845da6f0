package io.github.keystoneauth.spring;

import io.github.keystoneauth.tokens.Claims;
import io.github.keystoneauth.tokens.Introspector;
import io.github.keystoneauth.tokens.InvalidTokenException;
import io.github.keystoneauth.tokens.KeystoneException;
import io.github.keystoneauth.tokens.RequestIds;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.authority.SimpleGrantedAuthority;
import org.springframework.security.oauth2.core.OAuth2AuthenticatedPrincipal;
import org.springframework.security.oauth2.server.resource.introspection.BadOpaqueTokenException;
import org.springframework.security.oauth2.server.resource.introspection.OAuth2IntrospectionAuthenticatedPrincipal;
import org.springframework.security.oauth2.server.resource.introspection.OAuth2IntrospectionException;
import org.springframework.security.oauth2.server.resource.introspection.OpaqueTokenIntrospector;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/**
 * Checks bearer tokens for Spring Security. The principal's name is the claim {@code sub}, and its
 * authorities are {@code SCOPE_x} for each scope and {@code ROLE_x} for each role.
 */
public final class KeystoneOpaqueTokenIntrospector
    implements OpaqueTokenIntrospector, AutoCloseable {
  private static final List<String> TIME_CLAIMS = List.of("exp", "iat", "nbf");

  private final Introspector tokens;

  /** Wraps an introspector, and closes it when Spring closes this bean. */
  public KeystoneOpaqueTokenIntrospector(Introspector tokens) {
    this.tokens = tokens;
  }

  @Override
  public OAuth2AuthenticatedPrincipal introspect(String token) {
    try {
      Claims claims = tokens.verify(token, null, idsOfCurrentRequest());
      return new OAuth2IntrospectionAuthenticatedPrincipal(
          claims.subject(), attributesOf(claims), authoritiesOf(claims));
    } catch (InvalidTokenException invalid) {
      throw new BadOpaqueTokenException(invalid.getMessage(), invalid);
    } catch (KeystoneException failure) {
      throw new OAuth2IntrospectionException(failure.getMessage(), failure);
    }
  }

  @Override
  public void close() {
    tokens.close();
  }

  private static RequestIds idsOfCurrentRequest() {
    if (RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes current) {
      var request = current.getRequest();
      return new RequestIds(request.getHeader("X-Request-ID"), request.getHeader("traceparent"));
    }
    return RequestIds.NONE;
  }

  /** Gives the standard claims the types that they have in Spring's own introspector. */
  private static Map<String, Object> attributesOf(Claims claims) {
    Map<String, Object> attributes = new HashMap<>(claims.asMap());
    attributes.put("aud", claims.audiences());
    attributes.put("scope", claims.scopes());
    for (String name : TIME_CLAIMS) {
      if (attributes.get(name) instanceof Number seconds) {
        attributes.put(name, Instant.ofEpochSecond(seconds.longValue()));
      }
    }
    return attributes;
  }

  private static List<GrantedAuthority> authoritiesOf(Claims claims) {
    List<GrantedAuthority> authorities = new ArrayList<>();
    claims.scopes().forEach(scope -> authorities.add(new SimpleGrantedAuthority("SCOPE_" + scope)));
    claims.roles().forEach(role -> authorities.add(new SimpleGrantedAuthority("ROLE_" + role)));
    return authorities;
  }
}
