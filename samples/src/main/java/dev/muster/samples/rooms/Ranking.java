package dev.muster.samples.rooms;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The points of all players since the last reset. */
public final class Ranking extends DurableEntity<Ranking, Ranking.Points> {
    static final String TODAY = "today";

    /** The points by player. */
    public record Points(Map<String, Integer> byPlayer) {}

    /** One row of the ranking. */
    public record Rank(String player, int points) {}

    /** Gives a player a point. */
    public record Score(String player) implements Request<Ranking, Void> {}

    /** Returns the best ten players. */
    public record Top() implements Request<Ranking, List<Rank>> {}

    /** Starts a new day. */
    public record Reset() implements Request<Ranking, Void> {}

    /** Creates an empty ranking. */
    public Ranking() {
        super(new Points(Map.of()));
        on(Reset.class, reset -> save(new Points(Map.of())).thenDone());
        on(Score.class, score -> {
            Map<String, Integer> next = new HashMap<>(state().byPlayer());
            next.merge(score.player(), 1, Integer::sum);
            return save(new Points(next)).thenDone();
        });
        on(
                Top.class,
                top -> reply(state().byPlayer().entrySet().stream()
                        .sorted(Map.Entry.<String, Integer>comparingByValue()
                                .reversed()
                                .thenComparing(Map.Entry::getKey))
                        .limit(10)
                        .map(entry -> new Rank(entry.getKey(), entry.getValue()))
                        .toList()));
    }
}
