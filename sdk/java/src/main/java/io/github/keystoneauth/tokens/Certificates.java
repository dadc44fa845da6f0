package io.github.keystoneauth.tokens;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Reads trusted authorities, and identifies the certificates of callers. */
final class Certificates {
  private Certificates() {}

  /** Returns a context that trusts only the authorities in a PEM file. */
  static SSLContext trusting(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      KeyStore roots = KeyStore.getInstance(KeyStore.getDefaultType());
      roots.load(null, null);
      for (var root : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        roots.setCertificateEntry("root-" + roots.size(), root);
      }
      if (roots.size() == 0) {
        throw new IllegalArgumentException(file + " contains no certificate");
      }
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(roots);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException failure) {
      throw new IllegalArgumentException("can't read the certificates in " + file, failure);
    }
  }

  /** Returns the claim "cnf" of a token that is bound to this certificate (RFC 8705). */
  static Map<String, String> bindingOf(X509Certificate certificate) {
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(certificate.getEncoded());
      return Map.of("x5t#S256", Base64.getUrlEncoder().withoutPadding().encodeToString(hash));
    } catch (GeneralSecurityException failure) {
      throw new IllegalArgumentException("can't encode the caller's certificate", failure);
    }
  }
}
