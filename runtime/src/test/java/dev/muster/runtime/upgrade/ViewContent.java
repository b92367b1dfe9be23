package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.StoreContent.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.persistence.store.Erasures;
import dev.muster.runtime.Node;
import dev.muster.runtime.View;
import dev.muster.runtime.store.NodeStore;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.WriteFailed;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

/** What b0dbc0ff added: the rows of a view, an unfinished erasure, and calls that wait for a rate limit. */
final class ViewContent implements StoreContent {
    static final List<String> MAILINGS =
            IntStream.range(0, 24).mapToObj(number -> "mailing-" + number).toList();

    final List<String> mailed = new CopyOnWriteArrayList<>();

    /** The row of the diary "kept" is not recomputed before this has completed. */
    final CompletableFuture<Void> recomputing = new CompletableFuture<>();

    private final boolean isGateOpen;
    private final StoreDatabase database;
    private final View<Diary.Row> diaries;

    ViewContent(boolean isGateOpen, StoreDatabase database) {
        this.isGateOpen = isGateOpen;
        this.database = database;
        this.diaries = View.ofEvents("diaries", Diary.class, Diary.Row.class, (id, pages) -> {
                    if (isGateOpen && id.equals("kept")) {
                        recomputing.join();
                    }
                    return Optional.of(new Diary.Row(pages, isGateOpen));
                })
                .index(Diary.Row::pages);
    }

    static final class Diary extends EventSourcedEntity<Diary, Integer, Diary.Page> {
        record Page(String text) {}

        /** The flag is false in a row that the writer has computed. */
        record Row(int pages, boolean isRecomputed) {}

        record Write(String text, int pages) implements Request<Diary, Void> {}

        record Erase() implements Request<Diary, Void> {}

        Diary() {
            super(0);
            on(
                    Write.class,
                    write -> persist(Collections.nCopies(write.pages(), new Page(write.text()))
                                    .toArray(Page[]::new))
                            .thenDone());
            on(Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected Integer apply(Integer pages, Page page) {
            return pages + 1;
        }
    }

    static final class Mailing extends Workflow<Mailing, Mailing.Plan> {
        record Plan(String recipient) {}

        Mailing(boolean isGateOpen, List<String> mailed) {
            this.<Void>step(
                            "send",
                            plan -> call(key -> {
                                mailed.add(plan.recipient());
                                return WorkContent.pass(isGateOpen);
                            }))
                    // The writer's rate is lower, so that most calls still wait when its node has stopped.
                    .limit(RateLimit.perSecond("mail", isGateOpen ? 4 : 1));
        }
    }

    @Override
    public void register(Node.Builder builder) {
        database.configureViews(builder);
        builder.entity(Diary.class, Diary::new)
                .entity(Mailing.class, () -> new Mailing(isGateOpen, mailed))
                .view(diaries);
    }

    @Override
    public void write(Node node) {
        ask(node, Diary.class, "kept", new Diary.Write("public", 2));
        ask(node, Diary.class, "continued", new Diary.Write("public", 3));
        for (int written = 0; written < 3; written++) {
            ask(node, Diary.class, "erased", new Diary.Write("secret", database.eventsPerLargeWrite()));
        }
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> node.view(diaries).count().toCompletableFuture().join() == 3);

        database.interruptErasure("erased");
        assertThatThrownBy(() -> ask(node, Diary.class, "erased", new Diary.Erase()))
                .hasCauseInstanceOf(WriteFailed.class);
        assertThat(unfinishedErasures(node)).hasSize(1);

        MAILINGS.forEach(id -> ask(node, Mailing.class, id, Mailing.start(new Mailing.Plan(id))));
        String last = MAILINGS.get(MAILINGS.size() - 1);
        await().atMost(PATIENCE)
                .until(() -> ask(node, Mailing.class, last, Mailing.status()).phase() == WorkflowStatus.Phase.WAITING);
    }

    @Override
    public void cleanUp() {
        database.allowErasures();
        assertThat(mailed).as("the calls that did not wait").hasSizeLessThan(MAILINGS.size() / 2);
    }

    Optional<Diary.Row> findRow(Node node, String id) {
        return node.view(diaries).page(10).toCompletableFuture().join().rows().stream()
                .filter(row -> row.id().equals(id))
                .map(row -> row.value())
                .findFirst();
    }

    static List<Erasures.Unfinished> unfinishedErasures(Node node) {
        return NodeStore.open(node.system()).erasures().listUnfinished(10).join();
    }

    /** Returns how many events of the erased entity are still in the store. */
    long countSecrets() {
        return database.events().stream()
                .filter(event -> event.payload().contains("secret"))
                .count();
    }
}
