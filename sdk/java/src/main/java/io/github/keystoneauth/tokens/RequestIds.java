package io.github.keystoneauth.tokens;

import java.net.http.HttpRequest;
import java.util.regex.Pattern;

/**
 * Names the request that a token came with, so that {@code keystone token explain --request} finds
 * its refusal.
 *
 * @param requestId the value of the header X-Request-ID, or null
 * @param traceparent the value of the header traceparent, or null
 */
public record RequestIds(String requestId, String traceparent) {
  /** Stands for a token that came with no request. */
  public static final RequestIds NONE = new RequestIds(null, null);

  // Visitors choose these headers. Another form could fail the check, and Keystone would ignore it.
  private static final Pattern HARMLESS = Pattern.compile("[A-Za-z0-9._-]{1,64}");

  void addTo(HttpRequest.Builder request) {
    if (requestId != null && HARMLESS.matcher(requestId).matches()) {
      request.header("X-Request-ID", requestId);
    }
    if (traceparent != null && HARMLESS.matcher(traceparent).matches()) {
      request.header("traceparent", traceparent);
    }
  }
}
