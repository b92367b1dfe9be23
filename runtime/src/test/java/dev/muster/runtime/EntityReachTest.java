package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Update;
import dev.muster.sharding.Workflow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Covers the events, views and ids that entities and workflows reach through their context. */
@Tag("extended")
class EntityReachTest {
    record Rank(int points) {}

    private static final View<Rank> RANKING = View.ofEvents(
                    "ranking", Player.class, Rank.class, (id, points) -> Optional.of(new Rank(points)))
            .index(Rank::points);

    static final class Player extends EventSourcedEntity<Player, Integer, Player.Scored> {
        record Score(int points) implements Request<Player, Void> {}

        record Scored(int points) {}

        Player() {
            super(0);
            on(Score.class, score -> persist(new Scored(score.points())).thenDone());
        }

        @Override
        protected Integer apply(Integer points, Scored scored) {
            return points + scored.points();
        }
    }

    /** Sums up Ann's events, and shows the leader. */
    static final class Board extends DurableEntity<Board, Board.State> {
        record State(long sequenceNr, int annsPoints, List<String> leaders) {}

        record Added(long sequenceNr, int points) implements Request<Board, Void> {}

        record Ranked(List<String> leaders) implements Request<Board, Void> {}

        record Show() implements Request<Board, State> {}

        private final EntityContext<Board> context = EntityContext.of(this);

        Board() {
            super(new State(0, 0, List.of()));
            on(Show.class, show -> reply(state()));
            on(
                    Ranked.class,
                    ranked -> save(new State(state().sequenceNr(), state().annsPoints(), ranked.leaders()))
                            .thenDone());
            on(
                    Added.class,
                    added -> save(new State(
                                    added.sequenceNr(), state().annsPoints() + added.points(), state().leaders()))
                            .thenDone());
        }

        @Override
        protected void onActivate() {
            context.follow(
                    "ann",
                    context.eventsOf(Player.class, "ann").after(state().sequenceNr()),
                    update -> new Added(
                            update.position().sequenceNr(),
                            update instanceof Update.Item<Player.Scored> item
                                    ? item.value().points()
                                    : 0));
            context.follow(
                    "leaders", context.view(RANKING).descending(Rank::points).watch(1), page -> new Ranked(page.ids()));
        }
    }

    static final class Census extends Workflow<Census, Census.Plan> {
        record Plan(List<String> ids, long strong) {}

        private final EntityContext<Census> context = EntityContext.of(this);

        Census() {
            step(
                            "list",
                            plan -> callBlocking(key -> {
                                EntityIds.Page first = context.ids(Player.class).page(1);
                                return Stream.concat(
                                                first.ids().stream(),
                                                context
                                                        .ids(Player.class)
                                                        .after(first.next().orElseThrow())
                                                        .stream())
                                        .toList();
                            }))
                    .keep((plan, ids) -> new Plan(ids, 0));
            step(
                            "count",
                            plan -> call(key -> context.view(RANKING)
                                    .including("ann")
                                    .including("bob")
                                    .where(Rank::points)
                                    .atLeast(5)
                                    .count()))
                    .keep((plan, count) -> new Plan(plan.ids(), count));
        }
    }

    private static final Request<Census, Census.Plan> RUN_CENSUS = Census.run(new Census.Plan(List.of(), 0));
    private static final Census.Plan CENSUS = new Census.Plan(List.of("ann", "bob"), 1);
    private static final Board.State BOARD = new Board.State(2, 3, List.of("bob"));

    private static Node.Builder node() {
        return Node.named("quiz")
                .entity(Player.class, Player::new)
                .entity(Board.class, Board::new)
                .entity(Census.class, Census::new)
                .singleton(Board.class, "b")
                .view(RANKING);
    }

    @Test
    void an_entity_follows_events_and_a_view_under_all_faults() {
        ApplicationKit.explore(25, EntityReachTest::node, app -> {
            app.entity(Player.class, "ann").await(new Player.Score(1));
            app.injectFaults();
            app.advance(Duration.ofSeconds(30));
            app.stopFaults();
            app.advance(Duration.ofMinutes(5));
            app.entity(Player.class, "ann").await(new Player.Score(2));
            app.entity(Player.class, "bob").await(new Player.Score(7));
            app.settle();

            assertThat(app.state(Board.class, "b")).isEqualTo(BOARD);
        });
    }

    @Test
    void a_workflow_lists_ids_and_queries_a_view() {
        try (ApplicationKit app = ApplicationKit.of(node(), 1)) {
            app.entity(Player.class, "ann").await(new Player.Score(3));
            app.entity(Player.class, "bob").await(new Player.Score(7));

            assertThat(app.entity(Census.class, "c").await(RUN_CENSUS)).isEqualTo(CENSUS);
        }
    }

    @Test
    void an_entity_kit_delivers_the_given_events_and_rows_across_a_restart() {
        EntityKit<Board> board = EntityKit.of(Board::new, "b");
        EntityContext.givenEvent(board, Player.class, "ann", new Player.Scored(1));
        EntityContext.givenRow(board, RANKING, "ann", new Rank(9));
        EntityContext.givenRow(board, RANKING, "bob", new Rank(7));
        assertThat(board.ask(new Board.Show()).reply()).isEqualTo(new Board.State(1, 1, List.of("ann")));

        board.restart();
        EntityContext.givenEvent(board, Player.class, "ann", new Player.Scored(2));
        EntityContext.givenRow(board, RANKING, "ann", null);

        assertThat(board.ask(new Board.Show()).reply()).isEqualTo(BOARD);
        board.advance(Duration.ofDays(400));
    }

    @Test
    void a_workflow_in_an_entity_kit_reads_the_given_ids_and_rows() {
        EntityKit<Census> census = EntityKit.of(Census::new, "c");
        EntityContext.givenIds(census, Player.class, List.of("bob", "ann"));
        EntityContext.givenRow(census, RANKING, "ann", new Rank(3));
        EntityContext.givenRow(census, RANKING, "bob", new Rank(7));

        var outcome = census.ask(RUN_CENSUS);
        census.advance(Duration.ZERO);

        assertThat(outcome.reply()).isEqualTo(CENSUS);
    }

    @Test
    @Tag("real-time")
    void a_view_serves_its_followers_until_they_have_stopped(@TempDir Path data) {
        CompletableFuture<Boolean> wasOpenAtHandOff = new CompletableFuture<>();
        CompletableFuture<?> ended;
        try (Node node = node().data(data).start()) {
            ended = node.view(RANKING)
                    .descending(Rank::points)
                    .watch(1)
                    .forEach(page -> {})
                    .toCompletableFuture();
            CoordinatedShutdown.get(node.system())
                    .addTask(
                            CoordinatedShutdown.PhaseClusterShardingShutdownRegion(),
                            "query",
                            () -> node.view(RANKING)
                                    .descending(Rank::points)
                                    .page(1)
                                    .handle((page, failure) -> {
                                        wasOpenAtHandOff.complete(failure == null);
                                        return Done.done();
                                    }));
            node.entity(Player.class, "bob").await(new Player.Score(7));
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> node.entity(Board.class, "b")
                            .await(new Board.Show())
                            .leaders()
                            .contains("bob"));
        }

        assertThat(wasOpenAtHandOff).isCompletedWithValue(true);
        assertThat(ended).failsWithin(Duration.ofMinutes(1)).withThrowableOfType(ExecutionException.class);
    }

    @Test
    @Tag("real-time")
    void entities_and_workflows_reach_events_views_and_ids_on_a_real_node(@TempDir Path data) {
        try (Node node = node().data(data).start()) {
            EntityRef<Board> board = node.entity(Board.class, "b");
            node.entity(Player.class, "ann").await(new Player.Score(1));
            node.entity(Player.class, "ann").await(new Player.Score(2));
            node.entity(Player.class, "bob").await(new Player.Score(7));

            await().atMost(Duration.ofMinutes(1)).until(() -> board.await(new Board.Show()), BOARD::equals);
            assertThat(node.entity(Census.class, "c").ask(RUN_CENSUS, Duration.ofMinutes(1)))
                    .succeedsWithin(Duration.ofMinutes(1))
                    .isEqualTo(CENSUS);
        }
    }
}
