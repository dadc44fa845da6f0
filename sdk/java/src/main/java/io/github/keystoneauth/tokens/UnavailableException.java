package io.github.keystoneauth.tokens;

import java.time.Duration;

/** Keystone cannot be asked now, so nothing is known about the token. Answer 503, never 401. */
public final class UnavailableException extends KeystoneException {
  private static final long serialVersionUID = 1;

  private final Duration retryAfter;

  UnavailableException(String message, Throwable cause) {
    this(message, cause, Duration.ofSeconds(1));
  }

  UnavailableException(String message, Throwable cause, Duration retryAfter) {
    super(message, cause);
    this.retryAfter = retryAfter;
  }

  /** Returns how long to wait before the next attempt. */
  public Duration retryAfter() {
    return retryAfter;
  }
}
