package dev.muster.benchmarks.views;

import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.AccountEntity;
import dev.muster.benchmarks.store.BenchStore;
import dev.muster.benchmarks.views.Lot.Listing;
import dev.muster.runtime.Node;
import dev.muster.runtime.View;
import dev.muster.sharding.EntitySettings;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** The node, the view and the data that all modes share. Lots are numbered from 0, and each seller has 100 of them. */
final class Lots {
    static final int PER_SELLER = 100;
    static final int INDEXES = 2;
    static final View<Listing> VIEW = view("lots", () -> {});

    private static final int WRITES_IN_FLIGHT = 200;
    private static final int MAX_ENTITIES = 1_000_000;
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final Instant FIRST_END = Instant.parse("2030-01-01T00:00:00Z");

    private Lots() {}

    static View<Listing> view(String name, Runnable onRow) {
        return View.ofEvents(name, Lot.class, Listing.class, (id, listing) -> {
                    onRow.run();
                    return Optional.of(listing);
                })
                .index(Listing::seller, Listing::ends)
                .index(Listing::price)
                .buildInBackground();
    }

    static Node.Builder node(NamedValues store) {
        EntitySettings settings =
                EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(1)).withCapacity(MAX_ENTITIES);
        return BenchStore.configure(Node.named("bench"), store)
                .entity(Lot.class, Lot::new, settings)
                .entity(AccountEntity.class, AccountEntity::new, settings);
    }

    /** All names have the same length. */
    static String seller(int number) {
        return "seller" + Integer.toString(1_000_000 + number).substring(1);
    }

    static String id(int lot) {
        return seller(lot / PER_SELLER) + "-" + lot % PER_SELLER;
    }

    static Listing listing(int lot, long price) {
        int item = lot % PER_SELLER;
        return new Listing(
                seller(lot / PER_SELLER),
                "A used bicycle in good condition, number " + item,
                price,
                FIRST_END.plusSeconds(item * 37L % PER_SELLER));
    }

    static CompletableFuture<Long> put(Node node, int lot, long price) {
        return node.entity(Lot.class, id(lot))
                .ask(new Lot.Put(listing(lot, price)))
                .toCompletableFuture();
    }

    /** Stores one event, with the price 0, for each of the first lots. */
    static void create(Node node, int count) {
        Queue<CompletableFuture<Long>> inFlight = new ArrayDeque<>();
        for (int lot = 0; lot < count; lot++) {
            inFlight.add(put(node, lot, 0));
            if (inFlight.size() == WRITES_IN_FLIGHT) {
                inFlight.remove().join();
            }
        }
        inFlight.forEach(CompletableFuture::join);
    }

    static void awaitReady(Node node, View<Listing> view) throws InterruptedException {
        await(
                "the build",
                () -> node.view(view).status().toCompletableFuture().join().isReady());
    }

    static void awaitRows(Node node, View<Listing> view, long count) throws InterruptedException {
        awaitReady(node, view);
        await(
                count + " rows",
                () -> node.view(view).count().toCompletableFuture().join() == count);
    }

    private static void await(String subject, BooleanSupplier condition) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + PATIENCE.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new IllegalStateException(
                        "Timed out after " + PATIENCE.toSeconds() + " s waiting for " + subject);
            }
            TimeUnit.MILLISECONDS.sleep(20);
        }
    }
}
