package io.github.keystoneauth.tokens;

/**
 * A reading of both clocks. The monotonic clock stops while the machine sleeps, and the time of day
 * can be set back, so neither can measure a lease by itself.
 */
record Moment(long monotonicMillis, long wallMillis) {
  private static final long JUMP_MILLIS = 250;

  static Moment now() {
    return new Moment(System.nanoTime() / 1_000_000, System.currentTimeMillis());
  }

  /** Tells whether both clocks agree that less than the given time has passed since the start. */
  boolean isWithin(long millis, Moment start) {
    long monotonic = monotonicMillis - start.monotonicMillis;
    long wall = wallMillis - start.wallMillis;
    return Math.max(monotonic, wall) < millis && Math.abs(monotonic - wall) < JUMP_MILLIS;
  }
}
