package io.github.keystoneauth.tokens;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;

/** Authenticates with a service token, which it gets for the platform's token in a file. */
final class TokenFileCredentials implements Credentials {
  private static final int MAX_FILE_BYTES = 64 << 10;

  private record Held(String header, Moment asked, long renewAfterMillis) {}

  private final Nodes nodes;
  private final String clientId;
  private final Path file;
  private final ReentrantLock renewing = new ReentrantLock();
  private final AtomicReference<Held> held = new AtomicReference<>();

  TokenFileCredentials(Nodes nodes, String clientId, Path file) {
    this.nodes = nodes;
    this.clientId = clientId;
    this.file = file;
  }

  @Override
  public Answer send(String url, HttpRequest.Builder request, Deadline deadline)
      throws IOException, InterruptedException {
    Held token = token(url, deadline);
    Answer answer = nodes.send(request.setHeader("Authorization", token.header()), deadline);
    if (answer.status() != 401) {
      return answer;
    }
    // The service token may have been revoked, while the platform's token is still good.
    held.compareAndSet(token, null);
    return nodes.send(request.setHeader("Authorization", token(url, deadline).header()), deadline);
  }

  /** Returns a fresh service token. Concurrent callers share one renewal. */
  private Held token(String url, Deadline deadline) throws IOException, InterruptedException {
    if (!renewing.tryLock(deadline.nanosLeft(), TimeUnit.NANOSECONDS)) {
      throw new IOException("the service token was not renewed in time");
    }
    try {
      Held token = held.get();
      if (token == null || !Moment.now().isWithin(token.renewAfterMillis(), token.asked())) {
        token = renew(url, deadline);
        held.set(token);
      }
      return token;
    } finally {
      renewing.unlock();
    }
  }

  private Held renew(String url, Deadline deadline) throws IOException, InterruptedException {
    String form = "grant_type=client_credentials"
        + "&client_id=" + URLEncoder.encode(clientId, UTF_8)
        + "&client_assertion_type=urn:ietf:params:oauth:client-assertion-type:jwt-bearer"
        + "&client_assertion=" + URLEncoder.encode(readFile(), UTF_8);
    var request = Nodes.post(url + "/oauth2/token", "application/x-www-form-urlencoded", form);
    Moment asked = Moment.now();
    JsonNode result = nodes.send(request, deadline).result();
    String token = result.path("access_token").asText("");
    long lifetimeMillis = result.path("expires_in").longValue() * 1000;
    if (!TOKEN_FORM.matcher(token).matches() || lifetimeMillis <= 0) {
      throw new IOException("the response has no service token");
    }
    return new Held("Bearer " + token, asked, lifetimeMillis * 3 / 4);
  }

  private String readFile() {
    try (InputStream in = Files.newInputStream(file)) {
      String content = new String(in.readNBytes(MAX_FILE_BYTES + 1), UTF_8);
      if (content.isBlank() || content.length() > MAX_FILE_BYTES) {
        throw new UnavailableException("the file " + file + " does not contain a token", null);
      }
      return content.strip();
    } catch (IOException failure) {
      throw new UnavailableException("can't read the token file: " + failure, failure);
    }
  }
}
