package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.Request;
import dev.muster.sharding.Update;
import dev.muster.sharding.Workflow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Topics, consumers, workflows and a rate limit are in use while nodes join and leave. */
@Tag("real-time")
@Tag("slow")
class RollingFeaturesTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final int LIMITS = 4;
    private static final int RATE = 4;
    private static final int IDS = 12;

    private final Map<String, AtomicInteger> problems = new ConcurrentHashMap<>();

    private final Map<String, Integer> lastNumbers = new ConcurrentHashMap<>();
    private final Map<String, Queue<Long>> callNanos = new ConcurrentHashMap<>();
    private final Queue<CompletableFuture<?>> pending = new ConcurrentLinkedQueue<>();
    private final AtomicInteger rounds = new AtomicInteger();
    private final AtomicInteger payments = new AtomicInteger();
    private volatile boolean isRunning = true;
    private volatile String phase = "start";

    @TempDir
    private Path data;

    record Placed(int number) {}

    record Plan(String id, int limit) {}

    final class Order extends EventSourcedEntity<Order, Integer, Placed> {
        record Place(int number) implements Request<Order, Void> {}

        Order() {
            super(0);
            on(Place.class, place -> {
                String id = id();
                topic("t" + id, Placed.class)
                        .publish(new Placed(place.number()))
                        .whenComplete((done, failure) -> noteFailure("publish", failure));
                entity(Audit.class, "a" + id).tell(new Audit.Note(place.number()));
                return persist(new Placed(place.number())).thenDone();
            });
        }

        @Override
        protected Integer apply(Integer count, Placed event) {
            return count + 1;
        }
    }

    final class Audit extends Entity<Audit> {
        record Note(int number) implements Request<Audit, Void> {}

        Audit() {
            on(Note.class, note -> {
                expectNext("tell", id(), note.number());
                return done();
            });
        }
    }

    static final class Bill extends DurableEntity<Bill, Integer> {
        record Add() implements Request<Bill, Void> {}

        record Get() implements Request<Bill, Integer> {}

        Bill() {
            super(0);
            on(Add.class, add -> save(state() + 1).thenDone());
            on(Get.class, get -> reply(state()));
        }
    }

    final class Payment extends Workflow<Payment, Plan> {
        Payment() {
            step("book", plan -> ask(Bill.class, "payments", new Bill.Add()));
            IntStream.range(0, LIMITS)
                    .forEach(limit -> step(
                                    "charge" + limit,
                                    plan -> callBlocking(key -> {
                                        callNanos
                                                .computeIfAbsent(
                                                        "limit" + limit, first -> new ConcurrentLinkedQueue<>())
                                                .add(System.nanoTime());

                                        sleep(100);
                                        return key;
                                    }))
                            .when(plan -> plan.limit() == limit)
                            .limit(RateLimit.perSecond("limit" + limit, RATE)));
        }
    }

    @Test
    void nothing_is_lost_repeated_or_reordered_during_a_rolling_restart() throws InterruptedException {
        try (Node oldest = builder().start();
                Node caller = builder().seeds(oldest.self().node().address()).start()) {
            IntStream.range(0, IDS).forEach(id -> subscribe(caller, "t" + id));
            IntStream.range(0, IDS)
                    .forEach(id -> caller.entity(Bill.class, "b" + id)
                            .ask(new Bill.Get(), MINUTE)
                            .toCompletableFuture()
                            .join());
            List<Thread> load = List.of(
                    repeat(100, number -> {
                        for (int id = 0; id < IDS; id++) {
                            track("place", caller.entity(Order.class, "" + id).ask(new Order.Place(number)));
                        }
                        rounds.incrementAndGet();
                    }),
                    repeat(150, number -> {
                        Plan plan = new Plan("p" + number, number % LIMITS);
                        track("payment", caller.entity(Payment.class, plan.id()).ask(Payment.run(plan), MINUTE));
                        payments.incrementAndGet();
                    }));
            try {
                roll(caller, oldest);
            } finally {
                isRunning = false;
                for (Thread thread : load) {
                    thread.join();
                }
            }
            pending.forEach(CompletableFuture::join);

            await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
                for (int id = 0; id < IDS; id++) {
                    assertThat(caller.entity(Bill.class, "b" + id).await(new Bill.Get()))
                            .isEqualTo(rounds.get());
                    for (String key : List.of("tell a", "consumer ", "topic t")) {
                        assertThat(lastNumbers).containsEntry(key + id, rounds.get() - 1);
                    }
                }
            });
            assertThat(caller.entity(Bill.class, "payments").await(new Bill.Get()))
                    .isEqualTo(payments.get());
            for (Queue<Long> ofLimit : callNanos.values()) {
                List<Long> times = ofLimit.stream().sorted().toList();
                for (int index = RATE; index < times.size(); index++) {
                    assertThat(times.get(index) - times.get(index - RATE)).isGreaterThanOrEqualTo(1_000_000_000L);
                }
            }

            assertThat(problems).isEmpty();
        }
    }

    private void roll(Node caller, Node oldest) {
        awaitRounds(60);
        phase = "1 join";
        Node second = join(caller);
        phase = "2 oldest leaves during a rebalance";
        oldest.close();
        awaitRounds(50);
        phase = "3 join and leave together";
        CompletableFuture<Node> third =
                CompletableFuture.supplyAsync(() -> join(caller), task -> new Thread(task).start());
        awaitRounds(15);
        second.close();
        third.join();
        phase = "4 join";
        Node fourth = join(caller);
        awaitRounds(50);
        phase = "5 two leave together";
        CompletableFuture<Void> left =
                CompletableFuture.runAsync(() -> third.join().close(), task -> new Thread(task).start());
        fourth.close();
        left.join();
        awaitRounds(110);
    }

    private Node join(Node caller) {
        Node joiner = builder().seeds(caller.self().node().address()).start();
        await().atMost(MINUTE)
                .until(() -> NodeAccess.sharding(joiner).localShards().getOrDefault("Order", 0) >= 2);
        return joiner;
    }

    private Node.Builder builder() {
        return Node.named("shop")
                .host("127.0.0.1")
                .port(0)
                .data(data)
                .shards(16)
                .topics()
                .entity(Order.class, Order::new)
                .entity(Audit.class, Audit::new)
                .entity(Bill.class, Bill::new)
                .entity(Payment.class, Payment::new)
                .consumer(
                        "bills",
                        Order.class,
                        (event, to) -> to.send(Bill.class, "b" + event.entityId(), new Bill.Add()))
                .consumer("mails", Order.class, event -> {
                    expectNext("consumer", event.entityId(), event.event().number());
                    return CompletableFuture.completedFuture(null);
                });
    }

    private void subscribe(Node node, String name) {
        CompletableFuture<Void> started = new CompletableFuture<>();
        boolean[] hasGap = {false};
        CompletableFuture<?> unused = node.topic(name, Placed.class)
                .forEach(update -> {
                    if (update instanceof Update.Item<Placed> item) {
                        int number = item.value().number();
                        if (hasGap[0]) {
                            lastNumbers.merge("topic " + name, number - 1, Math::max);
                        }
                        hasGap[0] = false;
                        expectNext("topic", name, number);
                    } else {
                        hasGap[0] = update instanceof Update.Gap<Placed>;
                        started.complete(null);
                    }
                })
                .whenComplete((done, failure) -> noteFailure("subscription", failure));
        started.join();
    }

    private void expectNext(String kind, String id, int number) {
        Integer last = lastNumbers.put(kind + " " + id, number);
        int expected = last == null ? 0 : last + 1;
        if (number != expected) {
            note(kind + (number > expected ? " skipped" : " went back"));
        }
    }

    private void track(String kind, CompletionStage<?> reply) {
        pending.add(reply.handle((value, failure) -> {
                    noteFailure(kind, failure);
                    return kind;
                })
                .toCompletableFuture());
    }

    private void noteFailure(String kind, Throwable failure) {
        if (failure != null) {
            note(kind + " " + failure);
        }
    }

    private void note(String problem) {
        problems.computeIfAbsent(problem + " @ " + phase, first -> new AtomicInteger())
                .incrementAndGet();
    }

    private void awaitRounds(int more) {
        int target = rounds.get() + more;
        await().atMost(MINUTE).until(() -> rounds.get() >= target);
    }

    private Thread repeat(long pauseMillis, IntConsumer action) {
        Thread thread = new Thread(() -> {
            for (int number = 0; isRunning; number++) {
                action.accept(number);
                sleep(pauseMillis);
            }
        });
        thread.start();
        return thread;
    }

    private static void sleep(long millis) {
        LockSupport.parkNanos(Duration.ofMillis(millis).toNanos());
    }
}
