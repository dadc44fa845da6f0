package io.github.keystoneauth.tokens;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.github.keystoneauth.spring.KeystoneOpaqueTokenIntrospector;
import jakarta.servlet.http.HttpServletRequest;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.security.oauth2.server.resource.introspection.BadOpaqueTokenException;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** Uses a node that serves HTTPS under the cluster's own root. check.sh sets KEYSTONE. */
@Timeout(120)
class RealNodeTest {
  private static final ObjectMapper JSON = new ObjectMapper();

  @TempDir static Path folder;
  private static Process node;
  private static String url;
  private static Path root;
  private static String secret;
  private static String token;

  private static ProcessBuilder command(String arguments) {
    String program = System.getenv("KEYSTONE");
    assertNotNull(program, "run these tests with check.sh, or build with -DskipTests");
    ProcessBuilder command = new ProcessBuilder(program).directory(folder.toFile());
    command.command().addAll(List.of((arguments + " --data data").split(" ")));
    command.environment().clear();
    command.environment().put("KEYSTONE_PUBLIC_URL", url);
    return command.redirectError(ProcessBuilder.Redirect.INHERIT);
  }

  private static byte[] run(String arguments) throws Exception {
    Process process = command(arguments).start();
    byte[] output = process.getInputStream().readAllBytes();
    assertEquals(0, process.waitFor(), arguments);
    return output;
  }

  private static JsonNode json(String arguments) throws Exception {
    return JSON.readTree(run(arguments + " --json"));
  }

  @BeforeAll
  @Timeout(180)
  static void start() throws Exception {
    String address;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      address = "127.0.0.1:" + free.getLocalPort();
    }
    url = "https://" + address;
    node = command("serve --tls auto --http " + address).start();
    run("health --wait 2m");
    run("scope create admin:orders");
    secret = json("client create orders --audience orders --scope admin:orders --cache-lease")
        .get("client_secret").asText();
    root = folder.resolve("root.pem");
    while (command("authority export").redirectOutput(root.toFile()).start().waitFor() != 0) {
      Thread.sleep(200);
    }
    Nodes nodes = new Nodes(List.of(url), Duration.ofMinutes(2), Certificates.trusting(root));
    String form = "grant_type=client_credentials&scope=admin:orders";
    token = nodes.askAny((base, deadline) -> {
      var request = Nodes.post(base + "/oauth2/token", "application/x-www-form-urlencoded", form);
      return Credentials.ofSecret(nodes, "orders", secret).send(base, request, deadline).result();
    }).get("access_token").asText();
  }

  @AfterAll
  static void stop() throws InterruptedException {
    node.destroyForcibly().waitFor();
  }

  private static Introspector.Builder options() {
    return Introspector.builder(url)
        .clientId("orders").clientSecret(secret).audience("orders").timeout(Duration.ofMinutes(1));
  }

  @Test
  void trustsTheRootOnlyOnRequest() {
    try (Introspector trusting = options().ca(root).build();
        Introspector wary = options().timeout(Duration.ofSeconds(1)).build()) {
      assertEquals("orders", trusting.verify(token).subject());
      assertThrows(UnavailableException.class, () -> wary.verify(token));
    }
  }

  @Test
  void wrongSecretIsNotTheFaultOfTheToken() {
    try (Introspector tokens = options().ca(root).clientSecret("wrong").build()) {
      var refusal = assertThrows(RefusedException.class, () -> tokens.verify(token));
      assertEquals("invalid_client", refusal.code());
    }
  }

  @Test
  void refusalIsFoundByTheIdsOfItsRequest() throws Exception {
    String trace = "4bf92f3577b34da6a3ce929d0e0e4736";
    var headers =
        Map.of("X-Request-ID", "java-1", "traceparent", "00-" + trace + "-00f067aa0ba902b7-01");
    var request = (HttpServletRequest) Proxy.newProxyInstance(getClass().getClassLoader(),
        new Class<?>[] {HttpServletRequest.class}, (self, method, names) -> headers.get(names[0]));

    RequestContextHolder.setRequestAttributes(new ServletRequestAttributes(request));
    Introspector tokens = options().ca(root).build();
    try (var spring = new KeystoneOpaqueTokenIntrospector(tokens)) {
      assertThrows(BadOpaqueTokenException.class, () -> spring.introspect("nonsense"));
      assertEquals("orders", tokens.verify(token, null, new RequestIds("a\r\nb", "")).subject());
    } finally {
      RequestContextHolder.resetRequestAttributes();
    }

    JsonNode check = json("token explain --request java-1").at("/checks/0");
    assertEquals("malformed", check.get("reason").asText());
    assertEquals(trace, check.get("trace_id").asText());
  }

  @Test
  void springGetsCachedAuthoritiesUntilItCloses() throws Exception {
    Introspector tokens = options().ca(root).cacheLease(true).build();
    try (var spring = new KeystoneOpaqueTokenIntrospector(tokens)) {
      while (tokens.cacheHits() == 0) {
        assertEquals("[SCOPE_admin:orders, SCOPE_read:orders, SCOPE_write:orders]",
            spring.introspect(token).getAuthorities().toString());
        Thread.sleep(20);
      }
      assertInstanceOf(Instant.class, spring.introspect(token).getAttribute("exp"));
      assertThrows(BadOpaqueTokenException.class, () -> spring.introspect("not a token"));
    }
    assertThrows(UnavailableException.class, () -> tokens.verify(token));
    while (json("cluster status").at("/nodes/0/callers").asInt() > 0) {
      Thread.sleep(100);
    }
  }
}
