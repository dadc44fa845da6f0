package io.github.keystoneauth.tokens;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * The caller's side of the lease protocol, without the requests. The rules are in
 * internal/lease/callers.md. Changes are synchronized, and checks take no lock.
 */
final class LeasedCache {
  /** A larger answer takes several places, so that the cache's size bounds its memory. */
  private static final int BYTES_PER_PLACE = 2048;

  private record Term(Moment start, long millis) {
    boolean includes(Moment now) {
      return now.isWithin(millis, start);
    }
  }

  /** No two entries are equal, because each has its own Claims. */
  private record Entry(String token, Claims claims, Term term, List<String> tags, int places) {}

  private final Supplier<Moment> clock;
  private final Cache<String, Entry> entries;
  private final Map<String, Set<Entry>> tagged = new ConcurrentHashMap<>();
  private volatile Term lease;
  private volatile String stream;
  private long index;

  LeasedCache(int size, Supplier<Moment> clock) {
    this.clock = clock;
    entries = Caffeine.newBuilder()
        .maximumWeight(size)
        .weigher((String token, Entry entry) -> entry.places())
        .executor(Runnable::run)
        .removalListener((token, entry, cause) -> untag(entry))
        .build();
  }

  /** Returns the answer about a token, or null if Keystone must be asked. */
  Claims get(String token) {
    // The lease is read first. Otherwise a thread could find an entry, be paused, and then use the
    // lease that arrived together with the entry's revocation.
    Term held = lease;
    Entry entry = held == null ? null : entries.getIfPresent(token);
    if (entry == null) {
      return null;
    }
    Moment now = clock.get();
    return held.includes(now) && entry.term().includes(now) ? entry.claims() : null;
  }

  /** Returns the ID of the open stream, or null. */
  String stream() {
    return stream;
  }

  /** Returns the number of the last notice that was processed. */
  synchronized long index() {
    return index;
  }

  int tagCount() {
    return tagged.size();
  }

  /** Processes the reply to a poll. The lease counts from the time before the poll was sent. */
  synchronized void apply(JsonNode reply, Moment asked) throws IOException {
    String id = reply.path("stream").textValue();
    boolean isOurs = id != null && (stream == null || stream.equals(id));
    if (!isOurs || !reply.path("index").isIntegralNumber()) {
      throw new IOException("the reply is not a lease for this stream");
    }
    if (reply.path("clear").asBoolean()) {
      entries.invalidateAll();
    }
    for (String tag : tagsOf(reply)) {
      Set<Entry> outdated = tagged.remove(tag);
      if (outdated != null) {
        outdated.forEach(entry -> entries.invalidate(entry.token()));
      }
    }
    stream = id;
    index = reply.path("index").longValue();
    long millis = reply.path("lease_ms").longValue();
    if (millis > 0) {
      lease = new Term(asked, millis);
    }
  }

  /** Keeps an answer of so many bytes if the terms, the response's field "cache", allow it. */
  synchronized void store(String token, Claims claims, int bytes, JsonNode terms, Moment asked)
      throws IOException {
    boolean isOurs = stream != null && stream.equals(terms.path("stream").textValue());
    // A notice that has overtaken the answer may have been about this token.
    boolean isCurrent = terms.path("index").asLong(-1) >= index;
    JsonNode offer = terms.path("entries").path(0);
    Term term = new Term(asked, offer.path("ttl_ms").longValue());
    List<String> tags = tagsOf(offer);
    if (!isOurs || !isCurrent || !claims.active() || term.millis() <= 0 || tags.isEmpty()) {
      return;
    }
    int places = 1 + (token.length() + bytes) / BYTES_PER_PLACE;
    Entry entry = new Entry(token, claims, term, tags, places);
    tag(entry);
    entries.put(token, entry);
  }

  /** Drops the lease, the answers and the stream. Returns the stream's ID, or null. */
  synchronized String leave() {
    final String left = stream;
    lease = null;
    stream = null;
    index = 0;
    entries.invalidateAll();
    return left;
  }

  /** Changes the sets only inside compute, because any thread may evict an entry meanwhile. */
  private void tag(Entry entry) {
    for (String tag : entry.tags()) {
      tagged.compute(tag, (key, known) -> {
        Set<Entry> members = known == null ? new HashSet<>(2) : known;
        members.add(entry);
        return members;
      });
    }
  }

  private void untag(Entry entry) {
    for (String tag : entry.tags()) {
      tagged.computeIfPresent(tag, (key, members) -> {
        members.remove(entry);
        return members.isEmpty() ? null : members;
      });
    }
  }

  private static List<String> tagsOf(JsonNode object) throws IOException {
    JsonNode field = object.path("tags");
    List<String> tags = new ArrayList<>(field.size());
    field.forEach(tag -> tags.add(tag.textValue()));
    if ((object.hasNonNull("tags") && !field.isArray()) || tags.contains(null)) {
      throw new IOException("the tags in the reply are not a list of strings");
    }
    return tags;
  }
}
