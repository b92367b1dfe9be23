package dev.muster.crdt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.crdt.causal.CausalContext;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SessionTokenTest {
    private static SessionToken token(int shard, int replicas, long writes) {
        CausalContext.Builder seen = new CausalContext.Builder();
        for (int replica = 0; replica < replicas; replica++) {
            seen.add(Long.MIN_VALUE / 3 * replica, 1, writes);
        }
        return new SessionToken(new TreeMap<>(Map.of(shard, seen.build())), 7);
    }

    @Test
    void a_token_round_trips_through_text_that_fits_in_a_cookie() {
        SessionToken token = token(255, 5, 1_000_000);

        assertThat(SessionToken.parse(token.toString())).isEqualTo(token);
        assertThat(token.toString()).matches("[A-Za-z0-9_-]{1,100}");
        assertThat(SessionToken.parse(SessionToken.NONE.toString())).isEqualTo(SessionToken.NONE);
    }

    @Test
    void a_combined_token_covers_what_either_token_covers() {
        SessionToken early = token(1, 3, 5);
        SessionToken late = token(1, 2, 9);
        SessionToken other = token(2, 1, 1);

        SessionToken joined = early.and(late).and(other);

        assertThat(joined).isEqualTo(other.and(late).and(early)).isEqualTo(joined.and(early));
        assertThat(joined.seen()).containsOnlyKeys(1, 2);
        assertThat(joined.seen().get(1))
                .isEqualTo(early.seen().get(1).union(late.seen().get(1)));
        assertThat(joined.and(SessionToken.NONE)).isEqualTo(joined).isEqualTo(SessionToken.NONE.and(joined));
    }

    @Test
    void a_token_holds_100_keys_and_is_rejected_once_it_would_not_fit_in_a_cookie() {
        SessionToken joined = SessionToken.NONE;
        for (int shard = 0; shard < 100; shard++) {
            joined = joined.and(token(shard, 5, 10_000));
        }
        SessionToken all = joined;

        assertThatThrownBy(() -> {
                    SessionToken more = all;
                    for (int shard = 100; shard < 256; shard++) {
                        more = more.and(token(shard, 5, 10_000));
                    }
                })
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("at most 4000 characters");
    }

    @Test
    void parsing_invalid_text_fails_only_with_a_descriptive_error() {
        byte[] bytes = Base64.getUrlDecoder().decode(token(3, 3, 200).toString());
        int refused = 0;
        for (int seed = 0; seed < 5000; seed++) {
            Random random = new Random(seed);
            byte[] mutated = Arrays.copyOf(bytes, random.nextInt(4) == 0 ? random.nextInt(bytes.length) : bytes.length);
            for (int flips = random.nextInt(4); flips >= 0 && mutated.length > 0; flips--) {
                mutated[random.nextInt(mutated.length)] = (byte) random.nextInt(256);
            }
            try {
                SessionToken token = SessionToken.parse(Base64.getUrlEncoder().encodeToString(mutated));
                assertThat(SessionToken.parse(token.toString())).isEqualTo(token);
            } catch (IllegalArgumentException expected) {
                assertThat(expected).as("seed %d", seed).hasMessageContaining("session token");
                refused++;
            }
        }
        assertThat(refused).isPositive();

        for (String text : new String[] {"x", "<script>", "AQ", "\u00e4", "A".repeat(4001)}) {
            assertThatThrownBy(() -> SessionToken.parse(text))
                    .as(text)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("session token");
        }
    }
}
