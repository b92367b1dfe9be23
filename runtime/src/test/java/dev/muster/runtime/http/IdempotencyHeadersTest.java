package dev.muster.runtime.http;

import static dev.muster.runtime.http.IdempotencyHeaders.AGE;
import static dev.muster.runtime.http.IdempotencyHeaders.FIRST_TRIED;
import static dev.muster.runtime.http.IdempotencyHeaders.KEY;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class IdempotencyHeadersTest {
    private final Instant arrival = Instant.now().minusSeconds(5);

    private Instant firstTried(Map<String, String> headers) {
        return IdempotencyHeaders.read(headers::get, arrival).firstTried();
    }

    @Test
    void a_uuid_does_not_date_the_first_attempt() {
        String key = new UUID(arrival.minusSeconds(600).toEpochMilli() << 16 | 0x7000, 1L << 63).toString();

        assertThat(firstTried(Map.of(KEY, key))).isAfter(arrival);
    }

    @Test
    void an_age_counts_back_from_the_arrival() {
        assertThat(firstTried(Map.of(KEY, "k", AGE, "1500")).toEpochMilli()).isEqualTo(arrival.toEpochMilli() - 1500);
    }

    @Test
    void a_stated_time_takes_precedence_over_an_age() {
        assertThat(firstTried(Map.of(KEY, "k", AGE, "1500", FIRST_TRIED, "2020-01-31T09:30:00Z")))
                .isEqualTo("2020-01-31T09:30:00Z");
    }

    @Test
    void a_marked_key_takes_precedence_over_the_headers() {
        assertThat(firstTried(Map.of(KEY, "muster-once:1234:x", AGE, "1500"))).isEqualTo(Instant.ofEpochMilli(1234));
    }
}
