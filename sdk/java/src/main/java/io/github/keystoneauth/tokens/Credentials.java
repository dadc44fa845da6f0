package io.github.keystoneauth.tokens;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.util.Base64;
import java.util.regex.Pattern;

/** Sends requests in the name of the service's own client. */
interface Credentials {
  /** The form of a token. It is wider than RFC 6750, section 2.1, for imported API keys. */
  Pattern TOKEN_FORM = Pattern.compile("[!#-\\[\\]-~]{1,8192}");

  /** Sends a request that is addressed to the node with this URL. */
  Answer send(String url, HttpRequest.Builder request, Deadline deadline)
      throws IOException, InterruptedException;

  static Credentials ofSecret(Nodes nodes, String clientId, String secret) {
    String pair = URLEncoder.encode(clientId, UTF_8) + ":" + URLEncoder.encode(secret, UTF_8);
    String basic = "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(UTF_8));
    return (url, request, deadline) -> nodes.send(request.header("Authorization", basic), deadline);
  }
}
