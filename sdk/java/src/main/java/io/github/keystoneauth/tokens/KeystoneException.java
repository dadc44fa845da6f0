package io.github.keystoneauth.tokens;

/** A token check has failed. The subclass tells which HTTP status to answer with. */
public abstract class KeystoneException extends RuntimeException {
  private static final long serialVersionUID = 1;

  KeystoneException(String message, Throwable cause) {
    super(message, cause);
  }
}
