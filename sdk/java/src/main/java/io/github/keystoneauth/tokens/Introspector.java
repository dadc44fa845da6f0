package io.github.keystoneauth.tokens;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import javax.net.ssl.SSLContext;

/**
 * Asks a Keystone cluster about tokens. A revocation holds at once, with or without a cache lease.
 * Create one introspector, share it between threads, and close it before the process ends.
 */
public final class Introspector implements AutoCloseable {
  private final String audience;
  private final Nodes nodes;
  private final Credentials credentials;
  private final boolean wantsLease;
  private final LeasedCache cache;
  private final Lease lease;
  private final LongAdder cacheHits = new LongAdder();
  private volatile boolean closed;

  private Introspector(Builder options) {
    audience = options.audience;
    nodes = new Nodes(options.urls, options.timeout, options.tls);
    credentials = options.tokenFile == null
        ? Credentials.ofSecret(nodes, options.clientId, options.clientSecret)
        : new TokenFileCredentials(nodes, options.clientId, options.tokenFile);
    wantsLease = options.cacheLease;
    cache = new LeasedCache(options.cacheSize, Moment::now);
    lease = new Lease(nodes, credentials, cache);
  }

  /** Begins with the URLs of all nodes. The first is asked until it fails, and then the next. */
  public static Builder builder(String... urls) {
    return new Builder(List.of(urls));
  }

  /**
   * Returns the claims of a token that is active, is for this service, and is not bound.
   *
   * @throws InvalidTokenException for any other token
   * @throws UnavailableException if Keystone cannot be asked
   * @throws RefusedException if Keystone refuses this service's own client
   */
  public Claims verify(String token) {
    return verify(token, null);
  }

  /** Like {@link #verify(String)}, but the token may be bound to the caller's TLS certificate. */
  public Claims verify(String token, X509Certificate certificate) {
    return verify(token, certificate, RequestIds.NONE);
  }

  /** Like {@link #verify(String, X509Certificate)}, and passes the IDs of the request on. */
  public Claims verify(String token, X509Certificate certificate, RequestIds ids) {
    Claims claims = introspect(token, ids);
    if (!claims.active() || !claims.audiences().contains(audience)) {
      throw new InvalidTokenException("the access token is not valid");
    }
    Object binding = claims.asMap().get("cnf");
    if (binding != null
        && (certificate == null || !binding.equals(Certificates.bindingOf(certificate)))) {
      throw new InvalidTokenException("the access token is bound to another key or certificate");
    }
    return claims;
  }

  /** Returns what Keystone says about a token, without the checks of {@link #verify(String)}. */
  public Claims introspect(String token) {
    return introspect(token, RequestIds.NONE);
  }

  private Claims introspect(String token, RequestIds ids) {
    if (closed) {
      throw new UnavailableException("this introspector is closed", null);
    }
    if (token == null) {
      return Claims.INACTIVE;
    }
    Claims cached = cache.get(token);
    if (cached != null) {
      cacheHits.increment();
      return cached;
    }
    if (!Credentials.TOKEN_FORM.matcher(token).matches()) {
      return Claims.INACTIVE;
    }
    if (wantsLease) {
      lease.start(); // No earlier, because a JVM that is still starting would delay revocations.
    }
    try {
      return nodes.askAny((url, deadline) -> ask(url, token, ids, deadline));
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new UnavailableException("the token check was interrupted", interrupted);
    }
  }

  /** Returns how many checks were answered from the cache. */
  public long cacheHits() {
    return cacheHits.sum();
  }

  /** Releases the lease. Later checks throw {@link UnavailableException}. */
  @Override
  public void close() {
    closed = true;
    lease.close();
  }

  private Claims ask(String url, String token, RequestIds ids, Deadline deadline)
      throws IOException, InterruptedException {
    ObjectNode body = JsonNodeFactory.instance.objectNode();
    body.putArray("tokens").add(token);
    var request =
        Nodes.post(url + "/api/v1/auth/introspect-batch", "application/json", body.toString());
    ids.addTo(request);
    String stream = cache.stream();
    if (stream != null) {
      request.header("Keystone-Cache-Stream", stream);
    }
    Moment asked = Moment.now();
    Answer answer = credentials.send(url, request, deadline);
    JsonNode reply = answer.result();
    JsonNode results = reply.path("results");
    if (results.size() != 1 || !results.path(0).path("active").isBoolean()) {
      throw new IOException("the response has no result for the token");
    }
    Claims claims = new Claims(results.get(0));
    if (stream != null) {
      cache.store(token, claims, answer.size(), reply.path("cache"), asked);
    }
    return claims;
  }

  /** The options of an introspector. It needs an audience, a client ID and one credential. */
  public static final class Builder {
    private final List<String> urls;
    private String audience;
    private String clientId;
    private String clientSecret;
    private Path tokenFile;
    private boolean cacheLease;
    private int cacheSize = 10_000;
    private SSLContext tls;
    private Duration timeout = Duration.ofSeconds(6);

    private Builder(List<String> urls) {
      this.urls = urls;
    }

    /** Sets the name that a token must carry to be meant for this service. */
    public Builder audience(String audience) {
      this.audience = audience;
      return this;
    }

    /** Sets the ID of this service's own client. */
    public Builder clientId(String clientId) {
      this.clientId = clientId;
      return this;
    }

    /** Sets the client's secret. */
    public Builder clientSecret(String clientSecret) {
      this.clientSecret = clientSecret;
      return this;
    }

    /** Names a file with the token that the platform gave this service, in place of a secret. */
    public Builder tokenFile(Path tokenFile) {
      this.tokenFile = tokenFile;
      return this;
    }

    /** Answers from memory under a lease. The client needs the option {@code cache_lease}. */
    public Builder cacheLease(boolean cacheLease) {
      this.cacheLease = cacheLease;
      return this;
    }

    /** Sets how many answers are kept at most. The default is 10,000. */
    public Builder cacheSize(int cacheSize) {
      require(cacheSize >= 1, "cacheSize must be at least 1");
      this.cacheSize = cacheSize;
      return this;
    }

    /** Trusts only the authorities in a PEM file, such as the cluster's root. */
    public Builder ca(Path file) {
      return sslContext(Certificates.trusting(file));
    }

    /** Connects with this context in place of the JVM's default. */
    public Builder sslContext(SSLContext context) {
      tls = context;
      return this;
    }

    /** Sets how long a check waits at most. The default of six seconds outlasts an election. */
    public Builder timeout(Duration timeout) {
      boolean isInRange = timeout.toSeconds() <= 3600 && timeout.toMillis() > 0;
      require(isInRange, "timeout must be between a millisecond and an hour");
      this.timeout = timeout;
      return this;
    }

    /** Checks the options. The introspector connects only when there is a token to ask about. */
    public Introspector build() {
      require(isSet(audience), "audience is required");
      require(isSet(clientId), "clientId is required");
      require(isSet(clientSecret) == (tokenFile == null), "set either clientSecret or tokenFile");
      return new Introspector(this);
    }

    private static boolean isSet(String text) {
      return text != null && !text.isEmpty();
    }

    private static void require(boolean condition, String message) {
      if (!condition) {
        throw new IllegalArgumentException(message);
      }
    }
  }
}
