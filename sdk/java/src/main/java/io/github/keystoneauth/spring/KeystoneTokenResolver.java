package io.github.keystoneauth.spring;

import jakarta.servlet.http.HttpServletRequest;
import org.springframework.security.oauth2.server.resource.web.BearerTokenResolver;

/**
 * Finds the token in the Authorization header. Unlike Spring's own resolver, it accepts API keys
 * that were imported from other systems: the scheme {@code Token}, and characters such as "|".
 */
public final class KeystoneTokenResolver implements BearerTokenResolver {
  /** Creates a resolver. Spring Security uses it if it is a bean. */
  public KeystoneTokenResolver() {}

  @Override
  public String resolve(HttpServletRequest request) {
    String header = request.getHeader("Authorization");
    String[] parts = header == null ? new String[0] : header.strip().split(" +", 2);
    boolean hasToken =
        parts.length == 2
            && (parts[0].equalsIgnoreCase("Bearer") || parts[0].equalsIgnoreCase("Token"));
    return hasToken ? parts[1] : null;
  }
}
