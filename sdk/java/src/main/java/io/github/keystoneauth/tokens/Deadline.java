package io.github.keystoneauth.tokens;

import java.time.Duration;

/** The time at which a caller stops waiting. */
record Deadline(long nanoTime) {
  static Deadline after(Duration duration) {
    return new Deadline(System.nanoTime() + duration.toNanos());
  }

  /** Returns this deadline, or an earlier one if this is further away than the duration. */
  Deadline atMost(Duration duration) {
    return nanosLeft() < duration.toNanos() ? this : after(duration);
  }

  boolean hasPassed() {
    return nanoTime - System.nanoTime() <= 0;
  }

  /** Returns at least 1, because the HTTP client accepts only positive timeouts. */
  long nanosLeft() {
    return Math.max(1, nanoTime - System.nanoTime());
  }
}
