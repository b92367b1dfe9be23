package dev.muster.sharding.ledger;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Waiting;
import dev.muster.sharding.ledger.LedgerEntry.Mode;
import dev.muster.sharding.ledger.LedgerEntry.Origin;
import dev.muster.sharding.ledger.LedgerEntry.Work;
import dev.muster.sharding.testkit.simulation.RoutedNode;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** What one instance of an account or a session does with its requests. */
final class Handlers {
    /** Together, these exceed the size of an outbox. */
    private static final List<String> PADDING = Collections.nCopies(42, "x".repeat(200 << 10));

    private final Workload workload;
    private final SimulatedNode process;
    private final Workload.References references;
    private final BiConsumer<CompletionStage<?>, Integer> pipe;
    private final Function<Waiting<Void>, Effect<Void>> replyLater;
    private final Waiting<Void> deferred = new Waiting<>();
    private final Map<LedgerEntry, Waiting<Void>> pipeCallers = new HashMap<>();
    private Ledger ledger;
    private RandomGenerator random;
    private RoutedNode node;
    private EntityName name;
    private boolean hasDataToSend;

    /** An outbox message, and the texts of further ones that only take room. */
    record Outgoing(LedgerEntry message, List<String> padding) {}

    Handlers(
            Workload workload,
            SimulatedNode process,
            Workload.References references,
            BiConsumer<CompletionStage<?>, Integer> pipe,
            Function<Waiting<Void>, Effect<Void>> replyLater) {
        this.workload = workload;
        this.process = process;
        this.references = references;
        this.pipe = pipe;
        this.replyLater = replyLater;
    }

    void onActivate(EntityName entity) {
        name = entity;
        ledger = workload.ledger();
        random = process.cluster().scheduler().random();
        node = workload.nodeOf(process);
        ledger.onActivate(name, node);
    }

    void onPassivate() {
        ledger.duringPassivation(name, node, () -> {
            if (hasDataToSend) {
                workload.blockSometimes(node);
                ledger.count(RarePath.TELL_FROM_ON_PASSIVATE);
                send(null, workload.drawEntity(), Mode.TELL, Work.PLAIN);
            }
        });
    }

    Effect<Void> handle(int id, Function<@Nullable Outgoing, Effect<Void>> effect) {
        LedgerEntry entry = ledger.onHandled(id, node);
        // A request from onPassivate sometimes causes another, so a stop needs several rounds.
        hasDataToSend |= entry.origin.entity() == null || random.nextInt(3) == 0;
        Outgoing outgoing = null;
        switch (entry.work) {
            case PLAIN -> pipeCallers.getOrDefault(entry, deferred).replyAll(null);
            case NEW_FEATURE -> {}
            case TELL -> tellOthers(entry);
            case ASK -> ask(entry);
            case AWAIT ->
                workload.tryBlocking(() -> send(entry, workload.drawEntityAfter(name), Mode.AWAIT, Work.PLAIN));
            case LOOP -> send(entry, workload.drawAccount(), Mode.TELL, workload.isLooping() ? Work.LOOP : Work.PLAIN);
            case SEND, FILL -> outgoing = drawOutgoing(entry);
            case FAIL -> failAtFirst(entry);
            case PIPE -> {
                return startOutsideWork(entry);
            }
            case DEFER -> {
                return replyLater.apply(deferred);
            }
        }
        workload.expireLeaseIfDue(node);
        // Without a lease, the instance is kept only for a tell. An ask is refused, and a pipe's result comes again.
        if (name.type().equals(LedgerRelease.SESSION) && (node.hasLease() || entry.mode == Mode.TELL)) {
            entry.effects++;
        }
        return effect.apply(outgoing);
    }

    private Outgoing drawOutgoing(LedgerEntry entry) {
        boolean fills = entry.work == Work.FILL;
        ledger.countIf(
                entry.mode == Mode.TELL && entry.runs == 2 && !entry.hasUnclearWrite, RarePath.TELL_WAITED_FOR_OUTBOX);
        Work work = fills || random.nextInt(8) == 0 ? Work.FAIL : Work.PLAIN;
        LedgerEntry message =
                ledger.add(new Origin(node, name, entry), workload.drawAccount(), Mode.OUTBOX_MESSAGE, work);
        return new Outgoing(message, fills ? PADDING : List.of());
    }

    private void failAtFirst(LedgerEntry message) {
        if (ledger.now() - message.sentNanos < TimeUnit.SECONDS.toNanos(1 + message.id % 12)) {
            ledger.onReceiverFailed(name);
            throw new IllegalStateException("the receiver is failing");
        }
    }

    private void tellOthers(LedgerEntry entry) {
        EntityName recipient = workload.drawPartnerOf(name);
        for (int left = random.nextInt(1, 4); left > 0; left--) {
            send(entry, recipient, Mode.TELL, random.nextInt(6) == 0 ? Work.TELL : Work.PLAIN);
        }
    }

    private void ask(LedgerEntry entry) {
        LedgerEntry result = ledger.add(new Origin(node, name, entry), name, Mode.LONG_PIPE_RESULT, Work.PLAIN);
        pipe.accept(send(entry, workload.drawPartnerOf(name), Mode.ASK, Work.PLAIN), result.id);
    }

    private Effect<Void> startOutsideWork(LedgerEntry entry) {
        entry.effects += ledger.repeatsTailOfFailedGroup(entry) ? 0 : 1;
        boolean isShort = random.nextInt(12) != 0;
        LedgerEntry result = ledger.add(
                new Origin(node, name, entry),
                name,
                isShort ? Mode.SHORT_PIPE_RESULT : Mode.LONG_PIPE_RESULT,
                Work.PLAIN);
        CompletableFuture<Integer> outside = new CompletableFuture<>();
        ledger.countIf(!isShort, RarePath.SLOW_PIPE);
        node.schedule(
                Duration.ofMillis(isShort ? random.nextInt(5, 500) : random.nextInt(2000, workload.maxPipeMillis())),
                () -> outside.complete(result.id));
        pipe.accept(outside, result.id);
        return replyLater.apply(pipeCallers.computeIfAbsent(result, first -> new Waiting<>()));
    }

    private CompletionStage<?> send(@Nullable LedgerEntry parent, EntityName recipient, Mode mode, Work work) {
        return workload.send(references, ledger.add(new Origin(node, name, parent), recipient, mode, work));
    }
}
