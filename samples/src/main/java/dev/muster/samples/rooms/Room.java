package dev.muster.samples.rooms;

import dev.muster.runtime.EntityContext;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** A chat room that asks a question for as long as somebody is present. The first right answer wins a point. */
public final class Room extends DurableEntity<Room, Room.State> {
    private static final Duration ROUND = Duration.ofSeconds(20);
    private static final int MAX_LINES = 50;
    private static final int MAX_CHARS = 200;
    private static final int MAX_NAME_CHARS = 100;

    /** One line of the chat. */
    public record Line(String player, String text) {}

    /** The latest lines, and the number of the current question. */
    public record State(List<Line> chat, int round) {}

    /** What a page shows. */
    public record Screen(List<Line> chat, String question) {}

    /** Adds a line to the chat, which may be an answer. */
    public record Say(String player, String text) implements Request<Room, Void> {}

    /** Returns the screen. */
    public record Show() implements Request<Room, Screen> {}

    record PlayersChanged() implements Request<Room, Void> {}

    record TimeIsUp() implements Request<Room, Void> {}

    private final EntityContext<Room> context = EntityContext.of(this);
    private boolean isPlaying;

    /** Creates an empty room. */
    public Room() {
        super(new State(List.of(), 0));
        on(Say.class, this::say);
        on(Show.class, show -> reply(new Screen(state().chat(), left() + " × " + right())));
        on(
                TimeIsUp.class,
                up -> save(new State(state().chat(), state().round() + 1)).thenDone());
        on(PlayersChanged.class, changed -> {
            boolean wasPlaying = isPlaying;
            isPlaying = context.replicated().presence(id()).count().keys() > 0;
            if (isPlaying != wasPlaying) {
                resetTimer();
            }
            return done();
        });
    }

    @Override
    protected void onActivate() {
        context.follow("players", context.replicated().presence(id()), Duration.ZERO, diff -> new PlayersChanged());
    }

    private Effect<Void> say(Say say) {
        if (say.text().isBlank()
                || say.text().length() > MAX_CHARS
                || say.player().length() > MAX_NAME_CHARS) {
            return rejectWithCode(
                    "invalid-line",
                    "A line needs 1 to " + MAX_CHARS + " characters, and a name at most " + MAX_NAME_CHARS + ".");
        }
        List<Line> chat = Stream.concat(state().chat().stream(), Stream.of(new Line(say.player(), say.text())))
                .skip(state().chat().size() / MAX_LINES)
                .toList();
        if (!say.text().strip().equals(Integer.toString(left() * right()))) {
            return save(new State(chat, state().round())).thenDone();
        }
        resetTimer();
        return save(new State(chat, state().round() + 1))
                .thenSend(entity(Ranking.class, Ranking.TODAY), new Ranking.Score(say.player()))
                .thenDone();
    }

    private void resetTimer() {
        if (isPlaying) {
            timers().every("round", ROUND, new TimeIsUp());
        } else {
            timers().cancel("round");
        }
    }

    private int left() {
        return 3 + state().round() * 7 % 17;
    }

    private int right() {
        return 4 + state().round() * 5 % 9;
    }
}
