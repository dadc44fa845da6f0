package io.github.keystoneauth.tokens;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;

/** A node's response. */
record Answer(HttpResponse<byte[]> response) {
  private static final ObjectMapper JSON = new ObjectMapper();

  int status() {
    return response.statusCode();
  }

  int size() {
    return response.body().length;
  }

  boolean isRefusal() {
    return status() >= 400 && status() < 500;
  }

  /** Returns a node without fields if something else has answered in Keystone's place. */
  JsonNode body() {
    try {
      return JSON.readTree(response.body());
    } catch (IOException notJson) { // Its message may quote a token.
      return JSON.missingNode();
    }
  }

  /**
   * Returns the body of a success.
   *
   * @throws IOException if this node has failed
   * @throws KeystoneException if every node would refuse
   */
  JsonNode result() throws IOException {
    JsonNode body = body();
    if (status() == 200) {
      return body;
    }
    if (status() == 429) {
      String seconds = response.headers().firstValue("Retry-After").orElse("");
      Duration wait = Duration.ofSeconds(seconds.matches("\\d{1,9}") ? Long.parseLong(seconds) : 1);
      throw new UnavailableException("this service is over its rate limit at Keystone", null, wait);
    }
    if (isRefusal() && body.path("error").isTextual()) {
      String description = body.path("error_description").asText();
      throw new RefusedException(body.path("error").textValue(), description);
    }
    throw new IOException("the response has the status " + status());
  }
}
