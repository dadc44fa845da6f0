package example;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.keystoneauth.spring.KeystoneOpaqueTokenIntrospector;
import io.github.keystoneauth.tokens.Introspector;
import java.util.List;
import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.oauth2.server.resource.authentication.OpaqueTokenAuthenticationProvider;
import org.springframework.security.oauth2.server.resource.introspection.OAuth2IntrospectionAuthenticatedPrincipal;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** The same Spring route twice: /open has a constant introspector, and /protected a cache lease. */
@EnableAutoConfiguration
@RestController
public class App {
  private static final Introspector CACHED = introspector(true);
  private static final Introspector UNCACHED = introspector(false);

  public static void main(String[] args) {
    SpringApplication.run(
        App.class, "--server.address=127.0.0.1", "--server.port=" + System.getenv("PORT"));
  }

  @GetMapping({"/open", "/protected"})
  Map<String, List<String>> orders() {
    return Map.of("orders", List.of());
  }

  /** Returns how many of the tokens one thread checks per second. */
  @PostMapping("/rate")
  double rate(@RequestParam boolean cached, @RequestParam long millis, @RequestBody String text) {
    Introspector introspector = cached ? CACHED : UNCACHED;
    List<byte[]> tokens = text.lines().map(token -> token.getBytes(UTF_8)).toList();
    long begun = System.nanoTime();
    int checks = 0;
    do {
      for (byte[] token : tokens) {
        introspector.verify(new String(token, UTF_8)); // As in a request, its hash is not known.
      }
      checks += tokens.size();
    } while (System.nanoTime() - begun < millis * 1_000_000);
    return checks * 1e9 / (System.nanoTime() - begun);
  }

  @Bean
  static SecurityFilterChain security(HttpSecurity http) throws Exception {
    var anybody = new OAuth2IntrospectionAuthenticatedPrincipal(Map.of("sub", "shop"), List.of());
    var constant = new OpaqueTokenAuthenticationProvider(token -> anybody);
    var real = new OpaqueTokenAuthenticationProvider(new KeystoneOpaqueTokenIntrospector(CACHED));
    http.securityMatcher("/open", "/protected");
    http.authorizeHttpRequests(routes -> routes.anyRequest().authenticated());
    http.oauth2ResourceServer(server -> server.authenticationManagerResolver(
        request -> (request.getRequestURI().equals("/open") ? constant : real)::authenticate));
    return http.build();
  }

  private static Introspector introspector(boolean cacheLease) {
    return Introspector.builder(System.getenv("KEYSTONE_URLS").split(","))
        .clientId(System.getenv("KEYSTONE_CLIENT_ID"))
        .clientSecret(System.getenv("KEYSTONE_CLIENT_SECRET"))
        .audience(System.getenv("KEYSTONE_AUDIENCE"))
        .cacheLease(cacheLease)
        .build();
  }
}
