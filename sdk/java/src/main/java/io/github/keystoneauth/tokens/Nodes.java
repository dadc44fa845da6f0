package io.github.keystoneauth.tokens;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLContext;

/** The connections to a cluster, and the node whose turn it is. */
final class Nodes {
  private static final Duration PAUSE_AFTER_ALL_FAILED = Duration.ofMillis(250);

  /** A question to one node. It throws an IOException if another node might answer. */
  interface Question<T> {
    T ask(String url, Deadline deadline) throws IOException, InterruptedException;
  }

  private final List<String> urls;
  private final Duration timeout;
  private final HttpClient http;
  private final AtomicLong turn = new AtomicLong();

  Nodes(List<String> urls, Duration timeout, SSLContext tls) {
    if (urls.isEmpty()) {
      throw new IllegalArgumentException("at least one URL of Keystone is required");
    }
    this.urls = urls.stream().map(Nodes::baseOf).toList();
    this.timeout = timeout;
    // A redirect or a proxy would send tokens to an address that is not in the list.
    HttpClient.Builder builder = HttpClient.newBuilder()
        .version(HttpClient.Version.HTTP_1_1)
        .followRedirects(HttpClient.Redirect.NEVER)
        .proxy(HttpClient.Builder.NO_PROXY);
    if (tls != null) {
      builder.sslContext(tls);
    }
    http = builder.build();
  }

  /** Returns how often a node was given up, which selects the node to ask. */
  long turn() {
    return turn.get();
  }

  String url(long turn) {
    return urls.get(Math.floorMod(turn, urls.size()));
  }

  /** Moves on by one node, however many threads report the same failure. */
  void giveUp(long failed) {
    turn.compareAndSet(failed, failed + 1);
  }

  /** Asks one node after the other until one answers. Each gets a third of the timeout. */
  <T> T askAny(Question<T> question) throws InterruptedException {
    Deadline deadline = Deadline.after(timeout);
    for (int attempt = 1; ; attempt++) {
      long current = turn();
      try {
        return question.ask(url(current), deadline.atMost(timeout.dividedBy(3)));
      } catch (IOException failure) {
        giveUp(current);
        if (attempt % urls.size() == 0) {
          TimeUnit.NANOSECONDS.sleep(deadline.atMost(PAUSE_AFTER_ALL_FAILED).nanosLeft());
        }
        if (deadline.hasPassed()) {
          String last = url(current) + ": " + failure;
          throw new UnavailableException("no node has answered in time: " + last, failure);
        }
      }
    }
  }

  static HttpRequest.Builder post(String url, String contentType, String body) {
    return HttpRequest.newBuilder(URI.create(url))
        .header("Content-Type", contentType)
        .POST(HttpRequest.BodyPublishers.ofString(body));
  }

  Answer send(HttpRequest.Builder request, Deadline deadline)
      throws IOException, InterruptedException {
    request.timeout(Duration.ofNanos(deadline.nanosLeft()));
    return new Answer(http.send(request.build(), head -> new BoundedBody(deadline)));
  }

  private static String baseOf(String url) {
    if (!url.matches("https?://[^@?#\\s]+") || URI.create(url).getHost() == null) {
      throw new IllegalArgumentException("each URL must look like https://node-1.example.com:8000");
    }
    return url.replaceFirst("/+$", "");
  }
}
