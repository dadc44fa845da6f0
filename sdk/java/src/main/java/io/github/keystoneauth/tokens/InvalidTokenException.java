package io.github.keystoneauth.tokens;

/** The token is inactive, is for another service, or is not the caller's. Answer 401. */
public final class InvalidTokenException extends KeystoneException {
  private static final long serialVersionUID = 1;

  InvalidTokenException(String message) {
    super(message, null);
  }
}
