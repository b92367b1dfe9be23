package dev.muster.sharding.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.pekko.GroupHandOff.Done;
import dev.muster.sharding.pekko.GroupHandOff.ForgetOthers;
import dev.muster.sharding.pekko.GroupHandOff.ForgetOwn;
import dev.muster.sharding.pekko.GroupHandOff.Stop;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class GroupHandOffTest {
    private static final List<String> SHARDS = List.of("1", "2");

    private final GroupHandOff<String> group =
            new GroupHandOff<>(new TreeMap<>(Map.of("1", "a", "2", "b")), List.of("a", "b", "c"));

    @Test
    void a_region_gets_one_request_for_all_shards_that_it_does_not_own() {
        assertThat(group.request(region -> true))
                .containsExactly(
                        new ForgetOwn<>("a", "1"),
                        new ForgetOthers<>("a", List.of("2")),
                        new ForgetOwn<>("b", "2"),
                        new ForgetOthers<>("b", List.of("1")),
                        new ForgetOthers<>("c", SHARDS));
    }

    @Test
    void shards_stop_only_when_every_region_has_forgotten_every_home() {
        assertThat(group.onForgotten("c", SHARDS)).isEmpty();
        assertThat(group.onForgotten("b", SHARDS)).isEmpty();
        assertThat(group.onForgotten("a", List.of("2"))).isEmpty();

        assertThat(group.onForgotten("a", List.of("1"))).containsExactly(new Stop<>("a", "1"), new Stop<>("b", "2"));
        assertThat(group.onForgotten("a", List.of("1"))).isEmpty();
    }

    @Test
    void each_shard_is_done_once_and_without_waiting_for_the_others() {
        forgetEverywhere();

        assertThat(group.onStopped("2")).containsExactly(new Done<>("2", true));
        assertThat(group.onStopped("2")).isEmpty();
        assertThat(group.isFinished()).isFalse();
    }

    @Test
    void the_shard_of_a_terminated_owner_is_done_once_the_others_have_forgotten_its_home() {
        group.onForgotten("a", SHARDS);
        group.onForgotten("b", SHARDS);

        assertThat(group.onTerminated("a")).isEmpty();
        assertThat(group.onForgotten("c", SHARDS)).containsExactly(new Done<>("1", true), new Stop<>("b", "2"));
    }

    @Test
    void an_owner_that_terminates_while_it_stops_its_shard_is_not_waited_for() {
        forgetEverywhere();

        assertThat(group.onTerminated("c")).isEmpty();
        assertThat(group.onTerminated("b")).containsExactly(new Done<>("2", true));
    }

    @Test
    void the_timer_repeats_only_what_is_unanswered() {
        group.onForgotten("a", SHARDS);
        group.onForgotten("b", SHARDS);
        group.tick(0);

        assertThat(group.tick(Duration.ofMillis(999).toNanos())).isEmpty();
        assertThat(group.tick(Duration.ofSeconds(1).toNanos())).containsExactly(new ForgetOthers<>("c", SHARDS));
    }

    @Test
    void a_timeout_fails_the_shards_that_have_not_stopped() {
        forgetEverywhere();
        group.onStopped("1");

        assertThat(group.onTimeout()).containsExactly(new Done<>("2", false));
        assertThat(group.isFinished()).isTrue();
    }

    private void forgetEverywhere() {
        List.of("a", "b", "c").forEach(region -> group.onForgotten(region, SHARDS));
    }
}
