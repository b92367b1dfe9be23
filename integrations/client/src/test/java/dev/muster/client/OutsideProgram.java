package dev.muster.client;

import dev.muster.client.Shop.Account;
import dev.muster.client.Shop.Counter;
import dev.muster.client.Shop.Mirror;
import dev.muster.client.Shop.Refund;
import dev.muster.sharding.EntityRef;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** Uses every feature of the client, and nothing that is missing from its run-time class path. */
public final class OutsideProgram {
    private OutsideProgram() {}

    /** Returns one line for each result. */
    public static List<String> callEveryKind(String url) throws Exception {
        List<String> results = new ArrayList<>();
        try (MusterClient client = MusterClient.builder()
                .urls(url)
                .askTimeout(Duration.ofMinutes(1))
                .build()) {
            Shop.Order order = new Shop.Order(
                    List.of(new Shop.Card("42"), new Shop.Cash()),
                    Optional.empty(),
                    Instant.parse("2030-01-31T09:30:00.123456789Z"),
                    Long.MAX_VALUE,
                    new BigDecimal("0.10"));
            results.add("plain "
                    + client.entity(Mirror.class, "outside")
                            .await(new Mirror.Echo(order))
                            .equals(order));
            EntityRef<Counter> counter = client.entity(Counter.class, "outside");
            results.add("void " + (counter.await(new Counter.Reset()) == null));
            results.add("durable " + counter.once("k").await(new Counter.Add(2)));
            results.add(
                    "event sourced " + client.entity(Account.class, "outside").await(new Account.Deposit(3)));
            EntityRef<Refund> refund = client.entity(Refund.class, "outside");
            results.add("status " + refund.await(Refund.status()).phase());
            refund.once("start").await(Refund.start(new Refund.Plan("outside", 4)));
            results.add("end " + refund.await(Refund.end()).phase());
            CompletableFuture<Long> watched = new CompletableFuture<>();
            CompletableFuture<Void> watching = counter.watch(new Counter.Get()).forEach(watched::complete);
            results.add("watch " + watched.get(1, TimeUnit.MINUTES));
            watching.cancel(false);
        }
        return results;
    }

    /** Returns the simple name of the exception with which an ask fails. */
    public static String failureOf(String url) {
        try (MusterClient client = MusterClient.builder()
                .urls(url)
                .askTimeout(Duration.ofMinutes(1))
                .build()) {
            return failureOfAsk(client);
        }
    }

    /** Asks a client that is at its limit, because the server never responds, and then one that is closed. */
    public static List<String> failuresOfUnsentCalls(String url) {
        MusterClient client =
                MusterClient.builder().urls(url).maxPendingCalls(1).build();
        CompletionStage<Long> unused = client.entity(Counter.class, "c").ask(new Counter.Get(), Duration.ofHours(1));
        String atLimit = failureOfAsk(client);
        client.close();
        return List.of(atLimit, failureOfAsk(client));
    }

    private static String failureOfAsk(MusterClient client) {
        try {
            return "replied " + client.entity(Counter.class, "c").await(new Counter.Get());
        } catch (RuntimeException e) {
            return e.getClass().getSimpleName();
        }
    }
}
