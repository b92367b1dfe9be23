package dev.muster.sharding.ledger;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Waiting;
import dev.muster.sharding.ledger.HandlerRun.Instance;
import dev.muster.sharding.ledger.LedgerEntry.Mode;
import dev.muster.sharding.ledger.LedgerEntry.Origin;
import dev.muster.sharding.ledger.LedgerEntry.Work;
import dev.muster.sharding.testkit.simulation.RoutedNode;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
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
    private final List<LedgerEntry> collected = new ArrayList<>();
    private Ledger ledger;
    private RandomGenerator random;
    private RoutedNode node;
    private Instance instance;
    private EntityName name;
    private boolean hasDataToSend;

    /** What an account stores: an event, and possibly a message or a call, with further messages that only take room. */
    record Write(HandlerRun run, @Nullable LedgerEntry outgoing, List<String> padding) {}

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
        instance = ledger.onActivate(name, node);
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

    /**
     * Handles a request, a pipe's result or the reply to a call.
     *
     * @param write returns the effect that stores an account's event, or erases the account
     */
    Effect<Void> handle(int id, int state, Supplier<Effect<Void>> done, Function<Write, Effect<Void>> write) {
        HandlerRun run = ledger.onHandled(id, instance);
        LedgerEntry entry = run.entry;
        run.stateSeen = state;
        ledger.historyOf(name).onHandled(run);
        // A request from onPassivate sometimes causes another, so a stop needs several rounds.
        hasDataToSend |= entry.origin.entity() == null || random.nextInt(3) == 0;
        LedgerEntry outgoing = null;
        switch (entry.work) {
            case PLAIN -> pipeCallers.getOrDefault(entry, deferred).replyAll(null);
            case NEW_REQUEST, NEW_EVENT -> run.hasNewEvent = LedgerRelease.isNewOn(node);
            case NEW_CONSTANT -> run.isUnreadable = LedgerRelease.guardOf(node).readerSchema() != null;
            case ERASE -> {}
            case COLLECT -> collected.add(entry);
            case TELL -> tellOthers(entry);
            case ASK -> ask(entry);
            case AWAIT ->
                workload.tryBlocking(() -> send(entry, workload.drawEntityAfter(name), Mode.AWAIT, Work.PLAIN));
            case LOOP -> send(entry, workload.drawAccount(), Mode.TELL, workload.isLooping() ? Work.LOOP : Work.PLAIN);
            case SEND, FILL -> outgoing = drawMessage(entry);
            case CALL -> outgoing = ledger.add(new Origin(node, name, entry), name, Mode.CALL, Work.PLAIN);
            case FAIL -> failAtFirst(run);
            case PIPE -> {
                return startOutsideWork(entry);
            }
            case DEFER -> {
                return replyLater.apply(deferred);
            }
        }
        workload.expireLeaseIfDue(node);
        if (name.type().equals(LedgerRelease.SESSION) || entry.work == Work.COLLECT) {
            // An attempt that ends without a lease has failed, and its instance is gone. Only an input without a caller
            // waits for the lease.
            entry.effects = node.hasLease() || !entry.hasCaller() ? 1 : entry.effects;
            return done.get();
        }
        run.batch = List.copyOf(collected);
        collected.clear();
        return write.apply(new Write(run, outgoing, entry.work == Work.FILL ? PADDING : List.of()));
    }

    private LedgerEntry drawMessage(LedgerEntry entry) {
        Work work = entry.work == Work.FILL || random.nextInt(8) == 0 ? Work.FAIL : workload.drawWorkOfMessage();
        return ledger.add(new Origin(node, name, entry), workload.drawAccount(), Mode.OUTBOX_MESSAGE, work);
    }

    private void failAtFirst(HandlerRun run) {
        if (ledger.now() - run.entry.sentNanos < TimeUnit.SECONDS.toNanos(1 + run.entry.id % 12)) {
            run.hasThrown = true;
            ledger.record(RarePath.FAILING_RECEIVER, name);
            throw new IllegalStateException("the receiver is failing");
        }
    }

    /** Plays the service of a stored call, which is sometimes slow and sometimes fails. */
    CompletionStage<Void> callService(int id, String key) {
        workload.ledger().onServiceCalled(id, key);
        CompletableFuture<Void> reply = new CompletableFuture<>();
        boolean fails = random.nextInt(6) == 0;
        node.schedule(Duration.ofMillis(random.nextInt(random.nextInt(12) == 0 ? 8000 : 300)), () -> {
            if (fails) {
                reply.completeExceptionally(new IllegalStateException("the service is failing"));
            } else {
                reply.complete(null);
            }
        });
        return reply;
    }

    void onErased(HandlerRun run) {
        ledger.onErasureAcknowledged(run);
    }

    private void tellOthers(LedgerEntry entry) {
        EntityName recipient = workload.drawPartnerOf(name);
        for (int left = random.nextInt(1, 4); left > 0; left--) {
            send(entry, recipient, Mode.TELL, random.nextInt(6) == 0 ? Work.TELL : Work.PLAIN);
        }
    }

    private void ask(LedgerEntry entry) {
        LedgerEntry result = ledger.add(new Origin(node, name, entry), name, Mode.PIPE_RESULT, Work.PLAIN);
        pipe.accept(send(entry, workload.drawPartnerOf(name), Mode.ASK, Work.PLAIN), result.id);
    }

    private Effect<Void> startOutsideWork(LedgerEntry entry) {
        entry.effects = 1;
        boolean isShort = random.nextInt(12) != 0;
        LedgerEntry result = ledger.add(new Origin(node, name, entry), name, Mode.PIPE_RESULT, Work.PLAIN);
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
