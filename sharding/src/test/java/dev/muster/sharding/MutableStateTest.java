package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entityapi.protocol.OtherRelease;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.protocol.UpcastRegistry;
import dev.muster.entityapi.schema.EntitySchema;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Entities that change their state in place, with writes that are discarded and repeated. */
class MutableStateTest {
    private final ClusterKit app = ClusterKit.of(
            ClusterKit.application()
                    .entity(Log.class, Log::new, EntitySettings.defaults().withSnapshotEvery(2))
                    .entity(Sheet.class, Sheet::new)
                    .entity(Cart.class, Cart::new)
                    .settings(Map.of("muster.once.most", 1)),
            1);
    private final EntityRef<Log> log = app.entity(Log.class, "l");
    private final EntityRef<Sheet> sheet = app.entity(Sheet.class, "s");

    record Lines(List<String> all) {}

    @SuppressWarnings("ArrayRecordComponent") // The array makes an event differ from its decoded copy.
    record Added(byte[] text) {}

    static final class Log extends EventSourcedEntity<Log, Lines, Added> {
        enum Level {
            LOW,
            HIGH
        }

        record Add() implements Request<Log, Integer> {}

        record Raise() implements Request<Log, Level> {}

        record AwaitRaise() implements Request<Log, Level> {}

        record Parked() implements Request<Log, Integer> {}

        private final Waiting<Level> waiting = new Waiting<>();
        private int parked;

        Log() {
            super(new Lines(new ArrayList<>()));
            on(
                    Add.class,
                    add -> persist(new Added(new byte[1]))
                            .thenSend(entity(Sheet.class, "sink"), Sheet.Load.BULKY)
                            .thenReply(lines -> lines.all().size()));
            on(Raise.class, raise -> {
                waiting.replyAll(Level.HIGH);
                return persist(new Added(new byte[1])).thenReply(lines -> Level.HIGH);
            });
            on(AwaitRaise.class, request -> {
                parked++;
                return replyLater(waiting);
            });
            on(Parked.class, request -> reply(parked));
        }

        @Override
        protected Lines apply(Lines lines, Added event) {
            lines.all().add("line");
            return lines;
        }
    }

    static final class Cart extends EventSourcedEntity<Cart, Lines, Cart.Doubled> {
        record Doubled(List<String> lines) {}

        record Repeat() implements Request<Cart, Integer> {}

        Cart() {
            super(new Lines(new ArrayList<>(List.of("tea"))));
            on(
                    Repeat.class,
                    repeat -> persist(new Doubled(state().all()))
                            .thenReply(lines -> lines.all().size()));
        }

        @Override
        protected Lines apply(Lines lines, Doubled event) {
            lines.all().clear();
            lines.all().addAll(event.lines());
            lines.all().addAll(event.lines());
            return lines;
        }
    }

    /** The previous release of {@link Log}, which cannot read the reply {@code HIGH}. */
    @Wire("Log")
    @SuppressWarnings("SameNameButDifferent") // Both releases use the same names.
    static final class FormerLog extends EventSourcedEntity<FormerLog, Lines, Added> {
        enum Level {
            LOW
        }

        record Raise() implements Request<FormerLog, FormerLog.Level> {}

        record AwaitRaise() implements Request<FormerLog, FormerLog.Level> {}

        FormerLog() {
            super(new Lines(List.of()));
        }

        @Override
        protected Lines apply(Lines lines, Added event) {
            return lines;
        }
    }

    static final class Sheet extends DurableEntity<Sheet, Lines> {
        record Add() implements Request<Sheet, Integer> {}

        record Load(String text) implements Request<Sheet, Void> {
            static final Load BULKY = new Load("x".repeat(430_000));
        }

        Sheet() {
            super(new Lines(new ArrayList<>()));
            on(Sheet.Add.class, add -> {
                state().all().add("line");
                return save(state())
                        .thenSend(entity(Sheet.class, "sink"), Load.BULKY)
                        .thenReply(lines -> lines.all().size());
            });
            on(Load.class, load -> done());
        }
    }

    @AfterEach
    void close() {
        app.close();
    }

    @Test
    void an_event_that_shares_a_list_with_the_state_is_applied_as_it_is_stored() {
        assertThat(app.entity(Cart.class, "c").await(new Cart.Repeat())).isEqualTo(2);
    }

    @Test
    void an_event_that_waits_for_room_in_the_outbox_is_applied_once() {
        for (int count = 0; count < 9; count++) {
            log.tell(new Log.Add());
        }

        assertThat(log.await(new Log.Add())).isEqualTo(10);
    }

    @Test
    void a_save_that_waits_for_room_in_the_outbox_starts_from_the_stored_state() {
        for (int count = 0; count < 9; count++) {
            sheet.tell(new Sheet.Add());
        }

        assertThat(sheet.await(new Sheet.Add())).isEqualTo(10);
    }

    @Test
    void a_watched_request_that_would_write_leaves_no_change() {
        CompletableFuture<Throwable> refusal = new CompletableFuture<>();
        sheet.watch(new Sheet.Add()).subscribe(new Flow.Subscriber<>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(1);
            }

            @Override
            public void onNext(Integer size) {}

            @Override
            public void onError(Throwable cause) {
                refusal.complete(cause);
            }

            @Override
            public void onComplete() {}
        });

        assertThat(app.await(refusal)).isInstanceOf(RequestRejected.class);
        assertThat(sheet.await(new Sheet.Add())).isOne();
    }

    @Test
    void an_event_is_applied_once_during_a_rollout() {
        forEachNode(type -> type.rollout().update(type.protocol().schema(), true));

        assertThat(log.await(new Log.Add())).isOne();
    }

    @Test
    void a_write_whose_reply_waits_for_a_rollout_takes_effect_once() {
        startRollout();
        CompletionStage<Log.Level> raised = log.once("raise").ask(new Log.Raise());

        endRolloutThatHoldsBack(raised);

        assertThat(app.await(raised)).isEqualTo(Log.Level.HIGH);
        assertThat(log.await(new Log.Add())).isEqualTo(2);
    }

    @Test
    void a_deferred_reply_that_waits_for_a_rollout_does_not_hold_back_its_write() {
        startRollout();
        CompletionStage<Log.Level> parked = log.once("await").ask(new Log.AwaitRaise());
        log.await(new Log.Raise());

        endRolloutThatHoldsBack(parked);

        assertThat(app.await(parked)).isEqualTo(Log.Level.HIGH);
        assertThat(log.await(new Log.Parked())).isOne();
    }

    private void startRollout() {
        EntitySchema former = new TypeProtocol(
                        FormerLog.class,
                        Set.of(FormerLog.Raise.class, FormerLog.AwaitRaise.class),
                        new UpcastRegistry())
                .schema();
        forEachNode(type -> type.rollout()
                .setOtherReleases(List.of(new OtherRelease(Map.of("Log", type.protocol()), Map.of("Log", former)))));
    }

    private void endRolloutThatHoldsBack(CompletionStage<?> reply) {
        app.advance(Duration.ofSeconds(10));
        assertThat(reply).isNotDone();
        forEachNode(type -> type.rollout().setOtherReleases(List.of()));
    }

    private void forEachNode(Consumer<EntityTypeContext> action) {
        app.cluster().runningNodes().forEach(node -> action.accept(node.typeContextOf(Log.class)));
    }
}
