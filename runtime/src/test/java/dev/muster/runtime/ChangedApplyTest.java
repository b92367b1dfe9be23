package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs two releases that differ only in {@code apply}, and declare no {@code applyVersion}. */
class ChangedApplyTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final EntitySettings OFTEN = EntitySettings.defaults().withSnapshotEvery(2);

    record Paid(long cents) {}

    @Wire("Till")
    static final class Gross extends EventSourcedEntity<Gross, Long, Paid> {
        record Pay(long cents) implements Request<Gross, Long> {}

        record PayIn(String name, long hours) implements Request<Gross, Void> {}

        record Cancel(String name) implements Request<Gross, Void> {}

        record Erase() implements Request<Gross, Void> {}

        Gross() {
            super(0L);
            on(Gross.Pay.class, pay -> persist(new Paid(pay.cents())).thenReply(total -> total));
            on(
                    Gross.PayIn.class,
                    later -> persist()
                            .remind(later.name(), Duration.ofHours(later.hours()), new Gross.Pay(1000))
                            .thenDone());
            on(
                    Gross.Cancel.class,
                    cancel -> persist().cancelReminder(cancel.name()).thenDone());
            on(Gross.Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected Long apply(Long total, Paid paid) {
            return total + paid.cents();
        }
    }

    @Wire("Till")
    static final class Net extends EventSourcedEntity<Net, Long, Paid> {
        record Pay(long cents) implements Request<Net, Long> {}

        record PayIn(String name, long hours) implements Request<Net, Void> {}

        record Cancel(String name) implements Request<Net, Void> {}

        record Erase() implements Request<Net, Void> {}

        Net() {
            super(0L);
            on(Net.Pay.class, pay -> persist(new Paid(pay.cents())).thenReply(total -> total));
            on(Net.PayIn.class, later -> done());
            on(Net.Cancel.class, cancel -> done());
            on(Net.Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected Long apply(Long total, Paid paid) {
            return total + paid.cents() / 2;
        }
    }

    @Test
    void a_replay_keeps_the_stored_replies_and_the_pending_reminders() {
        try (ApplicationKit app = ApplicationKit.of(gross(OFTEN), 1)) {
            EntityRef<Gross> old = app.entity(Gross.class, "a");
            old.await(new Gross.PayIn("kept", 1));
            old.await(new Gross.PayIn("canceled", 1));
            old.await(new Gross.Cancel("canceled"));
            old.once("first").await(new Gross.Pay(100));
            payFourTimes(old);

            app.switchTo(net(OFTEN));
            EntityRef<Net> till = app.entity(Net.class, "a");

            assertThat(till.once("first").await(new Net.Pay(100))).isEqualTo(100);
            assertThat(till.await(new Net.Pay(0))).isEqualTo(250);
            app.advance(Duration.ofHours(2));
            assertThat(till.await(new Net.Pay(0))).isEqualTo(750);
        }
    }

    @Test
    void a_replay_begins_after_the_last_erasure() {
        try (ApplicationKit app = ApplicationKit.of(gross(OFTEN), 1)) {
            EntityRef<Gross> old = app.entity(Gross.class, "a");
            payFourTimes(old);
            old.await(new Gross.Erase());
            payFourTimes(old);

            app.switchTo(net(OFTEN));

            assertThat(app.entity(Net.class, "a").await(new Net.Pay(0))).isEqualTo(200);
        }
    }

    @Test
    void a_view_shows_the_state_that_the_new_code_computes() {
        assertThat(totalInViewAfterRelease(OFTEN)).isEqualTo(200);
    }

    @Test
    void a_view_uses_the_snapshot_if_the_events_are_gone() {
        assertThat(totalInViewAfterRelease(OFTEN.withKeptEvents(0))).isEqualTo(400);
    }

    @Test
    @Tag("real-time")
    @Tag("extended")
    void members_notice_other_code_until_it_has_left(@TempDir Path data) {
        try (Node old = gross(OFTEN).port(0).shards(4).data(data).start()) {
            RolloutGuard rollout =
                    ProtocolRegistry.of(old.system().classicSystem()).rollout("Till");

            try (Node next = net(OFTEN)
                    .port(0)
                    .shards(4)
                    .data(data)
                    .seeds(old.self().node().address())
                    .start()) {
                await().atMost(PATIENCE).until(rollout::hasMembersWithOtherCode);
                await().atMost(PATIENCE)
                        .until(ProtocolRegistry.of(next.system().classicSystem())
                                .rollout("Till")::hasMembersWithOtherCode);
                assertThat(rollout.isInProgress()).isFalse();
            }

            await().atMost(PATIENCE).until(() -> !rollout.hasMembersWithOtherCode());
        }
    }

    private static long totalInViewAfterRelease(EntitySettings settings) {
        View<Long> totals = View.ofEvents("totals", Net.class, Long.class, (id, total) -> Optional.of(total));
        try (ApplicationKit app = ApplicationKit.of(gross(settings), 1)) {
            payFourTimes(app.entity(Gross.class, "a"));
            app.settle();

            app.switchTo(net(settings).view(totals));
            app.settle();

            return app.await(app.view(totals).page(1)).values().get(0);
        }
    }

    private static void payFourTimes(EntityRef<Gross> till) {
        for (int payment = 0; payment < 4; payment++) {
            till.await(new Gross.Pay(100));
        }
    }

    private static Node.Builder gross(EntitySettings settings) {
        return Node.named("shop").entity(Gross.class, Gross::new, settings);
    }

    private static Node.Builder net(EntitySettings settings) {
        return Node.named("shop").entity(Net.class, Net::new, settings);
    }
}
