package io.github.keystoneauth.tokens;

/** Keystone refuses this service's own client, such as for a wrong secret. Answer 500. */
public final class RefusedException extends KeystoneException {
  private static final long serialVersionUID = 1;

  private final String code;

  RefusedException(String code, String description) {
    super("Keystone refuses this service: " + description + " (" + code + ")", null);
    this.code = code;
  }

  /** Returns Keystone's error code, such as {@code invalid_client}. */
  public String code() {
    return code;
  }
}
