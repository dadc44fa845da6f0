package io.github.keystoneauth.tokens;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.lang.System.Logger;
import java.net.InetAddress;
import java.time.Duration;
import java.util.UUID;

/** Polls one node. Each poll acknowledges the notices of the reply before, and renews the lease. */
final class Lease {
  private static final Logger LOG = System.getLogger(Introspector.class.getName());
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration RELEASE_TIMEOUT = Duration.ofMillis(500);
  private static final Duration PAUSE_AFTER_REFUSAL = Duration.ofSeconds(10);
  private static final Duration PAUSE_AFTER_LOST_STREAM = Duration.ofSeconds(1);
  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(200);

  private final Nodes nodes;
  private final Credentials credentials;
  private final LeasedCache cache;
  private final Thread poller = new Thread(this::run, "keystone-cache-lease");
  private volatile boolean closed;

  // Only the poller uses these fields.
  private String streamUrl;
  private String reportedRefusal;

  Lease(Nodes nodes, Credentials credentials, LeasedCache cache) {
    this.nodes = nodes;
    this.credentials = credentials;
    this.cache = cache;
    poller.setDaemon(true);
  }

  /** Starts polling, unless that has happened before. */
  synchronized void start() {
    if (!closed && poller.getState() == Thread.State.NEW) {
      poller.start();
    }
  }

  /** Releases the lease, so that the next revocation need not wait until it has run out. */
  synchronized void close() {
    poller.interrupt();
    closed = true;
    try {
      poller.join(POLL_TIMEOUT.toMillis());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    String name = callerName();
    try {
      while (!closed) {
        Duration pause = follow(name);
        release();
        Thread.sleep(pause.toMillis());
      }
    } catch (InterruptedException closing) {
      release();
    }
  }

  /** Opens a stream and polls until it ends. Returns the pause before the next stream. */
  private Duration follow(String name) throws InterruptedException {
    long turn = nodes.turn();
    streamUrl = nodes.url(turn);
    JsonNode poll = message().put("caller", name);
    try {
      // Only the node that has the stream gives answers that may be cached.
      for (; !closed && nodes.url(turn).equals(streamUrl); turn = nodes.turn()) {
        final Moment asked = Moment.now();
        Answer answer = send(poll, POLL_TIMEOUT);
        if (answer.status() == 409) {
          return PAUSE_AFTER_LOST_STREAM;
        }
        if (answer.isRefusal()) {
          String reason = answer.body().path("error_description").asText("no reason given");
          return refused(streamUrl + " answered " + answer.status() + ": " + reason);
        }
        cache.apply(answer.result(), asked);
        reportedRefusal = null;
        poll = message().put("stream", cache.stream()).put("ack", cache.index());
      }
      return Duration.ZERO;
    } catch (IOException failure) {
      nodes.giveUp(turn);
      return PAUSE_AFTER_FAILURE;
    } catch (RuntimeException failure) {
      return refused(failure.toString());
    }
  }

  private void release() {
    String stream = cache.leave();
    if (stream == null) {
      return;
    }
    try {
      send(message().put("stream", stream).put("release", true), RELEASE_TIMEOUT);
    } catch (IOException | RuntimeException failure) {
      LOG.log(Logger.Level.DEBUG, "The cache lease was not released, and will expire.", failure);
    } catch (InterruptedException closing) {
      Thread.currentThread().interrupt();
    }
  }

  private Duration refused(String reason) {
    if (!reason.equals(reportedRefusal)) {
      String warning = "There is no cache lease, so every token is introspected: ";
      LOG.log(Logger.Level.WARNING, warning + reason);
    }
    reportedRefusal = reason;
    return PAUSE_AFTER_REFUSAL;
  }

  private Answer send(JsonNode body, Duration timeout) throws IOException, InterruptedException {
    String url = streamUrl + "/api/v1/auth/cache-lease";
    var request = Nodes.post(url, "application/json", body.toString());
    return credentials.send(streamUrl, request, Deadline.after(timeout));
  }

  private static ObjectNode message() {
    return JsonNodeFactory.instance.objectNode();
  }

  /** Returns the name under which "keystone cluster status" lists this process if it is slow. */
  private static String callerName() {
    String host;
    try {
      host = InetAddress.getLocalHost().getHostName().replaceAll("[^\\w.-]", "-");
    } catch (IOException unresolved) {
      host = "java";
    }
    return "%.64s:%s:%.8s".formatted(host, ProcessHandle.current().pid(), UUID.randomUUID());
  }
}
