package io.github.keystoneauth.spring;

import io.github.keystoneauth.tokens.KeystoneException;
import io.github.keystoneauth.tokens.UnavailableException;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.lang.System.Logger;
import org.springframework.security.authentication.AuthenticationServiceException;
import org.springframework.security.oauth2.server.resource.introspection.OAuth2IntrospectionException;

/**
 * Answers 503 if Keystone cannot be asked, and 500 if it refuses this service. Otherwise Spring
 * would answer 401 from its protected error page, and callers would discard their good tokens.
 * The filter must run before Spring's BearerTokenAuthenticationFilter.
 */
public final class KeystoneOutageFilter implements Filter {
  private static final Logger LOG = System.getLogger(KeystoneOutageFilter.class.getName());

  @Override
  public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    try {
      chain.doFilter(request, response);
    } catch (AuthenticationServiceException failure) {
      if (!(failure.getCause() instanceof OAuth2IntrospectionException wrapper
          && wrapper.getCause() instanceof KeystoneException cause)) {
        throw failure;
      }
      LOG.log(Logger.Level.WARNING, "Can't check a token with Keystone: " + cause.getMessage());
      HttpServletResponse http = (HttpServletResponse) response;
      if (cause instanceof UnavailableException outage) {
        http.setStatus(HttpServletResponse.SC_SERVICE_UNAVAILABLE);
        http.setHeader("Retry-After", Long.toString(outage.retryAfter().toSeconds()));
      } else {
        http.setStatus(HttpServletResponse.SC_INTERNAL_SERVER_ERROR);
      }
    }
  }
}
