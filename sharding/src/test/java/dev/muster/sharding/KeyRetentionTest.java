package dev.muster.sharding;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.build.Seeds;
import dev.muster.entities.delivery.DeliveryEntry.RepliesArchived;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.membership.store.Snapshot;
import dev.muster.sharding.testkit.simulation.StoredData;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** How long an idempotency key protects, for each way in which an entity can lose a stored reply. */
@Tag("extended")
class KeyRetentionTest {
    private static final int MAX_REPLIES = 3;

    private static final int MANY = 30;

    private final ClusterKit kit = ClusterKit.of(application(), 1);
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

        CompletionStage<Long> ask(ClusterKit kit, String key) {
            return kit.entity(type, "id").once(key).ask(add);
        }

        void erase(ClusterKit kit) {
            kit.entity(type, "id").await(erase);
        }
    }

    private static ClusterKit.Application application() {
        return ClusterKit.application()
                .settings(Map.of("muster.once.most", MAX_REPLIES))
                .entity(Purse.class, Purse::new, EntitySettings.defaults().withSnapshotEvery(2))
                .entity(Register.class, Register::new);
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
    void a_retry_after_many_other_keys_gets_its_reply_across_restarts(Kind<?> kind) {
        addKeys(kind, 0, MANY);

        assertRepliesAreKept(kind, 0, MANY);
        kit.restart();
        assertRepliesAreKept(kind, 0, MANY);
        assertThat(kind.add(kit)).isEqualTo(MANY + 1);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void no_key_is_lost_if_the_entity_restarts_after_each(Kind<?> kind) {
        for (int number = 0; number < MANY; number++) {
            addKeys(kind, number, number + 1);
            kit.restart();
        }

        assertRepliesAreKept(kind, 0, MANY);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_redelivered_batch_keeps_its_order_among_new_requests(Kind<?> kind) {
        addKeys(kind, 0, MANY);
        kit.restart();

        List<CompletionStage<Long>> replies = new ArrayList<>();
        List<Long> expected = new ArrayList<>();
        for (int number = 0; number < MANY; number++) {
            replies.add(kind.ask(kit, "key-" + (MANY - 1 - number)));
            replies.add(kind.ask(kit, "key-" + (MANY + number)));
            expected.addAll(List.of((long) MANY - number, MANY + number + 1L));
        }

        assertThat(replies.stream().map(kit::await)).containsExactlyElementsOf(expected);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void an_old_business_id_is_new_however_many_keys_have_come_since(Kind<?> kind) {
        kit.advance(Duration.ofMinutes(10));
        addKeys(kind, 0, MANY);
        for (int number = 0; number < MANY; number++) {
            kind.addOnce(kit, timedKey(number), kit.now());
            kit.advance(Duration.ofSeconds(1));
        }
        kit.restart();

        assertThat(kind.addOnce(kit, "order", firstTried)).isEqualTo(2 * MANY + 1);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_timed_key_is_forgotten_early_and_its_retry_is_refused_whatever_time_it_states(Kind<?> kind) {
        String first = timedKey(0);
        kind.addOnce(kit, first, kit.now());
        for (int number = 1; number < MANY; number++) {
            kit.advance(Duration.ofSeconds(1));
            kind.addOnce(kit, timedKey(number), kit.now());
        }
        kit.restart();

        assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.addOnce(kit, first, kit.now()));
        assertThat(archiveOf(kind)).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void archived_replies_expire_while_others_keep_coming(Kind<?> kind) {
        kind.addOnce(kit, "k", firstTried);
        int sizeAfterTwoHours = 0;
        for (int minute = 1; minute <= 240; minute++) {
            kit.advance(Duration.ofMinutes(1));
            addKeys(kind, minute, minute + 1);
            if (minute == 59) {
                assertThat(kind.addOnce(kit, "k", firstTried)).isEqualTo(1);
            } else if (minute == 61 || minute == 100) {
                assertRefusedAcrossRestart(kind);
            } else if (minute == 120) {
                sizeAfterTwoHours = blobsOf(kind, "#keys|id").size();
            }
        }

        assertRepliesAreKept(kind, 181, 241);
        assertThat(blobsOf(kind, "#keys|id")).hasSizeLessThan(sizeAfterTwoHours * 3 / 2);
        assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.addOnce(kit, "k", kit.now()));
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_used_key_is_refused_for_a_day_and_then_runs_again(Kind<?> kind) {
        kind.addOnce(kit, "k", firstTried);
        kit.advance(Duration.ofHours(24).minusMinutes(1));
        kind.add(kit);
        kit.restart();

        assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.addOnce(kit, "k", kit.now()));
        kit.advance(Duration.ofMinutes(2));
        assertThat(kind.addOnce(kit, "k", kit.now())).isEqualTo(3);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void after_an_outage_of_a_broker_a_payment_is_refused_only_if_it_has_run(Kind<?> kind) {
        kind.addOnce(kit, "applied", firstTried);
        for (int number = 1; number <= 12; number++) {
            kit.advance(Duration.ofMinutes(10));
            addKeys(kind, number, number + 1);
        }

        assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.addOnce(kit, "applied", kit.now()));
        assertThat(kind.addOnce(kit, "waiting", firstTried)).isEqualTo(14);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void no_mark_is_lost_if_the_entity_restarts_after_each(Kind<?> kind) {
        for (int number = 0; number < 15; number++) {
            addKeys(kind, number, number + 1);
            kit.advance(Duration.ofMinutes(70));
            kit.restart();
        }

        for (int number = 0; number < 14; number++) {
            String key = "key-" + number;
            assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.addOnce(kit, key, kit.now()));
        }
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void expired_replies_are_deleted_while_their_keys_stay_refused(Kind<?> kind) {
        addKeys(kind, 0, MANY);
        kit.advance(Duration.ofMinutes(61));
        kind.add(kit);
        kind.add(kit);
        kit.restart();

        assertThat(blobsOf(kind, "#keys|id")).isEmpty();
        assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.addOnce(kit, "key-0", kit.now()));
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void keys_that_return_after_hours_never_run_again_under_faults(Kind<?> kind) {
        ClusterKit.explore(Seeds.share(10), KeyRetentionTest::application, faulty -> {
            for (int batch = 0; batch < 6; batch++) {
                faulty.injectFaults(
                        InjectedFault.CRASH_AFTER_COMMIT,
                        InjectedFault.CRASH_BEFORE_COMMIT,
                        InjectedFault.PASSIVATION,
                        InjectedFault.STORE_FAILURE,
                        InjectedFault.UNKNOWN_WRITE_OUTCOME);
                for (int number = 0; number < 3 * batch; number++) {
                    var unused = kind.ask(faulty, "key-" + number);
                    faulty.advance(Duration.ofSeconds(1));
                }
                faulty.stopFaults();
                faulty.advance(Duration.ofMinutes(70));
            }

            for (int number = 0; number < 15; number++) {
                faulty.await(kind.ask(faulty, "key-" + number).exceptionally(refused -> 0L));
            }
            assertThat(kind.add(faulty)).isEqualTo(16);
        });
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void an_expired_archive_is_deleted_and_still_refuses_a_late_retry(Kind<?> kind) {
        kind.addOnce(kit, "k", firstTried);
        addKeys(kind, 1, MANY);
        kit.advance(Duration.ofHours(24).plusMinutes(1));

        kind.add(kit);
        kind.add(kit);

        assertThat(archiveOf(kind)).isEmpty();
        assertRefusedAcrossRestart(kind);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void an_erasure_deletes_the_archived_replies_and_keeps_the_marks_for_a_day(Kind<?> kind) {
        addKeys(kind, 0, MANY);
        kit.restart();
        assertThat(blobsOf(kind, "#keys|id")).isNotEmpty();

        kind.erase(kit);
        kit.settle();

        assertThat(blobsOf(kind, "#keys|id")).isEmpty();
        assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.addOnce(kit, "key-5", kit.now()));
        kit.advance(Duration.ofHours(25));
        assertThat(archiveOf(kind)).isEmpty();
        assertThat(kind.addOnce(kit, "key-5", kit.now())).isEqualTo(1);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void an_archive_that_outlives_an_erasure_is_unreadable_and_ignored(Kind<?> kind) {
        addKeys(kind, 0, MANY);
        List<Snapshot> leftovers = archiveOf(kind);
        kind.erase(kit);
        kit.advance(Duration.ofHours(25));
        leftovers.forEach(this::save);
        kit.restart();

        addKeys(kind, 0, MANY);

        assertThat(leftovers)
                .isNotEmpty()
                .noneMatch(blob -> new String((byte[]) blob.state(), ISO_8859_1).contains("key-"));
        assertThat(archiveOf(kind)).noneMatch(leftovers::contains);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_damaged_archive_refuses_keys_until_it_would_have_expired(Kind<?> kind) {
        addKeys(kind, 0, MANY);
        kit.restart();
        archiveOf(kind).forEach(blob -> save(blob.withState(new byte[40])));

        assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.addOnce(kit, "key-0", kit.now()));
        assertThat(kind.add(kit)).isEqualTo(MANY + 1);
        kit.restart();
        assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.addOnce(kit, "key-0", kit.now()));
        kit.advance(Duration.ofMinutes(61));
        assertThat(kind.addOnce(kit, "new", kit.now())).isEqualTo(MANY + 2);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_damaged_archive_works_again_once_it_is_restored(Kind<?> kind) {
        addKeys(kind, 0, MANY);
        kit.restart();
        List<Snapshot> backup = archiveOf(kind);
        backup.forEach(blob -> save(blob.withState(new byte[40])));
        assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.addOnce(kit, "new", kit.now()));
        kind.add(kit);

        backup.forEach(this::save);
        kit.restart();

        assertRepliesAreKept(kind, 0, MANY);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void timed_keys_pass_a_damaged_archive_and_others_stay_refused(Kind<?> kind) {
        addKeys(kind, 0, MANY);
        kit.restart();
        archiveOf(kind).forEach(blob -> save(blob.withState(new byte[40])));

        for (int number = 0; number < MANY; number++) {
            kit.advance(Duration.ofSeconds(1));
            assertThat(kind.addOnce(kit, timedKey(number), kit.now())).isEqualTo(MANY + number + 1);
        }
        kit.restart();

        assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.addOnce(kit, "key-0", kit.now()));
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void redelivered_batches_count_once_under_faults(Kind<?> kind) {
        ClusterKit.explore(Seeds.share(50), KeyRetentionTest::application, faulty -> {
            faulty.injectFaults(
                    InjectedFault.CRASH,
                    InjectedFault.CRASH_AFTER_COMMIT,
                    InjectedFault.CRASH_BEFORE_COMMIT,
                    InjectedFault.HAND_OFF,
                    InjectedFault.PASSIVATION,
                    InjectedFault.PAUSE,
                    InjectedFault.STORE_FAILURE,
                    InjectedFault.UNKNOWN_WRITE_OUTCOME);
            Map<String, Long> replies = new ConcurrentHashMap<>();
            for (int batch = 0; batch < 12; batch++) {
                for (int number = 0; number < 8; number++) {
                    String key = "key-" + (batch % 5 * 8 + number);
                    var unused = kind.ask(faulty, key).thenAccept(reply -> replies.putIfAbsent(key, reply));
                }
                faulty.advance(Duration.ofSeconds(5));
            }
            faulty.stopFaults();
            faulty.advance(Duration.ofMinutes(5));

            for (int number = 0; number < 40; number++) {
                long reply = faulty.await(kind.ask(faulty, "key-" + number));
                assertThat(reply).isEqualTo(replies.getOrDefault("key-" + number, reply));
            }
            assertThat(kind.add(faulty)).isEqualTo(41);
        });
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void a_key_stays_refused_after_an_erasure(Kind<?> kind) {
        kind.add(kit);
        assertThat(kind.addOnce(kit, "k", firstTried)).isEqualTo(2);

        kind.erase(kit);

        assertRefusedAcrossRestart(kind);
    }

    @ParameterizedTest
    @MethodSource("kinds")
    <E extends Entity<E>> void marks_are_archived_if_every_keyed_write_is_an_erasure(Kind<E> kind) {
        EntityRef<E> entity = kit.entity(kind.type(), "id");
        for (int number = 0; number < MANY; number++) {
            entity.once("erase-" + number).await(kind.erase());
        }
        kit.restart();

        DeliveryRecord tombstone = kit.cluster()
                .store()
                .dataOf(kind.type().getSimpleName() + "|id")
                .tombstone()
                .orElseThrow();
        assertThat(tombstone.entries().stream()
                        .filter(RepliesArchived.class::isInstance)
                        .flatMap(entry -> ((RepliesArchived) entry).marks().groups().stream())
                        .mapToInt(group -> group.hashes().length)
                        .sum())
                .isBetween(1, MAX_REPLIES - 1);
        assertThat(archiveOf(kind)).as("replaced blocks are deleted").hasSize(1);
        for (int number = 0; number < MANY; number++) {
            String key = "erase-" + number;
            assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.addOnce(kit, key, kit.now()));
        }
        assertThat(kind.addOnce(kit, "new", kit.now())).isEqualTo(1);
    }

    /** The key with the number n must be the entity's request n + 1. */
    private void addKeys(Kind<?> kind, int from, int to) {
        for (int number = from; number < to; number++) {
            assertThat(kind.addOnce(kit, "key-" + number, kit.now())).isEqualTo(number + 1);
        }
    }

    private void assertRepliesAreKept(Kind<?> kind, int from, int to) {
        addKeys(kind, from, to);
    }

    private String timedKey(int number) {
        return "muster-once:" + kit.now().toEpochMilli() + ":" + number;
    }

    private void save(Snapshot blob) {
        kit.cluster().store().dataOf(blob.id()).saveSnapshot(blob).join();
    }

    private List<Snapshot> archiveOf(Kind<?> kind) {
        List<Snapshot> blobs = blobsOf(kind, "#keys|id");
        blobs.addAll(blobsOf(kind, "#marks|id"));
        return blobs;
    }

    private List<Snapshot> blobsOf(Kind<?> kind, String suffix) {
        kit.settle();
        StoredData data = kit.cluster().store().dataOf(kind.type().getSimpleName() + suffix);
        List<Snapshot> blobs = new ArrayList<>();
        for (Optional<SelectedSnapshot> next = data.latestSnapshot(Long.MAX_VALUE); next.isPresent(); ) {
            SnapshotMetadata found = next.get().metadata();
            blobs.add(new Snapshot(
                    found.persistenceId(),
                    found.sequenceNr(),
                    found.timestamp(),
                    next.get().snapshot(),
                    null));
            next = data.latestSnapshot(found.sequenceNr() - 1);
        }
        return blobs;
    }

    private void assertRefusedAcrossRestart(Kind<?> kind) {
        assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.addOnce(kit, "k", firstTried));
        kit.restart();
        assertThatExceptionOfType(RequestForgotten.class).isThrownBy(() -> kind.addOnce(kit, "k", firstTried));
    }
}
