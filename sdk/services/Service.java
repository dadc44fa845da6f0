package example;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.github.keystoneauth.spring.KeystoneOpaqueTokenIntrospector;
import io.github.keystoneauth.tokens.Introspector;
import java.nio.file.Path;
import java.security.Principal;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.security.authentication.AuthenticationManager;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.oauth2.server.resource.authentication.OpaqueTokenAuthenticationProvider;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** The Spring Boot service of the scenarios. README.md describes its routes. */
@EnableAutoConfiguration
@RestController
public class Service {
  public static void main(String[] args) {
    SpringApplication.run(
        Service.class, "--server.address=127.0.0.1", "--server.port=" + System.getenv("PORT"));
  }

  @GetMapping({"/{name}", "/{name}/orders"})
  JsonNode answer(Principal caller) {
    return JsonNodeFactory.instance.textNode(caller.getName());
  }

  @Bean
  static SecurityFilterChain security(HttpSecurity http) throws Exception {
    Map<String, AuthenticationManager> checkers = new HashMap<>();
    for (var entry : new ObjectMapper().readTree(System.getenv("CHECKERS")).properties()) {
      var introspector = new KeystoneOpaqueTokenIntrospector(introspector(entry.getValue()));
      var provider = new OpaqueTokenAuthenticationProvider(introspector);
      checkers.put(entry.getKey(), provider::authenticate);
    }
    http.authorizeHttpRequests(routes -> routes
        .requestMatchers("/*/orders").hasAuthority("SCOPE_read:orders")
        .anyRequest().authenticated());
    http.oauth2ResourceServer(server -> server.authenticationManagerResolver(
        request -> checkers.get(request.getRequestURI().split("/")[1])));
    return http.build();
  }

  private static Introspector introspector(JsonNode options) {
    String[] urls = options.get("urls").valueStream().map(JsonNode::asText).toArray(String[]::new);
    return Introspector.builder(urls)
        .clientId(options.get("clientId").asText())
        .clientSecret(options.path("clientSecret").textValue())
        .tokenFile(options.has("tokenFile") ? Path.of(options.get("tokenFile").asText()) : null)
        .audience(options.get("audience").asText())
        .cacheLease(options.path("cacheLease").asBoolean())
        .timeout(Duration.ofSeconds(options.get("timeout").asLong()))
        .build();
  }
}
