package dev.muster.samples.rooms;

import dev.muster.runtime.EntityContext;
import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.util.List;

/** Resets the ranking, and announces the day's winner in the rooms. Each night starts its own run. */
public final class EndOfDay extends Workflow<EndOfDay, EndOfDay.Plan> {
    private static final String HOST = "Quizmaster";

    /** The limit of a key in a fan-out. Visitors choose the ids of rooms. */
    private static final int MAX_ID_CHARS = 200;

    /** The limit of one fan-out. A larger game would start a child workflow for each page of ids. */
    private static final int MAX_ROOMS = 1000;

    /** The best players of the day, and the rooms to inform. Both start empty. */
    public record Plan(List<Ranking.Rank> best, List<String> rooms) {}

    private final EntityContext<EndOfDay> context = EntityContext.of(this);

    /** Declares the steps. */
    public EndOfDay() {
        step("rank", plan -> ask(Ranking.class, Ranking.TODAY, new Ranking.Top()))
                .keep((plan, best) -> new Plan(best, plan.rooms()));
        step("reset", plan -> ask(Ranking.class, Ranking.TODAY, new Ranking.Reset()));
        step(
                        "list",
                        plan -> callBlocking(key -> context.ids(Room.class).stream()
                                .filter(id -> id.length() <= MAX_ID_CHARS)
                                .limit(MAX_ROOMS)
                                .toList()))
                .when(plan -> !plan.best().isEmpty())
                .keep((plan, rooms) -> new Plan(plan.best(), rooms));
        forEach(
                "announce",
                Plan::rooms,
                room -> room,
                (plan, room) -> ask(Room.class, room, new Room.Say(HOST, announcement(plan))));
        forgetAfter(Duration.ofDays(7));
    }

    private static String announcement(Plan plan) {
        return "The winner of the day is " + plan.best().get(0).player();
    }
}
