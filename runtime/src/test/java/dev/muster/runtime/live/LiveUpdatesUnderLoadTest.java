package dev.muster.runtime.live;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Live updates that are short of the entity's time or the node's memory. */
class LiveUpdatesUnderLoadTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final AtomicInteger views = new AtomicInteger();

    static final class Game extends Entity<Game> {
        record Move() implements Request<Game, Integer> {}

        record View(int user, int millis, int padding) implements Request<Game, String> {}

        private int moves;

        Game(AtomicInteger views) {
            on(Move.class, move -> {
                moves++;
                return reply(views.get());
            });
            on(View.class, view -> {
                views.incrementAndGet();
                LockSupport.parkNanos(view.millis() * 1_000_000L);
                return reply(moves + " ".repeat(view.padding()));
            });
        }
    }

    private Node.Builder node(String budget) {
        return Node.named("live")
                .shards(4)
                .topics()
                .settings(Map.of("muster.memory-budget", budget))
                .entity(Tally.class, Tally::new)
                .entity(Game.class, () -> new Game(views));
    }

    @Test
    void without_room_new_watches_fail_and_the_accepted_ones_converge() {
        try (ApplicationKit app = ApplicationKit.of(node("1 KiB"), 1)) {
            EntityRef<Game> game = app.entity(Game.class, "g");
            List<Recorder<String>> watchers = watch(game, 100, 0, 1000);
            app.advance(Duration.ofSeconds(10));

            game.await(new Game.Move());
            app.advance(Duration.ofSeconds(10));

            assertThat(watchers.subList(0, 40)).allMatch(watcher -> watcher.failure == null && shows(watcher, 1));
            assertThat(watchers.get(99).failure).isInstanceOf(Overloaded.class);
            assertThat(watchers).allMatch(watcher -> watcher.failure == null || watcher.elements.isEmpty());
        }
    }

    @Test
    void a_reply_that_is_not_kept_is_computed_again_only_after_a_change() {
        try (ApplicationKit app = ApplicationKit.of(node("1 KiB"), 1)) {
            EntityRef<Game> game = app.entity(Game.class, "g");
            List<Recorder<String>> first = watch(game, 1, 0, 40_000);
            app.advance(Duration.ofSeconds(20));
            List<Recorder<String>> second = watch(game, 1, 0, 40_000);
            app.settle();
            assertThat(views).hasValue(1);

            game.await(new Game.Move());
            app.settle();

            assertThat(List.of(first.get(0), second.get(0))).allMatch(watcher -> shows(watcher, 1));
        }
    }

    @Test
    @Tag("slow")
    @Tag("real-time")
    void slow_queries_let_requests_pass_converge_and_release_their_memory(@TempDir Path data) {
        try (Node node = node("auto").data(data).start()) {
            MemoryBudget budget = MemoryBudget.of(node.system());
            EntityRef<Game> game = node.entity(Game.class, "g");
            game.await(new Game.Move());
            Recorder<?> follower = Recorder.of(node.eventsOf(Tally.class, "t").after(0));
            node.entity(Tally.class, "t").await(new Tally.Add(1));

            List<Recorder<String>> watchers = watch(game, 80, 10, 0);
            assertThat(game.await(new Game.Move())).isLessThan(40);

            await().atMost(PATIENCE).until(() -> watchers.stream().allMatch(watcher -> shows(watcher, 2)));
            assertThat(budget.usedBytes(MemoryUse.LIVE_UPDATES)).isPositive();
            watchers.forEach(watcher -> watcher.subscription.cancel());
            follower.subscription.cancel();
            await().atMost(PATIENCE).until(() -> budget.usedBytes(MemoryUse.LIVE_UPDATES) == 0);
        }
    }

    private static List<Recorder<String>> watch(EntityRef<Game> game, int users, int millis, int padding) {
        return IntStream.range(0, users)
                .mapToObj(user -> Recorder.of(game.watch(new Game.View(user, millis, padding))))
                .toList();
    }

    private static boolean shows(Recorder<String> watcher, int moves) {
        int count = watcher.elements.size();
        return count > 0 && watcher.elements.get(count - 1).strip().equals(String.valueOf(moves));
    }
}
