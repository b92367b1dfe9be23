package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.View;
import dev.muster.runtime.ViewPage;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.ViewStatus;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What views do on a real node, whatever its store. */
abstract class NodeViewsContract {
    static final Duration PATIENCE = Duration.ofMinutes(1);

    static final View<String> NICKNAMES =
            View.ofState("nicknames", Profile.class, String.class, (id, name) -> Optional.of(name));
    private static final View<SaleRow> SALES = View.ofWorkflow(
                    "sales",
                    Sale.class,
                    SaleRow.class,
                    (id, plan, status) -> Optional.of(new SaleRow(plan, status.phase())))
            .index(SaleRow::phase);

    record SaleRow(String buyer, WorkflowStatus.Phase phase) {}

    static final class Profile extends DurableEntity<Profile, String> {
        record Rename(String name) implements Request<Profile, Void> {}

        record Erase() implements Request<Profile, Void> {}

        Profile() {
            super("");
            on(Rename.class, rename -> save(rename.name()).thenDone());
            on(Profile.Erase.class, erase -> forget().thenDone());
        }
    }

    static final class Sale extends Workflow<Sale, String> {
        record Pay() implements Request<Sale, Void> {}

        Sale() {
            waitFor("payment", Pay.class);
        }
    }

    /** A view cannot decode the text "unreadable". */
    record Text(String value) {
        Text {
            if (value.equals("unreadable") && Thread.currentThread().getName().contains("muster-view-")) {
                throw new IllegalArgumentException(value);
            }
        }
    }

    static final class Note extends DurableEntity<Note, Text> {
        record Write(String text) implements Request<Note, Void> {}

        record Erase() implements Request<Note, Void> {}

        Note() {
            super(new Text(""));
            on(Note.Write.class, write -> save(new Text(write.text())).thenDone());
            on(Note.Erase.class, erase -> forget().thenDone());
        }
    }

    static final class Diary extends EventSourcedEntity<Diary, Text, Text> {
        record Write(String text) implements Request<Diary, Void> {}

        record Erase() implements Request<Diary, Void> {}

        Diary() {
            super(new Text(""));
            on(Diary.Write.class, write -> persist(new Text(write.text())).thenDone());
            on(Diary.Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected Text apply(Text state, Text event) {
            return event;
        }
    }

    /** Selects the store of this test, which stays the same for all calls. */
    abstract Node.Builder withStore(Node.Builder builder);

    Node.Builder builder() {
        EntitySettings patient = EntitySettings.defaults().withAskTimeout(PATIENCE);
        return withStore(Node.named("views").port(0).shards(4))
                .entity(Lot.class, Lot::new, patient)
                .entity(Profile.class, Profile::new, patient)
                .entity(Sale.class, Sale::new, patient);
    }

    @Test
    void views_build_themselves_and_then_follow_writes_and_erasures() {
        try (Node node = builder().start()) {
            IntStream.range(0, 250)
                    .mapToObj(n -> node.entity(Lot.class, "lot " + n).ask(new Lot.Offer(n % 2 == 0 ? "ann" : "bob", n)))
                    .toList()
                    .forEach(NodeViewsContract::get);
            node.entity(Profile.class, "ann").await(new Profile.Rename("Annie"));
            node.entity(Sale.class, "s1").await(Workflow.start("bob"));
        }

        try (Node node = builder().view(Lot.OPEN).view(NICKNAMES).view(SALES).start()) {
            await().atMost(PATIENCE).until(() -> node.readiness().faults().isEmpty());
            ViewQuery<Lot.State> anns =
                    node.view(Lot.OPEN).where(Lot.State::seller).is("ann").descending(Lot.State::price);
            assertThat(pricesOnAllPages(anns))
                    .isEqualTo(
                            IntStream.range(0, 125).mapToObj(n -> 248L - 2L * n).toList());
            assertThat(get(node.view(NICKNAMES).page(5)).values()).containsExactly("Annie");
            AtomicReference<List<String>> top = new AtomicReference<>();
            CompletableFuture<Void> watch = anns.watch(2).forEach(page -> top.set(page.ids()));

            node.entity(Lot.class, "lot 248").await(new Lot.Erase());
            node.entity(Lot.class, "lot 246").await(new Lot.Close());
            node.entity(Lot.class, "lot 1").await(new Lot.Offer("ann", 1000));
            node.entity(Profile.class, "ann").await(new Profile.Erase());
            node.entity(Profile.class, "bob").await(new Profile.Rename("Bobby"));
            node.entity(Sale.class, "s1").await(new Sale.Pay());

            await().atMost(PATIENCE).untilAsserted(() -> {
                assertThat(top).hasValue(List.of("lot 1", "lot 244"));
                assertThat(get(node.view(Lot.OPEN).count())).isEqualTo(248);
                assertThat(get(node.view(NICKNAMES).page(5)).values()).containsExactly("Bobby");
                assertThat(get(node.view(SALES)
                                        .where(SaleRow::phase)
                                        .is(WorkflowStatus.Phase.DONE)
                                        .page(5))
                                .ids())
                        .containsExactly("s1");
            });
            node.entity(Lot.class, "lot 248").await(new Lot.Offer("ann", 2000));
            assertThat(get(anns.including("lot 248").page(1)).ids()).containsExactly("lot 248");
            watch.cancel(false);
        }
    }

    @Test
    void a_function_that_throws_or_blocks_delays_no_other_row() {
        AtomicBoolean isBroken = new AtomicBoolean(true);
        Semaphore gate = new Semaphore(0);
        View<Lot.State> view = View.ofEvents("lots", Lot.class, Lot.State.class, (id, lot) -> {
            if (isBroken.get() && id.equals("throws")) {
                throw new AssertionError("no such seller");
            } else if (isBroken.get() && id.startsWith("blocks")) {
                gate.acquireUninterruptibly();
            }
            return Optional.of(lot);
        });
        try (Node node = builder().view(view).start()) {
            await().atMost(PATIENCE).until(() -> node.readiness().faults().isEmpty());
            IntStream.range(0, 40)
                    .forEach(n -> node.entity(Lot.class, "blocks " + n).await(new Lot.Offer("ann", 1)));
            node.entity(Lot.class, "throws").await(new Lot.Offer("ann", 1));
            node.entity(Lot.class, "works").await(new Lot.Offer("ann", 1));

            await().atMost(PATIENCE).untilAsserted(() -> {
                ViewPage<Lot.State> page = get(node.view(view).page(5));
                assertThat(page.ids()).containsExactly("works");
                assertThat(page.failedEntities()).isEqualTo(1);
            });
            ViewStatus.Failure failure =
                    get(node.view(view).status()).failures().get(0);
            assertThat(failure.entityId()).isEqualTo("throws");
            assertThat(failure.reason()).contains("no such seller");

            isBroken.set(false);
            gate.release(1000);
            await().atMost(PATIENCE).until(() -> get(node.view(view).count()) == 42);
            assertThat(get(node.view(view).status()).failures()).isEmpty();
        }
    }

    /** A change log may report only the last of two changes that follow each other closely. */
    @Test
    @Tag("slow")
    void an_erased_row_goes_even_if_the_next_state_of_its_id_cannot_be_read() {
        View<Text> notes = View.ofState("notes", Note.class, Text.class, (id, text) -> Optional.of(text));
        View<Text> diaries = View.ofEvents("diaries", Diary.class, Text.class, (id, text) -> Optional.of(text));
        List<String> ids = IntStream.range(0, 20).mapToObj(Integer::toString).toList();
        try (Node node = builder()
                .entity(Note.class, Note::new)
                .entity(Diary.class, Diary::new)
                .view(notes)
                .view(diaries)
                .start()) {
            for (String id : ids) {
                node.entity(Note.class, id).await(new Note.Write("secret"));
                node.entity(Diary.class, id).await(new Diary.Write("secret"));
            }
            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(() -> get(node.view(notes).count())
                                    + get(node.view(diaries).count())
                            == 40);

            for (String id : ids) {
                node.entity(Note.class, id).tell(new Note.Erase());
                node.entity(Note.class, id).tell(new Note.Write("unreadable"));
                node.entity(Diary.class, id).tell(new Diary.Erase());
                node.entity(Diary.class, id).tell(new Diary.Write("unreadable"));
            }

            List.of(notes, diaries)
                    .forEach(view -> await().atMost(PATIENCE).untilAsserted(() -> {
                        ViewPage<Text> page = get(node.view(view).page(5));
                        assertThat(page.failedEntities()).isEqualTo(20);
                        assertThat(page.rows()).isEmpty();
                    }));
            List.of(notes, diaries)
                    .forEach(view -> assertThatThrownBy(
                                    () -> get(node.view(view).including("0").page(5)))
                            .hasCauseInstanceOf(EntityFailed.class));
        }
    }

    @Test
    @Tag("slow")
    void a_rollback_does_not_serve_the_rows_that_its_release_left_behind() {
        try (Node node = builder().view(Lot.OPEN).start()) {
            node.entity(Lot.class, "erased").await(new Lot.Offer("ann", 1));
            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(() -> get(node.view(Lot.OPEN).count()) == 1);
        }
        View<Lot.State> next = Lot.OPEN.version(2);
        try (Node node = builder().view(next).start()) {
            node.entity(Lot.class, "erased").await(new Lot.Erase());
            node.entity(Lot.class, "new").await(new Lot.Offer("bob", 1));
            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(() -> get(node.view(next).page(5)).ids().equals(List.of("new")));
        }
        Semaphore gate = new Semaphore(0);
        View<Lot.State> held = View.ofEvents("open-lots", Lot.class, Lot.State.class, (id, lot) -> {
                    gate.acquireUninterruptibly();
                    return Optional.of(lot);
                })
                .index(Lot.State::seller, Lot.State::price);

        try (Node node = builder().view(held).start()) {
            await().atMost(PATIENCE).until(gate::hasQueuedThreads);
            assertThat(get(node.view(held).status()).isReady()).isFalse();
            gate.release(1000);
            await().atMost(PATIENCE).until(() -> node.readiness().faults().isEmpty());
            assertThat(get(node.view(held).page(5)).ids()).containsExactly("new");
        }
    }

    /** Has the definition of {@link Lot#OPEN}, and a function from another class path. */
    @SuppressWarnings("unchecked")
    private static View<Lot.State> repricedView(Path classes, Semaphore calls) throws IOException {
        Files.writeString(classes.resolve("Repriced.class"), "");
        ClassLoader loader = new URLClassLoader(new URL[] {classes.toUri().toURL()});
        var function = (BiFunction<String, Lot.State, Optional<Lot.State>>) Proxy.newProxyInstance(
                loader, new Class<?>[] {BiFunction.class}, (self, method, arguments) -> {
                    calls.acquireUninterruptibly();
                    Lot.State lot = (Lot.State) arguments[1];
                    return Optional.of(new Lot.State(lot.seller(), -lot.price(), true));
                });
        return View.ofEvents("open-lots", Lot.class, Lot.State.class, function)
                .index(Lot.State::seller, Lot.State::price);
    }

    @Test
    void a_changed_function_recomputes_the_rows_while_the_view_serves(@TempDir Path classes) throws IOException {
        try (Node node = builder().view(Lot.OPEN).start()) {
            node.entity(Lot.class, "a").await(new Lot.Offer("ann", 1));
            node.entity(Lot.class, "b").await(new Lot.Offer("ann", 2));
            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(() -> get(node.view(Lot.OPEN).count()) == 2);
        }
        Semaphore calls = new Semaphore(0);
        View<Lot.State> repriced = repricedView(classes, calls);

        try (Node node = builder().view(repriced).start()) {
            ViewQuery<Lot.State> anns =
                    node.view(repriced).where(Lot.State::seller).is("ann").ascending(Lot.State::price);
            await().atMost(PATIENCE).until(calls::hasQueuedThreads);
            assertThat(pricesOnAllPages(anns)).containsExactly(1L, 2L);
            calls.release(1000);
            await().atMost(PATIENCE).until(() -> pricesOnAllPages(anns).equals(List.of(-2L, -1L)));
        }
    }

    @Test
    void a_restart_with_another_setting_recomputes_the_rows_while_the_view_serves() {
        AtomicInteger surcharge = new AtomicInteger();
        Semaphore calls = new Semaphore(Integer.MAX_VALUE);
        View<Long> prices = View.ofEvents("prices", Lot.class, Long.class, (id, lot) -> {
            calls.acquireUninterruptibly();
            return Optional.of(lot.price() + (lot.seller().equals("ann") ? surcharge.get() : 0));
        });
        try (Node node = builder().view(prices).start()) {
            node.entity(Lot.class, "a").await(new Lot.Offer("ann", 1));
            node.entity(Lot.class, "b").await(new Lot.Offer("bob", 2));
            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(() -> get(node.view(prices).count()) == 2);
        }
        surcharge.set(10);
        calls.drainPermits();

        try (Node node = builder().view(prices).start()) {
            await().atMost(PATIENCE).until(() -> calls.getQueueLength() == 2);
            assertThat(get(node.view(prices).page(5)).values()).containsExactly(1L, 2L);
            await().atMost(PATIENCE).until(() -> node.readiness().faults().isEmpty());
            calls.release(1000);
            await().atMost(PATIENCE)
                    .until(() -> get(node.view(prices).page(5)).values().equals(List.of(11L, 2L)));
        }
    }

    @Test
    void a_history_of_several_megabytes_is_replayed_in_pages() {
        View<Integer> lengths = View.ofEvents(
                "lengths",
                Diary.class,
                Integer.class,
                (id, text) -> Optional.of(text.value().length()));
        try (Node node = builder().entity(Diary.class, Diary::new).start()) {
            IntStream.rangeClosed(1, 30)
                    .forEach(n -> node.entity(Diary.class, "long").await(new Diary.Write("x".repeat(100_000 + n))));
        }

        try (Node node = builder().entity(Diary.class, Diary::new).view(lengths).start()) {
            await().atMost(PATIENCE)
                    .until(() -> get(node.view(lengths).status()).isReady());

            assertThat(get(node.view(lengths).page(5)).values()).containsExactly(100_030);
        }
    }

    private static List<Long> pricesOnAllPages(ViewQuery<Lot.State> query) {
        List<Long> prices = new ArrayList<>();
        for (Optional<String> token = Optional.of(""); token.isPresent(); ) {
            ViewPage<Lot.State> page = get(query.after(token.get()).page(40));
            page.values().forEach(lot -> prices.add(lot.price()));
            token = page.next();
        }
        return prices;
    }

    static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }
}
