package dev.muster.runtime.consumer;

import static dev.muster.runtime.consumer.SimulatedConsumersTest.shop;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BatchesTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** A receiver that records its calls. It fails on a negative amount, and hangs on a zero. */
    private static final class Receiver {
        final List<String> calls = new CopyOnWriteArrayList<>();
        final List<Long> handled = new CopyOnWriteArrayList<>();

        AutoCloseable open(String share) {
            calls.add("open");
            return () -> calls.add("close");
        }

        CompletionStage<?> write(List<EntityEvent<Order.Added>> events) {
            if (events.size() == 1 && events.get(0).isGap()) {
                return completedFuture(calls.add("gap"));
            }
            List<Long> amounts =
                    events.stream().map(event -> event.event().cents()).toList();
            calls.add(amounts.toString());
            if (amounts.stream().anyMatch(cents -> cents < 0)) {
                throw new IllegalArgumentException("negative amount");
            }
            return amounts.contains(0L) ? new CompletableFuture<>() : completedFuture(handled.addAll(amounts));
        }

        Batches<Order.Added> perShare(int maxEvents) {
            return Batches.perShare(maxEvents, this::open, (resource, events) -> write(events));
        }
    }

    static final class Album extends EventSourcedEntity<Album, Integer, Album.Photo> {
        record Photo(String data) implements Request<Album, Void> {}

        Album() {
            super(0);
            on(Photo.class, photo -> persist(photo).thenDone());
        }

        @Override
        protected Integer apply(Integer count, Photo photo) {
            return count + 1;
        }
    }

    private final Receiver receiver = new Receiver();

    @Test
    void a_batch_has_what_was_read_up_to_its_size() {
        ConsumerKit<Order, Order.Added> kit = ConsumerKit.of(Order.class, Batches.of(3, receiver::write));

        kit.read(orderWith(1, 2, 3, 4));

        assertThat(receiver.calls).containsExactly("[1, 2, 3]", "[4]");
    }

    @Test
    void a_filter_leaves_out_events_and_empty_batches() {
        ConsumerKit<Order, Order.Added> kit = ConsumerKit.of(
                Order.class, receiver.perShare(2).filter(event -> event.event().cents() > 0));

        kit.read(orderWith(1, -2, -3, -4, 5));

        assertThat(receiver.calls).containsSequence("open", "[1]", "[5]");
    }

    @Test
    void a_failure_names_the_event_that_fails_alone_and_reopens_the_resource() {
        ConsumerKit<Order, Order.Added> kit = ConsumerKit.of(Order.class, receiver.perShare(8));

        assertThatThrownBy(() -> kit.read(orderWith(1, 2, 3, -4, 5))).hasMessageContaining("#4]: ");

        assertThat(String.join(" ", receiver.calls))
                .startsWith("open [1, 2, 3, -4, 5] close open [1] [2, 3] [-4, 5] close open [-4]");
    }

    @Test
    void a_share_that_is_lost_while_it_opens_writes_nothing_and_opens_no_more() {
        AtomicBoolean isLost = new AtomicBoolean();
        BatchTarget<Order.Added> target = new BatchTarget<>(
                "shop",
                Runnable::run,
                Batches.perShare(
                        8,
                        share -> {
                            isLost.set(true);
                            return receiver.open(share);
                        },
                        (resource, events) -> receiver.write(events)));
        EventBatch<Order.Added> batch = new EventBatch<>(
                new ShareId("out|Order", 0),
                1,
                ShareLayout.STRIPES,
                EventOffset.START,
                List.of(new EntityEvent<>("Order|a", 1, Instant.EPOCH, new EventOffset("1"), new Order.Added(1))),
                new BatchControl(isLost::get));

        assertThat(join(target.handleBatch(batch)).handledCount()).isZero();
        target.release(batch.shareId());
        assertThat(join(target.handleBatch(batch)).handledCount()).isZero();

        assertThat(receiver.calls).containsExactly("open", "close");
    }

    @Test
    void an_erasure_arrives_in_its_place_between_the_batches() {
        try (ApplicationKit app = ApplicationKit.of(shop(), 1)) {
            add(app, 1, 2);
            app.entity(Order.class, "a").await(new Order.Cancel());
            add(app, 3, 4);

            app.switchTo(shop().consumer(
                            "out",
                            Order.class,
                            Batches.of(8, receiver::write, erasure -> completedFuture(receiver.calls.add("erased")))));
            add(app, 5);
            app.settle();

            assertThat(receiver.calls).first().isEqualTo("erased");
            assertThat(receiver.handled).containsExactly(3L, 4L, 5L);
        }
    }

    @Test
    void a_gap_comes_alone() {
        try (ApplicationKit app = ApplicationKit.of(shop(), 1)) {
            add(app, 1, 2);
            app.entity(Order.class, "a").await(new Order.Cancel());
            add(app, 3, 4);

            app.switchTo(shop().consumer("out", Order.class, Batches.of(8, receiver::write)));
            app.settle();

            assertThat(receiver.calls).containsExactly("gap", "[3, 4]");
        }
    }

    @Test
    void a_batch_that_hangs_is_repeated_up_to_the_event_that_hangs() {
        try (ApplicationKit app = ApplicationKit.of(shop(), 1)) {
            add(app, 1, 0, 3);

            app.switchTo(shop().consumer("out", Order.class, receiver.perShare(8)));
            app.advance(Duration.ofMinutes(12));

            assertThat(String.join(" ", receiver.calls))
                    .isEqualTo("open [1, 0, 3] close open [1] [0, 3] close open [0]");
        }
    }

    @Test
    @Tag("extended")
    void every_event_arrives_in_order_under_all_faults() {
        long[] amounts = LongStream.rangeClosed(1, 30).toArray();
        ApplicationKit.explore(20, Receiver::new, unused -> shop(), (seen, app) -> {
            add(app, amounts);

            app.switchTo(shop().consumer("out", Order.class, seen.perShare(8)));
            app.injectFaults();
            app.advance(Duration.ofMinutes(1));
            app.settle();

            assertThat(seen.handled.stream()
                            .distinct()
                            .mapToLong(cents -> cents)
                            .toArray())
                    .containsExactly(amounts);
        });
    }

    @Test
    @Tag("real-time")
    void a_node_skips_one_event_of_a_batch_and_closes_the_resource_when_it_stops(@TempDir Path data) {
        List<String> names = new CopyOnWriteArrayList<>();
        Batches<Order.Added> batches = Batches.perShare(
                500,
                share -> {
                    names.add(share);
                    return receiver.open(share);
                },
                (resource, events) -> receiver.write(events));
        try (Node node = onDisk(data).consumer("out", Order.class, batches).start()) {
            EventConsumer consumer = node.consumer("out");
            join(consumer.pause());
            LongStream.of(1, 2, -3, 4)
                    .forEach(cents -> join(node.entity(Order.class, "a").ask(new Order.Add(cents))));
            join(consumer.resume());

            await().atMost(PATIENCE).until(() -> !join(consumer.stalledShares()).isEmpty());
            assertThat(join(consumer.skip("a", 3))).isTrue();

            await().atMost(PATIENCE).until(() -> receiver.handled.contains(4L));
        }

        assertThat(receiver.handled).containsExactly(1L, 2L, 4L);
        assertThat(names).containsOnly("shop|out|Order|" + ShareLayout.STRIPES.shareOf("Order|a"));
        await().atMost(PATIENCE)
                .untilAsserted(() ->
                        assertThat(receiver.calls).filteredOn("close"::equals).hasSameSizeAs(names));
    }

    @Test
    @Tag("real-time")
    void a_batch_of_large_events_is_bounded_in_bytes(@TempDir Path data) {
        List<Integer> sizes = new CopyOnWriteArrayList<>();
        try (Node node = onDisk(data)
                .entity(Album.class, Album::new)
                .consumer("out", Album.class, Batches.of(500, photos -> completedFuture(sizes.add(photos.size()))))
                .start()) {
            join(node.consumer("out").pause());
            for (int photo = 0; photo < 30; photo++) {
                join(node.entity(Album.class, "a").ask(new Album.Photo("x".repeat(100_000))));
            }

            join(node.consumer("out").resume());

            await().atMost(PATIENCE)
                    .until(() -> sizes.stream().mapToInt(size -> size).sum() == 30);
            assertThat(sizes).allMatch(size -> size <= 5).anyMatch(size -> size > 1);
        }
    }

    /** A share reads its backlog anew after a pause, and after every call that takes longer than five seconds. */
    @Test
    @Tag("real-time")
    void the_first_batch_of_a_backlog_has_more_than_its_first_event(@TempDir Path data) {
        List<Integer> sizes = new CopyOnWriteArrayList<>();
        try (Node node = onDisk(data)
                .consumer("out", Order.class, Batches.of(500, events -> completedFuture(sizes.add(events.size()))))
                .start()) {
            join(node.consumer("out").pause());
            for (int cents = 0; cents < 300; cents++) {
                join(node.entity(Order.class, "a").ask(new Order.Add(cents)));
            }

            join(node.consumer("out").resume());

            await().atMost(PATIENCE)
                    .until(() -> sizes.stream().mapToInt(size -> size).sum() == 300);
            assertThat(sizes.get(0)).isGreaterThan(1);
        }
    }

    private static Node.Builder onDisk(Path data) {
        return Node.named("shop")
                .port(0)
                .data(data)
                .entity(Order.class, Order::new, EntitySettings.defaults().withAskTimeout(PATIENCE));
    }

    private static EntityKit<Order> orderWith(long... amounts) {
        EntityKit<Order> order = EntityKit.of(Order::new, "a");
        LongStream.of(amounts).forEach(cents -> order.ask(new Order.Add(cents)));
        return order;
    }

    private static void add(ApplicationKit app, long... amounts) {
        LongStream.of(amounts).forEach(cents -> app.entity(Order.class, "a").await(new Order.Add(cents)));
    }

    private static <T> T join(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }
}
