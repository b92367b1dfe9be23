package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.WriteFailed;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Clients in a node's JVM that move money between purses and track the expected balances. Each request has its own
 * idempotency key.
 */
final class Transfers {
    private static final int PURSES = 20;
    private static final int CLIENTS = 8;
    private static final long FIRST = 1_000;

    private static final long[] BOOKS = new long[PURSES];
    private static final AtomicInteger DONE = new AtomicInteger();
    private static final List<CompletableFuture<Void>> RUNNING = new ArrayList<>();
    private static volatile boolean isOver;

    private Transfers() {}

    /** Funds the purses and starts the clients. */
    static void begin(Node node) {
        for (int purse = 0; purse < PURSES; purse++) {
            move(node, purse, "first", new Purse.Deposit(FIRST), FIRST);
        }
        for (int client = 0; client < CLIENTS; client++) {
            int number = client;
            RUNNING.add(CompletableFuture.runAsync(() -> run(node, number), command -> new Thread(command).start()));
        }
    }

    /** Returns the number of completed transfers, or rethrows a client's failure. */
    static int done() {
        RUNNING.stream().filter(CompletableFuture::isDone).forEach(CompletableFuture::join);
        return DONE.get();
    }

    /** Stops the clients and waits for them. */
    static void end() {
        isOver = true;
        RUNNING.forEach(CompletableFuture::join);
    }

    /** Returns each purse's actual balance minus its expected balance. */
    static List<Long> differences(Node node) {
        List<Long> differences = new ArrayList<>();
        for (int purse = 0; purse < PURSES; purse++) {
            differences.add(purse(node, purse).await(new Purse.Balance()) - BOOKS[purse]);
        }
        return differences;
    }

    private static void run(Node node, int client) {
        SplittableRandom random = new SplittableRandom(client);
        for (int count = 0; !isOver; count++) {
            String key = client + "-" + count;
            int from = random.nextInt(PURSES);
            int to = random.nextInt(PURSES);
            long cents = random.nextLong(1, 500);
            if (random.nextBoolean()) {
                if (move(node, from, key + "-sent", new Purse.Send("purse-" + to, cents), -cents)) {
                    note(to, cents);
                }
            } else if (move(node, from, key + "-out", new Purse.Withdraw(cents), -cents)) {
                move(node, to, key + "-in", new Purse.Deposit(cents), cents);
            }
            DONE.incrementAndGet();
        }
    }

    /** Retries until the outcome is known. Returns false if the balance was too low. */
    private static boolean move(Node node, int purse, String key, Request<Purse, Long> request, long change) {
        Boolean isDone = null;
        while (isDone == null) {
            isDone = tried(purse(node, purse), key, request);
        }
        if (isDone) {
            note(purse, change);
        }
        return isDone;
    }

    private static void note(int purse, long change) {
        synchronized (BOOKS) {
            BOOKS[purse] += change;
        }
    }

    /** Returns true if the request ran, false if it was rejected, and null if the outcome is unknown. */
    private static @Nullable Boolean tried(EntityRef<Purse> purse, String key, Request<Purse, Long> request) {
        try {
            purse.once(key).await(request);
            return true;
        } catch (RequestRejected refused) {
            return false;
        } catch (AskTimeout | WriteFailed | NotOwner | Overloaded unknown) {
            return null;
        }
    }

    private static EntityRef<Purse> purse(Node node, int number) {
        return node.entity(Purse.class, "purse-" + number);
    }
}
