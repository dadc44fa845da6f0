package io.github.keystoneauth.tokens;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LeasedCacheTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Moment START = new Moment(0, 0);

  private Moment now = START;
  private final LeasedCache cache = new LeasedCache(100, () -> now);

  private static JsonNode json(String text) throws IOException {
    return JSON.readTree(text.replace('\'', '"'));
  }

  private void poll(String fields) throws IOException {
    cache.apply(json("{'stream':'s','index':5," + fields + "}"), START);
  }

  private void store(String token, String stream, int index, int bytes) throws IOException {
    String terms = "{'stream':'%s','index':%s,'entries':[{'tags':['%s','all'],'ttl_ms':5000}]}";
    Claims claims = new Claims(json("{'active':true}"));
    cache.store(token, claims, bytes, json(terms.formatted(stream, index, token)), START);
  }

  @BeforeEach
  void fill() throws IOException {
    poll("'lease_ms':900");
    store("a", "s", 5, 0);
    store("a", "s", 5, 0); // The replacement must keep its tags.
    store("b", "s", 6, 0);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
      "in time, 900, 899, 899, true",
      "a paused process, 900, 900, 900, false",
      "a machine that slept, 900, 10, 60000, false",
      "a short sleep past the end, 900, 850, 950, false",
      "a clock that was set back, 900, 10, -240, false",
      "an expired answer, 9000, 5000, 5000, false"})
  void answersOnlyInTime(String name, int lease, long monotonic, long wall, boolean answers)
      throws IOException {
    now = new Moment(monotonic, wall);
    poll("'lease_ms':" + lease);
    assertEquals(answers, cache.get("a") != null);
  }

  @Test
  void noticesDropTheirAnswers() throws IOException {
    poll("'tags':['a']");
    assertNull(cache.get("a"));
    assertNotNull(cache.get("b"));
    poll("'clear':true");
    assertNull(cache.get("b"));
  }

  @ParameterizedTest
  @CsvSource({"s, 4", "other, 5"})
  void keepsNoOvertakenOrForeignAnswer(String stream, int index) throws IOException {
    store("c", stream, index, 0);
    assertNull(cache.get("c"));
  }

  @Test
  void newStreamStartsWithoutLeaseOrAnswers() throws IOException {
    assertEquals("s", cache.leave());
    poll("'lease_ms':0");
    store("c", "s", 5, 0);
    assertNull(cache.get("c"));
    poll("'lease_ms':900");
    assertNotNull(cache.get("c"));
    assertNull(cache.get("a"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"'tags':'a'", "'tags':[1]", "'stream':'other'", "'index':null"})
  void malformedReplyRenewsNothing(String field) {
    assertThrows(IOException.class, () -> poll("'lease_ms':4000," + field));
    now = new Moment(1000, 1000);
    assertNull(cache.get("a"));
  }

  @ParameterizedTest
  @CsvSource({"500, 100", "20000, 10"})
  void memoryIsBounded(int bytes, int most) throws IOException {
    poll("'clear':true");
    for (int i = 0; i < 2000; i++) {
      store("t" + i, "s", 5, bytes);
    }
    assertEquals(most, IntStream.range(0, 2000).filter(i -> cache.get("t" + i) != null).count());
    assertEquals(most + 1, cache.tagCount());
    poll("'tags':['all']");
    assertEquals(0, cache.tagCount());
  }
}
