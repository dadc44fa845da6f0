package io.github.keystoneauth.tokens;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What real nodes cannot be made to answer. Each path of one server stands for a node. */
@Timeout(120)
class FailoverTest {
  private static final String GOOD = "{'results':[{'active':true,'aud':'orders','sub':'ada'}]}";

  private static HttpServer server;

  @BeforeAll
  static void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    answer("good", 200, GOOD);
    answer("html", 200, "<html>");
    answer("vague", 200, GOOD.replace("true", "'true'"));
    answer("huge", 200, GOOD + " ".repeat(5 << 20));
    answer("moved", 307, GOOD);
    answer("down", 503, GOOD);
    answer("limited", 429, "{}");
    answer("bound", 200, GOOD.replace("'sub'", "'cnf':{'jkt':'key'},'sub'"));
    server.createContext("/silent", exchange -> exchange.getRequestBody().close());
    server.createContext("/stalled", exchange -> {
      exchange.sendResponseHeaders(200, 100);
      exchange.getResponseBody().flush();
    });
    server.start();
  }

  @AfterAll
  static void stop() {
    server.stop(0);
  }

  private static void answer(String node, int status, String body) {
    server.createContext("/" + node, exchange -> {
      try (exchange) {
        exchange.getResponseHeaders().add("Location", "/good");
        exchange.getResponseHeaders().add("Retry-After", "7");
        exchange.sendResponseHeaders(status, 0);
        exchange.getResponseBody().write(body.replace('\'', '"').getBytes(UTF_8));
      }
    });
  }

  private static Claims verify(long millis, String... nodes) {
    String base = "http://127.0.0.1:" + server.getAddress().getPort() + "/";
    var options = Introspector.builder(Stream.of(nodes).map(base::concat).toArray(String[]::new));
    options.clientId("orders").clientSecret("secret").audience("orders");
    try (Introspector tokens = options.timeout(Duration.ofMillis(millis)).build()) {
      return tokens.verify("token");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"html", "down", "silent", "stalled"})
  void brokenNodeIsAnOutage(String node) {
    assertThrows(UnavailableException.class, () -> verify(300, node));
  }

  @Test
  void asksTheNextNode() {
    assertEquals("ada", verify(60_000, "down", "good").subject());
  }

  @Test
  void skipsBrokenAnswersAndStopsAtTheRateLimit() {
    var outage = assertThrows(UnavailableException.class,
        () -> verify(60_000, "html", "vague", "huge", "moved", "limited", "good"));
    assertEquals(Duration.ofSeconds(7), outage.retryAfter());
  }

  @Test
  void refusesBoundToken() {
    assertThrows(InvalidTokenException.class, () -> verify(60_000, "bound"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "localhost:8000", "http://a:hidden@localhost", "http:///path"})
  void refusesBadUrl(String url) {
    var options = Introspector.builder(url).clientId("a").clientSecret("b").audience("c");
    var refusal = assertThrows(IllegalArgumentException.class, options::build);
    assertFalse(refusal.getMessage().contains("hidden"));
  }
}
