package dev.muster.sharding.ledger;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.ledger.LedgerEntry.Mode;
import dev.muster.sharding.ledger.LedgerEntry.Origin;
import dev.muster.sharding.ledger.LedgerEntry.Work;
import dev.muster.sharding.ledger.LedgerRelease.Account;
import dev.muster.sharding.ledger.LedgerRelease.NewAccount;
import dev.muster.sharding.ledger.LedgerRelease.Session;
import dev.muster.sharding.testkit.simulation.RoutedCluster;
import dev.muster.sharding.testkit.simulation.RoutedNode;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import dev.muster.sharding.testkit.simulation.VirtualScheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Sends requests from the application of every running node, including those that are leaving. */
final class Workload {
    private static final int SESSIONS = 4;
    private static final List<EntityName> ENTITIES = IntStream.range(0, 10)
            .mapToObj(index -> index < SESSIONS
                    ? new EntityName(LedgerRelease.SESSION, "s" + index)
                    : new EntityName(LedgerRelease.ACCOUNT, "a" + index))
            .toList();

    private final Ledger ledger;
    private final Profile profile;
    private final List<Work> works = new ArrayList<>(List.of(Work.PLAIN));
    private RoutedCluster cluster;
    private VirtualScheduler scheduler;
    private RandomGenerator random;
    private boolean isRunning = true;
    private boolean isLooping;
    private boolean isBlocked;
    private boolean isLeaseExpiryDue;
    private boolean isReleaseFinal = true;
    private int nextBlockMillis;

    /** What a run may draw. A pinned seed needs the draws with which it was found. */
    enum Profile {
        BASIC,
        /** Adds redelivered batches, reused keys, slower pipes, full outboxes and failing receivers. */
        OUTBOXES,
        /** Adds data in fields, erasures, stored calls, pipelined keys, and new writes for old requests. */
        FULL
    }

    /** The references of a node or an entity. */
    interface References {
        <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id);
    }

    Workload(Ledger ledger, Profile profile) {
        this.profile = profile;
        this.ledger = ledger;
    }

    /** Each seed uses only some kinds of work, so that those are frequent. */
    void start(RoutedCluster started) {
        cluster = started;
        scheduler = cluster.simulation().scheduler();
        random = scheduler.random();
        Stream.of(Work.PLAIN, Work.NEW_REQUEST, Work.TELL, Work.ASK, Work.AWAIT, Work.PIPE, Work.DEFER)
                .filter(work -> random.nextInt(3) != 0)
                .forEach(works::add);
        if (profile != Profile.BASIC) {
            drawStoredWork();
        }
        if (profile == Profile.FULL) {
            Stream.of(Work.COLLECT, Work.CALL, Work.ERASE, Work.NEW_EVENT, Work.NEW_CONSTANT)
                    .filter(work -> random.nextInt(3) == 0)
                    .forEach(works::add);
            if (random.nextInt(3) == 0) {
                fromAnyNodeLater(this::pipelineKeys);
            }
        }
        sendSteadily();
    }

    private void drawStoredWork() {
        if (random.nextInt(3) == 0) {
            works.add(Work.SEND);
        }
        if (random.nextInt(3) == 0) {
            fromAnyNodeLater(this::sendBatchTwice);
        }
        if (random.nextInt(25) == 0) {
            fromAnyNodeLater(this::fillOutbox);
        }
    }

    /** Sends keyed asks to one account without waiting for their replies, and does so again later. */
    private void pipelineKeys(RoutedNode node) {
        sendKeys(node, drawAccount(), random.nextInt(4, 16));
        if (random.nextInt(3) != 0) {
            fromAnyNodeLater(this::pipelineKeys);
        }
    }

    private void sendKeys(RoutedNode node, EntityName account, int count) {
        if (count > 0 && node.isServing()) {
            Work work = draw(works);
            boolean fits =
                    work == Work.SEND || work == Work.CALL || work == Work.NEW_EVENT || work == Work.NEW_CONSTANT;
            sendFrom(node, account, Mode.KEYED_ASK, fits ? work : Work.PLAIN);
            cluster.afterMillis(
                    random.nextBoolean() ? 0 : random.nextInt(200), () -> sendKeys(node, account, count - 1));
        }
    }

    private void fromAnyNodeLater(Consumer<RoutedNode> action) {
        cluster.afterMillis(random.nextInt(200, 3000), () -> {
            List<RoutedNode> serving =
                    cluster.nodes().stream().filter(RoutedNode::isServing).toList();
            if (isRunning && !serving.isEmpty()) {
                action.accept(draw(serving));
            }
        });
    }

    /** Does what a broker does after a lost acknowledgment, and then uses one of the keys for another request. */
    private void sendBatchTwice(RoutedNode first) {
        EntityName account = drawAccount();
        List<LedgerEntry> batch = Stream.generate(
                        () -> ledger.add(new Origin(first, null, null), account, Mode.KEYED_ASK, Work.PLAIN))
                .limit(random.nextInt(10) == 0 ? 250 : random.nextInt(2, 20))
                .toList();
        batch.forEach(entry -> send(first.process()::entity, entry));
        fromAnyNodeLater(second -> {
            for (LedgerEntry entry : batch) {
                entry.isRedelivered = true;
                ledger.count(RarePath.REDELIVERED_REQUEST);
                askWithKeyOf(entry, second, entry)
                        .whenComplete((reply, failure) -> ledger.onRedeliveryEnded(entry, failure));
            }
            batch.stream().filter(entry -> entry.isAnswered).findFirst().ifPresent(used -> {
                LedgerEntry other = ledger.add(new Origin(second, null, null), account, Mode.REUSED_KEY, Work.PLAIN);
                ledger.count(RarePath.REUSED_KEY);
                askWithKeyOf(used, second, other).whenComplete((reply, failure) -> ledger.onOutcome(other, failure));
            });
        });
    }

    private static CompletionStage<Void> askWithKeyOf(LedgerEntry keyOwner, RoutedNode from, LedgerEntry entry) {
        String id = entry.recipient.id();
        return LedgerRelease.isNewOn(from)
                ? from.process()
                        .entity(NewAccount.class, id)
                        .once(keyOf(keyOwner))
                        .ask(new NewAccount.Run(entry.id))
                : from.process().entity(Account.class, id).once(keyOf(keyOwner)).ask(new Account.Run(entry.id));
    }

    private static String keyOf(LedgerEntry entry) {
        return "key-" + entry.id;
    }

    private void fillOutbox(RoutedNode node) {
        EntityName account = drawAccount();
        ledger.record(RarePath.FULL_OUTBOX, account, Duration.ZERO);
        sendFrom(node, account, Mode.TELL, Work.FILL);
        for (int left = random.nextInt(2, 10); left > 0; left--) {
            sendFrom(node, account, Mode.TELL, left % 2 == 0 ? Work.SEND : Work.PLAIN);
        }
        if (profile == Profile.FULL) {
            sendKeys(node, account, random.nextInt(10));
        }
    }

    int maxPipeMillis() {
        return profile == Profile.BASIC ? 4500 : 20_000;
    }

    Work drawWorkOfMessage() {
        return works.contains(Work.ERASE) && random.nextInt(6) == 0 ? Work.ERASE : Work.PLAIN;
    }

    /** No process could ever read a tell whose class is withdrawn with its release, so such requests become asks. */
    void expectRollback() {
        isReleaseFinal = false;
    }

    void stop() {
        isRunning = false;
    }

    Ledger ledger() {
        return ledger;
    }

    RoutedNode nodeOf(SimulatedNode process) {
        return cluster.nodes().stream()
                .filter(node -> node.process() == process)
                .findFirst()
                .orElseThrow();
    }

    /** The load is highest just after a change, and lower during a long wait, which keeps a seed cheap. */
    private void sendSteadily() {
        if (isRunning) {
            List<RoutedNode> serving =
                    cluster.nodes().stream().filter(RoutedNode::isServing).toList();
            if (!serving.isEmpty()) {
                sendAny(draw(serving));
            }
            cluster.afterMillis(random.nextInt(ledger.hasChangedRecently() ? 70 : 500), this::sendSteadily);
        }
    }

    private void sendAny(RoutedNode node) {
        Work work = draw(works);
        if (work == Work.NEW_REQUEST && !LedgerRelease.isNewOn(node)) {
            work = Work.PLAIN;
        }
        EntityName recipient = switch (work) {
            case NEW_REQUEST, NEW_EVENT, NEW_CONSTANT, SEND, COLLECT, CALL, ERASE -> drawAccount();
            // With group commit, a handler must not await.
            case AWAIT ->
                draw(ENTITIES.subList(
                        0, LedgerRelease.of(node).accounts().groupCommit() ? SESSIONS : ENTITIES.size() - 1));
            default -> drawEntity();
        };
        boolean mustAsk = work == Work.DEFER || (work == Work.NEW_REQUEST && !isReleaseFinal);
        Mode mode = mustAsk || random.nextInt(3) == 0 ? Mode.ASK : Mode.TELL;
        boolean storesEffect = recipient.type().equals(LedgerRelease.ACCOUNT) && work.isStored();
        sendFrom(node, recipient, storesEffect && random.nextInt(8) == 0 ? Mode.KEYED_ASK : mode, work);
    }

    void sendBurst(RoutedNode node) {
        EntityName recipient = drawAccount();
        for (int left = random.nextInt(5, 30); left > 0; left--) {
            sendFrom(node, recipient, Mode.TELL, left % 8 == 0 ? Work.TELL : Work.PLAIN);
        }
    }

    void startLoop(RoutedNode node) {
        isLooping = true;
        sendFrom(node, drawAccount(), Mode.TELL, Work.LOOP);
    }

    void endLoop() {
        isLooping = false;
    }

    boolean isLooping() {
        return isLooping;
    }

    private void sendFrom(RoutedNode node, EntityName recipient, Mode mode, Work work) {
        send(node.process()::entity, ledger.add(new Origin(node, null, null), recipient, mode, work));
    }

    /** Sends a request, and returns a stage that completes when its outcome has been recorded. */
    CompletionStage<?> send(References from, LedgerEntry entry) {
        String id = entry.recipient.id();
        if (entry.recipient.type().equals(LedgerRelease.SESSION)) {
            return send(from.entity(Session.class, id), new Session.Run(entry.id), entry);
        }
        if (!LedgerRelease.isNewOn(entry.origin.node())) {
            return send(from.entity(Account.class, id), new Account.Run(entry.id), entry);
        }
        return send(
                from.entity(NewAccount.class, id),
                entry.work == Work.NEW_REQUEST ? new NewAccount.RunNew(entry.id) : new NewAccount.Run(entry.id),
                entry);
    }

    private <E extends Entity<E>> CompletionStage<?> send(
            EntityRef<E> to, Request<E, Void> request, LedgerEntry entry) {
        try {
            if (entry.mode == Mode.TELL) {
                to.tell(request);
            } else if (entry.mode == Mode.AWAIT) {
                to.await(request);
                ledger.onOutcome(entry, null);
            } else {
                CompletionStage<Void> reply = entry.mode == Mode.ASK
                        ? to.ask(request)
                        : to.once(keyOf(entry)).ask(request);
                return reply.handle((value, failure) -> {
                    ledger.onOutcome(entry, failure);
                    return entry;
                });
            }
        } catch (EntityException failure) {
            ledger.onOutcome(entry, failure);
        }
        return CompletableFuture.completedFuture(entry);
    }

    /** Blocked code runs the event loop on its own stack, so a second wait would keep the first from ending. */
    void tryBlocking(Runnable wait) {
        if (!isBlocked) {
            isBlocked = true;
            try {
                wait.run();
            } finally {
                isBlocked = false;
            }
        }
    }

    /** Makes the next {@code onPassivate} on a leaving node take this long. */
    void slowDownNextPassivation(int millis) {
        nextBlockMillis = millis;
    }

    void blockSometimes(RoutedNode node) {
        tryBlocking(() -> {
            int millis = random.nextInt(4) == 0 ? random.nextInt(1, 300) : 0;
            if (nextBlockMillis > 0 && !node.isStaying()) {
                millis = nextBlockMillis;
                nextBlockMillis = 0;
                ledger.onLongPassivation(node, Duration.ofMillis(millis));
            }
            if (millis > 0) {
                scheduler.beforeBlocking(new CompletableFuture<>(), TimeUnit.MILLISECONDS.toNanos(millis));
            }
        });
    }

    void expireLeaseInNextHandler() {
        isLeaseExpiryDue = true;
    }

    void expireLeaseIfDue(RoutedNode node) {
        if (isLeaseExpiryDue && node.hasLease()) {
            isLeaseExpiryDue = false;
            node.loseLeaseFor(Duration.ofMillis(random.nextInt(50, 2500)));
            ledger.onLeaseExpired(node);
        }
    }

    EntityName drawEntity() {
        return draw(ENTITIES);
    }

    EntityName drawAccount() {
        return draw(ENTITIES.subList(SESSIONS, ENTITIES.size()));
    }

    /** Mostly returns the same entity, so that there is an order to check. */
    EntityName drawPartnerOf(EntityName sender) {
        return random.nextInt(4) == 0
                ? drawEntity()
                : ENTITIES.get((ENTITIES.indexOf(sender) + SESSIONS) % ENTITIES.size());
    }

    EntityName drawEntityAfter(EntityName sender) {
        return draw(ENTITIES.subList(ENTITIES.indexOf(sender) + 1, ENTITIES.size()));
    }

    <T> T draw(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
