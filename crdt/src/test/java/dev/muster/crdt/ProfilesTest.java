package dev.muster.crdt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.Presence.Cause;
import dev.muster.crdt.Presence.Change;
import dev.muster.crdt.Presence.Diff;
import dev.muster.crdt.Presence.Entry;
import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class ProfilesTest {
    private static final NodeId NODE = new NodeId("host", 1, 1);

    private final List<Set<String>> asked = new ArrayList<>();
    private CompletionStage<Map<String, Integer>> answer = CompletableFuture.completedFuture(Map.of("ann", 34, "x", 1));
    private final Profiles<Integer> ages = new Profiles<>(
            keys -> {
                asked.add(keys);
                return answer;
            },
            Duration.ofMillis(50),
            key -> -1);

    private static Change change(String key) {
        return new Change(new Entry(key, key + "1", NODE, Map.of()), Cause.JOINED);
    }

    @Test
    void a_diff_is_delivered_with_the_profiles_of_all_its_keys_from_one_lookup() {
        List<Map<String, Integer>> told = new ArrayList<>();

        ages.beside((diff, profiles) -> told.add(profiles))
                .accept(new Diff(List.of(change("ann"), change("bob")), List.of(change("ann"), change("eve"))));

        assertThat(asked).containsExactly(Set.of("ann", "bob", "eve"));
        assertThat(told).containsExactly(Map.of("ann", 34, "bob", -1, "eve", -1));
    }

    @Test
    void the_fallback_is_used_when_a_lookup_fails_or_times_out() {
        answer = CompletableFuture.failedFuture(new IllegalStateException("on purpose"));
        assertThat(ages.of(List.of("ann"))).isEqualTo(Map.of("ann", -1));

        answer = new CompletableFuture<>();
        assertThat(ages.of(List.of("ann"))).isEqualTo(Map.of("ann", -1));
    }
}
