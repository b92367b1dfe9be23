package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.StoreContent.ask;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.crdt.Level;
import dev.muster.runtime.Node;
import dev.muster.runtime.upgrade.EntityContent.Ledger;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowAction;
import dev.muster.sharding.WorkflowStatus;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/**
 * What fa4e619f added: stored replies, pending messages, reminders, running workflows, consumer offsets and durable
 * keys. The work stays unfinished in the writer, because its gate is closed.
 */
final class WorkContent implements StoreContent {
    final List<Long> consumedAmounts = new CopyOnWriteArrayList<>();

    private final boolean isGateOpen;

    WorkContent(boolean isGateOpen) {
        this.isGateOpen = isGateOpen;
    }

    /** A list of lines, in which a lost, repeated or reordered request is easy to see. */
    static final class Notebook extends EventSourcedEntity<Notebook, List<String>, Notebook.Written> {
        private static final Duration SNOOZE = Duration.ofSeconds(1);

        record Written(String line) {}

        /** Replies with the number of lines. A gated write fails while the gate is closed, so it stays in the outbox. */
        record Write(String line, boolean isGated) implements Request<Notebook, Integer> {}

        record Send(String receiver, Write write) implements Request<Notebook, Void> {}

        /** Sets itself as a reminder while the gate is closed, and writes to the receiver once it is open. */
        record Ring(String receiver) implements Request<Notebook, Void> {}

        record Read() implements Request<Notebook, List<String>> {}

        Notebook(boolean isGateOpen) {
            super(List.of());
            on(Write.class, write -> {
                if (write.isGated() && !isGateOpen) {
                    throw new IllegalStateException("the gate is closed");
                }
                return persist(new Written(write.line())).thenReply(List::size);
            });
            on(
                    Send.class,
                    send -> persist()
                            .thenSend(entity(Notebook.class, send.receiver()), send.write())
                            .thenDone());
            on(
                    Ring.class,
                    ring -> isGateOpen
                            ? persist()
                                    .thenSend(entity(Notebook.class, ring.receiver()), new Write("due", false))
                                    .thenDone()
                            : persist().remind("ring", SNOOZE, ring).thenDone());
            on(Read.class, read -> reply(state()));
        }

        @Override
        protected List<String> apply(List<String> lines, Written event) {
            return Stream.concat(lines.stream(), Stream.of(event.line())).toList();
        }
    }

    /** Writes each step to the notebook that the plan names. */
    static final class Booking extends Workflow<Booking, Booking.Plan> {
        record Plan(String notebook, boolean isChargeGated) {}

        record Approve() implements Request<Booking, Void> {}

        Booking(boolean isGateOpen) {
            step("reserve", plan -> write(plan, "reserve"));
            this.<Void>step("charge", plan -> call(key -> pass(isGateOpen || !plan.isChargeGated())));
            waitFor("approval", Approve.class);
            step("finish", plan -> write(plan, "finish"));
        }

        private WorkflowAction<Integer> write(Plan plan, String line) {
            return ask(Notebook.class, plan.notebook(), new Notebook.Write(line, false));
        }
    }

    /** Returns a stage that is complete if {@code isOpen}, and otherwise never completes. */
    static CompletionStage<Void> pass(boolean isOpen) {
        return isOpen ? completedFuture(null) : new CompletableFuture<>();
    }

    @Override
    public void register(Node.Builder builder) {
        builder.entity(Notebook.class, () -> new Notebook(isGateOpen))
                .entity(Booking.class, () -> new Booking(isGateOpen))
                .durableKeys("kept/visits")
                .consumer("audit", Ledger.class, event -> {
                    if (event.entityId().equals("audited")) {
                        consumedAmounts.add(event.event().amount());
                    }
                    return completedFuture(null);
                });
    }

    @Override
    public void write(Node node) {
        writeOnce(node, "first");
        writeOnce(node, "second");

        send(node, new Notebook.Write("1", false));
        awaitLines(node, "receiver", "1");
        send(node, new Notebook.Write("2", true));
        send(node, new Notebook.Write("3", true));

        ask(node, Notebook.class, "alarm", new Notebook.Ring("reminded"));

        ask(node, Booking.class, "calling", Booking.start(new Booking.Plan("calling", true)));
        ask(node, Booking.class, "calling", new Booking.Approve());
        ask(node, Booking.class, "waiting", Booking.start(new Booking.Plan("waiting", false)));
        await().atMost(PATIENCE).until(() -> status(node, "calling").step().equals("charge"));
        await().atMost(PATIENCE).until(() -> status(node, "waiting").phase() == WorkflowStatus.Phase.WAITING);

        ask(node, Ledger.class, "audited", new Ledger.Add(1));
        await().atMost(PATIENCE).until(() -> consumedAmounts.contains(1L));
        node.consumer("audit").pause().toCompletableFuture().join();
        ask(node, Ledger.class, "audited", new Ledger.Add(2));

        node.counters().get("kept/visits").increment();
        node.flush(Level.STORED, PATIENCE).toCompletableFuture().join();
    }

    /** Writes a line with itself as the idempotency key. */
    static int writeOnce(Node node, String line) {
        return node.entity(Notebook.class, "keyed")
                .once(line)
                .ask(new Notebook.Write(line, false), PATIENCE)
                .toCompletableFuture()
                .join();
    }

    static void send(Node node, Notebook.Write write) {
        ask(node, Notebook.class, "sender", new Notebook.Send("receiver", write));
    }

    static void awaitLines(Node node, String notebook, String... lines) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(ask(node, Notebook.class, notebook, new Notebook.Read()))
                        .containsExactly(lines));
    }

    private static WorkflowStatus status(Node node, String booking) {
        return ask(node, Booking.class, booking, Booking.status());
    }
}
