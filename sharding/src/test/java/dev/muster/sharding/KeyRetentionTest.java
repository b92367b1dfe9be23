package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** How long an idempotency key protects, for each way in which an entity can lose a stored reply. */
@Tag("extended")
class KeyRetentionTest {
    private static final int MAX_REPLIES = 3;

    private final ClusterKit kit = ClusterKit.of(
            ClusterKit.application()
                    .settings(Map.of("muster.once.most", MAX_REPLIES))
                    .entity(Purse.class, Purse::new, EntitySettings.defaults().withSnapshotEvery(2))
                    .entity(Register.class, Register::new),
            1);

    private final Instant firstTried = kit.now();

    static final class Register extends DurableEntity<Register, Long> {
        record Add() implements Request<Register, Long> {}

        record Erase() implements Request<Register, Void> {}

        Register() {
            super(0L);
            on(Add.class, add -> save(state() + 1).thenReply(count -> count));
            on(Erase.class, erase -> forget().thenDone());
        }
    }

    record Kind<E extends Entity<E>>(Class<E> type, Request<E, Long> add, Request<E, Void> erase) {
        long add(ClusterKit kit) {
            return kit.entity(type, "id").await(add);
        }

        long addOnce(ClusterKit kit, String key, Instant firstTried) {
            return kit.entity(type, "id").once(key, firstTried).await(add);
        }

        void erase(ClusterKit kit) {
            kit.entity(type, "id").await(erase);
        }
    }

    static List<Kind<?>> kinds() {
        return List.of(
                new Kind<>(Purse.class, new Purse.Deposit(1), new Purse.Burn()),
                new Kind<>(Register.class, new Register.Add(), new Register.Erase()));
    }

    @AfterEach
    void close() {
        kit.close();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_reply_is_kept_for_the_whole_retention_time(Kind<?> kind) {
        kind.addOnce(kit, "k", firstTried);
        kit.advance(Duration.ofMinutes(59));
        kind.add(kit);
        kit.restart();

        assertThat(kind.addOnce(kit, "k", kit.now())).isEqualTo(1);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_retry_after_the_retention_time_is_refused_across_restarts(Kind<?> kind) {
        kind.addOnce(kit, "k", firstTried);
        kit.advance(Duration.ofMinutes(61));
        for (int write = 0; write < 4; write++) {
            kind.add(kit);
        }

        assertRefusedAcrossRestart(kind);
        assertThat(kind.add(kit)).isEqualTo(6);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_retry_after_too_many_other_keys_is_refused_across_restarts(Kind<?> kind) {
        kind.addOnce(kit, "k", firstTried);
        displaceReply(kind);

        assertRefusedAcrossRestart(kind);
        assertThat(kind.add(kit)).isEqualTo(MAX_REPLIES + 2);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_late_retry_without_its_first_time_runs_again(Kind<?> kind) {
        kind.addOnce(kit, "k", firstTried);
        displaceReply(kind);

        assertThat(kind.addOnce(kit, "k", kit.now())).isEqualTo(MAX_REPLIES + 2);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void an_erasure_ends_the_protection_of_all_keys(Kind<?> kind) {
        kind.add(kit);
        assertThat(kind.addOnce(kit, "k", firstTried)).isEqualTo(2);

        kind.erase(kit);

        assertThat(kind.addOnce(kit, "k", firstTried)).isEqualTo(1);
    }

    private void displaceReply(Kind<?> kind) {
        for (int other = 0; other < MAX_REPLIES; other++) {
            kit.advance(Duration.ofSeconds(1));
            kind.addOnce(kit, "other-" + other, kit.now());
        }
    }

    private void assertRefusedAcrossRestart(Kind<?> kind) {
        assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.addOnce(kit, "k", firstTried));
        kit.restart();
        assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.addOnce(kit, "k", firstTried));
    }
}
